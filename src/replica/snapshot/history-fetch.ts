import { setTimeout as sleep } from 'node:timers/promises';
import { ChainError, isChainError } from '../../errors/chain-error.ts';
import { createApplication, type LastBlock } from '../../state-machine/application.ts';
import { decodeBlock, decodeCertificate, type LoadedGenesis } from '../../ledger/index.ts';
import { signBytes } from '../../vote-formats.ts';
import type { Application, ExecutedBlock } from '../../ports/application.ts';
import type { CryptoBackend } from '../../ports/crypto.ts';
import type { PeerNetwork } from '../../ports/network.ts';
import type { HistoryGap, NodeDatabase } from '../../db/index.ts';
import type { Height } from '../../types/brand.ts';
import type { Block, Certificate, DecidedBlock } from '../../types/chain.ts';
import { isPeersFault } from '../blocks/blame.ts';
import { committedBlock } from '../blocks/commit-pipeline.ts';
import { decodeRange, encodeRangeRequest, executeCertified } from '../blocks/sync.ts';

const requestTimeoutMs = 10_000;
const retryMs = 1_000;
/** Maximum number of blocks written together, to limit memory. */
const unsyncedMax = 32;
/** Consensus and admission requests have priority: while executing history, this share of the time is left to them. */
const idlePerBusy = 1;
/** Blocks between two progress lines in the log. */
const progressBlocks = 1_000;

interface Deps {
  readonly genesis: LoadedGenesis;
  readonly backend: CryptoBackend;
  readonly network: Pick<PeerNetwork, 'connected' | 'request' | 'drop'>;
  readonly store: NodeDatabase;
  readonly requireBody: (block: Block) => void;
  /** While a newer state is fetched, or waits for the next start: the end of the history would change its place in the database, and delete it. */
  readonly isPaused: () => boolean;
  /** The certified history of the peers does not lead to the certified state that this node began with. */
  readonly onDivergence: (height: Height, detail: string) => void;
  /** All heights are here now. */
  readonly onHistoryComplete: () => void;
  readonly fatal: (error: unknown) => void;
  readonly info: (message: string, details: object) => void;
}

/**
 * Fetches the blocks that a snapshot left out, from the oldest on, in the background. Each block is verified by its certificate and executed on a
 * separate state, like during normal catching up. So leaves, log, indexes and archive are the same as on every other node, and the last step proves
 * that the history leads to the state that this node began with. After a restart it continues where it was.
 */
export class HistoryFetch {
  readonly #deps: Deps;
  #app: Application | null = null;
  #running: Promise<void> | null = null;
  #stopped = false;
  /** Rejects when the fetch must stop, so that nobody waits for an answer. */
  readonly #aborted = Promise.withResolvers<never>();
  #isClearing = false;
  #turn = 0;

  constructor(deps: Deps) {
    this.#deps = deps;
    this.#aborted.promise.catch(() => undefined);
  }

  /** True while the data of the state that is not needed any more is being deleted. */
  get isClearing(): boolean {
    return this.#isClearing;
  }

