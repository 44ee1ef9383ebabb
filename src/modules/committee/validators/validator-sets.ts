import type { Hash, LeafIndex, ValidatorId } from '../../../types/brand.ts';
import type { AppState, Validator, ValidatorSet } from '../../../types/chain.ts';
import { ChainError } from '../../../errors/chain-error.ts';
import { setChangeProblem } from '../../../math/set-change.ts';
import { appHashOf } from '../../../ledger/header.ts';
import { VALIDATORS_MAX } from '../../../schema/limits.ts';
import type { Documents, ReadDocuments } from '../../../execution/documents.ts';
import type { Execution } from '../../../execution/execution.ts';
import { appHashKey, liveKey, setKey, NEWEST_SET_KEY, JOINERS_KEY } from '../state-keys.ts';
import { KEY } from '../../../execution/state-keys.ts';
import { nextEngine, votingObstacle } from '../../engine/periods.ts';
import { listOf } from '../../../execution/lists.ts';

/**
 * A validator counts as live for this many blocks after it proposed one, or signed the certificate in one. Each
 * proposer puts its own signature into the certificate, so every connected validator appears within one or two turns.
 */
export const LIVE_BLOCKS = 200;
/** The height is updated only after this many blocks, because nobody needs it exactly. */
const LIVE_STEP_BLOCKS = 16;
/** App hashes that are kept for joining nodes: a node in sync answers within some blocks. */
export const APP_HASHES_KEPT = 256;

export function newestSet(docs: ReadDocuments): ValidatorSet {
  const { n } = docs.get(NEWEST_SET_KEY) as { n: number };
  return docs.get(setKey(n)) as ValidatorSet;
}

export function setNumber(docs: ReadDocuments, n: number): ValidatorSet | undefined {
  return docs.get(setKey(n));
}

/** The set that decides a height: any past height, and the next one. Undefined below 1. */
export function setAt(docs: ReadDocuments, height: number): ValidatorSet | undefined {
  let set: ValidatorSet | undefined = newestSet(docs);
  while (set !== undefined && set.fromHeight > height) set = setNumber(docs, set.n - 1);
  return set;
}

export function validatorsAt(docs: ReadDocuments, height: number): readonly Validator[] {
  return setAt(docs, height)?.validators ?? [];
}

/** True until the last change is handed over; the next change waits for this. */
export function isHandoverPending(docs: ReadDocuments): boolean {
  const set = newestSet(docs);
  return set.n > 0 && set.handover === null;
}

export function writeFirstSet(docs: Documents, validators: readonly Validator[]): void {
  docs.put(KEY.validators, validators);
  docs.put(NEWEST_SET_KEY, { n: 0 });
  docs.put(setKey(0), { n: 0, fromHeight: 1, validators, checkpoint: null, handover: null });
  docs.put(JOINERS_KEY, []);
  for (const { id } of validators) docs.put(liveKey(id), { height: 0 });
}

/**
 * The set that is active from the next height on. `changed`: validators that join, leave, or get another vote key;
 * empty if only other keys change. Throws GOVERNANCE_SET_PENDING, GOVERNANCE_SET_CHANGE.
 */
export function changeSet(x: Execution, validators: readonly Validator[], changed: readonly ValidatorId[]): void {
  const before = newestSet(x.docs);
  if (isHandoverPending(x.docs)) throw new ChainError('GOVERNANCE_SET_PENDING', { set: before.n });
  if (changed.length > 0) {
    const live = validators.filter(({ id }) => isLive(x, id, before, changed)).length;
    const problem = setChangeProblem({
      before: before.validators.length,
      after: validators.length,
      changed: changed.length,
      live,
      max: VALIDATORS_MAX,
    });
    if (problem !== undefined) throw new ChainError('GOVERNANCE_SET_CHANGE', { reason: problem });
  }
  const set = { n: before.n + 1, fromHeight: x.height + 1, validators, checkpoint: null, handover: null };
  x.docs.put(setKey(set.n), set);
  x.docs.put(NEWEST_SET_KEY, { n: set.n });
  x.docs.put(KEY.validators, validators);
}

export function completeHandover(x: Execution, set: ValidatorSet, leaf: LeafIndex): void {
  x.docs.put(setKey(set.n), { ...set, handover: leaf });
}

/** Runs first in each block: stores facts that are only known after the previous block. */
export function recordLastBlock(
  x: Execution,
  last: { readonly state: AppState; readonly seen: readonly ValidatorId[] },
): void {
  const set = newestSet(x.docs);
  if (set.n > 0 && set.fromHeight === x.height) {
    const { logSize: size, logRoot: root } = last.state;
    x.docs.put(setKey(set.n), { ...set, checkpoint: { size, root } });
  }
  for (const id of new Set(last.seen)) noteLive(x, id);
  if (listOf(x.docs, JOINERS_KEY).length === 0) return;
  const height = x.height - 1;
  x.docs.put(appHashKey(height % APP_HASHES_KEPT), { height, appHash: appHashOf(last.state, x.chain.sha256) });
}

/** The app hash of a recent height; undefined if it is not known any more. Kept only while somebody joins. */
export function appHashAt(docs: ReadDocuments, height: number): Hash | undefined {
  const known = docs.get(appHashKey(height % APP_HASHES_KEPT));
  return known?.height === height ? known.appHash : undefined;
}

function noteLive(x: Execution, id: ValidatorId): void {
  const seen = x.docs.get(liveKey(id))?.height;
  if (seen === undefined || x.height - seen >= LIVE_STEP_BLOCKS) x.docs.put(liveKey(id), { height: x.height });
}

export function tookPartLately(docs: ReadDocuments, id: ValidatorId, height: number): boolean {
  const seen = docs.get(liveKey(id))?.height;
  return seen !== undefined && height - seen < LIVE_BLOCKS + LIVE_STEP_BLOCKS;
}

/** A joining validator has just proven that it runs. A validator with a new key has not. */
function isLive(x: Execution, id: ValidatorId, before: ValidatorSet, changed: readonly ValidatorId[]): boolean {
  if (votingObstacle(x.docs, id, nextEngine(x.docs)) !== undefined) return false;
  const isMember = before.validators.some((validator) => validator.id === id);
  if (changed.includes(id)) return !isMember;
  return tookPartLately(x.docs, id, x.height);
}
