import type { ReadDocuments } from '../execution/documents.ts';
import { userBindingKey } from '../execution/state-keys.ts';
import { isLive } from '../governance/transitions.ts';
import { isOutdated } from '../modules/admission/results/accepted-state.ts';
import { acceptedStatesOf, historyOf } from '../modules/admission/results/history.ts';
import { readProposal, useOf } from '../modules/proposals/proposals.ts';
import { objectHash } from '../modules/proposals/review-hashes.ts';
import { targetsOfProposal } from '../modules/proposals/targets.ts';
import type { Proposal } from '../modules/proposals/types.ts';
import type { LostRace } from '../ports/admission-ledger.ts';
import type { Sha256 } from '../ports/crypto.ts';
import type { ChangeAttributes } from '../types/change.ts';
import { proposalsOfObject } from './proposals-of-object.ts';

/** Whether a proposal is that of the user who sends this request. */
export function ownTest(docs: ReadDocuments, sha256: Sha256, { cluster, user }: ChangeAttributes) {
  const bound = docs.get(userBindingKey(sha256, cluster, user));
  return ({ requester, grants }: Proposal): boolean =>
    grants?.deployer === user || [user, bound && `${bound.org}/${bound.member}`].includes(requester.user);
}

/**
 * The proposal for this object that another change has overtaken, if the sender may have counted on it: it is their own, or it is `previous`, the
 * last one for the very same change.
 */
export function lostRace(
  docs: ReadDocuments,
  sha256: Sha256,
  request: ChangeAttributes,
  previous?: number,
): LostRace | undefined {
  const object = objectHash(sha256, request);
  const ids = new Set([...(previous === undefined ? [] : [previous]), ...proposalsOfObject(docs, object)]);
  const changes = [...ids].flatMap((id) =>
    targetsOfProposal(docs, id)
      .filter((target) => target.object === object)
      .map((target) => ({
        ...target,
        proposal: readProposal(docs, id) as Proposal,
        use: useOf(docs, id, target.change),
      })),
  );
  const results = acceptedStatesOf(historyOf(docs, sha256, request));
  const used = changes
    .flatMap(({ use, ...change }) => (use === undefined ? [] : { ...change, leaf: use.decision as number }))
    .toSorted((a, b) => a.leaf - b.leaf);
  const isOwn = ownTest(docs, sha256, request);
  for (const { proposal, change, needs, use } of changes) {
    const { id, openedLeaf, endCode, overtaken = [] } = proposal;
    // A sender who has since got a newer proposal applied knows of the loss already.
    const isRedone = used.some((one) => one.proposal.openedLeaf > openedLeaf && isOwn(one.proposal));
    if (use !== undefined || (id !== previous && (!isOwn(proposal) || isRedone))) continue;
    const later = used.filter((one) => one.leaf > openedLeaf && one.proposal.id !== id);
    // A scaling may have come before the change that mattered. An emergency has no proposal at all.
    const alike = later.find((one) => one.needs === needs);
    const winner = alike ?? later.find(({ leaf }) => leaf >= results.voted);
    const leaf = winner?.leaf ?? results.voted;
    const isLost = !isLive(proposal)
      ? endCode === 'GOVERNANCE_OBJECT_CHANGED'
      : needs === 'base'
        ? isOutdated(results, proposal, { leaf: openedLeaf, isUsed: false })
        : overtaken.includes(change) || (needs !== 'existence' && alike !== undefined);
    if (isLost && leaf > openedLeaf) return { lost: id, leaf, first: winner?.proposal ?? null };
  }
  return undefined;
}
