import type { EvidencePayload } from '../../modules/committee/types.ts';
import type { EnginePeriod } from '../../modules/engine/types.ts';
import type { ExecutedBlock } from '../../ports/application.ts';
import type { LedgerReader } from '../../ports/ledger-reader.ts';
import type { ValidatorId } from '../../types/brand.ts';
import type { Block, Certificate } from '../../types/chain.ts';
import { HeightAnnouncer, heightKind } from './height-announcer.ts';
import type { Halt, Ordering, OrderingContext } from './ordering.ts';

/** Two conflicting votes in another engine. `height` is the chain's own. */
export interface DoubleSigning extends Pick<EvidencePayload, 'validator' | 'first' | 'second'> {
  readonly height: number;
  readonly round: number;
}

export interface SwitchContext extends Omit<OrderingContext, 'ordersHeight'> {
  readonly app: OrderingContext['app'] &
    Pick<LedgerReader, 'enginePeriods' | 'cometAt' | 'cometNodes' | 'joiners' | 'validatorSet' | 'setAtComet'>;
  readonly onDoubleSigning: (found: DoubleSigning) => void;
}

type Shared = 'start' | 'transactionsAvailable' | 'blockApplied' | 'showsFork';
type SharedState = 'halted' | 'precommittedHeight' | 'isFenced' | 'fenceReason' | 'round' | 'proposer';

/** An engine in another process, with its own network and its own log, for one period of the chain. */
export interface ExternalEngine extends Pick<Ordering, Shared | SharedState> {
  /** Signs nothing from the call on. Resolves when its process has ended. */
  stop(): Promise<void>;
  /** Its period is over. */
  removeFiles(): Promise<void>;
  /** The fence or the state may have changed. */
  review(): void;
  /** It will take part in a moment. */
  readonly isStarting: boolean;
  /** It has caught up with its peers. */
  readonly isRunning: boolean;
}

export type CreateExternalEngine = (context: SwitchContext, period: EnginePeriod) => ExternalEngine;

const notConfigured =
  'it signs nothing: the chain runs on CometBFT, and the configuration of this node has no `engine`';

/**
 * Gives each height to the engine that the committee has chosen for it. The embedded engine always exists, and begins only its own heights.
 * CometBFT runs from the moment when the block before its period is durable, until its last one is.
 */
export class EngineSwitch implements Ordering {
  readonly #context: SwitchContext;
  readonly #embedded: Ordering;
  readonly #createExternal: CreateExternalEngine | undefined;
  readonly #announcer: HeightAnnouncer;
  #external: ExternalEngine | undefined;
  /** First height of the period that this node has entered. */
  #enteredHeight = 1;
  #storedHeight: number;
  /** Until the engines of earlier periods have ended. */
  #leaving: Promise<void> = Promise.resolve();
  #phase: 'created' | 'started' | 'stopped' = 'created';

  /** Without `createExternal`, the node only follows the heights of CometBFT. */
  constructor(context: SwitchContext, embedded: Ordering, createExternal: CreateExternalEngine | undefined) {
    this.#context = context;
    this.#embedded = embedded;
    this.#createExternal = createExternal;
    this.#announcer = new HeightAnnouncer(context);
    this.#storedHeight = context.app.info().height;
  }

  recover(): Promise<void> {
    return this.#embedded.recover();
  }

