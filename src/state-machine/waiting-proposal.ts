import type { ReadDocuments } from '../execution/documents.ts';
import type { Sha256 } from '../ports/crypto.ts';
import type { ChangeAttributes } from '../types/change.ts';
import { ownTest } from './lost-race.ts';
import { liveProposalIds, readProposal, useOf } from '../modules/proposals/proposals.ts';
import { objectHash } from '../modules/proposals/review-hashes.ts';
import { targetsOfProposal } from '../modules/proposals/targets.ts';
import type { Proposal } from '../modules/proposals/types.ts';

/** A live proposal of somebody else that has yet to change the object of this request. No block calls this. */
export function waitingProposal(docs: ReadDocuments, sha256: Sha256, request: ChangeAttributes): number | undefined {
  const object = objectHash(sha256, request);
  const isOwn = ownTest(docs, sha256, request);
  return liveProposalIds(docs).find((id) => {
    const proposal = readProposal(docs, id) as Proposal;
    const { requester, votes, overtaken = [] } = proposal;
    // Any editor opens a proposal by being refused.
    const isBacked = requester.org !== null || votes.some(({ choice }) => choice === 'approve');
    const isUnused = (change: number): boolean => !overtaken.includes(change) && useOf(docs, id, change) === undefined;
    return (
      !isOwn(proposal) &&
      isBacked &&
      targetsOfProposal(docs, id).some((one) => one.object === object && isUnused(one.change))
    );
  });
}