  start(): void {
    if (this.#deps.store.gap === null || this.#stopped) return;
    this.#running = this.#run().catch(this.#deps.fatal);
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    this.#aborted.reject(new ChainError('NODE_NOT_READY', { reason: 'it is stopping' }));
    await this.#running;
  }

  async #run(): Promise<void> {
    const { store, info, isPaused, onHistoryComplete } = this.#deps;
    const { gap } = store;
    if (gap !== null) info('fetching the history', { from: gap.through + 1, to: gap.from });
    for (let now = store.gap; now !== null && !this.#stopped; now = store.gap) {
      const before = now.through;
      if (!isPaused()) await this.#range(now);
      if ((store.gap?.through ?? Infinity) === before) await sleep(retryMs);
    }
    this.#app = null;
    if (this.#stopped || gap === null) return;
    info('fetched the whole history', { height: gap.from });
    onHistoryComplete();
    while (isPaused() && !this.#stopped) await sleep(retryMs);
    if (this.#stopped) return;
    this.#isClearing = true;
    await store.clearUnusedStates();
    this.#isClearing = false;
  }

  /** Fetches one range from one peer. */
  async #range(gap: HistoryGap): Promise<void> {
    const { network, info } = this.#deps;
    const app = (this.#app ??= this.#open(gap.through));
    if (gap.through + 1 === gap.from) return this.#take(app, this.#own(gap.from), gap.from);
    const peers = network.connected();
    const peer = peers[this.#turn++ % Math.max(1, peers.length)];
    if (peer === undefined) return;
    try {
      const request = encodeRangeRequest(gap.through + 1);
      const asked = network.request(peer, 'blocks', request, requestTimeoutMs);
      const answer = await Promise.race([asked, this.#aborted.promise]);
      const range = decodeRange(answer).filter(({ block }) => block.header.height < gap.from);
      await this.#take(app, range, gap.from);
    } catch (error) {
      if (!isChainError(error)) throw error;
      if (this.#stopped) return;
      const isMissing = error.code.startsWith('NET_');
      if (!isMissing && !isPeersFault(error)) throw error;
      if (!isMissing) network.drop(peer, error.message);
      info('a peer did not send old blocks', { peer, reason: error.message });
    }
  }

  /** The last step: executes the block that the node began with, on the state that its history leads to. */
  #own(height: number): DecidedBlock[] {
    const { store } = this.#deps;
    const block = store.block(height);
    const certificate = store.certificate(height);
    if (block === undefined || certificate === undefined)
      throw new Error(`block ${height} is not in the node database`);
    return [{ block: decodeBlock(block), certificate: decodeCertificate(certificate) }];
  }

  async #take(app: Application, range: readonly DecidedBlock[], from: number): Promise<void> {
    const { store, info, isPaused } = this.#deps;
    let durable: Promise<void> = Promise.resolve();
    let unsynced = 0;
    try {
      for (const { block, certificate } of range) {
        if (this.#stopped || isPaused()) return;
        const startMs = performance.now();
        const executed = this.#execute(app, block, certificate, from);
        if (executed === null) return;
        durable = store.commitHistory(committedBlock(executed, certificate));
        app.commit(executed);
        unsynced += 1;
        if (unsynced % unsyncedMax === 0) await durable;
        const { height } = block.header;
        if (height % progressBlocks === 0) info('fetching the history', { height, to: from });
        await sleep((performance.now() - startMs) * idlePerBusy);
      }
    } finally {
      await durable;
    }
  }

  /** Returns null, and makes the node stop signing, if the result differs from the certified one. */
  #execute(app: Application, block: Block, certificate: Certificate, from: number): ExecutedBlock | null {
    const { genesis, backend, requireBody, onDivergence } = this.#deps;
    const { sha256, verifyEd25519: verify } = backend;
    try {
      return executeCertified({ app, chain: genesis.hash, sha256, verify, requireBody }, block, certificate);
    } catch (error) {
      const { height } = block.header;
      // The last block is this node's own and is proven: if it does not follow, the blocks before it are another history.
      if (!isChainError(error, 'STATE_DIVERGENCE') && height !== from) throw error;
      this.#stopped = true;
      onDivergence(height, (error as Error).message);
      return null;
    }
  }

  #open(through: number): Application {
    const { genesis, backend, store } = this.#deps;
    const source = {
      readBucket: (bucket: number) => store.readHistoryBucket(bucket),
      readNode: (level: number, index: number) => store.readNode(level, index),
      readLeaf: (index: number) => store.readLeaf(index),
    };
    const bytes = through > 0 ? store.block(through) : undefined;
    const state = through > 0 ? store.state(through) : undefined;
    const last: LastBlock | undefined =
      bytes === undefined || state === undefined ? undefined : { header: decodeBlock(bytes).header, state };
    return createApplication({
      genesis: genesis.genesis,
      backend,
      source,
      precommitBytes: signBytes,
      ...(last === undefined ? {} : { last }),
    });
  }
}
