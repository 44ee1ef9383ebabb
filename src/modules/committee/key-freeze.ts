import type { OrgId } from '../../types/brand.ts';
import type { Member, Organisation } from '../../types/chain.ts';
import type { Proposal, Vote } from '../proposals/types.ts';
import type { KeyFreezePayload } from './types.ts';
import { SINCE_VERSION } from '../../types/rules.ts';
import { ChainError } from '../../errors/chain-error.ts';
import { closeBreakGlassOf } from '../emergency/break-glass.ts';
import { endBrakeOf } from '../emergency/brake.ts';
import { checkRole, memberOf, organisation, organisations } from '../../execution/active-config.ts';
import { done, type Execution, type Outcome } from '../../execution/execution.ts';
import { orgKey } from '../../execution/state-keys.ts';
import { liveProposalIds, othersOfRelease, proposalById, saveProposal } from '../proposals/proposals.ts';
import { recount, revokeIfLost, settle } from '../proposals/settle.ts';
import { isLeaver } from '../../governance/members/leavers.ts';
import { checkAbleToVote } from './able-to-vote.ts';
import { withoutEndedPasskeys } from '../../governance/members/passkeys.ts';
import { voidWithPage } from './passkeys/voiding.ts';

/**
 * Nothing that the key signs counts any more, and neither do its ballots where the approval is not used yet. Its brake and its break-glass end. Only a
 * vote lifts this. The signer may be the thief, so the freeze does not hold in a vote about him until a second operator repeats it.
 * Throws GOVERNANCE_ROLE, GOVERNANCE_KEY_FROZEN, GOVERNANCE_LAST_VOTERS.
 */
export function executeKeyFreeze(x: Execution, { org, member, who }: KeyFreezePayload): Outcome {
  const owner = `${org}/${who}`;
  if (who !== member) checkRole(x.docs, org, member, 'operator');
  const before = organisations(x.docs);
  const own = organisation(x.docs, org) as Organisation;
  // The directory's freeze says nothing about theft, so it is no first word.
  const wasFrozen = memberOf(x.docs, org, who).frozen === true && !isLeaver(own, who);
  const { freezes = [], leavers } = own;
  const earlier = freezes.find((freeze) => freeze.member === who);
  if (wasFrozen && (earlier === undefined || earlier.by === member))
    throw new ChainError('GOVERNANCE_KEY_FROZEN', { owner });
  const isOneWord = !wasFrozen && who !== member && x.appVersion >= SINCE_VERSION.recusal;
  const after = {
    ...own,
    members: own.members.map((other): Member => (other.name === who ? { ...other, frozen: true } : other)),
    ...(leavers && { leavers: leavers.filter((leaver) => leaver.member !== who) }),
    ...(isOneWord && { freezes: [...freezes, { member: who, by: member }] }),
    ...(wasFrozen && { freezes: freezes.filter((freeze) => freeze !== earlier) }),
  };
  x.docs.put(orgKey(org), withoutEndedPasskeys(after));
  checkAbleToVote(x, before, `freeze the key of ${owner}`);
  if (x.appVersion < SINCE_VERSION.signedAuthors) dropVotesAndClaims(x, org, who);
  else recount(x, [{ org, member: who }, ...voidWithPage(x, before)], isOneWord ? { org, member } : undefined);
  endBrakeOf(x, org, who);
  closeBreakGlassOf(x, { org, member: who });
  return done();
}

/** Before app version 7: a proposal of the key, and a claim on an approved one, still count. */
function dropVotesAndClaims(x: Execution, org: OrgId, who: string): void {
  const isTheirs = (mark: Pick<Vote, 'org' | 'member'>): boolean => mark.org === org && mark.member === who;
  const marked = (votes: Proposal['votes']): Proposal['votes'] =>
    votes.map((vote) => (isTheirs(vote) ? { ...vote, frozen: true as const } : vote));
  for (const id of liveProposalIds(x.docs)) {
    const proposal = proposalById(x, id);
    const isClaimable = proposal.kind === 'change' && proposal.origin === 'refusal' && proposal.state === 'OPEN';
    const others = (claims: Proposal['claims']): Proposal['claims'] =>
      isClaimable ? claims.filter((claim) => !isTheirs(claim)) : claims;
    const claims = others(proposal.claims);
    if (!proposal.votes.some(isTheirs) && claims.length === proposal.claims.length) continue;
    // The proposals of a release are counted together.
    for (const other of othersOfRelease(x.docs, proposal))
      if (other.state === 'OPEN') saveProposal(x, other, { ...other, votes: marked(other.votes) });
    const votes = marked(proposal.votes);
    const withdrawnClaims = others(proposal.withdrawnClaims);
    const left = saveProposal(x, proposal, { ...proposal, votes, claims, withdrawnClaims });
    if (left.state === 'APPROVED') revokeIfLost(x, left);
    else settle(x, left);
  }
}
