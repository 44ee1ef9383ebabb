/** What a frozen key may still sign: the removal of the one member who froze it, and an objection to another's. Each case is bounded, so that a thief cannot fill the log. */
import { ChainError } from '../../errors/chain-error.ts';
import { memberOf, organisation, userBindingOf } from '../../execution/active-config.ts';
import type { ReadDocuments } from '../../execution/documents.ts';
import type { Execution } from '../../execution/execution.ts';
import type { SignerRule } from '../../execution/kind.ts';
import { byMember } from '../../execution/signers.ts';
import { isSamePerson } from '../../governance/author.ts';
import { committeeOf } from '../../governance/electors.ts';
import { frozenVotersHeard, mayObject } from '../../governance/members/frozen-voters.ts';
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

/** A frozen key signs only an approval that will count, or a rejection that ends the proposal. */
export const byVoter = byMemberOrHeard<BallotPayload>((docs, org, ballot) => {
  const proposal = readProposal(docs, ballot.proposal);
  if (proposal?.termsHash !== ballot.termsHash) return false;
  if (ballot.choice === 'reject') return proposal.state === 'APPROVED' && mayObject(org, proposal, ballot.member);
  return (
    proposal.state === 'OPEN' &&
    ballot.choice === 'approve' &&
    frozenVotersHeard(org, proposal).some(({ name }) => name === ballot.member)
  );
});

/** A frozen key proposes only if the frozen keys are enough for the vote: otherwise a colleague takes part, and can propose. It has one such proposal at a time. */
export const byProposer = byMemberOrHeard<ProposalPayload>((docs, org, { member, config, release }) => {
  const [removal, ...others] = config.filter(({ type }) => type !== 'binding-delete');
  if (removal?.type !== 'member-delete' || removal.org !== org.name || others.length > 0) return false;
  const subject = { org: org.name, member: removal.name };
  const frozen = frozenBy(org, subject).filter((one) => committeeOf(org).includes(one));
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

/** The part of `byProposer` that needs the chain's hash function: a frozen key deletes only the user mappings of the member whom it removes. */
export function checkFrozenProposer(x: Execution, payload: ProposalPayload): void {
  const { org, member, config } = payload;
  if (memberOf(x.docs, org, member).frozen !== true) return;
  const removal = config.find((change) => change.type === 'member-delete');
  for (const change of config) {
    if (change.type !== 'binding-delete') continue;
    const binding = userBindingOf(x.docs, x.chain, change.cluster, change.user);
    if (binding === undefined || removal === undefined || !isSamePerson(binding, { org, member: removal.name }))
      throw new ChainError('GOVERNANCE_KEY_FROZEN', { owner: idOf(payload) });
  }
}
