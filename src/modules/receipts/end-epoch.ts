import type { Proposal } from '../proposals/types.ts';
import { waitsForHandover } from '../proposals/configuration.ts';
import { endVoting } from '../proposals/deadlines.ts';
import { scheduleClosingTick, beginEpoch, epochOf, isEpochOver, cancelClosingTick } from './epoch.ts';
import type { Execution } from '../../execution/execution.ts';
import { closeProposal, readProposal, saveProposal } from '../proposals/proposals.ts';
import { enforce, verdictOn } from '../proposals/settle.ts';

/** At the end of each block. When the epoch is over, the changes that waited for it come into force, and the next one begins. */
export function endEpoch(x: Execution): void {
  const epoch = epochOf(x.docs);
  if (epoch === undefined || epoch.closing === null) return;
  if (!isEpochOver(x, epoch)) return scheduleClosingTick(x, epoch.closing);
  cancelClosingTick(x);
  // The list may grow: a change of an organisation's own rule can complete the votes of another proposal.
  for (let i = 0, id = epoch.waiting[0]; id !== undefined; id = epochOf(x.docs)?.waiting[++i]) {
    const proposal = readProposal(x.docs, id);
    const approved = proposal && approvedNow(x, proposal);
    if (approved !== undefined && !waitsForHandover(x, approved)) enforce(x, approved);
  }
  beginEpoch(x);
}

/** The proposal if it still has enough votes: some may have been withdrawn, or another change has just replaced voters. */
function approvedNow(x: Execution, proposal: Proposal): Proposal | undefined {
  if (proposal.state === 'APPROVED') return proposal;
  if (proposal.state !== 'OPEN') return undefined;
  const verdict = verdictOn(x, proposal);
  switch (verdict.kind) {
    case 'approved':
      return saveProposal(x, proposal, { ...proposal, state: 'APPROVED', deadlineExecutionMs: x.timeMs });
    case 'rejected':
      closeProposal(x, proposal, 'REJECTED', verdict.code);
      return undefined;
    case 'pending':
      if (x.timeMs >= (proposal.deadlineVotingMs ?? Infinity)) endVoting(x, proposal);
      return undefined;
  }
}
