import type { Change, VerifiedBody } from '../../change/index.ts';
import { jsonEqual } from '../../change/json.ts';
import type { ProposedChange } from '../../modules/proposals/types.ts';
import type { BindingMode } from '../../types/change.ts';
import type { JsonObject } from '../../types/json.ts';
import { diffOf } from '../diff/body-diff.ts';
import type { Row } from '../diff/row.ts';
import { yamlLines } from '../diff/yaml.ts';
import { editRows } from '../objects/edit-rows.ts';

/** The proposer states the old object of a change, so its diff alone may hide what an approval of the result admits. */
export interface CheckedBase {
  /** What else the approval admits, to show after the diff. */
  readonly rows: readonly Row[];
  /** The same without `--full`, if it is shorter. */
  readonly briefRows?: readonly Row[];
  /** `briefRows` omits the unchanged rest of an adopted object. */
  readonly isRestFolded?: true;
  /** For the screen with the question; empty if there is none. */
  readonly warning: string;
  /** A stored change has replaced the old object. */
  readonly isReplaced: boolean;
  /** If the stated old object is not confirmed: the one that the chain knows, or null for none. For a new object: the one that it replaces. */
  readonly checkedOld?: JsonObject | null;
}

export const CONFIRMED: CheckedBase = { rows: [], warning: '', isReplaced: false };

export type BoundChange = ProposedChange & { readonly binding: BindingMode };

export interface ReviewedChange {
  readonly change: BoundChange;
  readonly body: VerifiedBody;
}

export const withRows = (base: CheckedBase, more: readonly Row[]): CheckedBase => ({
  ...base,
  rows: [...base.rows, ...more],
  ...(base.briefRows && { briefRows: [...base.briefRows, ...more] }),
});

/** For a follow-up, whose old object does not exist yet, and for a stored proposal that does not bind its old objects. */
export function unchecked(body: VerifiedBody | undefined): CheckedBase {
  if (body?.whole.operation !== 'UPDATE') return CONFIRMED;
  return {
    ...CONFIRMED,
    rows: wholeResult({ body }, 'only the proposer vouches for the old object'),
    checkedOld: null,
  };
}

/** Controllers report a status all the time, so no base has one. A change of the status is approved as a whole, whatever the old one was. */
export function wholeStatus({ body: { whole } }: ReviewedChange): readonly Row[] {
  const [old, changed] = [whole.old?.['status'], whole.new?.['status']];
  if (whole.old === null || changed === undefined || jsonEqual(old, changed)) return [];
  return asContext('also approved: the whole resulting status', { status: changed });
}

export function wholeResult({ body: { whole } }: Pick<ReviewedChange, 'body'>, why: string): readonly Row[] {
  return asContext(`also approved: the whole resulting object, because ${why}`, whole.new);
}

/** As lines of a diff that neither add nor remove anything. */
const asContext = (text: string, object: JsonObject | null): readonly Row[] => [
  { kind: 'sentence', text, rows: yamlLines(object ?? {}, ' ') },
];

/** Empty if there is no difference between `old` and the result, or the deleted object. */
export function section(
  title: string,
  { change, body: { whole } }: ReviewedChange,
  old: JsonObject,
  changes: readonly Change[],
): Pick<CheckedBase, 'rows' | 'briefRows'> {
  if (whole.new !== null && changes.length === 0) return { rows: [] };
  const { operation, options } = whole;
  const body: VerifiedBody = { whole: { v: 1, operation, options, old, new: whole.new }, changes };
  return {
    rows: [{ kind: 'sentence', text: title, rows: diffOf(body) }],
    briefRows: [{ kind: 'sentence', text: title, rows: editRows(change.attributes, body) }],
  };
}
