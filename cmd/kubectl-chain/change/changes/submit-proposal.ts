import { canonicalJson, parseJson } from '../../../../src/codec/index.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import {
  detailsOf,
  digestsOf,
  encodeDetails,
  hashOfDetails,
  policiesOf,
  titleOf,
} from '../../../../src/modules/proposals/details.ts';
import { hashOfReviews, reviewsOf } from '../../../../src/modules/proposals/review-hashes.ts';
import type {
  Proposal,
  ProposalDetails,
  ProposalPayload,
  ProposalSource,
  ReleasePart,
  Review,
} from '../../../../src/modules/proposals/types.ts';
import { REVIEW_PAGE_MAX } from '../../../../src/schema/limits.ts';
import type { ClusterId, Hash } from '../../../../src/types/brand.ts';
import type { ResultParts } from '../../../../src/types/change.ts';
import { freshNonce, signAndSubmit, signedRequest, type Identity } from '../../core/chain/identity.ts';
import { policiesInForce } from '../../../../src/review/chain/policies-in-force.ts';
import type { Session } from '../../core/chain/session.ts';
import { withChainDigests, type GovernedChange } from './governed-changes.ts';
import { ownEndpoints } from '../../core/prediction/canonical.ts';
import { callerOf } from '../../../../src/codec/caller.ts';
import { targetsOf } from '../../../../src/modules/proposals/targets.ts';
import { grantsOf, mixesOperations } from '../../../../src/modules/admission/grants/list.ts';
import type { FollowUpGrant, Terms } from '../../../../src/types/grant.ts';

/** What a transaction holds in base64, without room for the longest reason and the other fields. */
const PARTS_BYTES_MAX = 32_000;

type StatedPart = Omit<ReleasePart, 'reviews'> & { readonly reviews?: readonly Review[] };

/** The parts of a proposal as its transaction holds them. If they are too long, their reviews go ahead in transactions of their own. */
async function withPagedReviews(
  session: Session,
  identity: Identity,
  parts: readonly StatedPart[],
): Promise<readonly ReleasePart[]> {
  if (canonicalJson(parts).length <= PARTS_BYTES_MAX) return parts;
  const paged: ReleasePart[] = [];
  for (const { reviews: all = [], ...part } of parts) {
    const pages: Hash[] = [];
    for (let from = 0; from < all.length; from += REVIEW_PAGE_MAX) {
      const reviews = all.slice(from, from + REVIEW_PAGE_MAX);
      await signAndSubmit(session, identity, { kind: 'reviews', nonce: freshNonce(), reviews });
      pages.push(hashOfReviews(nativeBackend.sha256, reviews));
    }
    paged.push(pages.length === 0 ? part : { ...part, reviews: pages });
  }
  return paged;
}

const { sha256 } = nativeBackend;

/** A change as its proposer sees it, whether it was predicted or comes from an earlier proposal. */
export type ShownChange = Omit<GovernedChange, 'request'>;
export type ShownFollowUp = ShownChange & { readonly grant: FollowUpGrant };

/** What a new proposal for a part contains, and the changes that stay in other proposals. */
export interface ProposalPlan {
  readonly cluster: ClusterId;
  readonly fresh: readonly ShownChange[];
  readonly outdated: readonly ShownChange[];
  readonly elsewhere: readonly (Proposal | undefined)[];
  readonly terms?: Terms;
  readonly followUps?: readonly ShownFollowUp[];
  readonly ungoverned?: { readonly changes: readonly ShownChange[]; readonly omitted: number };
  /** What the approval will not cover. */
  readonly warnings?: readonly string[];
}

/** Creates one proposal for each part, all in one transaction. */
export async function submitProposals(
  session: Session,
  identity: Identity,
  parts: readonly ProposalPlan[],
  reason: string,
  release: Omit<NonNullable<ProposalPayload['release']>, 'also'> | undefined,
  source?: ProposalSource,
): Promise<{ readonly record: number; readonly ids: readonly number[] }> {
  const contents: StatedPart[] = [];
  for (const part of parts) contents.push(await contentOf(session, identity, part));
  const [first, ...also] = await withPagedReviews(session, identity, withTargets(contents, parts));
  const [caller] = parts.flatMap(({ fresh }) => fresh.map(({ change }) => callerOf(change.attributes)));
  const { index, result } = await signAndSubmit(session, identity, {
    kind: 'proposal',
    nonce: freshNonce(),
    reason,
    ...(source && { source }),
    ...(first as ReleasePart),
    config: [],
    ...(caller !== undefined && { caller }),
    ...(release && { release: { also, ...release } }),
  });
  // The chain gives consecutive numbers to the proposals of a release.
  return { record: index, ids: contents.map((_, i) => (result.proposal ?? 0) + i) };
}

