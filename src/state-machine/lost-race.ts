import type { ReadDocuments } from '../execution/documents.ts';
import { KEY, userBindingKey } from '../execution/state-keys.ts';
import { isLive } from '../governance/transitions.ts';
import { isOutdated } from '../modules/admission/results/accepted-state.ts';
import { acceptedStatesOf, historyOf } from '../modules/admission/results/history.ts';
import { liveProposalIds, readProposal, useOf } from '../modules/proposals/proposals.ts';
import { objectHash } from '../modules/proposals/review-hashes.ts';
import { targetsOfProposal } from '../modules/proposals/targets.ts';
import type { Proposal } from '../modules/proposals/types.ts';
import type { LostRace } from '../ports/admission-ledger.ts';
import type { Sha256 } from '../ports/crypto.ts';
import type { ChangeAttributes } from '../types/change.ts';

/** Every refusal pays for this search, and people come back soon after their approval. */
const SEARCHED_PROPOSALS_MAX = 100;

/** Whether a proposal is that of the user who sends this request. */
export function ownTest(docs: ReadDocuments, sha256: Sha256, { cluster, user }: ChangeAttributes) {
  const bound = docs.get(userBindingKey(sha256, cluster, user));
  return ({ requester, grants }: Proposal): boolean =>
    grants?.deployer === user || [user, bound && `${bound.org}/${bound.member}`].includes(requester.user);
}

/**
 * The proposal for this object that the last stored change has overtaken, if the sender may have counted on it: it is their own, or it is `previous`, the
 * last one for the very same change.
 */
export function lostRace(
  docs: ReadDocuments,
  sha256: Sha256,
  request: ChangeAttributes,
  previous?: number,
): LostRace | undefined {
  const object = objectHash(sha256, request);
  const last = docs.get(KEY.meta)?.proposals ?? 0;
  const recent = Array.from({ length: Math.min(last, SEARCHED_PROPOSALS_MAX) }, (_, i) => last - i);
  const changes = [...new Set([previous ?? last, ...recent, ...liveProposalIds(docs)])].flatMap((id) =>
    targetsOfProposal(docs, id)
      .filter((target) => target.object === object)
      .map((target) => ({
        ...target,
        proposal: readProposal(docs, id) as Proposal,
        use: useOf(docs, id, target.change),
      })),
  );
  const results = acceptedStatesOf(historyOf(docs, sha256, request));
  const [newest] = changes
    .flatMap(({ use, ...change }) => (use === undefined ? [] : { ...change, leaf: use.decision as number }))
    .toSorted((a, b) => b.leaf - a.leaf);
  // An emergency changes the object without a proposal.
  const winner = newest !== undefined && newest.leaf >= results.voted ? newest : undefined;
  const leaf = winner?.leaf ?? results.voted;
  const isOwn = ownTest(docs, sha256, request);
  // A sender whose own change came last knows the object as it is.
  const hasWon = winner !== undefined && isOwn(winner.proposal);
  const loser = changes.find(({ proposal, change, needs, use }) => {
    if (use !== undefined || proposal.openedLeaf >= leaf || proposal.id === winner?.proposal.id) return false;
    if (proposal.id !== previous && (!isOwn(proposal) || hasWon)) return false;
    if (!isLive(proposal)) return proposal.endCode === 'GOVERNANCE_OBJECT_CHANGED';
    if (needs === 'base') return isOutdated(results, proposal, { leaf: proposal.openedLeaf, isUsed: false });
    return proposal.overtaken?.includes(change) === true || (needs !== 'existence' && needs === winner?.needs);
  });
  return loser && { lost: loser.proposal.id, leaf, first: winner?.proposal ?? null };
}
