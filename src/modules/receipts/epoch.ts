import type { Epoch, EpochPayload } from './types.ts';
import type { Proposal } from '../proposals/types.ts';
import type { ValidatorId } from '../../types/brand.ts';
import type { Validator } from '../../types/chain.ts';
import { SINCE_VERSION } from '../../types/rules.ts';
import { ChainError } from '../../errors/chain-error.ts';
import { quorumOf } from '../../math/quorum.ts';
import type { ReadDocuments } from '../../execution/documents.ts';
import { addDue, dueList, removeDue } from '../../execution/due.ts';
import { done, type Execution, type Outcome } from '../../execution/execution.ts';
import { KEY } from '../../execution/state-keys.ts';
import { renewedKey, EPOCH_KEY } from './state-keys.ts';
import { newestSet } from '../committee/validators/validator-sets.ts';

/** A mutation that names the last block of its node must be in one of this many blocks after it. */
export const INCLUSION_WINDOW_BLOCKS = 1_000;
/** A node may be this many blocks ahead of another one. */
export const BLOCKS_AHEAD_MAX = 50;
/** A validator whose list was lost asks for a new epoch; no more often than this, so that it cannot keep the rules closing. */
const renewalIntervalMs = (appVersion: number): number =>
  appVersion >= SINCE_VERSION.quickRenewals ? 60_000 : 3_600_000;
/** Validators without uncommitted receipts close an epoch within some blocks, which their own transactions cause. After this time, ticks ask for blocks. */
const CLOSING_TICK_DELAY_MS = 1_000;
/** This scheduled transition has no effect of its own: it only allows ticks. */
export const EPOCH_DUE = 'epoch';

export function epochOf(docs: ReadDocuments): Epoch | undefined {
  return docs.get(EPOCH_KEY);
}

/** Version 6 always has receipts, and a chain that ran under it keeps them. Any other chain has them once its parameter says so. */
export function hasReceipts(docs: ReadDocuments, appVersion: number): boolean {
  return appVersion === SINCE_VERSION.epochs || epochOf(docs) !== undefined || docs.get(KEY.params)?.receipts === true;
}

/** At the start of each block: the first epoch begins with the first block that has receipts. */
export function beginEpochs(x: Execution): void {
  if (epochOf(x.docs) === undefined && hasReceipts(x.docs, x.appVersion)) beginEpoch(x);
}

/** The validators of the next height: they sign receipts for this epoch, and close it. */
export function beginEpoch(x: Execution): void {
  const validators = newestSet(x.docs).validators.map(({ id }) => id);
  x.docs.put(EPOCH_KEY, { from: x.height, validators, closing: null, closed: [], waiting: [] });
}

/**
 * From now on the validators give no receipts, and close the epoch. Nothing takes this back but the end of the epoch: those who have closed would give no
 * receipts as long as it lasts.
 */
export function beginClosing(x: Execution): void {
  const epoch = epochOf(x.docs);
  if (epoch === undefined || epoch.closing !== null) return;
  x.docs.put(EPOCH_KEY, { ...epoch, closing: { height: x.height, atMs: x.timeMs } });
}

/**
 * Who counts in an epoch, given the newest validator set, and how many of them must say that their receipts are committed.
 *
 * A replica that has left can say nothing more, so one voice fewer is needed. That is safe because at most one leaves in an epoch, and replicas do not
 * lie: a quorum that has given a receipt shares at least two validators with any other quorum, so one of them is still here.
 */
export function whoCounts(
  { validators, closed }: Epoch,
  newest: readonly Pick<Validator, 'id'>[],
): { readonly members: readonly ValidatorId[]; readonly needed: number } {
  const left = closed.filter((id) => !newest.some((validator) => validator.id === id));
  return {
    members: validators.filter((id) => !left.includes(id)),
    needed: quorumOf(validators.length) - left.length,
  };
}

/** Ends the epoch soon, and marks the replica that leaves it, so that `whoCounts` does without it. */
export function closeWithout(x: Execution, leaver: ValidatorId): void {
  beginClosing(x);
  const epoch = epochOf(x.docs);
  if (epoch !== undefined) x.docs.put(EPOCH_KEY, { ...epoch, closed: [...epoch.closed, leaver] });
}

/** An approved change of the configuration comes into force at the end of the epoch. Until then the rules are frozen, so what was allowed stays allowed. */
export function postpone(x: Execution, { id }: Proposal): void {
  beginClosing(x);
  const epoch = epochOf(x.docs) as Epoch;
  if (!epoch.waiting.includes(id)) x.docs.put(EPOCH_KEY, { ...epoch, waiting: [...epoch.waiting, id] });
}

export function isPostponed(docs: ReadDocuments, { id }: Proposal): boolean {
  return epochOf(docs)?.waiting.includes(id) === true;
}

/** A validator has no uncommitted receipts of this epoch and gives no more, or asks for a new one. Throws LEDGER_EPOCH. */
export function executeEpoch(x: Execution, { node, epoch: from, act }: EpochPayload): Outcome {
  const epoch = epochOf(x.docs);
  const refuse = (reason: string): ChainError => new ChainError('LEDGER_EPOCH', { node, epoch: from, reason });
  if (epoch?.from !== from) throw refuse('it is over, or has not begun');
  if (act === 'renew') {
    const lastMs = x.docs.get(renewedKey(node))?.atMs ?? -Infinity;
    if (x.timeMs < lastMs + renewalIntervalMs(x.appVersion)) throw refuse('it asked for a new one too recently');
    x.docs.put(renewedKey(node), { atMs: x.timeMs });
    beginClosing(x);
    return done();
  }
  if (epoch.closing === null) throw refuse('nothing waits for its end');
  if (!epoch.validators.includes(node) || epoch.closed.includes(node))
    throw refuse('this node is not a validator of the epoch, or has already closed it');
  x.docs.put(EPOCH_KEY, { ...epoch, closed: [...epoch.closed, node] });
  return done();
}

/**
 * Whether the epoch ends with this block: a quorum has closed it, or the inclusion window of every mutation receipted before the closing is over. So no
 * validator can block a change of the rules, and nobody must close an epoch whose receipts it has forgotten.
 */
export function isEpochOver({ height, docs }: Execution, epoch: Epoch): boolean {
  const { closing, closed } = epoch;
  if (closing === null) return false;
  const { members, needed } = whoCounts(epoch, newestSet(docs).validators);
  const reports = members.filter((id) => closed.includes(id)).length;
  return reports >= needed || height >= closing.height + INCLUSION_WINDOW_BLOCKS + BLOCKS_AHEAD_MAX;
}

/** While an epoch is closing, ticks ask for one block after the other, also on an idle chain. */
export function scheduleClosingTick(x: Execution, closing: NonNullable<Epoch['closing']>): void {
  if (dueList(x.docs).some(({ id }) => id === EPOCH_DUE)) return;
  addDue(x, { dueMs: Math.max(x.timeMs, closing.atMs + CLOSING_TICK_DELAY_MS), id: EPOCH_DUE });
}

export function cancelClosingTick(x: Execution): void {
  removeDue(x, new Set([EPOCH_DUE]));
}
