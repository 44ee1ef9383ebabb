// This file lets a sole validator answer the changes of a release without a block for each. No other node can propose
// the next block, so this one already knows what the block will say about a transaction that it has executed. It
// writes the transaction to its log, answers, and keeps the block open for the next ones.

import { finish } from '../../math/steps.ts';
import type { BlockInProgress, ExecutedBlock, ExecutedTx } from '../../ports/application.ts';
import type { Hash } from '../../types/brand.ts';
import { SINCE_VERSION } from '../../types/rules.ts';
import type { ConsensusState } from '../../consensus/index.ts';
import { nextBlockTerms } from '../ordering/block-builder.ts';
import type { EarlyDecisions, OnAdmitted, OrderingContext } from '../ordering/ordering.ts';
import type { ConsensusLog } from './consensus-log.ts';
import { encodeOpenBlockRecord, type OpenBlockRecord } from './open-block-record.ts';

/** A block stays open this long. Its time is that of its first transaction, so this is far below the precision of block times. */
export const openMs = 100;
/** A block is opened only if this many changes came within this time. A single change gains nothing from it. */
export const BURST = { changes: 8, withinMs: 500 };

interface Deps extends Pick<
  OrderingContext,
  'app' | 'self' | 'applier' | 'sha256' | 'now' | 'isFencedAt' | 'log' | 'fatal'
> {
  readonly consensusLog: ConsensusLog;
  readonly state: ConsensusState;
}

interface Open {
  readonly terms: Omit<OpenBlockRecord, 'tx'>;
  readonly block: BlockInProgress;
  readonly hashes: Hash[];
  /** False once it has its last transaction. */
  takesMore: boolean;
  sealed?: ExecutedBlock;
}

/**
 * The next block of a sole validator, while it still takes transactions.
 *
 * **Durability.** An admission is reported only when the log has its transaction, all earlier ones of the block, and the block's time. Execution
 * depends on nothing else. So a process that finds these records builds a block in which each has the same leaf and result, however much later it
 * starts, and proposes no other at this height. The block is signed only when it is complete, and by the usual rules.
 */
export class OpenBlock implements EarlyDecisions {
  readonly #deps: Deps;
  readonly #onClosed: () => void;
  /** What an earlier process left, until its block is applied. */
  #logged: readonly OpenBlockRecord[];
  #open: Open | undefined;
  #unwritten: { readonly record: Uint8Array; readonly report: () => void }[] = [];
  /** When the last changes came, oldest first. */
  #arrivalsMs: readonly number[] = [];
  #timer: NodeJS.Timeout | undefined;
  #isStopped = false;

  /** `onClosed`: the engine must now propose the result of `seal`. */
  constructor(deps: Deps, onClosed: () => void) {
    this.#deps = deps;
    this.#onClosed = onClosed;
    this.#logged = deps.consensusLog.openBlocks;
  }

  /** Whether this node has just been asked for a change that an open block could take. */
  get isInDemand(): boolean {
    return this.#isPossible() && this.#deps.now() - (this.#arrivalsMs.at(-1) ?? -Infinity) <= BURST.withinMs;
  }

  get isOpen(): boolean {
    return this.#open?.takesMore === true;
  }

  /** Whether the next block is complete, and waits to be proposed. */
  get isDue(): boolean {
    return this.#open === undefined ? this.#loggedForNext().length > 0 : !this.#open.takesMore;
  }

  get height(): number {
    const next = this.#deps.app.info().height + 1;
    // The block below it may have to be decided again first. Higher records are those of a chain from before a restore.
    return this.#open?.terms.height ?? this.#logged.findLast(({ height }) => height <= next + 1)?.height ?? 0;
  }

