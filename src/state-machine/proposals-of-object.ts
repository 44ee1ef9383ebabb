/** Each refusal asks these questions, and a controller repeats one without end. So the answers are kept until a proposal that they depend on changes. */
import type { ReadDocuments } from '../execution/documents.ts';
import { KEY } from '../execution/state-keys.ts';
import { unusedCount } from '../governance/transitions.ts';
import { liveProposalIds, readProposal } from '../modules/proposals/proposals.ts';
import { targetsOfProposal } from '../modules/proposals/targets.ts';
import type { Proposal } from '../modules/proposals/types.ts';
import type { Hash } from '../types/brand.ts';

/** People come back soon after their approval. */
const RECENT_MAX = 100;

function searched(docs: ReadDocuments) {
  const last = docs.get(KEY.meta)?.proposals ?? 0;
  const recent = Array.from({ length: Math.min(last, RECENT_MAX) }, (_, i) => last - i);
  const ids = [...new Set([...recent, ...liveProposalIds(docs)])];
  return {
    proposals: ids.map((id) => ({ id, targets: targetsOfProposal(docs, id) })),
    byObject: new Map<Hash, readonly number[]>(),
  };
}

/** The recent proposals with a change of this object, newest first, and then the older ones that are live. */
export function proposalsOfObject(docs: ReadDocuments, object: Hash): readonly number[] {
  const { proposals, byObject } = docs.derived?.(searched) ?? searched(docs);
  const ids =
    byObject.get(object) ??
    proposals.filter(({ targets }) => targets.some((one) => one.object === object)).map(({ id }) => id);
  // Requesters choose names, so only those that a proposal has are kept.
  if (ids.length > 0) byObject.set(object, ids);
  return ids;
}

const ready = (docs: ReadDocuments): readonly Proposal[] =>
  liveProposalIds(docs)
    .map((id) => readProposal(docs, id) as Proposal)
    .filter((one) => one.unused === 'READY' && unusedCount(one) > 0);

/** The proposals with an approval that nobody has used yet, oldest first. */
export const readyProposals = (docs: ReadDocuments): readonly Proposal[] => docs.derived?.(ready) ?? ready(docs);
