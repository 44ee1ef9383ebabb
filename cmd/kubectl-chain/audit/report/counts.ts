import { APPROVAL_KINDS, approvalKindOf, type ApprovalKind } from './approval-kinds.ts';
import { Occurrences, type Occurrence } from './occurrences.ts';
import { BASIS_TEXT, EXCEPTIONS, type RowBasis, type Exception, type Row } from './row.ts';

export interface Counts {
  readonly changes: number;
  /** Of the changes, those that a policy is about. */
  readonly governed: number;
  readonly withSecondPerson: number;
  /** The other governed changes, by their exception, or else their basis. `bypass`: only a finding tells of it. `one-person`: one person approved, and no voter is known as the author. */
  readonly withoutSecondPerson: Readonly<Record<string, number>>;
  /** Rows with `agreedBy`, including changes of the configuration. */
  readonly withPipeline: number;
  /** Of the changes, those that had the votes of a proposal. */
  readonly approved: number;
  /** Of the changes, those that are exceptions. */
  readonly exceptional: number;
  /** Of the changes that bypassed the gate, those that a vote had accepted by the end of the period. */
  readonly ratifiedBypasses: number;
  readonly notStored: number;
  readonly configurationChanges: number;
  /** Rows that change neither a cluster nor the configuration. */
  readonly events: number;
  /** Rows of each kind. */
  readonly exceptions: Readonly<Record<Exception, number>>;
  /** The same by incident, vote or period, as the first lines count them. */
  readonly occurrences: readonly Occurrence[];
  /** The changes by why they got in. */
  readonly bases: Readonly<Record<RowBasis, number>>;
  /** Openings of break-glass, and uses of tickets. */
  readonly incidents: number;
  /** Rejecting ballots. */
  readonly rejections: number;
  /** The rows of what was still open at the end of the period, also from before it. */
  readonly unresolved: readonly Row[];
  /** The governed changes, as the first lines count them: without Helm's bookkeeping. */
  readonly byApproval: Readonly<Record<ApprovalKind, number>>;
}

const zeros = <K extends string>(keys: readonly K[]): Record<K, number> =>
  Object.fromEntries(keys.map((key) => [key, 0])) as Record<K, number>;

export function countsOf(rows: Iterable<Row>): Counts {
  const counts = zeros([
    'changes',
    'governed',
    'withSecondPerson',
    'withPipeline',
    'approved',
    'exceptional',
    'ratifiedBypasses',
    'notStored',
    'configurationChanges',
    'events',
    'rejections',
  ]);
  const [exceptions, bases] = [zeros(EXCEPTIONS), zeros(Object.keys(BASIS_TEXT) as RowBasis[])];
  const byApproval = zeros(APPROVAL_KINDS);
  const incidents = new Set<number>();
  const occurrences = new Occurrences();
  const unresolved: Row[] = [];
  const withoutSecondPerson: Record<string, number> = {};
  for (const row of rows) {
    const { type, exception, basis, operation, proposal, stored, incident } = row;
    counts[type === 'change' ? 'changes' : type === 'event' ? 'events' : 'configurationChanges'] += 1;
    if (exception !== null) exceptions[exception] += 1;
    occurrences.add(row);
    if (operation === 'REJECT') counts.rejections += 1;
    if (row.agreedBy !== undefined) counts.withPipeline += 1;
    if (incident !== undefined) incidents.add(incident);
    if (row.unresolved) unresolved.push(row);
    if (type !== 'change') continue;
    if (basis !== '') bases[basis] += 1;
    const approval = approvalKindOf(row);
    if (approval !== undefined) byApproval[approval] += 1;
    if (row.secondPerson !== undefined) counts.governed += 1;
    if (row.secondPerson === true) counts.withSecondPerson += 1;
    if (row.secondPerson === false) {
      const kind = row.bypass === undefined ? exception : 'bypass';
      const why = kind ?? (row.approvers.length > 0 && basis !== 'helm-storage' ? 'one-person' : basis);
      withoutSecondPerson[why] = (withoutSecondPerson[why] ?? 0) + 1;
    }
    if (exception !== null) counts.exceptional += 1;
    else if (proposal !== null && basis !== 'helm-storage') counts.approved += 1;
    if (row.bypass?.state === 'ratified' && !row.unresolved) counts.ratifiedBypasses += 1;
    if (stored === 'no') counts.notStored += 1;
  }
  return {
    ...counts,
    withoutSecondPerson,
    exceptions,
    occurrences: occurrences.all,
    bases,
    incidents: incidents.size,
    unresolved,
    byApproval,
  };
}
