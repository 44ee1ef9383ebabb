import { signAndSubmit, type Identity } from '../../chain/identity.ts';
import type { Session } from '../../chain/session.ts';
import { describeProposal } from '../../proposals/proposal-json.ts';
import { checkedTerms, loadProposal } from '../../proposals/proposal.ts';
import { ballotOf, isTooLate, review, type Reviewed } from '../../votes/vote.ts';
import type { Holder } from '../propose-requests.ts';

type Terms = Pick<Reviewed, 'proposal' | 'termsHash'>;

/** The proposals in which the author's approval counts and is missing. `unseen`: those of them that this run has not shown. */
export async function ownBallots(
  session: Session,
  identity: Identity,
  holders: readonly Holder[],
  isFull: boolean,
): Promise<{ readonly ballots: readonly Terms[]; readonly unseen: readonly Reviewed[] }> {
  const created: Terms[] = [];
  const unseen: Reviewed[] = [];
  for (const { id, isNew, changes } of holders) {
    const loaded = await loadProposal(session.reader, id);
    const { proposal, details } = loaded;
    if (!describeProposal(loaded).missing.people.includes(`${identity.org}/${identity.member.name}`)) continue;
    if (isNew) {
      created.push({ proposal, termsHash: checkedTerms(session.chain.genesisHash, proposal, details) });
      continue;
    }
    // Anybody can put the author's change into a proposal beside others, which --yes must not approve.
    const reviewed = await review(session, identity, id, 'approve', isFull);
    if (reviewed.proposal.changeCount === changes) unseen.push(reviewed);
    else
      session.terminal.stderr(
        `note: proposal/${id} also has changes that are not in your files, so your vote is not added; to review them: kubectl chain approve ${id}\n`,
      );
  }
  return { ballots: [...unseen, ...created], unseen };
}

export async function castOwnBallots(session: Session, identity: Identity, ballots: readonly Terms[]): Promise<void> {
  for (const terms of ballots) {
    try {
      await signAndSubmit(session, identity, ballotOf(session, identity, terms, 'approve', ''));
      session.terminal.stdout(`proposal/${terms.proposal.id} voted\n`);
    } catch (error) {
      // Colleagues were faster, and the next step reports their decision.
      if (!isTooLate(error)) throw error;
    }
  }
}
