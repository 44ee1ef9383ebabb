import { hasBegun, isStoppable } from '../../governance/progress/later-votes.ts';
import { isLive } from '../../governance/transitions.ts';
import type { Execution } from '../../execution/execution.ts';
import { SINCE_VERSION } from '../../types/rules.ts';
import { stopRollout } from '../admission/grants/rollout.ts';
import { saveProposal, withUnused } from './proposals.ts';
import { STOPS_KEY } from './state-keys.ts';
import type { Proposal, Stop } from './types.ts';

/** A receiver of notifications that is down for longer misses the oldest. */
const LISTED_MAX = 100;

export const canBeStopped = (x: Execution, proposal: Proposal): boolean =>
  x.appVersion >= SINCE_VERSION.rights && isStoppable(proposal);

/**
 * Approved changes that are not in use lose their approval. Those in use lose it if their reservation ends without a
 * stored change.
 */
export function revoke(x: Execution, proposal: Proposal, endCode: Proposal['endCode']): Proposal {
  if (proposal.unused !== 'READY') return proposal;
  return saveProposal(x, proposal, { ...withUnused(proposal, 'REVOKED'), endCode });
}

/** Voters or the proposer take back an approval, so it applies nothing more. Rollback and drift repair remain. */
export function endApproval(x: Execution, proposal: Proposal, why: Omit<Stop, 'atMs'>): Proposal {
  if (x.appVersion < SINCE_VERSION.rights) return revoke(x, proposal, why.code);
  if (proposal.stop !== undefined) return proposal;
  // Also if it is unused again: a first use that was never stored has opened its retries.
  stopRollout(x, proposal.id);
  const revoked = isLive(proposal) ? revoke(x, proposal, why.code) : proposal;
  if (!hasBegun(proposal)) return revoked;
  if (why.by !== undefined) listStop(x, proposal.id);
  return saveProposal(x, revoked, { ...revoked, stop: { ...why, atMs: x.timeMs } });
}

function listStop(x: Execution, id: number): void {
  const { last = 0, proposals = [] } = x.docs.get(STOPS_KEY) ?? {};
  x.docs.put(STOPS_KEY, { last: last + 1, proposals: [id, ...proposals].slice(0, LISTED_MAX) });
}
