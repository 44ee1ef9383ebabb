/**
 * What a frozen key may still sign: its part in a vote about a member (`frozen-voters.ts`), and an objection to another's. Also what the directory may
 * propose. Each case is bounded, so that a thief cannot fill the log.
 */
import { ChainError } from '../../errors/chain-error.ts';
import { checkRole, memberOf, organisation, userBindingOf } from '../../execution/active-config.ts';
import type { ReadDocuments } from '../../execution/documents.ts';
import type { Execution } from '../../execution/execution.ts';
import type { SignerRule } from '../../execution/kind.ts';
import { byMember, byService } from '../../execution/signers.ts';
import { isSamePerson, type Person } from '../../governance/author.ts';
import { committeeOf } from '../../governance/electors.ts';
import { frozenVotersHeard, mayObject } from '../../governance/members/frozen-voters.ts';
import { isDirectory, isLeaver, UNDECIDED_MS } from '../../governance/members/leavers.ts';
import { ballotsAbout, frozenBy } from '../../governance/members/recusal.ts';
import { idOf } from '../../governance/teams/roster.ts';
import type { Organisation } from '../../types/chain.ts';
import type { MemberPayload } from '../../types/payload-base.ts';
import { liveProposalIds, readProposal } from '../proposals/proposals.ts';
import type { BallotPayload, Proposal, ProposalPayload } from '../proposals/types.ts';
import { isPage } from '../../governance/members/passkeys.ts';
import { refuseLink } from './passkeys/enrolment.ts';
import { checkInvitation, invitedIn } from './passkeys/invitations.ts';
import { byPasskey } from './passkeys/signers.ts';

function byMemberOrHeard<P extends MemberPayload>(
  isHeard: (docs: ReadDocuments, org: Organisation, payload: P) => boolean,
): SignerRule<P> {
  return {
    isMember: true,
    find(docs, validators, payload) {
      const { key, frozen } = memberOf(docs, payload.org, payload.member);
      if (frozen !== true) return byMember.find(docs, validators, payload);
      if (!isHeard(docs, organisation(docs, payload.org) as Organisation, payload))
        throw new ChainError('GOVERNANCE_KEY_FROZEN', { owner: idOf(payload) });
      return { org: payload.org, key, isRestricted: true };
    },
  };
}

/** A frozen key signs only an approval that will count, or a rejection that ends the proposal. */
const byTerminalKey = byMemberOrHeard<BallotPayload>((docs, org, ballot) => {
  const proposal = readProposal(docs, ballot.proposal);
  if (proposal?.termsHash !== ballot.termsHash) return false;
  if (ballot.choice === 'reject') return proposal.state === 'APPROVED' && mayObject(org, proposal, ballot.member);
  return (
    proposal.state === 'OPEN' &&
    ballot.choice === 'approve' &&
    frozenVotersHeard(org, proposal).some(({ name }) => name === ballot.member)
  );
});

export const byVoter: SignerRule<BallotPayload> = {
  isMember: true,
  find: (docs, validators, ballot) =>
    (ballot.alg === 'passkey' ? byPasskey : byTerminalKey).find(docs, validators, ballot),
};

/** The one member whom the proposal removes, if it does nothing else but delete user mappings. */
function removedBy({ org, config, release }: ProposalPayload): Person | undefined {
  const [removal, ...others] = config.filter(({ type }) => type !== 'binding-delete');
  if (removal?.type !== 'member-delete' || removal.org !== org || others.length > 0 || release !== undefined)
    return undefined;
  return { org, member: removal.name };
}

const hasProposed = (docs: ReadDocuments, proposer: Person, subject: Person): boolean =>
  liveProposalIds(docs).some((id) => {
    const { requester, requirements } = readProposal(docs, id) as Proposal;
    return isSamePerson(requester, proposer) && requirements[0]?.about === idOf(subject);
  });

/**
 * A frozen key proposes only if the frozen keys are enough for the vote: otherwise a colleague takes part, and can propose. It has one such proposal at a
 * time. Keys that the directory froze may only remove a member of the committee who does not act, and `checkProposer` makes them wait for that.
 */
const byFrozenProposer = byMemberOrHeard<ProposalPayload>((docs, org, payload) => {
  const subject = removedBy(payload);
  if (subject === undefined) return false;
  const committee = committeeOf(org);
  const canAct = committee.some(({ name, frozen }) => name === subject.member && frozen !== true);
  const frozen = committee.filter((one) => frozenBy(org, subject).includes(one) || (canAct && isLeaver(org, one.name)));
  return (
    org.votesRequired > 1 &&
    frozen.length >= ballotsAbout(org, subject) &&
    frozen.some(({ name }) => name === payload.member) &&
    !hasProposed(docs, payload, subject)
  );
});

/** The directory proposes only the removal of a frozen member, and has one such proposal for each. */
export const byProposer: SignerRule<ProposalPayload> = {
  isMember: true,
  find(docs, validators, payload) {
    const proposer = memberOf(docs, payload.org, payload.member);
    if (isPage(proposer)) return byService.find(docs, validators, payload);
    if (!isDirectory(proposer)) return byFrozenProposer.find(docs, validators, payload);
    const subject = removedBy(payload);
    const isFrozen = subject !== undefined && memberOf(docs, subject.org, subject.member).frozen === true;
    if (!isFrozen || hasProposed(docs, payload, subject))
      throw new ChainError('GOVERNANCE_DIRECTORY_KEY', { owner: idOf(payload) });
    return byService.find(docs, validators, payload);
  },
};

/**
 * The role of a proposer, and the part of `byProposer` that needs the chain's time and its hash function. A frozen key and the directory delete only the
 * user mappings of the member whom they remove. Throws GOVERNANCE_ROLE, GOVERNANCE_KEY_FROZEN, GOVERNANCE_DIRECTORY_KEY.
 */
export function checkProposer(x: Execution, payload: ProposalPayload): void {
  const { org, member, config } = payload;
  const proposer = memberOf(x.docs, org, member);
  if (isPage(proposer)) return checkInvitation(x, payload);
  // A review says who has invited the newcomer, so no invitation may go unchecked.
  if (invitedIn(config) !== undefined) throw refuseLink('only the page proposes an invitation');
  if (!isDirectory(proposer)) checkRole(x.docs, org, member, 'member', 'proposer');
  if (!isDirectory(proposer) && proposer.frozen !== true) return;
  const code = isDirectory(proposer) ? 'GOVERNANCE_DIRECTORY_KEY' : 'GOVERNANCE_KEY_FROZEN';
  const subject = removedBy(payload);
  const deletesAnother = config.some((change) => {
    if (change.type !== 'binding-delete') return false;
    const binding = userBindingOf(x.docs, x.chain, change.cluster, change.user);
    return binding === undefined || subject === undefined || !isSamePerson(binding, subject);
  });
  const leaver = organisation(x.docs, org)?.leavers?.find((one) => one.member === member);
  if (deletesAnother || (leaver !== undefined && x.timeMs < leaver.sinceMs + UNDECIDED_MS))
    throw new ChainError(code, { owner: idOf(payload) });
}
