import { timeOf } from '../../../../src/client/time-text.ts';
import type { ProposalSource } from '../../../../src/modules/proposals/types.ts';
import type { OtherCompany, UsedGrant } from '../../../../src/types/grant.ts';
import { WITH_PIPELINE } from '../../../../src/review/who-can/with-pipeline.ts';
import type { Approver, FourEyes } from '../history/approvals/approvers.ts';
import type { FindingOutcome, Ratification } from '../history/approvals/ratifications.ts';

/** The kinds of exception, in the order of the report. */
export const EXCEPTIONS = [
  'incomplete',
  'data-loss',
  'break-glass',
  'ticket',
  'access',
  'no-quorum',
  'brake',
  'finding',
  'warned',
  'other-company',
  'self-approved',
  'exempt',
  'weakened',
  'gate-open',
  'gap',
  'unobserved',
  'frozen-key',
  'step-in',
] as const;
export type Exception = (typeof EXCEPTIONS)[number];

/** The gate was absent or bypassed, or nobody can say that it was not. */
export const UNGUARDED: readonly Exception[] = ['finding', 'gate-open', 'gap', 'unobserved'];

/** Why a change got into the cluster. */
export const BASIS_TEXT = {
  approval: 'first use of an approval',
  repetition: 'repetition of an approved change',
  rollback: 'rollback without a new vote',
  hook: 'reviewed test or rollback hook of an approved release',
  session: 'the author of an approved throwaway Pod attached to it, or deleted it',
  'helm-storage': 'release Secret of Helm, whose content no voter saw',
  baseline: 'leaves an adopted or ratified object as it was',
  exemption: 'its user is exempt from the policy',
  access: 'covered by an approved access for an incident',
  emergency: 'emergency, without votes',
  warning: 'the policy only warns',
  'no-quorum': 'admitted while the chain could not decide',
  'no-policy': 'no policy covers it',
  observed: 'only observed: the gate did not decide on it',
} as const;
export type RowBasis = keyof typeof BASIS_TEXT;

/** Stands for a person or user whom the log does not know. */
export const UNKNOWN_AUTHOR = 'unknown';

/** What an outage means for the controls in the scope of a report. */
export interface GapEffect {
  /** It does not count against the report. */
  readonly harmless: boolean;
  readonly why: string;
}

/** A row of the report, and its JSON for scripts; fields may be added, never removed. Strings are empty if there is no value. */
export interface Row {
  /** A change of a cluster, a change of the configuration of the chain, or anything else. */
  readonly type: 'change' | 'configuration' | 'event';
  readonly exception: Exception | null;
  /** Empty unless it is a change, or a finding that names objects. */
  readonly basis: RowBasis | '';
  /** It was still open at the end of the period, even if it has been settled since. */
  readonly unresolved: boolean;
  /** Block time, RFC 3339. */
  readonly time: string;
  /** Only of what lasts from `time` on; null if it has not ended. Gaps go by the observers' clocks. For a brake, a break-glass or an access, it is the latest possible end. */
  readonly until?: string | null;
  readonly record: number | null;
  /** Further records of the same request, which the API server had reviewed again. */
  readonly retries?: readonly number[];
  /** The writes that an `exempt` row sums up. */
  readonly count?: number;
  /** The record that opened the break-glass, or the first one of a change with a ticket. */
  readonly incident?: number;
  /** The number of the finding that this row is, or that reported its change. Each cluster numbers its own. */
  readonly finding?: number;
  /** Only on the row of an object that a finding names. `record` is the finding's first report. */
  readonly bypass?: {
    /** Of the finding. */
    readonly state: FindingOutcome['state'];
    /** GROUP/RESOURCE/NAMESPACE/NAME. */
    readonly object: string;
    /** The resourceVersions that observers found. */
    readonly versions: readonly string[];
  };
  /** Only of a finding from before the period that names all its objects. Each of those has a row in the period in which it was found. */
  readonly carriedOver?: true;
  /** Of a gap, and of the findings and unobserved times that a harmless one explains. */
  readonly effect?: GapEffect;
  /** Position in a record with several entries. */
  readonly entry: number | null;
  readonly cluster: string;
  readonly namespace: string;
  readonly operation: string;
  /** RESOURCE/NAME, or what a row of another type is about. */
  readonly object: string;
  /** For the first use of an approval, who signed or requested the proposal; otherwise the member to whom `appliedBy` was bound then, or else that user. */
  readonly author: string;
  readonly approvers: readonly Approver[];
  /** Only of a rejection that a passkey signed. An approval has this mark in `approvers`. */
  readonly passkey?: true;
  /** Only of a governed change: whether two people had agreed to it before it got in. */
  readonly secondPerson?: boolean;
  /** Only if one person approved what no voter had asked for. */
  readonly agreedBy?: typeof WITH_PIPELINE;
  /** Only if a team owned the namespace at that time, or the committee stepped in for it. */
  readonly team?: string;
  /** Only if the committee approved it in place of a team: the proposal that let it step in. */
  readonly stepIn?: number;
  /** Only on a port-forward to a node's own pod, with which the plugin reads the chain. */
  readonly readsChain?: true;
  /** Of the proposal, or else of its approvers; of the incident; or of the vote that accepted a finding. */
  readonly reason: string;
  readonly policies: readonly string[];
  readonly proposal: number | null;
  /** Where the proposal comes from, if its proposer says so. Nobody has checked it. */
  readonly source?: ProposalSource;
  /** Only if a grant admitted the change. */
  readonly grant?: UsedGrant;
  /** Only with the exception `other-company`. */
  readonly otherCompany?: OtherCompany;
  /** Only of a governed change that got in during brakes: `brake/12` for a planned one, or `record 58`, which engaged one. */
  readonly brakes?: readonly string[];
  /** The Kubernetes user of the request. */
  readonly appliedBy: string;
  /** What observers reported; empty unless this is an admitted change of a cluster. */
  readonly stored: 'yes' | 'no' | 'unknown' | '';
  readonly ratification: Ratification | null;
  readonly paths: readonly string[];
  readonly bodyHash: string;
  /** The committee voted to erase the content. */
  readonly erased: boolean;
  /** The committee voted to retract the record. */
  readonly retracted: boolean;
  readonly notes: readonly string[];
  /** Of a change of the configuration, which anybody may read. */
  readonly diff: readonly string[];
}