  start(): void {
    if (this.#phase === 'created') this.#phase = 'started';
    this.#embedded.start();
    this.#enterPeriod();
    this.#external?.review();
  }

  stop(): void {
    this.#phase = 'stopped';
    this.#embedded.stop();
    this.#announcer.stop();
    void this.#external?.stop();
  }

  async close(): Promise<void> {
    await this.#leaving;
    await this.#external?.stop();
    await this.#embedded.close();
  }

  stopSigning(): void {
    this.#embedded.stopSigning();
    // The caller sets the fence of the context in the same turn.
    queueMicrotask(() => this.#external?.review());
  }

  transactionAdded(): void {
    this.#embedded.transactionAdded();
  }

  transactionsAvailable(): void {
    this.#current?.transactionsAvailable();
  }

  blockApplied(executed: ExecutedBlock): void {
    this.#embedded.blockApplied(executed);
    this.#external?.blockApplied(executed);
    if (this.#announces) this.#announcer.blockApplied();
  }

  blockStored(height: number): void {
    this.#storedHeight = height;
    this.#embedded.blockStored(height);
    this.#enterPeriod();
    this.#external?.review();
  }

  syncedBlock(certificate: Certificate): void {
    this.#embedded.syncedBlock(certificate);
  }

  showsFork(block: Block): boolean {
    const engine = block.lastCertificate?.comet === undefined ? this.#embedded : this.#external;
    return engine?.showsFork(block) ?? false;
  }

  onFrame(from: ValidatorId, frame: Uint8Array): void {
    if (frame[0] !== heightKind) return this.#isEmbedded ? this.#embedded.onFrame(from, frame) : undefined;
    if (this.#phase !== 'stopped') this.#announcer.onFrame(from, frame, this.#current?.fenceReason === '');
  }

  onRequest(method: string, request: Uint8Array): Uint8Array | undefined {
    return this.#embedded.onRequest(method, request);
  }

  onPeerUp(peer: ValidatorId): void {
    this.#embedded.onPeerUp(peer);
    if (this.#announces) this.#announcer.onPeerUp(peer);
  }

  onPeerDown(peer: ValidatorId): void {
    this.#embedded.onPeerDown(peer);
  }

  get openBlock(): Ordering['openBlock'] {
    return this.#embedded.openBlock;
  }

  get precommittedHeight(): number {
    return this.#current?.precommittedHeight ?? 0;
  }

  get isFenced(): boolean {
    if (this.#isEmbedded) return this.#embedded.isFenced;
    return this.#external?.isFenced ?? true;
  }

  get fenceReason(): string {
    return this.#current?.fenceReason ?? (this.#createExternal === undefined ? notConfigured : '');
  }

  get isStarting(): boolean {
    return this.#external?.isStarting ?? false;
  }

  /** CometBFT decides the next height, and does not run here or is behind. */
  get isExternalDown(): boolean {
    return !this.#isEmbedded && this.#external?.isRunning !== true;
  }

  get halted(): Halt | null {
    return this.#embedded.halted ?? this.#external?.halted ?? null;
  }

  get round(): number {
    return this.#current?.round ?? 0;
  }

  get proposer(): ValidatorId | null {
    return this.#current?.proposer ?? null;
  }

  get footprint(): Ordering['footprint'] {
    return this.#embedded.footprint;
  }

  get #isEmbedded(): boolean {
    return this.#context.app.info().comet === undefined;
  }

  /** The engine of the next height. */
  get #current(): Ordering | ExternalEngine | undefined {
    return this.#isEmbedded ? this.#embedded : this.#external;
  }

  /** A chain that has never changed its engine needs no announcements. */
  get #announces(): boolean {
    return this.#phase !== 'stopped' && this.#context.app.enginePeriods().length > 1;
  }

  #enterPeriod(): void {
    const { app, applier, log, fatal } = this.#context;
    const period = app.enginePeriods().at(-1);
    if (period === undefined || period.fromHeight === this.#enteredHeight) return;
    if (this.#phase !== 'started' || this.halted !== null || this.#storedHeight < period.fromHeight - 1) return;
    this.#enteredHeight = period.fromHeight;
    log.info({ engine: period.engine, fromHeight: period.fromHeight }, 'this consensus engine now orders the blocks');
    // An earlier process may have ended before it removed the files of the last period.
    const last = app.enginePeriods().at(-2);
    const before =
      this.#external ?? (last?.engine === 'cometbft' ? this.#createExternal?.(this.#context, last) : undefined);
    const left = this.#leaving;
    const next = period.engine === 'embedded' ? undefined : this.#createExternal?.(this.#context, period);
    this.#external = next;
    this.#leaving = Promise.all([left, before?.stop()])
      .then(() => before?.removeFiles())
      .then(() => next?.start())
      .catch(fatal);
    const { lastCertificate } = applier;
    if (lastCertificate?.comet !== undefined) this.#embedded.syncedBlock(lastCertificate);
  }
}