  take(tx: Uint8Array, onAdmitted: OnAdmitted): Hash | undefined {
    const nowMs = this.#deps.now();
    this.#arrivalsMs = [...this.#arrivalsMs.slice(-BURST.changes), nowMs];
    if (!this.#isPossible() || !this.#isIdle()) return undefined;
    const open = this.#open ?? this.#beginInBurst(nowMs);
    // The timer is late if the process was paused.
    if (open?.takesMore !== true || Math.abs(nowMs - open.terms.timeMs) > openMs) return undefined;
    const executed = this.#add(open, tx);
    if (executed === undefined) return undefined;
    open.hashes.push(executed.hash);
    if (this.#open === undefined) this.#timer = setTimeout(() => this.close(), openMs);
    this.#open = open;
    // A refusal names its proposal, which only the committed state shows.
    if (executed.result.decision === 'ADMITTED') this.#write(open, tx, executed, onAdmitted);
    else this.close();
    return executed.hash;
  }

  close(): void {
    if (this.#open?.takesMore !== true) return;
    this.#takeNoMore(this.#open);
    this.#onClosed();
  }

  /** The block that this node must propose at the next height, in any round; undefined if it is free to build one. */
  seal(): ExecutedBlock | undefined {
    const open = (this.#open ??= this.#restore());
    if (open === undefined) return undefined;
    this.#takeNoMore(open);
    return (open.sealed ??= finish(open.block.seal()));
  }

  blockApplied({ block: { header }, txs }: ExecutedBlock): void {
    const lost = this.#open?.hashes.filter((hash, i) => txs[i]?.hash !== hash) ?? [];
    if (lost.length > 0) this.#deps.log.error({ txs: lost }, 'changes that were allowed are missing from their block');
    if (this.#open !== undefined) this.#takeNoMore(this.#open);
    this.#open = undefined;
    this.#logged = this.#logged.filter(({ height }) => height > header.height);
  }

  stop(): void {
    this.#isStopped = true;
    if (this.#open !== undefined) this.#takeNoMore(this.#open);
  }

  /** Readers of a chain without receipts expect a record as soon as its change is answered. */
  #isPossible(): boolean {
    const { app } = this.#deps;
    const { validators, appVersion } = app.info();
    return validators.length === 1 && appVersion >= SINCE_VERSION.openBlocks && (app.epoch?.() ?? null) !== null;
  }

  /** Whether this node may sign at the next height, and has not begun to. */
  #isIdle(): boolean {
    const { app, state, isFencedAt } = this.#deps;
    if (this.#isStopped || state.halted !== null || state.current?.step !== 'idle') return false;
    const { height, self, observe } = state.current.config;
    const signs = self !== null && !observe && height > state.observeThrough && !isFencedAt(height);
    return signs && height === app.info().height + 1 && this.#loggedForNext().length === 0;
  }

  #add({ block }: Open, tx: Uint8Array): ExecutedTx | undefined {
    try {
      return block.add(tx);
    } catch (error) {
      // This is no refusal, so the transaction may be half executed: only a restart leads to a known state.
      this.stop();
      this.#deps.fatal(error);
      throw error;
    }
  }

  #beginInBurst(nowMs: number): Open | undefined {
    const firstMs = this.#arrivalsMs.at(-BURST.changes - 1) ?? -Infinity;
    if (nowMs - firstMs > BURST.withinMs) return undefined;
    return this.#begin(Math.max(nowMs, this.#deps.app.info().timeMs + 1));
  }

  #begin(timeMs: number): Open | undefined {
    const terms = nextBlockTerms(this.#deps, this.#deps.applier.lastCertificate, timeMs);
    const block = this.#deps.app.beginBlock?.(terms);
    return block && { terms, block, hashes: [], takesMore: true };
  }

  #restore(): Open | undefined {
    const records = this.#loggedForNext();
    const open = records[0] && this.#begin(records[0].timeMs);
    for (const { tx } of records) {
      const executed = open?.block.add(tx);
      if (executed?.result.decision === 'ADMITTED') open?.hashes.push(executed.hash);
      else this.#deps.log.error({ height: open?.terms.height }, 'a change that was allowed is no longer admitted');
    }
    return open;
  }

  #loggedForNext(): readonly OpenBlockRecord[] {
    return this.#logged.filter(({ previous }) => previous === this.#deps.app.info().blockId);
  }

  /** What is not written yet is reported with the block. */
  #takeNoMore(open: Open): void {
    open.takesMore = false;
    clearTimeout(this.#timer);
    this.#unwritten = [];
  }

  /** The changes of one turn of the event loop share a write. */
  #write({ terms }: Open, tx: Uint8Array, executed: ExecutedTx, onAdmitted: OnAdmitted): void {
    const record = encodeOpenBlockRecord({ ...terms, tx });
    if (this.#unwritten.push({ record, report: () => onAdmitted(terms.height, executed) }) > 1) return;
    setImmediate(() => {
      const { consensusLog, state, fatal } = this.#deps;
      const written = this.#unwritten.splice(0);
      if (written.length === 0) return;
      const records = written.map((one) => one.record);
      consensusLog.wal
        .append(records, state.slot, this.height)
        .then(() => written.forEach(({ report }) => report()))
        .catch(fatal);
    });
  }
}
