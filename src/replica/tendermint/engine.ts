import { concatBytes } from '../../codec/index.ts';
import { encodeConsensusMessage } from '../../codec/consensus-wire.ts';
import {
  footprintOf,
  heightOfRecord,
  proposerOf,
  step,
  type ConsensusEvent,
  type EventWithoutClock,
  type Effect,
  type HaltReason,
} from '../../consensus/index.ts';
import { faultyMax } from '../../math/quorum.ts';
import type { ExecutedBlock } from '../../ports/application.ts';
import type { Hash, Height, ValidatorId } from '../../types/brand.ts';
import type { Block, Certificate, Validator } from '../../types/chain.ts';
import type { ConsensusMessage } from '../../types/consensus.ts';
import type { Ordering } from '../ordering/ordering.ts';
import { AfterDurable } from './after-durable.ts';
import { CandidateBlocks } from './candidate-blocks.ts';
import type { ConsensusLog } from './consensus-log.ts';
import { Inbox, messageKind, type InboxDeps } from './inbox.ts';
import { OpenBlock } from './open-block.ts';
import { OwnProposals } from './own-proposals.ts';
import { recoverBlocks } from './recovery.ts';
import { Timers } from './timers.ts';

/** A connection that is down for this long counts as down: its validator's proposal is not waited for. */
const peerDownMs = 20;
const tickMs = 1_000;
/**
 * A decided block is durable in the log, so the database may write it this much later, in one transaction with the next blocks. A separate database
 * transaction with its syncs for each block would cost more than the block itself.
 */
const storeLingerMs = 100;

export interface EngineDeps extends InboxDeps {
  readonly consensusLog: ConsensusLog;
}

/**
 * Runs the effects of the consensus core, one event at a time. Events that an effect causes are queued. An effect with
 * `afterSeq` waits until that write to the log is durable: only then a vote goes to peers, or an acknowledgement to a
 * client.
 */
export class Engine implements Ordering {
  readonly openBlock: OpenBlock;
  readonly #deps: EngineDeps;
  readonly #queue: EventWithoutClock[] = [];
  #running = false;
  #stopped = false;
  readonly #afterDurable = new AfterDurable();
  readonly #timers = new Timers();
  readonly #candidates: CandidateBlocks;
  readonly #inbox: Inbox;
  readonly #down = new Set<ValidatorId>();
  /** The validator set of the height that the core runs; its indices refer to this set. The ledger may be a height ahead. */
  #set: readonly Validator[];
  #ticker: NodeJS.Timeout | undefined;
  readonly #proposals: OwnProposals;

