/** The items of the checklist for people, and for scripts. */
import { warning, type Problem } from '../../../../src/client/problems/problem.ts';
import { plainText, say, type Text } from '../../../../src/text/sentence.ts';
import { hanging } from '../../../../src/text/terminal.ts';
import { timeOf } from '../../../../src/client/time-text.ts';
import { humanDuration } from '../../../../src/text/durations.ts';
import { needsAction } from './checklist.ts';
import type { Item } from './item.ts';

export const PRODUCTION_PAGE = 'docs/install/production.md';

const STATE_WORDS: Readonly<Record<Item['state'], string>> = {
  done: 'works',
  unconfirmed: 'not confirmed',
  untried: 'not tried yet',
  failing: 'FAILS',
  missing: 'missing',
  unknown: 'unknown',
};

export const stateWords = ({ state, isOptional }: Item): string =>
  state === 'missing' && isOptional === true ? 'missing (optional)' : STATE_WORDS[state];

/** The summary, and when the item last worked. */
export function itemSentences({ name, text, state, lastWorkedMs }: Item, nowMs: number): Text {
  // The evidence for replicas is their state at this moment.
  if (lastWorkedMs === undefined || name === 'replicas') return text;
  return say`${text} ${state === 'done' ? 'Confirmed' : 'Last worked'} ${humanDuration(Math.max(0, nowMs - lastWorkedMs))} ago.`;
}

/** A problem, and below it the steps that end it. */
export const actionLines = ({ text, remedies }: Problem): readonly string[] => [
  ...hanging('! ', text),
  ...remedies.flatMap((remedy) => hanging('    ', remedy)),
];

export const itemProblems = (items: readonly Item[], nowMs: number): readonly Problem[] =>
  items.filter(needsAction).map((item) => {
    const state = item.state === 'missing' ? '' : ` (${stateWords(item)})`;
    return warning(
      `${item.name}-${item.state}`,
      say`${item.name}${state}: ${itemSentences(item, nowMs)}`,
      ...item.remedies,
    );
  });

/** For the end of `init`, and for `check` in a pipe. */
export function missingLines(items: readonly Item[], nowMs: number): readonly string[] {
  const lines = itemProblems(items, nowMs).flatMap(actionLines);
  return lines.length === 0 ? [] : [`Still missing for production (see ${PRODUCTION_PAGE}):`, ...lines];
}

export type ItemJson = ReturnType<typeof itemJson>;

export const itemJson = (item: Item) => ({
  item: item.name,
  state: item.state,
  optional: item.isOptional ?? false,
  needsAction: needsAction(item),
  summary: plainText(item.text),
  lastWorked: item.lastWorkedMs === undefined ? null : timeOf(item.lastWorkedMs),
  lastTried: item.lastTriedMs === undefined ? null : timeOf(item.lastTriedMs),
  remedy: item.remedies.map(plainText).join('\n') || null,
});
