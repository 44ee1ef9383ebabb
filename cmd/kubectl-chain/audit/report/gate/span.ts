import { timeOf } from '../../../../../src/client/time-text.ts';
import { newRow, timeText, UNKNOWN_AUTHOR, type Row } from '../row.ts';
import type { Selection } from '../scope.ts';

/** A time in which the gate did not hold. `untilMs` is infinite if it has not ended. */
export type Span = readonly [sinceMs: number, untilMs: number];

/** Its first note says when it ended. */
export function spanRow(scope: Selection, [sinceMs, untilMs]: Span, { notes = [], ...fields }: Partial<Row>): Row {
  const hasEnded = untilMs !== Infinity;
  // The text has whole seconds, and must not end before the span.
  const end = hasEnded ? `until ${timeText(Math.ceil(untilMs / 1_000) * 1_000)}` : 'not ended';
  return newRow('event', sinceMs, {
    author: UNKNOWN_AUTHOR,
    until: hasEnded ? timeOf(untilMs) : null,
    unresolved: untilMs > scope.untilMs,
    notes: [end, ...notes],
    ...fields,
  });
}

/** The spans in which the latest step is open. `steps`: oldest first. */
export function spansOf(steps: readonly { readonly atMs: number; readonly isOpen: boolean }[]): readonly Span[] {
  const turns = steps.filter(({ isOpen }, i) => isOpen !== (steps[i - 1]?.isOpen ?? false));
  return turns.flatMap(({ atMs, isOpen }, i): Span[] => (isOpen ? [[atMs, turns[i + 1]?.atMs ?? Infinity]] : []));
}