  constructor(deps: EngineDeps) {
    this.#deps = deps;
    this.#candidates = new CandidateBlocks(deps);
    this.#inbox = new Inbox(deps, this.#feed.bind(this), this.#indexOf.bind(this));
    const announce = (): void => this.transactionsAvailable();
    this.openBlock = new OpenBlock(deps, announce);
    const parts = { candidates: this.#candidates, openBlock: this.openBlock };
    this.#proposals = new OwnProposals({ ...deps, ...parts, feed: this.#feed.bind(this), announce });
    this.#set = deps.app.info().validators;
    for (const { id } of this.#set) if (id !== deps.self) this.#down.add(id);
  }

  recover(): Promise<void> {
    const { consensusLog, app, applier, exchange, log } = this.#deps;
    return recoverBlocks(consensusLog, {
      app,
      apply: (executed, certificate) => applier.apply(executed, certificate),
      keep: (blockId, block) => exchange.put(blockId, block),
      log,
    });
  }

  start(): void {
    if (this.#stopped || this.#ticker !== undefined) return;
    const certificate = this.#lastOwnCertificate;
    // So that a peer that is one height behind gets its certificate from here.
    if (certificate !== null) this.#feed({ type: 'synced-block', certificate });
    this.#startHeight();
    this.#ticker = setInterval(() => this.#feed({ type: 'tick' }), tickMs);
  }

  stop(): void {
    this.#stopped = true;
    clearInterval(this.#ticker);
    this.openBlock.stop();
    this.#proposals.stop();
    this.#timers.stop();
    this.#deps.exchange.stop();
  }

  close(): Promise<void> {
    return this.#deps.consensusLog.wal.close();
  }

  get halted(): HaltReason | null {
    return this.#deps.state.halted;
  }

  get round(): number {
    return this.#deps.state.current?.round ?? 0;
  }

  get proposer(): ValidatorId | null {
    const current = this.#deps.state.current;
    if (current === null) return null;
    return this.#set[proposerOf(current.config.height, current.round, current.config.validators)]?.id ?? null;
  }

  get precommittedHeight(): number {
    // A precommit for a block is always written with a lock, and a lock lasts until its height ends.
    const { current, replay } = this.#deps.state;
    const logged = replay.findLast((record) => record.kind === 'lock')?.height ?? 0;
    const locked = current === null || current.lockedBlock === null ? 0 : current.config.height;
    return Math.max(logged, locked, this.openBlock.height);
  }

  get footprint(): Ordering['footprint'] {
    const { state, exchange } = this.#deps;
    return { ...footprintOf(state), waitingForDisk: this.#afterDurable.size, exchange: exchange.size };
  }

  get isFenced(): boolean {
    return this.#ticker === undefined || this.#deps.isFencedAt((this.#deps.app.info().height + 1) as Height);
  }

  get fenceReason(): string {
    return this.#deps.consensusLog.fenceReason;
  }

  transactionAdded(): void {
    this.#deps.exchange.onTransaction();
  }

  transactionsAvailable(): void {
    if (this.#hasWork()) this.#feed({ type: 'txs-available' });
    this.#proposals.transactionsAvailable();
  }

  /** Whether a block is needed now. If the mempool needs one later, the height starts then. */
  #hasWork(): boolean {
    const inMs = this.#deps.mempool.neededInMs;
    if (inMs === 0 || inMs === Infinity) this.#timers.cancel('batch-delay');
    else this.#timers.set('batch-delay', Math.ceil(inMs), () => this.transactionsAvailable());
    return inMs === 0 || this.openBlock.isDue;
  }

  onPeerUp(peer: ValidatorId): void {
    this.#timers.cancel(`down/${peer}`);
    this.#down.delete(peer);
    const validator = this.#indexOf(peer);
    const certificate = this.#lastOwnCertificate;
    if (validator !== null) this.#feed({ type: 'peer-up', validator });
    // A node that joins is not a validator yet, so the core does not tell it the current height.
    else if (certificate !== null) this.#send(peer, { kind: 'commit', certificate });
  }

  onPeerDown(peer: ValidatorId): void {
    this.#timers.set(`down/${peer}`, peerDownMs, () => {
      this.#down.add(peer);
      const validator = this.#indexOf(peer);
      if (validator !== null) this.#feed({ type: 'peer-down', validator });
    });
  }

  onFrame(from: ValidatorId, frame: Uint8Array): void {
    this.#inbox.onFrame(from, frame);
  }

  onRequest(method: string, request: Uint8Array): Uint8Array | undefined {
    const { exchange } = this.#deps;
    if (method === 'block') return exchange.serveBlock(request);
    return method === 'txs' ? exchange.serveTransactions(request) : undefined;
  }

  showsFork(block: Block): boolean {
    return this.#inbox.showsFork(block);
  }

  blockApplied(executed: ExecutedBlock): void {
    this.#deps.exchange.forgetThrough(executed.block.header.height);
    this.#candidates.clear();
    this.openBlock.blockApplied(executed);
    this.#proposals.decided(executed.txs.length);
  }

  blockStored(height: number): void {
    this.#deps.consensusLog.wal.truncateBefore(height + 1).catch(this.#deps.fatal);
  }

  syncedBlock(certificate: Certificate): void {
    if (this.#deps.ordersHeight(certificate.height)) {
      this.#inbox.detectDuplicateSignerIn(certificate);
      this.#feed({ type: 'synced-block', certificate });
    }
    // Before `start` the fence is unknown. A height that needs every validator must not begin fenced.
    if (this.#ticker !== undefined || faultyMax(this.#deps.app.info().validators.length) > 0) this.#startHeight();
  }

  stopSigning(): void {
    this.#deps.state.observeThrough = Number.MAX_SAFE_INTEGER;
  }

  /** The core and its messages know no certificate of another engine. */
  get #lastOwnCertificate(): Certificate | null {
    const { lastCertificate } = this.#deps.applier;
    return lastCertificate !== null && this.#deps.ordersHeight(lastCertificate.height) ? lastCertificate : null;
  }

  #feed(event: EventWithoutClock): void {
    if (this.#stopped) return;
    this.#queue.push(event);
    if (this.#running) return;
    this.#running = true;
    try {
      for (let next = this.#queue.shift(); next !== undefined; next = this.#queue.shift()) {
        const effects = step(this.#deps.state, { ...next, nowMs: this.#deps.now() } as ConsensusEvent);
        for (const effect of effects) this.#run(effect);
      }
    } catch (error) {
      // Half a step is done, and whoever sent the event is not the cause: only a restart leads to a known state.
      this.#deps.fatal(error);
    } finally {
      this.#running = false;
    }
  }

  #run(effect: Effect): void {
    switch (effect.type) {
      case 'persist':
        return this.#persist(effect);
      case 'broadcast':
        return this.#afterDurable.run(effect.afterSeq, () => this.#send(null, effect.message));
      case 'send': {
        const to = this.#set[effect.to]?.id;
        if (to !== undefined) this.#afterDurable.run(effect.afterSeq, () => this.#send(to, effect.message));
        return;
      }
      case 'set-timer': {
        const { height, round, kind, durationMs } = effect;
        const expired = (): void => this.#feed({ type: 'timeout', height, round, kind });
        return this.#timers.set(`${height}/${round}/${kind}`, durationMs, expired);
      }
      case 'cancel-timer':
        return this.#timers.cancel(`${effect.height}/${effect.round}/${effect.kind}`);
      case 'build-block':
        return this.#proposals.request(effect);
      case 'validate-block': {
        const proposer = this.#set[effect.proposer]?.id;
        return this.#validate(effect.height, effect.blockId, proposer === undefined ? [] : [proposer]);
      }
      case 'request-block': {
        const holders = effect.holders.flatMap((index) => this.#set[index]?.id ?? []);
        return this.#validate(effect.height, effect.blockId, holders);
      }
      case 'decide':
        return this.#decide(effect.certificate, effect.afterSeq);
      case 'evidence':
        return this.#deps.onEvidence(effect.equivocation);
      case 'request-sync':
        return this.#deps.onSyncWanted(
          effect.height,
          effect.from === null ? null : (this.#set[effect.from]?.id ?? null),
        );
      case 'halt':
        return this.#halt(effect.reason);
    }
  }

  /** After a fork, sends both certificates to all peers, so that each learns of the other one. */
  #halt(reason: HaltReason): void {
    if (reason.code === 'CONSENSUS_FORK')
      for (const certificate of [reason.decided, reason.other]) this.#send(null, { kind: 'commit', certificate });
    this.#deps.onHalt(reason);
  }

  #persist(effect: Extract<Effect, { type: 'persist' }>): void {
    const records = this.#candidates.encodeRecords(effect.records);
    const height = Math.max(...effect.records.map(heightOfRecord));
    this.#deps.consensusLog.wal.append(records, effect.position, height).then(
      () => {
        this.#afterDurable.reached(effect.seq);
        this.#feed({ type: 'persist-done', seq: effect.seq });
      },
      (error: unknown) => this.#deps.fatal(error),
    );
  }

  #send(to: ValidatorId | null, message: ConsensusMessage): void {
    if (this.#stopped) return;
    const { network, exchange, self } = this.#deps;
    // The body is sent before the proposal that names it, so that peers need not request it.
    if (message.kind === 'proposal' && this.#set[message.validator]?.id === self) exchange.announce(message.blockId);
    const frame = concatBytes(Uint8Array.of(messageKind), encodeConsensusMessage(message));
    if (to === null) network.broadcast('consensus', frame);
    else network.send(to, 'consensus', frame);
  }

  #validate(height: Height, blockId: Hash, holders: readonly ValidatorId[]): void {
    const here = this.#candidates.get(blockId);
    if (here !== undefined)
      return this.#feed({ type: 'block-validated', height, blockId, verdict: this.#candidates.verdictOf(here) });
    const alternatives = (): readonly ValidatorId[] => [...new Set([...holders, ...this.#deps.network.connected()])];
    this.#deps.exchange.want(height, blockId, alternatives, (block) => {
      try {
        const verdict = this.#stopped ? null : this.#candidates.verdict(height, blockId, block);
        if (verdict?.ok === false && this.showsFork(block)) return;
        if (verdict !== null) this.#feed({ type: 'block-validated', height, blockId, verdict });
      } catch (error) {
        this.#deps.fatal(error);
      }
    });
  }

  #decide(certificate: Certificate, afterSeq: number): void {
    const { app, applier, metrics } = this.#deps;
    const executed = this.#candidates.get(certificate.blockId);
    if (app.info().height < certificate.height) {
      if (executed === undefined) throw new Error(`block ${certificate.blockId} was decided but never executed here`);
      // A fenced node writes no log: its blocks are durable when the database has them.
      const isFenced = this.#deps.isFencedAt(certificate.height);
      const stored = applier.applyDecided(executed, certificate, isFenced ? 0 : storeLingerMs);
      const report = (): void => applier.reportThrough(certificate.height);
      metrics.decided(certificate.round, executed.txs.length);
      if (isFenced) stored.then(report, () => undefined);
      else this.#afterDurable.run(afterSeq, report);
    }
    applier.whenStoreHasRoom(() => this.#startHeight());
  }

  #startHeight(): void {
    if (this.#deps.applier.isSyncing || this.#deps.app.outdated() !== null) return;
    const { app, self, state } = this.#deps;
    const info = app.info();
    const height = (info.height + 1) as Height;
    if (state.current?.config.height === height || !this.#deps.ordersHeight(height)) return;
    this.#set = info.validators;
    const index = this.#set.findIndex(({ id, voteKey }) => id === self && voteKey === this.#deps.voteKey);
    this.#feed({
      type: 'start',
      config: {
        height,
        validators: info.validators.length,
        self: index < 0 ? null : index,
        validatorsHash: app.headerOf(info.height)?.nextValidatorsHash ?? this.#deps.chain,
        params: info.params,
        lastBlockTimeMs: info.timeMs,
        observe: this.#deps.isFencedAt(height),
      },
      txsAvailable: this.#hasWork(),
      down: [...this.#down].flatMap((peer) => this.#indexOf(peer) ?? []),
    });
  }

  #indexOf(peer: ValidatorId): number | null {
    const index = this.#set.findIndex(({ id }) => id === peer);
    return index < 0 ? null : index;
  }
}
