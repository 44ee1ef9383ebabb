import { isException, type RowBasis, type Exception, type Row } from '../row.ts';
import { markup, type Content } from '../../../../../src/text/html.ts';

/** The rows that a figure counts, a section lists and the filter of the table selects. All three use `groupsOf`, so they agree. */
export type Group =
  | Row['type']
  | Exception
  | `by-${RowBasis}`
  | 'governed'
  | 'helm-history'
  | 'ungoverned'
  | 'ungoverned-in-outage'
  | 'exception'
  | 'harmless'
  | 'unresolved'
  | 'rejection'
  | 'retracted'
  | 'not-stored';

/** A section shows so many rows of its group; the table has all. */
const SHOWN_MAX = 20;

export function groupsOf(row: Row): readonly Group[] {
  const { type, basis, exception, unresolved, operation, retracted, stored, secondPerson } = row;
  const groups: Group[] = [type];
  if (type === 'change' && basis !== '') groups.push(`by-${basis}`);
  const isHelmHistory = basis === 'helm-storage' && exception === null;
  if (type === 'change' && isHelmHistory) groups.push('helm-history');
  else if (type === 'change') groups.push(secondPerson === undefined ? 'ungoverned' : 'governed');
  if (isException(row)) groups.push('exception', row.exception);
  else if (exception !== null) groups.push('ungoverned-in-outage');
  if (row.effect?.harmless === true) groups.push('harmless');
  if (unresolved) groups.push('unresolved');
  if (operation === 'REJECT') groups.push('rejection');
  if (retracted) groups.push('retracted');
  if (stored === 'no') groups.push('not-stored');
  return groups;
}

export interface Tally {
  count: number;
  readonly first: Row[];
}

export class Groups {
  readonly #tallies = new Map<Group, Tally>();

  add(row: Row): void {
    for (const group of groupsOf(row)) {
      const tally = this.of(group);
      tally.count += 1;
      if (tally.first.length < SHOWN_MAX) tally.first.push(row);
    }
  }

  of(group: Group): Tally {
    if (!this.#tallies.has(group)) this.#tallies.set(group, { count: 0, first: [] });
    return this.#tallies.get(group) as Tally;
  }
}

/** A click shows the rows of the group in the table. */
export const linkTo = (group: Group | '', text: string): Content =>
  markup`<a href="#changes" data-kind=${group}>${text}</a>`;
