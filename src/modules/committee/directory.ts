/** The report of a job that compares the members with the company's directory, and the vote that undoes its freeze. From app version 12 on. */
import { ChainError } from '../../errors/chain-error.ts';
import { checkRole, memberOf, organisation } from '../../execution/active-config.ts';
import { checkReplaces, invalidConfig, versionAt } from '../../execution/config-refusal.ts';
import { done, type Execution, type Outcome } from '../../execution/execution.ts';
import { orgKey } from '../../execution/state-keys.ts';
import { isSamePerson, type Person } from '../../governance/author.ts';
import { hearsLeavers } from '../../governance/members/recusal.ts';
import {
  freezeObstacle,
  isLeaver,
  REPORT_INTERVAL_MS,
  withLeaver,
  withThawed,
} from '../../governance/members/leavers.ts';
import { isUnusedApproval } from '../../governance/transitions.ts';
import type { Organisation } from '../../types/chain.ts';
import type { ConfigChanges } from '../../types/config-change.ts';
import { revokeAccessesOf } from '../access/access.ts';
import { liveProposalIds, proposalById, saveProposal } from '../proposals/proposals.ts';
import { revokeIfLost, settle } from '../proposals/settle.ts';
import { withoutSignatures } from '../proposals/signatures.ts';
import type { Proposal } from '../proposals/types.ts';
import { closeBreakGlassOf } from '../emergency/break-glass.ts';
import type { DirectoryReportPayload } from './types.ts';
import { withoutEndedPasskeys } from '../../governance/members/passkeys.ts';

/**
 * Freezes all these members or none. Their unused approvals, their accesses and their break-glass end. Unlike an operator's freeze, this leaves
 * everything that they did to stop something, and everything that already runs. Throws GOVERNANCE_DIRECTORY_LIMIT, GOVERNANCE_DIRECTORY_REPORTED.
 */
export function executeDirectoryReport(x: Execution, { org, member, leavers }: DirectoryReportPayload): Outcome {
  checkRole(x.docs, org, member, 'directory');
  let own = organisation(x.docs, org) as Organisation;
  if (leavers.length === 0 && own.directoryRanMs !== undefined && x.timeMs < own.directoryRanMs + REPORT_INTERVAL_MS)
    throw new ChainError('GOVERNANCE_DIRECTORY_REPORTED', {});
  for (const name of leavers) {
    const reason = freezeObstacle(own, memberOf(x.docs, org, name), x.timeMs);
    if (reason !== undefined) throw new ChainError('GOVERNANCE_DIRECTORY_LIMIT', { member: name, reason });
    own = withLeaver(own, name, x.timeMs);
  }
  x.docs.put(orgKey(org), withoutEndedPasskeys({ ...own, directoryRanMs: x.timeMs }));
  for (const name of leavers) {
    const leaver = { org, member: name };
    voidApprovals(x, leaver);
    revokeAccessesOf(x, leaver);
    closeBreakGlassOf(x, leaver);
  }
  return done();
}

/** An approved change of the configuration stays approved, or the directory could undo the vote that removes its key. */
const isUnused = (proposal: Proposal): boolean => proposal.state === 'OPEN' || isUnusedApproval(proposal);

function voidApprovals(x: Execution, leaver: Person): void {
  // The proposals of a release are counted together, so all of them are saved before any is counted.
  const changed = liveProposalIds(x.docs).filter((id) => {
    const proposal = proposalById(x, id);
    if (!isUnused(proposal) || hearsLeavers(proposal, leaver.org)) return false;
    const left = withoutSignatures(proposal, [leaver]);
    if (left === proposal) return false;
    const objection = proposal.votes.find((vote) => isSamePerson(vote, leaver) && vote.choice !== 'approve');
    saveProposal(x, proposal, objection === undefined ? left : { ...left, votes: proposal.votes });
    return true;
  });
  for (const id of changed) {
    const proposal = proposalById(x, id);
    if (proposal.state === 'APPROVED') revokeIfLost(x, proposal);
    else settle(x, proposal);
  }
}

/** The key was never suspected of being stolen, so its owner keeps it. Throws GOVERNANCE_CONFIG_CONFLICT, GOVERNANCE_CONFIG_INVALID. */
export function thawMember(x: Execution, { type, org, name, replaces }: ConfigChanges['member-thaw']): void {
  const own = organisation(x.docs, org);
  const before = own?.members.find((member) => member.name === name);
  checkReplaces(type, `${org}/${name}`, versionAt(x, before), replaces);
  if (own === undefined || !isLeaver(own, name))
    throw invalidConfig(
      type,
      `only a key that the directory alone has frozen can be thawed, and that of ${name} is not one`,
    );
  x.docs.put(orgKey(org), withThawed(own, name, x.timeMs));
}
