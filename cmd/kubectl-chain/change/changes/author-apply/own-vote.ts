import { isSamePerson, countsOnlySignatures, mayVote } from '../../../../../src/governance/author.ts';
import { idOf } from '../../../../../src/governance/teams/roster.ts';
import { signAndSubmit, signerOf, type Identity } from '../../../core/chain/identity.ts';
import type { Session } from '../../../core/chain/session.ts';
import { ballotOf, castBallot, isTooLate } from '../../../core/proposals/ballot.ts';
import { describeProposal } from '../../../../../src/review/proposal/proposal-json.ts';
import { checkedTerms, loadProposal, type LoadedProposal } from '../../../../../src/review/proposal/proposal.ts';
import { review, type Reviewed } from '../../votes/vote.ts';
import type { Holder } from './holders.ts';
import { awaitsReason, giveReason } from '../../votes/give-reason.ts';
import { matchingReason } from '../../../core/proposals/required-reason.ts';
import type { SigningOptions } from '../../../core/output/options.ts';

type Terms = Pick<Reviewed, 'proposal' | 'termsHash'>;

/** The proposals that lack the author's claim or vote. `unseen`: those of them that this run has not shown. */
export async function proposalsToSign(
  session: Session,
  identity: Identity,
  holders: readonly Holder[],
  isFull: boolean,
): Promise<{ readonly toSign: readonly Terms[]; readonly unseen: readonly Reviewed[] }> {
  const created: Terms[] = [];
  const unseen: Reviewed[] = [];
  for (const { id, isNew, changes } of holders) {
    const loaded = await loadProposal(session.reader, id);
    const { proposal, details } = loaded;
    const { isAuthor, lacksClaim, lacksVote } = standingOf(loaded, identity);
    if (!lacksClaim && !lacksVote) continue;
    if (isNew) {
      created.push({ proposal, termsHash: checkedTerms(session.chain.genesisHash, proposal, details) });
      continue;
    }
    // With --yes, nobody may pass for the reviewer of the own file, or sign other changes that share its proposal.
    const reviewed = isAuthor || lacksClaim ? await review(session, identity, id, 'approve', isFull) : undefined;
    if (reviewed?.proposal.changeCount === changes) unseen.push(reviewed);
    else
      session.terminal.stderr(
        `note: proposal/${id} has ${reviewed === undefined ? 'another author' : 'changes that are not in your files'}, so your vote is not added; to review it: kubectl chain show proposal/${id}\n`,
      );
  }
  return { toSign: [...unseen, ...created], unseen };
}

export function mayVoteAfterClaim(proposal: Terms['proposal'], identity: Identity): boolean {
  const me = signerOf(identity);
  return mayVote({ ...proposal, claims: [...proposal.claims, { ...me, sequence: 0 }] }, me);
}

/** The claim comes first, because it may exclude the author from the vote. */
export async function signAsAuthor(
  session: Session,
  identity: Identity,
  shown: Terms,
  options: SigningOptions = {},
): Promise<void> {
  const { terminal, reader } = session;
  const { id, requirements } = shown.proposal;
  let terms = shown;
  const standing = async () => standingOf(await loadProposal(reader, id, false), identity);
  try {
    if (awaitsReason(shown.proposal)) {
      terms = await giveReason(session, identity, shown, await matchingReason(terminal, requirements, options));
      terminal.stdout(`proposal/${id} claimed\n`);
    } else if ((await standing()).lacksClaim) {
      const claim = { kind: 'claim', proposal: id, sequence: terminal.nowMs(), claim: true } as const;
      await signAndSubmit(session, identity, {
        ...claim,
        ...(countsOnlySignatures(terms.proposal) && { termsHash: terms.termsHash }),
      });
      terminal.stdout(`proposal/${id} claimed\n`);
    }
    const { isAuthor, lacksVote } = await standing();
    if (!isAuthor || !lacksVote) return;
    await castBallot(session, identity, ballotOf(session, identity, terms, 'approve', ''));
    terminal.stdout(`proposal/${id} voted\n`);
  } catch (error) {
    // Colleagues were faster, and the next step reports their decision.
    if (!isTooLate(error)) throw error;
  }
}

function standingOf(
  loaded: LoadedProposal,
  { org, member }: Identity,
): Readonly<Record<'isAuthor' | 'lacksClaim' | 'lacksVote', boolean>> {
  const me = { org, member: member.name };
  const { requester, claims } = loaded.proposal;
  const { missing } = describeProposal(loaded);
  const hasClaimed = claims.some((claim) => isSamePerson(claim, me) && claim.frozen !== true);
  const isRequester = isSamePerson(requester, me);
  return {
    isAuthor: isRequester || hasClaimed,
    lacksClaim: missing.claim && !hasClaimed && (isRequester || requester.member === null),
    lacksVote: missing.people.includes(idOf(me)),
  };
}
