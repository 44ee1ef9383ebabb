import { renderDiff, type Change, type VerifiedBody } from '../../change/index.ts';
import { jsonEqual } from '../../change/json.ts';
import type { ProposedChange } from '../../modules/proposals/types.ts';
import type { BindingMode } from '../../types/change.ts';
import type { JsonObject } from '../../types/json.ts';
import { editLines } from '../objects/edits.ts';

/** The proposer states the old object of a change, so its diff alone may hide what an approval of the result admits. */
export interface CheckedBase {
  /** What else the approval admits, to show after the diff. */
  readonly lines: readonly string[];
  /** The same without `--full`, if it is shorter. */
  readonly briefLines?: readonly string[];
  /** `briefLines` omits the unchanged rest of an adopted object. */
  readonly isRestFolded?: true;
  /** For the screen with the question; empty if there is none. */
  readonly warning: string;
  /** A stored change has replaced the old object. */
  readonly isReplaced: boolean;
  /** If the stated old object is not confirmed: the one that the chain knows, or null for none. For a new object: the one that it replaces. */
  readonly checkedOld?: JsonObject | null;
}

export const CONFIRMED: CheckedBase = { lines: [], warning: '', isReplaced: false };

export type BoundChange = ProposedChange & { readonly binding: BindingMode };

export interface ReviewedChange {
  readonly change: BoundChange;
  readonly body: VerifiedBody;
}

export const withLines = (base: CheckedBase, more: readonly string[]): CheckedBase => ({
  ...base,
  lines: [...base.lines, ...more],
  ...(base.briefLines && { briefLines: [...base.briefLines, ...more] }),
});

/** For a follow-up, whose old object does not exist yet, and for a stored proposal that does not bind its old objects. */
export function unchecked(body: VerifiedBody | undefined): CheckedBase {
  if (body?.whole.operation !== 'UPDATE') return CONFIRMED;
  return {
    ...CONFIRMED,
    lines: wholeResult({ body }, 'only the proposer vouches for the old object'),
    checkedOld: null,
  };
}

/** Controllers report a status all the time, so no base has one. A change of the status is approved as a whole, whatever the old one was. */
export function wholeStatus({ body: { whole } }: ReviewedChange): readonly string[] {
  const [old, changed] = [whole.old?.['status'], whole.new?.['status']];
  if (whole.old === null || changed === undefined || jsonEqual(old, changed)) return [];
  return ['@@ also approved: the whole resulting status', ...asContext({ status: changed })];
}

export function wholeResult({ body: { whole } }: Pick<ReviewedChange, 'body'>, why: string): readonly string[] {
  return [`@@ also approved: the whole resulting object, because ${why}`, ...asContext(whole.new)];
}

/** As lines of a diff that neither add nor remove anything. */
function asContext(object: JsonObject | null): readonly string[] {
  const whole = { v: 1, operation: 'CREATE', options: '', old: null, new: object } as const;
  return renderDiff({ whole, changes: [] }).map((line) => ` ${line.slice(1)}`);
}

/** Empty if there is no difference between `old` and the result, or the deleted object. */
export function section(
  title: string,
  { change, body: { whole } }: ReviewedChange,
  old: JsonObject,
  changes: readonly Change[],
): Pick<CheckedBase, 'lines' | 'briefLines'> {
  if (whole.new !== null && changes.length === 0) return { lines: [] };
  const { operation, options } = whole;
  const body: VerifiedBody = { whole: { v: 1, operation, options, old, new: whole.new }, changes };
  return {
    lines: [`@@ ${title}`, ...renderDiff(body)],
    briefLines: [`@@ ${title}`, ...editLines(change.attributes, body)],
  };
}
