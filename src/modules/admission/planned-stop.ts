import type { ReadDocuments } from '../../execution/documents.ts';
import type { ChangeAttributes } from '../../types/change.ts';
import type { UsedGrant } from '../../types/grant.ts';
import { SINCE_VERSION } from '../../types/rules.ts';
import { plannedStopOf } from '../emergency/planned-brake.ts';
import type { PlannedStop } from '../emergency/types.ts';
import { readProposal, useOf } from '../proposals/proposals.ts';
import type { Proposal } from '../proposals/types.ts';
import { isConfirmed } from './grants/progress.ts';
import { rolloutOf } from './grants/rollout.ts';
import { createsAgain } from './recreation.ts';
import type { Request, Standing } from './request.ts';
import { objectStateOf } from './results/reviewed-base.ts';
import type { Sha256 } from '../../ports/crypto.ts';

/** The planned brake that stops the use of an approval. The second step of a recreation goes on, or the object would be missing for weeks. */
export function plannedStopOfApproval(
  docs: ReadDocuments,
  sha256: Sha256,
  { id, requester, grants, release }: Proposal,
  request: ChangeAttributes,
  timeMs: number,
): PlannedStop | undefined {
  if (createsAgain(docs, sha256, request, id)) return undefined;
  const stop = plannedStopOf(docs, request, timeMs, grants);
  return stop && { ...stop, ...(release === undefined && { proposal: { id, requester } }) };
}

/** The planned brake that stops a right of an earlier approval. It stops only what brings something new, so drift repair and rollbacks go on. */
export function plannedStopOfRight(
  docs: ReadDocuments,
  sha256: Sha256,
  { proposal, grant }: Standing,
  request: ChangeAttributes,
  timeMs: number,
): PlannedStop | undefined {
  if (grant === undefined) {
    // The proposal of an earlier plugin lists no grants, so the retry of its unconfirmed change looks like drift repair.
    const earlier = readProposal(docs, proposal);
    const isRetry = earlier !== undefined && earlier.grants === undefined && earlier.reserved.length > 0;
    return isRetry ? plannedStopOf(docs, request, timeMs) : undefined;
  }
  if (!goesForward(docs, sha256, grant, request, timeMs)) return undefined;
  const terms = rolloutOf(docs, grant.proposal) ?? readProposal(docs, grant.proposal)?.grants;
  return plannedStopOf(docs, request, timeMs, terms);
}

/** A right that a planned brake stops counts as absent, so that the refusal opens a proposal which can pass the brake. */
export const isSuspended = ({ docs, sha256, change, timeMs, appVersion }: Request, right: Standing): boolean =>
  appVersion >= SINCE_VERSION.stoppedRights &&
  plannedStopOfRight(docs, sha256, right, change.attributes, timeMs) !== undefined;

function goesForward(
  docs: ReadDocuments,
  sha256: Sha256,
  { name, proposal }: UsedGrant,
  request: ChangeAttributes,
  timeMs: number,
): boolean {
  if (name === 'repeat') {
    // Until observers have seen the change stored, a retry may be its first application.
    const { granted } = objectStateOf(docs, sha256, request).results;
    if (granted === undefined) return false;
    return useOf(docs, proposal, granted.change)?.state === 'RESERVED' || !isConfirmed({ docs, timeMs }, granted);
  }
  // Helm's Secrets stay open: the one of a rollback looks like that of an upgrade.
  return name === 'reapply' || name === 'rerun' || name === 'test';
}
