import { configProposal } from '../../../../src/modules/proposals/config-proposal.ts';
import type { TestChain } from '../../state-machine/test-chain.ts';
import { ALPHA, newestProposal } from './company.ts';
import { ballots, FOUNDERS } from './two-teams.ts';

/** The founders vote to step in for team pay, or with 0 to stop. Returns the proposal. */
export function stepInForPay(chain: TestChain, forMs: number): number {
  const proposal = configProposal([{ type: 'step-in', team: 'pay', forMs }], `n${chain.blocks.length}`, 'no answer');
  const verdict = chain.verdict({ ...proposal, org: ALPHA, member: 'ann' });
  const id = newestProposal(chain);
  ballots(chain, id, FOUNDERS);
  if (verdict !== 'DONE OK' || chain.proposal(id).state !== 'EXECUTED') throw new Error(`no step-in: ${verdict}`);
  return id;
}
