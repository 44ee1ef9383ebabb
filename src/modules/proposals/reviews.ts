import { ChainError } from '../../errors/chain-error.ts';
import { isSupported } from '../../governance/author.ts';
import { isLive } from '../../governance/transitions.ts';
import type { Proposal, ProposalPayload, Review, ReviewsPayload } from './types.ts';
import { hashOfReviews } from './review-hashes.ts';
import { checkRole } from '../../execution/active-config.ts';
import { done, type Execution, type Outcome } from '../../execution/execution.ts';
import { putExpiring } from '../../execution/expiry.ts';
import { reviewedKey, reviewPageKey, type PageDocument } from './state-keys.ts';
import { readProposal } from './proposals.ts';
import { reviewedChanges } from '../admission/results/reviewed-base.ts';
import { isBlank, witnessedAt, type WaitingReview, witnessedKey } from '../admission/results/witnessed.ts';
import { SINCE_VERSION } from '../../types/rules.ts';

/** Its proposal follows within seconds. */
const PAGE_LIFE_MS = 600_000;
/** Live proposals for one object. Each request for the object reads all of them. */
const WAITING_MAX = 64;

/** Keeps reviews that do not fit into the transaction of their proposal, until that one names them. */
export function executeReviews(x: Execution, { org, member, reviews }: ReviewsPayload): Outcome {
  checkRole(x.docs, org, member, 'member', 'proposer');
  const page: PageDocument = { untilMs: x.timeMs + PAGE_LIFE_MS, reviews };
  putExpiring(x, reviewPageKey(hashOfReviews(x.chain.sha256, reviews)), page);
  return done();
}

/** The reviews that a proposer states, with those of the named pages. Throws GOVERNANCE_REVIEWS. */
export function statedReviews(x: Execution, { reviews = [], digests }: ProposalPayload): readonly Review[] {
  const all = reviews.flatMap((entry) => {
    if (typeof entry !== 'string') return [entry];
    const page = x.docs.get(reviewPageKey(entry));
    if (page === undefined) throw new ChainError('GOVERNANCE_REVIEWS', { problem: `page ${entry} is missing` });
    return page.reviews;
  });
  if (all.some(({ change }, i) => change >= digests.length || change <= (all[i - 1]?.change ?? -1)))
    throw new ChainError('GOVERNANCE_REVIEWS', { problem: 'they are not in the order of its changes' });
  return all;
}

/** From now on, requests for these objects note when they have a reviewed base. `seen`: the leaf of the refused request that has it. */
export function addReviews(x: Execution, proposal: number, reviews: readonly Review[], seen = -1): void {
  if (reviews.length === 0) return;
  for (const [object, ofObject] of Map.groupBy(reviews, (review) => review.object)) {
    const witnessed = witnessedAt(x.docs, object);
    const added = ofObject.slice(0, WAITING_MAX).map(({ object: _object, ...review }): WaitingReview => {
      const earlier = witnessed.requests.findLast(({ base }) => base === review.base)?.leaf ?? -1;
      // A rejected change may be proposed again long after the last request with its base.
      const alike =
        x.appVersion < SINCE_VERSION.deadProposals ? [] : witnessed.reviews.filter(({ base }) => base === review.base);
      return { ...review, proposal, seen: Math.max(seen, earlier, ...alike.map((one) => one.seen)) };
    });
    x.docs.put(witnessedKey(object), { ...witnessed, reviews: evictExcess(x, [...witnessed.reviews, ...added]) });
  }
  const listed = reviews.map(({ change, object }) => ({ change, object }));
  x.docs.put(reviewedKey(proposal), [...reviewedChanges(x.docs, proposal), ...listed]);
}

/** Those of live proposals and standing rejections. If they are too many, rejections go first, then a flood displaces itself, and a proposal with votes last. */
function evictExcess(x: Execution, reviews: readonly WaitingReview[]): readonly WaitingReview[] {
  const live = reviews.flatMap((review) => {
    const proposal = readProposal(x.docs, review.proposal);
    const isKept = proposal !== undefined && (isLive(proposal) || x.timeMs < (proposal.rejectedUntilMs ?? 0));
    return isKept ? [{ review, proposal }] : [];
  });
  // Under user names, which the administrator of the cluster chooses, all refusals count as one requester.
  const ownerOf = ({ origin, requester }: Proposal): string => (origin === 'refusal' ? '' : requester.user);
  const owned = Map.groupBy(live, ({ proposal }) => ownerOf(proposal));
  const rank = ({ proposal }: (typeof live)[number]): number => {
    if (!isLive(proposal)) return reviews.length + 1;
    return isSupported(proposal) ? 0 : (owned.get(ownerOf(proposal))?.length ?? 0);
  };
  const dropped = live
    .toSorted((one, other) => rank(other) - rank(one))
    .slice(0, Math.max(0, live.length - WAITING_MAX));
  return live.filter((one) => !dropped.includes(one)).map(({ review }) => review);
}

/** Call this when a proposal leaves the state. */
export function dropReviews(x: Execution, proposal: number): void {
  const objects = new Set(reviewedChanges(x.docs, proposal).map(({ object }) => object));
  for (const object of objects) {
    const witnessed = witnessedAt(x.docs, object);
    const left = { ...witnessed, reviews: witnessed.reviews.filter((review) => review.proposal !== proposal) };
    if (isBlank(left)) x.docs.delete(witnessedKey(object));
    else x.docs.put(witnessedKey(object), left);
  }
  if (objects.size > 0) x.docs.delete(reviewedKey(proposal));
}
