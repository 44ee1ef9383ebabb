import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { ByteReader, ByteWriter } from '../../codec/index.ts';
import { verifyCertificate } from '../../vote-formats.ts';
import { ChainError, isChainError } from '../../errors/chain-error.ts';
import { decodeBlock } from '../../ledger/block.ts';
import { decodeCertificate } from '../../ledger/certificate.ts';
import { blockIdOf } from '../../ledger/header.ts';
import type { Application, ExecutedBlock } from '../../ports/application.ts';
import type { Sha256, SignedBytes, VerifyEd25519 } from '../../ports/crypto.ts';
import type { PeerNetwork } from '../../ports/network.ts';
import type { Hash, Height, ValidatorId } from '../../types/brand.ts';
import type { Block, Certificate, DecidedBlock } from '../../types/chain.ts';
import { isPeersFault } from './blame.ts';
import { LookAhead } from './look-ahead.ts';

/** Blocks in one answer: enough to keep disk and network busy, and few enough to change the peer often. */
const rangeBlocksMax = 200;
/** Bytes in one answer; a single block is sent whatever its size. */
const rangeBytesMax = 8 * 1024 * 1024;
const requestTimeoutMs = 5_000;
const retryMs = 300;
/** Blocks between two progress lines in the log. */
const progressBlocks = 1_000;
/** After executing blocks for this long, other work gets a turn in any case: well within the timeouts of peers. */
const sliceMaxMs = 500;

interface StoredBlocks {
  block(height: number): Uint8Array | undefined;
  certificate(height: number): Uint8Array | undefined;
}

interface Deps {
  readonly app: Application;
  readonly chain: Hash;
  readonly network: PeerNetwork;
  readonly sha256: Sha256;
  readonly verify: VerifyEd25519;
  /** Verifies signatures on another thread before `app` and `verify` need them. */
  readonly ahead?: (batch: readonly SignedBytes[]) => Promise<void>;
  readonly requireBody: (block: Block) => void;
  /** Commits an executed block. Resolves when it is durable, which takes longer if more blocks follow. */
  readonly apply: (executed: ExecutedBlock, certificate: Certificate, moreFollow: boolean) => Promise<void>;
  /** Tells consensus, once the block is durable. */
  readonly onSynced: (certificate: Certificate) => void;
  /** This node computes a result that differs from a certified block: it must stop signing. */
  readonly onDivergence: (block: Block, detail: string) => void;
  /** This node cannot execute or store a certified block, and no peer caused it: the process must end. */
  readonly fatal: (error: unknown) => void;
  /** Called with each height that peers name. True: this node fetches a whole state instead of the blocks. */
  readonly fetchesSnapshot: (target: number) => boolean;
  readonly info: (message: string, details: object) => void;
}

interface RangeRequest {
  readonly from: number;
  readonly peer: ValidatorId;
  /** Empty if the peer did not send any. */
  readonly range: Promise<readonly DecidedBlock[]>;
}

/**
 * Fetches decided blocks with their certificates from peers until this node has caught up. A certificate proves its
 * block, so any peer can send it. A peer that sends a wrong block is dropped, and the next one is asked.
 */
export class Syncer {
  readonly #deps: Deps;
  #target = 0;
  #running: Promise<void> | null = null;
  #isBehind = false;
  #stopped = false;
  #turn = 0;
  #lastLogged = 0;
  #sliceEndMs = 0;
  /** Until the last range that was applied is durable. */
  #storing: Promise<void> = Promise.resolve();

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** The height that peers named; 0 if none was above the height of this node. */
  get target(): number {
    return this.#target;
  }

  get isRunning(): boolean {
    return this.#running !== null;
  }

  /**
   * True while certified blocks above the height of this node arrive. A height without a certificate does not count:
   * otherwise one lying validator could stop every other node from answering its webhook.
   */
  get isBehind(): boolean {
    return this.#isBehind;
  }

  /** Peers are at `height`: everything below it is decided. */
  want(height: Height, from: ValidatorId | null): void {
    this.#target = Math.max(this.#target, height - 1);
    if (this.#deps.fetchesSnapshot(height - 1)) return;
    if (this.#running !== null || this.#stopped || this.#deps.app.info().height >= this.#target) return;
    this.#running = this.#run(from).finally(() => {
      this.#running = null;
      this.#isBehind = false;
    });
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    await this.#running;
  }

