import type { Claim, Proposal, Vote } from './types.ts';
import { canonicalText } from '../../codec/index.ts';
import { isAmongGone, type Gone, type Person, countsOnlySignatures } from '../../governance/author.ts';
import { ignoresFreezesOf, thresholdsFor } from '../../governance/members/recusal.ts';
import { currentVotes } from '../../governance/progress/later-votes.ts';
import { organisation, organisations } from '../../execution/active-config.ts';
import type { Execution } from '../../execution/execution.ts';
import { liveProposalIds, proposalById, saveProposal } from './proposals.ts';
import { withCurrentRoster } from './roster.ts';

/**
 * Brings up to date, in the live proposals, how many signatures each organisation needs and who is in its teams, and voids the signatures of these
 * members. Returns the ids of the proposals that must be counted again. From app version 7 on.
 */
export function updateSignatures(x: Execution, gone: readonly Gone[], freezer?: Person): readonly number[] {
  const orgs = organisations(x.docs);
  return liveProposalIds(x.docs).filter((id) => {
    const proposal = proposalById(x, id);
    const left = freezer && ignoresFreezesOf(proposal, freezer) ? proposal : withoutSignatures(proposal, gone);
    // It was approved under an earlier version.
    if (left === proposal && !countsOnlySignatures(proposal) && proposal.state !== 'OPEN') return false;
    const thresholds = thresholdsFor(orgs, proposal);
    const updated = withCurrentRoster(x.docs, { ...left, thresholds });
    if (left === proposal && electorateText(updated) === electorateText(proposal)) return false;
    saveProposal(x, proposal, updated);
    return true;
  });
}

export const signersOf = (proposal: Proposal): readonly Person[] => [...currentVotes(proposal), ...proposal.claims];

/** An approval that has begun, with its later ballots and today's members: nothing updates it once it has ended. */
export function asCountedNow(x: Execution, proposal: Proposal, gone: readonly Gone[]): Proposal {
  const hasLost = ({ org, member, nonVoting }: Person & Pick<Claim, 'nonVoting'>): boolean => {
    const now = organisation(x.docs, org)?.members.find(({ name }) => name === member);
    if (now === undefined || now.frozen === true) return true;
    return !now.roles.includes('member') && !(nonVoting === true && now.roles.includes('proposer'));
  };
  const isVoided = ({ org, member, passkey, atMs }: Vote): boolean =>
    passkey === true &&
    organisation(x.docs, org)?.voidedPasskeys?.some((one) => one.member === member && one.sinceMs >= atMs) === true;
  // The ballot of a member who has left may be that of a passkey, but all their other signatures are lost with it.
  const people = signersOf(proposal)
    .filter(hasLost)
    .map(({ org, member }) => ({ org, member }));
  const lost = [...gone, ...people, ...currentVotes(proposal).filter(isVoided)];
  const left = withoutSignatures({ ...proposal, votes: currentVotes(proposal) }, lost);
  const thresholds = proposal.thresholds && thresholdsFor(organisations(x.docs), proposal);
  return withCurrentRoster(x.docs, { ...left, ...(thresholds && { thresholds }) });
}

const electorateText = ({ thresholds, roster }: Proposal): string =>
  canonicalText([thresholds ?? null, roster ?? null]);

/** The same object if none of them has signed anything. */
export function withoutSignatures(proposal: Proposal, gone: readonly Gone[]): Proposal {
  const { votes, laterVotes, claims, withdrawnClaims } = proposal;
  const isGone = (mark: Vote | Claim): boolean => mark.frozen !== true && isAmongGone(gone, mark);
  if (![...votes, ...(laterVotes ?? []), ...claims, ...withdrawnClaims].some(isGone)) return proposal;
  const marked = <T extends Vote | Claim>(mark: T): T => (isGone(mark) ? { ...mark, frozen: true } : mark);
  // A thief must not exclude the organisation from a vote that goes on, or use up the numbers of the owner.
  const isClaimable = proposal.kind === 'change' && proposal.origin === 'refusal' && proposal.state === 'OPEN';
  return {
    ...proposal,
    votes: votes.map(marked),
    ...(laterVotes && { laterVotes: laterVotes.map(marked) }),
    claims: isClaimable ? claims.filter((claim) => !isGone(claim)) : claims.map(marked),
    withdrawnClaims: withdrawnClaims.filter((claim) => !isGone(claim)),
  };
}