/** Unchanged if the transaction has no room for them. */
function withTargets(parts: readonly StatedPart[], plans: readonly ProposalPlan[]): readonly StatedPart[] {
  const whole = parts.map((part, i) => ({
    ...part,
    targets: targetsOf(detailsOfAll((plans[i] as ProposalPlan).fresh), sha256),
  }));
  const unpaged = whole.map(({ reviews: _reviews, ...part }) => part);
  return canonicalJson(unpaged).length <= PARTS_BYTES_MAX ? whole : parts;
}

/** Gives the body to the nodes, and returns what the chain stores of a proposal. */
async function contentOf(session: Session, identity: Identity, plan: ProposalPlan): Promise<StatedPart> {
  const { cluster, outdated } = plan;
  const ungoverned = plan.ungoverned && {
    ...plan.ungoverned,
    changes: await withChainDigests(plan.ungoverned.changes),
  };
  const details = bodyOf({ ...plan, ...(ungoverned && { ungoverned }) });
  const reviews = reviewsOf(details, sha256);
  await uploadDetails(session, identity, details);
  return {
    cluster,
    details: hashOfDetails(encodeDetails(details), sha256),
    title: titleOf(details),
    digests: digestsOf(details, sha256),
    policies: policiesOf(details, await policiesInForce(session), sha256),
    ...(reviews.length > 0 && { reviews }),
    grants: grantsOf(details, sha256),
    ...(outdated.length > 0 && { outdated: outdated.map(partsOf) }),
  };
}

function partsOf({ change: { attributes, commitment } }: ShownChange): Omit<ResultParts, 'cluster'> {
  const { operation, group, resource, namespace, name, uid, options, gracePeriod } = attributes;
  const { result, replicas, restart } = commitment;
  return {
    operation,
    group,
    resource,
    namespace,
    name,
    uid,
    options,
    ...(gracePeriod && { gracePeriod }),
    result: result as Hash,
    ...(replicas && { replicas }),
    ...(restart && { restart }),
  };
}

export const detailsOfAll = (found: readonly ShownChange[]): ProposalDetails =>
  detailsOf(found.map(({ change }) => change)) as ProposalDetails;

export function bodyOf({ fresh, terms: asked, followUps = [], ungoverned }: ProposalPlan): ProposalDetails {
  const details = detailsOfAll(fresh);
  const terms: Terms = {
    ...asked,
    ...(asked?.helm === undefined && mixesOperations(details.changes) && { release: true }),
  };
  const later = followUps.flatMap((one) =>
    detailsOfAll([one]).changes.map((change) => ({ ...change, grant: one.grant })),
  );
  return {
    ...details,
    changes: details.changes.map((change, i) => (fresh[i]?.isKept === true ? { ...change, kept: true } : change)),
    ...(Object.keys(terms).length > 0 && { terms }),
    ...(later.length > 0 && { followUps: later }),
    ...(ungoverned && { ungoverned: { ...ungoverned, changes: detailsOfAll(ungoverned.changes).changes } }),
  };
}

/** The node of the own organisation stores the body first; the others fetch it from there, before the vote starts. */
async function uploadDetails(session: Session, identity: Identity, details: ProposalDetails): Promise<void> {
  const content = { kind: 'details-request', details } as const;
  const sign = (audience: Hash): Promise<Uint8Array> => signedRequest(session, identity, content, audience);
  const wanted = hashOfDetails(encodeDetails(details), sha256);
  await session.reader.signed(
    '/v1/details',
    sign,
    (bytes) => {
      const { hash } = parseJson(bytes) as { hash?: string };
      if (hash !== wanted) throw new ChainError('CLI_CANONICAL', { object: titleOf(details), part: 'the body' });
    },
    await ownEndpoints(session, identity.org),
  );
}
