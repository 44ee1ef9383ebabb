import { approvalKindOf, type ApprovalKind } from '../approval-kinds.ts';
import { isException, isUngoverned, type Exception, type Row } from '../row.ts';
import { markup, type Content } from '../../../../../src/text/html.ts';

/** The rows that a number counts, a section lists and the filter of the table selects. All three use `groupsOf`, so they agree. */
export type Group =
  | Row['type']
  | Exception
  | `by-${ApprovalKind}`
  | 'governed'
  | 'ungoverned'
  | 'exception'
  | 'harmless'
  | 'unresolved'
  | 'rejection'
  | 'retracted'
  | 'not-stored';

/** A section shows so many rows of its group; the table has all. */
const SHOWN_MAX = 10;

export function groupsOf(row: Row): readonly Group[] {
  const { type, unresolved, operation, retracted, stored } = row;
  const groups: Group[] = [type];
  const approval = approvalKindOf(row);
  if (approval !== undefined) groups.push('governed', `by-${approval}`);
  if (isUngoverned(row)) groups.push('ungoverned');
  if (isException(row)) groups.push('exception', row.exception);
  if (row.effect?.harmless === true) groups.push('harmless');
  if (unresolved) groups.push('unresolved');
  if (operation === 'REJECT') groups.push('rejection');
  if (retracted) groups.push('retracted');
  if (stored === 'no') groups.push('not-stored');
  return groups;
}

interface Tally {
  count: number;
  /** The first rows that count against the report, and the first of the others. */
  readonly causes: Row[];
  readonly others: Row[];
}

export class Groups {
  readonly #tallies = new Map<Group, Tally>();

  add(row: Row, isCause: boolean): void {
    for (const group of groupsOf(row)) {
      const tally = this.#tallies.get(group) ?? { count: 0, causes: [], others: [] };
      this.#tallies.set(group, tally);
      tally.count += 1;
      const rows = isCause ? tally.causes : tally.others;
      if (rows.length < SHOWN_MAX) rows.push(row);
    }
  }

  count(group: Group): number {
    return this.#tallies.get(group)?.count ?? 0;
  }

  /** The first screen links to a section for the rows that count against the report, so these come first. */
  shown(group: Group): readonly { readonly row: Row; readonly isCause: boolean }[] {
    const { causes = [], others = [] } = this.#tallies.get(group) ?? {};
    return [...causes, ...others].slice(0, SHOWN_MAX).map((row, i) => ({ row, isCause: i < causes.length }));
  }
}

/** A click shows the rows of the group in the table. */
export const linkTo = (group: Group, text: string): Content =>
  markup`<a href="#changes" data-kind=${group}>${text}</a>`;
