import { areRivals, mayEnd, repeatsHelmRelease, successorOf } from './succession.ts';
import type { Proposal, Release, ProposalPayload } from './types.ts';
import { isLive } from '../../governance/transitions.ts';
import { RELEASED_MAX } from '../../schema/limits.ts';
import { activePolicies, metaOf } from '../../execution/active-config.ts';
import type { ReadDocuments } from '../../execution/documents.ts';
import type { Execution } from '../../execution/execution.ts';
import {
  digestsOfProposal,
  heldDigest,
  liveProposalIds,
  proposalById,
  readProposal,
  rivalsOf,
  takeDigests,
} from './proposals.ts';
import { endOutdated } from './reconcile.ts';
import { noteTask } from '../tasks/task.ts';
import { RELEASES_KEY, type Released } from './state-keys.ts';

function releasedParts(docs: ReadDocuments): readonly Released[] {
  return docs.get(RELEASES_KEY) ?? [];
}

/** The payload of each proposal that a transaction opens: one, or one for each cluster of a release. */
export function partsOf(payload: ProposalPayload): readonly ProposalPayload[] {
  const { outdated: _outdated, reviews: _reviews, targets: _targets, grants: _grants, ...common } = payload;
  return [payload, ...(payload.release?.also ?? []).map((part) => ({ ...common, ...part }))];
}

/** Lists a new release or task, before its proposals are opened. Undefined if the payload is none. */
export function noteRelease(x: Execution, payload: ProposalPayload): Release | undefined {
  if (payload.release === undefined) return undefined;
  const parts = partsOf(payload);
  const next = metaOf(x.docs).proposals + 1;
  const added = parts.map(({ cluster }, i): Released => ({ proposal: next + i, cluster }));
  if (payload.release.task) noteTask(x, payload, added, parts.flatMap(({ digests }) => digests).length);
  else x.docs.put(RELEASES_KEY, evictOldest(x.docs, [...releasedParts(x.docs), ...added]));
  const successor = { policies: parts.flatMap(({ policies }) => policies), inForce: activePolicies(x) };
  const ends = (earlier: Proposal | undefined): boolean => earlier?.release !== undefined && mayEnd(successor, earlier);
  return {
    proposals: added.map(({ proposal }) => proposal),
    replaces: payload.release.replaces.filter((id) => ends(readProposal(x.docs, id))),
  };
}

/** If there are too many, the oldest ones that never changed their cluster go first. */
function evictOldest(docs: ReadDocuments, parts: readonly Released[]): readonly Released[] {
  const isIdle = (part: Released): boolean => {
    const proposal = readProposal(docs, part.proposal);
    return proposal !== undefined && !isLive(proposal) && proposal.executed + proposal.uncertain === 0;
  };
  const excess = parts.length - RELEASED_MAX;
  if (excess <= 0) return parts;
  const idle = new Set(parts.filter(isIdle).slice(0, excess));
  return parts.filter((part) => !idle.has(part)).slice(-RELEASED_MAX);
}

/** Call this when all proposals of a release are approved: what is left of earlier releases ends. */
export function replaceEarlier(x: Execution, { release }: Proposal): void {
  if (release === undefined) return;
  for (const id of release.replaces) {
    const earlier = readProposal(x.docs, id);
    if (earlier !== undefined && isLive(earlier)) endOutdated(x, earlier, 'GOVERNANCE_RELEASE_REPLACED');
  }
  for (const id of release.proposals) takeDigests(x, proposalById(x, id));
}

/**
 * Call this when a proposal is approved. Earlier ones that share changes with this Helm release end, because they could no longer be applied whole. A rival
 * stays, and if it is approved it keeps what it holds, because it may be under way. Their proposer withdraws the one that is not merged.
 */
export function replaceEarlierHelmRelease(x: Execution, approved: Proposal): void {
  const { id, cluster, grants } = approved;
  if (grants?.helm === undefined) return;
  const successor = successorOf(approved, activePolicies(x));
  const digests = new Set(digestsOfProposal(x.docs, id));
  for (const other of liveProposalIds(x.docs).filter((one) => one < id)) {
    const earlier = proposalById(x, other);
    const isSame =
      earlier.cluster === cluster && repeatsHelmRelease(successor, earlier) && !areRivals(approved, earlier);
    if (isSame && digestsOfProposal(x.docs, other).some((digest) => digests.has(digest)))
      endOutdated(x, earlier, 'GOVERNANCE_RELEASE_REPLACED');
  }
  const keeping = rivalsOf(x.docs, approved).map((rival) => rival.id);
  const kept = [...digests].filter((digest) => keeping.includes(heldDigest(x.docs, cluster, digest)?.proposal.id ?? 0));
  takeDigests(x, approved, kept);
}
