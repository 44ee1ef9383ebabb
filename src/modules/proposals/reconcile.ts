import { usersIn } from '../../governance/exemptions.ts';
import { matchesAnyGlob } from '../../governance/pattern.ts';
import { parseExemptions } from '../../governance/policy-parse.ts';
import { CONFIGURATION_POLICY } from '../../governance/policy.ts';
import { isPostponed } from '../receipts/epoch.ts';
import { BRAKE_PASS, digestsOfPolicy, ofPolicies } from '../../governance/requirement.ts';
import { policyKey } from '../../execution/state-keys.ts';
import type { Hash } from '../../types/brand.ts';
import type { ConfigChanges } from '../../types/config-change.ts';
import type { Proposal } from './types.ts';
import { readPolicies } from '../../execution/active-config.ts';
import type { Execution } from '../../execution/execution.ts';
import { digestKey } from './state-keys.ts';
import { closeProposal, digestsOfProposal, liveProposalIds, proposalById } from './proposals.ts';
import { revoke } from './stop.ts';
import { scopedDigest } from '../../codec/caller.ts';
import { lacksVotes } from '../access/access.ts';
import { endRatification } from '../emergency/break-glass.ts';
import { grantOf } from '../access/coverage.ts';

/**
 * After a change of policies: ends the proposals that were opened under a changed or removed policy. The next refusal
 * opens one under the current policies. The chain does not know the attributes of the changes in a proposal, so it only
 * notices at their admission if a policy newly matches them (admission/approval-status.ts).
 */
export function reconcileProposals(x: Execution): void {
  const inForce = new Set(readPolicies(x.docs).flatMap(digestsOfPolicy));
  for (const id of liveProposalIds(x.docs)) {
    const proposal = proposalById(x, id);
    const grant = proposal.state === 'OPEN' ? grantOf(proposal) : undefined;
    if (grant !== undefined && lacksVotes(x, grant, proposal.requirements)) endOutdated(x, proposal);
    if (proposal.kind === 'configuration' && grant === undefined) reconcileTeamVote(x, proposal, inForce);
    if (proposal.kind !== 'change') continue;
    if (ofPolicies(proposal.requirements).every(({ policyDigest }) => inForce.has(policyDigest))) continue;
    endOutdated(x, proposal);
  }
}

/** A team's open vote ends with the policy whose votes it needs. One that only waits for its delay ends with the ownership. */
function reconcileTeamVote(x: Execution, proposal: Proposal, inForce: ReadonlySet<Hash>): void {
  const owned = proposal.requirements.filter(({ team }) => team !== undefined);
  if (proposal.state === 'OPEN' && owned.some(({ policyDigest }) => !inForce.has(policyDigest))) {
    endOutdated(x, proposal);
    endRatification(x, proposal, 'superseded');
  }
  const hasOtherOwner = owned.some(({ policy, team }) => x.docs.get(policyKey(policy))?.spec.owner !== team);
  if (proposal.state === 'APPROVED' && hasOtherOwner) closeProposal(x, proposal, 'FAILED', 'GOVERNANCE_POLICY_CHANGED');
}

/** Call this when a chain gets its first committee. The votes that are open would still count the ballots of everybody. */
export function supersedeVotesOfEverybody(x: Execution): void {
  for (const id of liveProposalIds(x.docs)) {
    const proposal = proposalById(x, id);
    const isCompanyVote = proposal.requirements.some(({ policy }) =>
      [CONFIGURATION_POLICY, BRAKE_PASS].includes(policy),
    );
    if (proposal.state !== 'OPEN' || !isCompanyVote || isPostponed(x.docs, proposal)) continue;
    closeProposal(x, proposal, 'SUPERSEDED', 'GOVERNANCE_COMMITTEE_CHANGED');
    endRatification(x, proposal, 'superseded');
  }
}

/**
 * Ends a proposal whose votes were cast under policies that are no longer in force, or about an object that has changed,
 * or that a later release replaces.
 */
export function endOutdated(
  x: Execution,
  proposal: Proposal,
  code:
    | 'GOVERNANCE_POLICY_CHANGED'
    | 'GOVERNANCE_OBJECT_CHANGED'
    | 'GOVERNANCE_WITHDRAWN'
    | 'GOVERNANCE_RELEASE_REPLACED' = 'GOVERNANCE_POLICY_CHANGED',
): void {
  if (proposal.state === 'OPEN') closeProposal(x, proposal, 'SUPERSEDED', code);
  else revoke(x, proposal, code);
}

/** Call this after newer proposals took over changes whose objects had changed: ends a proposal that has none left. */
export function endIfReplaced(
  x: Execution,
  { id, cluster, caller, overtaken, release }: Proposal,
  code: 'GOVERNANCE_OBJECT_CHANGED' | 'GOVERNANCE_WITHDRAWN' = 'GOVERNANCE_OBJECT_CHANGED',
): void {
  const isLeft = digestsOfProposal(x.docs, id).some(
    (digest, index) =>
      (release !== undefined || !overtaken?.includes(index)) &&
      x.docs.get(digestKey(cluster, scopedDigest(x.chain.sha256, digest, caller)))?.proposal === id,
  );
  if (!isLeft) endOutdated(x, proposalById(x, id), code);
}

/**
 * Closes what refusals opened for the users whose exemptions have changed. The chain cannot tell which of these writes still need votes: the next retry
 * opens those again. After a removal, a proposal may lack the policy.
 */
export function closeExempted(x: Execution, change: ConfigChanges['exemption-put']): void {
  const { added, removed } = parseExemptions(change, x.appVersion);
  // A team could otherwise name the pipeline of another team, and so close that team's proposals with their votes.
  const isOwned = x.docs.get(policyKey(change.policy))?.spec.owner !== undefined;
  for (const id of liveProposalIds(x.docs)) {
    const proposal = proposalById(x, id);
    const { state, origin, requester, requirements } = proposal;
    const isUnder = requirements.some(({ policy }) => policy === change.policy);
    if (isOwned && !isUnder) continue;
    const changed = isUnder ? added : removed;
    if (state === 'OPEN' && origin === 'refusal' && matchesAnyGlob(usersIn(changed), requester.user))
      endOutdated(x, proposal);
  }
}
