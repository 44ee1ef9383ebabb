import type { Logger } from 'pino';
import type { VerifiedAhead } from '../../crypto/ahead.ts';
import type { LoadedGenesis } from '../../ledger/index.ts';
import type { Application, ExecutedBlock } from '../../ports/application.ts';
import type { CryptoBackend, VerifyEd25519 } from '../../ports/crypto.ts';
import type { PeerNetwork } from '../../ports/network.ts';
import type { NodeDatabase } from '../../db/index.ts';
import type { Height, ValidatorId } from '../../types/brand.ts';
import type { Block, Certificate } from '../../types/chain.ts';
import { requireBody } from '../blocks/block-body.ts';
import { HistoryFetch } from './history-fetch.ts';
import { SnapshotFetch, type SnapshotProgress } from './snapshot-fetch.ts';
import { Syncer } from '../blocks/sync.ts';

interface Deps {
  readonly app: Application;
  readonly genesis: LoadedGenesis;
  readonly backend: CryptoBackend;
  readonly verify: VerifyEd25519;
  readonly ahead: VerifiedAhead | undefined;
  readonly network: PeerNetwork;
  readonly store: NodeDatabase;
  readonly log: Logger;
  readonly snapshotFromBlocks: number;
  readonly isHalted: () => boolean;
  /** Commits an executed block. Resolves when it is durable, which takes longer if more blocks follow. */
  readonly apply: (executed: ExecutedBlock, certificate: Certificate, moreFollow: boolean) => Promise<void>;
  readonly onSynced: (certificate: Certificate) => void;
  /** This node computes another result than a certified block; `block` if it is one of the newest. */
  readonly onDivergence: (height: Height, detail: string, block?: Block) => void;
  /** A whole state is on disk and ready to use. Absent: fetch only blocks. */
  readonly onSnapshot: (() => void) | undefined;
  readonly onHistoryComplete: (() => void) | undefined;
  readonly fatal: (error: unknown) => void;
}

/** Brings a node that was away up to date: block by block, or with a whole state first and the older blocks later. */
export class CatchingUp {
  readonly #deps: Deps;
  readonly #syncer: Syncer;
  readonly #snapshot: SnapshotFetch;
  readonly #history: HistoryFetch;

  constructor(deps: Deps) {
    const { app, genesis, backend, ahead, network, store, log, fatal } = deps;
    const info = (message: string, details: object): void => log.info(details, message);
    const requireOwnBody = (block: Block): void => requireBody(block, backend.sha256);
    this.#deps = deps;
    this.#syncer = new Syncer({
      app,
      chain: genesis.hash,
      network,
      sha256: backend.sha256,
      verify: deps.verify,
      ...(ahead === undefined ? {} : { ahead: ahead.ahead }),
      requireBody: requireOwnBody,
      apply: deps.apply,
      onSynced: deps.onSynced,
      onDivergence: (block, detail) => deps.onDivergence(block.header.height, detail, block),
      fatal,
      fetchesSnapshot: (target) => app.outdated() !== null || this.#fetchesState(target),
      info,
    });
    const fetches = { genesis, backend, network, store, fatal, info };
    this.#snapshot = new SnapshotFetch({
      ...fetches,
      height: () => app.info().height,
      fromBlocks: deps.snapshotFromBlocks,
      onReady: () => deps.onSnapshot?.(),
      nowMs: () => Date.now(),
    });
    this.#history = new HistoryFetch({
      ...fetches,
      requireBody: requireOwnBody,
      isPaused: () => this.#snapshot.isBusy,
      onDivergence: deps.onDivergence,
      onHistoryComplete: () => deps.onHistoryComplete?.(),
    });
  }

  /** Fetches the blocks that a start from a whole state left out. */
  start(): void {
    this.#history.start();
  }

  async stop(): Promise<void> {
    await this.#snapshot.stop();
    await this.#history.stop();
    await this.#syncer.stop();
  }

  /** Peers are at `height`: everything below it is decided. */
  want(height: Height, from: ValidatorId | null): void {
    this.#syncer.want(height, from);
  }

  get isBehind(): boolean {
    return this.#syncer.isBehind || this.#snapshot.isInProgress;
  }

  /** Height that peers are at while this node is behind; null otherwise. */
  get target(): number | null {
    const state = this.#snapshot.progress;
    if (state !== null) return state.height;
    return this.#syncer.isBehind ? this.#syncer.target : null;
  }

  /** Progress of fetching a state. */
  get snapshot(): SnapshotProgress | null {
    return this.#snapshot.progress;
  }

  /**
   * Makes the fetched state the state of the database, for the next start. Call it when nothing else uses the database.
   */
  async adopt(): Promise<void> {
    const { ready } = this.#snapshot;
    const { store, log, isHalted } = this.#deps;
    if (ready === null || isHalted() || ready.height <= store.lastHeight() + 1) return;
    await store.adoptSnapshot(ready);
    log.info({ height: ready.height }, 'switched to the fetched state of a certified block');
  }

  /** Whether the blocks up to that height are left for later, because a newer state is being fetched. */
  #fetchesState(target: number): boolean {
    if (this.#deps.onSnapshot === undefined || this.#history.isClearing || this.#deps.isHalted()) return false;
    this.#snapshot.consider(target);
    return this.#snapshot.isInProgress;
  }
}
