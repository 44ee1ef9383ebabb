import type { Proposal } from './types.ts';
import { endRatification } from '../emergency/break-glass.ts';
import { isPostponed } from '../receipts/epoch.ts';
import type { Execution } from '../../execution/execution.ts';
import { isChainError } from '../../errors/chain-error.ts';
import { addDue, removeDue } from '../../execution/due.ts';
import { isSupportedRatification } from '../../governance/members/supported-ratification.ts';
import { SINCE_VERSION } from '../../types/rules.ts';
import { tryConfiguration } from './configuration.ts';
import { closeProposal, dueId, readProposal, saveProposal, stateOfChange, withUnused } from './proposals.ts';
import { endReservation } from '../admission/reservation.ts';
import { executeConfiguration, verdictOn } from './settle.ts';

/** A deadline of a proposal has come; see `dueId` and `leaseId`. */
export function runDeadline(x: Execution, number: string, what: string, change?: string): void {
  const proposal = readProposal(x.docs, Number(number));
  if (proposal === undefined) return;
  switch (what) {
    case 'bodies':
      if (proposal.state === 'OPEN' && proposal.deadlineVotingMs === null)
        closeProposal(x, proposal, 'UNAVAILABLE', 'GOVERNANCE_BODIES_UNAVAILABLE');
      return;
    case 'voting':
      // It has enough votes; they are counted again when it comes into force.
      return isPostponed(x.docs, proposal) ? undefined : endVoting(x, proposal);
    case 'execution':
      return lapse(x, proposal);
    case 'lease':
      // No observer reported in time whether the change was stored. The approval may have been used, so it must not be
      // used again.
      if (stateOfChange(x.docs, proposal, Number(change)) === 'RESERVED')
        endReservation(x, proposal, Number(change), 'UNCERTAIN');
      return;
    case 'configuration':
      if (proposal.state === 'APPROVED') executeConfiguration(x, proposal);
      return;
    case 'window':
    case 'rejection':
      // Whoever waits for this moment watches the time of the last block, so this block is all that is needed.
      return;
    default:
      throw new Error(`unknown scheduled transition ${number}/${what}`);
  }
}

/**
 * A proposal without enough approvals at its deadline is rejected. If its author is still unknown, there was no valid
 * vote, and it expires.
 */
export function endVoting(x: Execution, proposal: Proposal): void {
  if (proposal.state !== 'OPEN') return;
  if (staysPending(x, proposal)) return renewVoting(x, proposal);
  const verdict = verdictOn(x, proposal);
  if (verdict.kind === 'pending' && verdict.unclaimed)
    closeProposal(x, proposal, 'EXPIRED', 'GOVERNANCE_UNCLAIMED_TOO_LONG');
  else {
    closeProposal(x, proposal, 'REJECTED', 'GOVERNANCE_VOTING_OVER');
    endRatification(x, proposal, 'unaccepted');
  }
}

/** A colleague on holiday must not lock the member on call out. A vote that has nothing left to ratify ends as usual. */
function staysPending(x: Execution, proposal: Proposal): boolean {
  if (x.appVersion < SINCE_VERSION.incidents || !isSupportedRatification(proposal)) return false;
  try {
    tryConfiguration(x, proposal.config);
    return true;
  } catch (error) {
    if (!isChainError(error)) throw error;
    return false;
  }
}

function renewVoting(x: Execution, proposal: Proposal): void {
  const due = { dueMs: x.timeMs + proposal.votingMs, id: dueId(proposal.id, 'voting') };
  removeDue(x, new Set([due.id]));
  addDue(x, due);
  saveProposal(x, proposal, { ...proposal, deadlineVotingMs: due.dueMs });
}

/** Approvals that were not used in time lapse. Observers decide about those in use. */
function lapse(x: Execution, proposal: Proposal): void {
  if (proposal.state !== 'APPROVED') return;
  if (proposal.unused === 'READY') saveProposal(x, proposal, withUnused(proposal, 'LAPSED'));
}