  async #run(first: ValidatorId | null): Promise<void> {
    const { app, info } = this.#deps;
    info('catching up', { from: app.info().height, to: this.#target });
    let preferred = first;
    let ahead: RangeRequest | null = null;
    let failures = 0;
    let isAtEnd = false;
    while (!this.#stopped && app.info().height < this.#target && !this.#deps.fetchesSnapshot(this.#target)) {
      const before = app.info().height;
      const asked: RangeRequest | null = ahead?.from === before + 1 ? ahead : this.#ask(before + 1, preferred);
      preferred = null;
      ahead = null;
      if (asked !== null) {
        const range = await asked.range;
        const last = range.at(-1)?.block.header.height ?? before;
        // The next range is on its way, from another peer, while this one is executed.
        if (last > before && last < this.#target) ahead = this.#ask(last + 1, null);
        await this.#take(asked.peer, range);
      }
      this.#isBehind = app.info().height > before;
      if (this.#isBehind) {
        failures = 0;
        this.#logProgress();
        // Also request what was decided in the meantime, from all peers: on an idle chain, nobody would announce it.
        isAtEnd = app.info().height >= this.#target;
        if (isAtEnd) this.#target = app.info().height + 1;
        continue;
      }
      // Nobody has it. The height that a peer showed may have been a lie; the next message of a peer starts a new attempt.
      failures += 1;
      if (isAtEnd && failures < this.#deps.network.connected().length) continue;
      if (isAtEnd || failures > 2 * Math.max(1, this.#deps.network.connected().length)) break;
      await sleep(retryMs);
    }
    await this.#storing;
    if (app.info().height < this.#target) this.#target = app.info().height;
    info('caught up', { height: app.info().height });
  }

  #logProgress(): void {
    const { height } = this.#deps.app.info();
    if (height < this.#lastLogged + progressBlocks || height >= this.#target) return;
    this.#lastLogged = height;
    this.#deps.info('catching up', { height, to: this.#target });
  }

  /**
   * Asks for the range that begins at a height: `preferred` if it is connected, otherwise the next peer in turn; null
   * if there is none.
   */
  #ask(from: number, preferred: ValidatorId | null): RangeRequest | null {
    const { app, network, info } = this.#deps;
    const peers = network.connected();
    const peer =
      preferred !== null && peers.includes(preferred) ? preferred : peers[this.#turn++ % Math.max(1, peers.length)];
    if (peer === undefined) return null;
    const range = async (): Promise<readonly DecidedBlock[]> => {
      try {
        const answer = await network.request(peer, 'blocks', encodeRangeRequest(from), requestTimeoutMs);
        return decodeRange(answer, app.txBytesMax);
      } catch (error) {
        if (!isPeersFault(error)) info('a peer did not send blocks', { peer, reason: (error as Error).message });
        else network.drop(peer, error.message);
        return [];
      }
    };
    return { from, peer, range: range() };
  }

  /**
   * Executes and commits a range. Resolves when the range before is durable, so that this one is executed while that one is written. If a block is
   * invalid, the peer loses its connection. If this node's own store or state fails, no peer is blamed, and nothing more is requested, because every
   * peer's block would fail.
   */
  async #take(peer: ValidatorId, range: readonly DecidedBlock[]): Promise<void> {
    const { app, network, ahead } = this.#deps;
    const lookAhead = ahead === undefined ? undefined : new LookAhead({ ...this.#deps, ahead }, range);
    let durable: Promise<void> = Promise.resolve();
    const applied: Certificate[] = [];
    try {
      for (const [at, { block, certificate }] of range.entries()) {
        await lookAhead?.ready(at);
        await this.#shareEventLoop();
        if (this.#stopped || app.outdated() !== null) break;
        // Consensus may have decided it in the meantime.
        if (block.header.height <= app.info().height) continue;
        const executed = this.#check(block, certificate);
        this.#isBehind = true;
        durable = this.#deps.apply(executed, certificate, at < range.length - 1);
        applied.push(certificate);
      }
    } catch (error) {
      if (isPeersFault(error)) network.drop(peer, error.message);
      else if (!isChainError(error, 'STATE_DIVERGENCE')) this.#fail(error);
    }
    const before = this.#storing;
    this.#storing = durable
      .then(() => {
        for (const certificate of applied) this.#deps.onSynced(certificate);
      })
      .catch((error: unknown) => this.#fail(error));
    await before;
  }

  /**
   * Gives other work a turn, and then takes as much time as that took. At one block per turn, a busy node would
   * execute blocks hardly faster than its peers decide new ones.
   */
  async #shareEventLoop(): Promise<void> {
    const pausedMs = performance.now();
    if (pausedMs < this.#sliceEndMs) return;
    await nextTurn();
    const resumedMs = performance.now();
    this.#sliceEndMs = resumedMs + Math.min(resumedMs - pausedMs, sliceMaxMs);
  }

  #fail(error: unknown): void {
    this.#stopped = true;
    this.#deps.fatal(error);
  }

  #check(block: Block, certificate: Certificate): ExecutedBlock {
    try {
      return executeCertified(this.#deps, block, certificate);
    } catch (error) {
      if (isChainError(error, 'STATE_DIVERGENCE')) {
        this.#stopped = true;
        this.#deps.onDivergence(block, error.message);
      }
      throw error;
    }
  }
}

/**
 * Executes the next block. Throws SYNC_RANGE_INVALID, NODE_BLOCK_BODY or a certificate error if it is not the next block or not proven,
 * STATE_DIVERGENCE if this node computes another result, and errors of this node's own store or state.
 */
export function executeCertified(
  deps: {
    readonly app: Application;
    readonly chain: Hash;
    readonly sha256: Sha256;
    readonly verify: VerifyEd25519;
    readonly requireBody: (block: Block) => void;
  },
  block: Block,
  certificate: Certificate,
): ExecutedBlock {
  const { app, chain, sha256, verify, requireBody } = deps;
  const info = app.info();
  const blockId = blockIdOf(block.header, sha256);
  const { height } = block.header;
  if (height !== info.height + 1 || certificate.height !== height || certificate.blockId !== blockId)
    throw new ChainError('SYNC_RANGE_INVALID', { height, reason: 'the certificate belongs to another block' });
  const voteKeys = info.validators.map(({ voteKey }) => voteKey);
  verifyCertificate({ chain, voteKeys, verify, comet: info.comet }, certificate);
  requireBody(block);
  const result = app.processProposal(block);
  if (!result.ok)
    throw new ChainError('STATE_DIVERGENCE', { height, blockId, detail: `${result.code}: ${result.message}` });
  return result.executed;
}

/** Request for the blocks from a height on; `decodeRange` reads the answer. */
export function encodeRangeRequest(from: number): Uint8Array {
  return new ByteWriter().u64(from).u16(rangeBlocksMax).finish();
}

/** Answers a peer that is behind: as many blocks from this height on as fit. */
export function serveRange(store: StoredBlocks, request: Uint8Array): Uint8Array {
  const reader = new ByteReader(request);
  const from = reader.u64();
  const count = Math.min(reader.u16(), rangeBlocksMax);
  reader.end();
  const found: { block: Uint8Array; certificate: Uint8Array }[] = [];
  let bytes = 0;
  for (let height = from; height < from + count; height += 1) {
    const block = store.block(height);
    const certificate = store.certificate(height);
    if (block === undefined || certificate === undefined) break;
    bytes += block.length + certificate.length;
    if (found.length > 0 && bytes > rangeBytesMax) break;
    found.push({ block, certificate });
  }
  const writer = new ByteWriter();
  writer.u16(found.length);
  for (const { block, certificate } of found)
    writer.lengthPrefixed(block, rangeBytesMax * 2).lengthPrefixed(certificate, 65_535);
  return writer.finish();
}

export function decodeRange(answer: Uint8Array, txBytesMax?: number): DecidedBlock[] {
  const reader = new ByteReader(answer);
  const count = Math.min(reader.u16(), rangeBlocksMax);
  const range: DecidedBlock[] = [];
  for (let i = 0; i < count; i += 1) {
    range.push({
      // A view, not a copy: decoding copies each transaction, so the block does not keep the whole answer in memory.
      block: decodeBlock(reader.lengthPrefixedView(rangeBytesMax * 2), txBytesMax),
      certificate: decodeCertificate(reader.lengthPrefixed(65_535)),
    });
  }
  reader.end();
  return range;
}
