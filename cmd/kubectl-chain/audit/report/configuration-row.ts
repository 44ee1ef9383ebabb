/** The row of one change of the configuration. */
import { configTitle } from '../../../../src/client/config-title.ts';
import { timeOf } from '../../../../src/client/time-text.ts';
import type { Proposal } from '../../../../src/modules/proposals/types.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { approversOf, authorOf, fourEyesOf, inForceMs, reasonOf, type Voters } from '../history/approvals/approvers.ts';
import { agreedBy, newRow, type Row } from './row.ts';

export interface Effect {
  readonly weakenings?: readonly string[];
  /** What voters were warned of, such as a replaced key. It is no exception. */
  readonly warnings?: readonly string[];
  readonly notes?: readonly string[];
  readonly diff?: readonly string[];
}

const OWN_EXCEPTIONS: { readonly [T in ConfigChange['type']]?: Row['exception'] } = {
  'brake-set': 'brake',
  'access-grant': 'access',
};

/** Of what a vote allows or stops only for a time. */
function endOf(change: ConfigChange, timeMs: number): Pick<Row, 'until'> {
  if (change.type === 'access-grant' || (change.type === 'step-in' && change.forMs > 0))
    return { until: timeOf(timeMs + change.forMs) };
  return change.type === 'brake-set' && change.untilMs !== 0 ? { until: timeOf(change.untilMs) } : {};
}

/** The page is neither a person nor a pipeline: it proposes an invitation for the member who signed the link. */
function asAskedByInviter(proposal: Proposal, change: ConfigChange): Proposal {
  if (change.type !== 'member-put' || change.invitation === undefined) return proposal;
  return { ...proposal, requester: { ...proposal.requester, member: change.invitation.link.by } };
}

export function rowOf(proposal: Proposal, change: ConfigChange, effect: Effect, voters: Voters): Row {
  const { weakenings = [], warnings = [], notes = [], diff = [] } = effect;
  const eyes = fourEyesOf(asAskedByInviter(proposal, change), voters);
  const own = eyes.selfApprovals;
  const exception = weakenings.length > 0 ? 'weakened' : own.length > 0 ? 'self-approved' : null;
  return newRow('configuration', inForceMs(proposal), {
    exception: OWN_EXCEPTIONS[change.type] ?? exception,
    operation: 'CONFIGURE',
    object: configTitle(change),
    author: authorOf(proposal),
    approvers: approversOf(proposal),
    ...agreedBy(eyes),
    reason: reasonOf(proposal),
    policies: proposal.requirements.map(({ policy }) => policy),
    proposal: proposal.id,
    ...(proposal.source && { source: proposal.source }),
    ...endOf(change, inForceMs(proposal)),
    ...(change.type === 'step-in' && change.forMs > 0 && { exception: 'step-in', team: change.team }),
    notes: [...weakenings, ...own, ...warnings, ...notes],
    diff,
  });
}
