import type { BodyHeldPayload } from './types.ts';
import { ChainError } from '../../errors/chain-error.ts';
import { validatorById } from '../../execution/active-config.ts';
import { done, type Execution, type Outcome } from '../../execution/execution.ts';
import { beginVotingIfHeld, proposalById } from './proposals.ts';
import { settle } from './settle.ts';

/**
 * A node reports that it has, and has checked, the body of a proposal and those of all its changes. So its organisation
 * can vote, and other nodes can fetch them from it. Throws LEDGER_BODY_HELD.
 */
export function executeBodyHeld(x: Execution, payload: BodyHeldPayload): Outcome {
  const { node, proposal: id, details } = payload;
  const proposal = proposalById(x, id);
  const { org } = validatorById(x.validators, node);
  const refuse = (reason: string): ChainError => new ChainError('LEDGER_BODY_HELD', { proposal: id, reason });
  if (proposal.state !== 'OPEN') throw refuse(`it is ${proposal.state}`);
  if (proposal.bodyHeldBy.includes(org)) throw refuse(`${org} already reported this`);
  if (proposal.kind !== 'change' || details !== proposal.details) throw refuse('it has a different body');
  const noted = { ...proposal, bodyHeldBy: [...proposal.bodyHeldBy, org].sort() };
  settle(x, beginVotingIfHeld(x, noted));
  return done(id);
}