/** A write that needs no approval breaks no rule by passing during an outage, although its row has the mark `no-quorum`. */
export const isException = (row: Row): row is Row & { readonly exception: Exception } =>
  row.exception !== null && (row.exception !== 'no-quorum' || row.secondPerson !== undefined);

/** A write that concerns no policy, and about which there is nothing else to say. */
export const isUngoverned = (row: Row): boolean =>
  (row.type === 'change' || row.exception === 'no-quorum') &&
  row.secondPerson === undefined &&
  row.policies.length === 0 &&
  !isException(row) &&
  !row.retracted;

export const agreedBy = ({ isWithPipeline }: FourEyes): Pick<Row, 'agreedBy'> =>
  isWithPipeline ? { agreedBy: WITH_PIPELINE } : {};

/** Rows from a search of the log, and why some may be missing. */
export interface SearchedRows {
  readonly rows: readonly Row[];
  readonly problems: readonly string[];
}

/** `2026-01-31 09:00:00`, in UTC: a form that spreadsheets read as a date. */
export const shortTime = (time: string): string => time.slice(0, 19).replace('T', ' ');

export const timeText = (ms: number): string => `${shortTime(timeOf(ms))} UTC`;

export function newRow(type: Row['type'], timeMs: number, fields: Partial<Row>): Row {
  return {
    type, exception: null, basis: '', unresolved: false, time: timeOf(timeMs), record: null, entry: null, cluster: '', namespace: '', operation: '', object: '', author: '',
    approvers: [], reason: '', policies: [], proposal: null, appliedBy: '', stored: '', ratification: null, paths: [], bodyHash: '', erased: false,
    retracted: false, notes: [], diff: [], ...fields,
  }; // prettier-ignore
}

/** What `kubectl chain show` takes for this row; empty if the log has nothing to show. */
export function referenceOf({ record, entry, proposal, finding, bypass }: Row): string {
  if (bypass !== undefined) return `finding/${finding}`;
  if (record === null) return proposal === null ? '' : `proposal/${proposal}`;
  return entry === null ? String(record) : `${record}.${entry}`;
}

export function effectText({ effect, exception }: Row): string {
  if (effect === undefined) return '';
  const word = exception === 'finding' ? 'handled' : 'harmless';
  return `${effect.harmless ? word : 'counts against the report'}: ${effect.why}`;
}

export const approverText = ({ member, time, passkey, voided }: Approver): string =>
  `${member} (${shortTime(time)}${passkey ? ', with a passkey' : ''}${voided ? ', no longer counts' : ''})`;

export function ratificationText({ ratification, finding }: Row): string {
  if (ratification === null) return '';
  const { state, proposal, time, approvers } = ratification;
  const when = time === null ? '' : `${shortTime(time)} UTC`;
  const by = approvers.length === 0 ? '' : ` by ${approvers.map(({ member }) => member).join(', ')}`;
  const isEmergency = finding === undefined;
  return {
    ratified: `ratified on ${when}${by}${proposal === null ? '' : ` (proposal/${proposal})`}`,
    // A member may have withdrawn the vote on a finding, and the state does not say when.
    pending: `not ratified yet: ${isEmergency ? `the vote on proposal/${proposal} is under way` : `proposed in proposal/${proposal}`}`,
    rejected: `not ratified: proposal/${proposal} was rejected`,
    overdue: `not ratified: proposal/${proposal} was not accepted in time`,
    'not-opened': `not ratified yet: ${isEmergency ? 'the vote begins when break-glass ends' : 'nobody has proposed it'}`,
  }[state];
}
