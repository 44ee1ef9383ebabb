import type { Proposal } from './types.ts';
import type { Execution } from '../../execution/execution.ts';
import { saveProposal, withUnused } from './proposals.ts';

/**
 * Approved changes that are not in use lose their approval. Those in use lose it if their reservation ends without a
 * stored change.
 */
export function revoke(x: Execution, proposal: Proposal, endCode: Proposal['endCode']): Proposal {
  if (proposal.unused !== 'READY') return proposal;
  return saveProposal(x, proposal, { ...withUnused(proposal, 'REVOKED'), endCode });
}
