/** The kinds of exception, in the order of the report. */
export const EXCEPTIONS = [
  'incomplete',
  'break-glass',
  'ticket',
  'no-quorum',
  'brake',
  'finding',
  'warned',
  'weakened',
  'gap',
  'unobserved',
  'frozen-key',
] as const;
export type Exception = (typeof EXCEPTIONS)[number];

export interface Approver {
  /** ORG/MEMBER. */
  readonly member: string;
  readonly time: string;
  /** Index of the ballot. */
  readonly record: number;
  readonly reason: string;
  /** The ballot no longer counts: its key was frozen, or a vote took the key or the role away. */
  readonly voided: boolean;
}

/** The vote on a change that was made without votes. */
export interface Ratification {
  /** `not-opened`: break-glass is still open. `overdue`: the vote ended without a decision. */
  readonly state: 'ratified' | 'pending' | 'rejected' | 'overdue' | 'not-opened';
  readonly proposal: number | null;
  readonly time: string | null;
  readonly approvers: readonly Approver[];
}

/** A row of the report, and its JSON for scripts; fields may be added, never removed. Strings are empty if there is no value. */
export interface Row {
  /** A change of a cluster, a change of the configuration of the chain, or an exception that is not a change. */
  readonly type: 'change' | 'configuration' | 'event';
  readonly exception: Exception | null;
  /** Block time, RFC 3339. */
  readonly time: string;
  /** Only of a gap, which begins at `time`; null if it has not ended. Both are by the observers' clocks. */
  readonly until?: string | null;
  readonly record: number | null;
  /** Position in a record with several entries. */
  readonly entry: number | null;
  readonly cluster: string;
  readonly namespace: string;
  readonly operation: string;
  /** RESOURCE/NAME, or what a row of another type is about. */
  readonly object: string;
  /** Who signed or requested the proposal; without one, the member to whom `appliedBy` was bound then, or else that user. */
  readonly author: string;
  readonly approvers: readonly Approver[];
  /** Of the proposal, or the incident. */
  readonly reason: string;
  readonly policies: readonly string[];
  readonly proposal: number | null;
  /** The Kubernetes user of the request. */
  readonly appliedBy: string;
  /** What observers reported; empty unless this is an admitted change of a cluster. */
  readonly stored: 'yes' | 'no' | 'unknown' | '';
  readonly ratification: Ratification | null;
  readonly paths: readonly string[];
  readonly bodyHash: string;
  /** The committee voted to erase the content. */
  readonly erased: boolean;
  readonly notes: readonly string[];
  /** Of a change of the configuration, which anybody may read. */
  readonly diff: readonly string[];
}

export const timeOf = (ms: number): string => new Date(ms).toISOString();

/** `2026-01-31 09:00:00`, in UTC: a form that spreadsheets read as a date. */
export const shortTime = (time: string): string => time.slice(0, 19).replace('T', ' ');

export const timeText = (ms: number): string => `${shortTime(timeOf(ms))} UTC`;

export function newRow(type: Row['type'], timeMs: number, fields: Partial<Row>): Row {
  return {
    type, exception: null, time: timeOf(timeMs), record: null, entry: null, cluster: '', namespace: '', operation: '', object: '', author: '',
    approvers: [], reason: '', policies: [], proposal: null, appliedBy: '', stored: '', ratification: null, paths: [], bodyHash: '', erased: false,
    notes: [], diff: [], ...fields,
  }; // prettier-ignore
}

/** What `kubectl chain show` takes for this row; empty if the log has nothing to show. */
export function referenceOf({ record, entry, proposal }: Row): string {
  if (record === null) return proposal === null ? '' : `proposal/${proposal}`;
  return entry === null ? String(record) : `${record}.${entry}`;
}

export const approverText = ({ member, time, voided }: Approver): string =>
  `${member} (${shortTime(time)}${voided ? ', no longer counts' : ''})`;

export function ratificationText({ ratification }: Row): string {
  if (ratification === null) return '';
  const { state, proposal, time, approvers } = ratification;
  const when = time === null ? '' : `${shortTime(time)} UTC`;
  return {
    ratified: `ratified on ${when} by ${approvers.map(({ member }) => member).join(', ')} (proposal/${proposal})`,
    pending: `not ratified yet: the vote on proposal/${proposal} is under way`,
    rejected: `not ratified: proposal/${proposal} was rejected`,
    overdue: `not ratified: proposal/${proposal} was not accepted in time`,
    'not-opened': 'not ratified yet: the vote begins when break-glass ends',
  }[state];
}
