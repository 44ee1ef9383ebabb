/** What a frozen key may still sign: the removal of the one member who froze it. Each case is bounded, so that a thief cannot fill the log. */
import { ChainError } from '../../errors/chain-error.ts';
import { memberOf, organisation } from '../../execution/active-config.ts';
import type { ReadDocuments } from '../../execution/documents.ts';
import type { SignerRule } from '../../execution/kind.ts';
import { byMember } from '../../execution/signers.ts';
import { voters } from '../../governance/electors.ts';
import { frozenVotersHeard } from '../../governance/members/frozen-voters.ts';
import { ballotsAbout, frozenBy } from '../../governance/members/recusal.ts';
import { idOf } from '../../governance/teams/roster.ts';
import type { Organisation } from '../../types/chain.ts';
import type { MemberPayload } from '../../types/payload-base.ts';
import { liveProposalIds, readProposal } from '../proposals/proposals.ts';
import type { BallotPayload, ProposalPayload } from '../proposals/types.ts';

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
      return { org: payload.org, key, isFrozen: true };
    },
  };
}

/** A frozen key signs only an approval that will count. */
export const byVoter = byMemberOrHeard<BallotPayload>((docs, org, ballot) => {
  const proposal = readProposal(docs, ballot.proposal);
  return (
    proposal?.state === 'OPEN' &&
    ballot.choice === 'approve' &&
    ballot.termsHash === proposal.termsHash &&
    frozenVotersHeard(org, proposal).some(({ name }) => name === ballot.member)
  );
});

/** A frozen key proposes only if the frozen keys are enough for the vote: otherwise a colleague takes part, and can propose. It has one such proposal at a time. */
export const byProposer = byMemberOrHeard<ProposalPayload>((docs, org, { member, config, release }) => {
  const [removal, ...others] = config.filter(({ type }) => type !== 'binding-delete');
  if (removal?.type !== 'member-delete' || removal.org !== org.name || others.length > 0) return false;
  const subject = { org: org.name, member: removal.name };
  const frozen = frozenBy(org, subject).filter((one) => voters(org).includes(one));
  const isRepeated = (id: number): boolean => {
    const { requester, requirements } = readProposal(docs, id) ?? {};
    return requester?.org === org.name && requester.member === member && requirements?.[0]?.about === idOf(subject);
  };
  return (
    release === undefined &&
    org.votesRequired > 1 &&
    frozen.length >= ballotsAbout(org, subject) &&
    frozen.some(({ name }) => name === member) &&
    !liveProposalIds(docs).some(isRepeated)
  );
});
