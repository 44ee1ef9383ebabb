import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { signBytes } from '../../../../src/consensus/index.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import { createApplication } from '../../../../src/state-machine/application.ts';
import { decodeBlock, genesisHashOf, type LoadedGenesis } from '../../../../src/ledger/index.ts';
import { committedBlock } from '../../../../src/replica/blocks/commit-pipeline.ts';
import { HistoryFetch } from '../../../../src/replica/snapshot/history-fetch.ts';
import { SnapshotFetch } from '../../../../src/replica/snapshot/snapshot-fetch.ts';
import { SnapshotServer } from '../../../../src/replica/snapshot/snapshot-server.ts';
import { serveRange } from '../../../../src/replica/blocks/sync.ts';
import { decodeSetsRequest, encodeSets } from '../../../../src/replica/blocks/validator-sets.ts';
import { openDatabase, type NodeDatabase } from '../../../../src/db/index.ts';
import type { Application } from '../../../../src/ports/application.ts';
import type { LedgerReader } from '../../../../src/ports/ledger-reader.ts';
import type { ValidatorId } from '../../../../src/types/brand.ts';
import type { Block, Certificate } from '../../../../src/types/chain.ts';
import { FakeNode } from '../../client/fake-node.ts';
import { rememberingBackend } from '../../ledger/remembering.ts';
import { changeOf, TestChain } from '../../state-machine/test-chain.ts';

export interface DecidedBlock {
  readonly block: Block;
  readonly certificate: Certificate;
}

/** A chain with decided blocks for other nodes. */
export class DecidedChain {
  readonly chain: TestChain;
  readonly decided: DecidedBlock[] = [];

  constructor(chain: TestChain) {
    this.chain = chain;
  }

  get genesis(): LoadedGenesis {
    const { genesis } = this.chain;
    return { genesis, hash: genesisHashOf(genesis, nativeBackend.sha256), bytes: new Uint8Array() };
  }

  /** Adds blocks with one change each, of a few objects in turn. */
  grow(count: number): this {
    for (let i = 0; i < count; i += 1) {
      const n = this.decided.length;
      this.chain.review(changeOf(`content ${n}`, { namespace: 'dev', name: `web-${n % 7}` }));
      this.note();
    }
    return this;
  }

  /** Stores the last decided block of the chain. */
  note(): void {
    const { blocks, certificate } = this.chain;
    for (const { block } of blocks.slice(this.decided.length)) {
      const own = blocks[block.header.height]?.block.lastCertificate ?? certificate;
      this.decided.push({ block, certificate: own });
    }
  }
}

export function temporaryFolder(): string {
  const dir = mkdtempSync(join(tmpdir(), 'chain-snapshot-'));
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
  return dir;
}

/** Ledger and store of a node, and its answers to peers. */
export class Node {
  readonly dir: string;
  readonly genesis: LoadedGenesis;
  /** Provides the changes of the validator sets. */
  readonly chain: FakeNode;
  store!: NodeDatabase;
  app!: Application & LedgerReader;
  server!: SnapshotServer;
  nowMs = 0;

  constructor(chain: DecidedChain, dir = temporaryFolder()) {
    this.dir = dir;
    this.genesis = chain.genesis;
    this.chain = new FakeNode(chain.chain);
  }

  static async of(chain: DecidedChain, through = chain.decided.length): Promise<Node> {
    const node = new Node(chain);
    await node.open();
    onTestFinished(() => node.store.close());
    await node.follow(chain.decided.slice(0, through));
    return node;
  }

  /** Opens the node; also again, after `store.close()`. */
  async open(): Promise<void> {
    const { genesis } = this;
    this.store = await openDatabase(this.dir, { chain: genesis.hash });
    const height = this.store.lastHeight();
    const bytes = height > 0 ? this.store.block(height) : undefined;
    const state = height > 0 ? this.store.state(height) : undefined;
    this.app = createApplication({
      genesis: genesis.genesis,
      backend: rememberingBackend,
      source: this.store,
      precommitBytes: signBytes,
      ...(bytes === undefined || state === undefined ? {} : { last: { header: decodeBlock(bytes).header, state } }),
    });
    this.server = new SnapshotServer({ app: this.app, store: this.store, nowMs: () => this.nowMs });
  }

  /** The same ledger and store, with a server that nobody has asked yet. Only for reading. */
  view(chain: DecidedChain): Node {
    const view = new Node(chain, this.dir);
    view.store = this.store;
    view.app = this.app;
    view.server = new SnapshotServer({ app: this.app, store: this.store, nowMs: () => view.nowMs });
    return view;
  }

  async follow(blocks: readonly DecidedBlock[]): Promise<void> {
    let durable: Promise<void> = Promise.resolve();
    for (const { block, certificate } of blocks) {
      const result = this.app.processProposal(block);
      if (!result.ok) throw new Error(`block ${block.header.height}: ${result.code} ${result.message}`);
      this.server.beforeCommit(result.executed.writes.buckets);
      durable = this.store.commitBlock(committedBlock(result.executed, certificate));
      this.app.commit(result.executed);
    }
    await durable;
  }

  answer(method: string, request: Uint8Array): Uint8Array {
    switch (method) {
      case 'snapshot':
        return this.server.serveHead(request);
      case 'buckets':
        return this.server.serveBuckets(request);
      case 'blocks':
        return serveRange(this.store, request);
      case 'validator-sets':
        return encodeSets(this.chain.handovers(decodeSetsRequest(request), 100));
      default:
        throw new Error(`nobody answers ${method}`);
    }
  }
}

type Answer = (method: string, request: Uint8Array) => Uint8Array | Promise<Uint8Array>;

/** Peers by name; a dropped peer is removed. */
export class FakePeers {
  readonly #peers = new Map<string, Answer>();
  readonly dropped: string[] = [];
  readonly asked: string[] = [];

  add(name: string, answer: Answer): this {
    this.#peers.set(name, answer);
    return this;
  }

  readonly connected = (): readonly ValidatorId[] => [...this.#peers.keys()] as ValidatorId[];

  readonly request = async (to: ValidatorId, method: string, request: Uint8Array): Promise<Uint8Array> => {
    const answer = this.#peers.get(to);
    if (answer === undefined) throw new ChainError('NET_UNREACHABLE', { peer: to, detail: 'it is not there' });
    this.asked.push(`${to} ${method}`);
    return answer(method, request);
  };

  readonly drop = (peer: ValidatorId): void => {
    this.#peers.delete(peer);
    this.dropped.push(peer);
  };
}

/** Resolves with `ready` when the state is complete, or with null if the attempt failed. */
export async function fetchState(
  node: Node,
  network: FakePeers,
  more: { fromBlocks?: number; target?: number; onWrite?: (fetch: SnapshotFetch, buckets: number) => void } = {},
): Promise<SnapshotFetch> {
  const { store } = node;
  let isOver = (): void => undefined;
  const over = new Promise<void>((resolve) => (isOver = resolve));
  const fetch: SnapshotFetch = new SnapshotFetch({
    genesis: node.genesis,
    backend: rememberingBackend,
    network,
    store: {
      snapshotBuckets: () => store.snapshotBuckets(),
      readSnapshotBucket: (bucket) => store.readSnapshotBucket(bucket),
      writeSnapshotBuckets: async (buckets) => {
        await store.writeSnapshotBuckets(buckets);
        more.onWrite?.(fetch, buckets.length);
      },
    },
    height: () => node.app.info().height,
    fromBlocks: more.fromBlocks ?? 10,
    onReady: isOver,
    fatal: (error) => {
      throw error;
    },
    info: (message) => message.startsWith('the state could not') && isOver(),
    nowMs: () => 1_000_000_000,
  });
  fetch.consider(more.target ?? 1_000_000);
  await Promise.race([over, fetch.settled()]);
  return fetch;
}

/** Runs until there is no gap any more. */
export async function fetchHistory(node: Node, network: FakePeers): Promise<{ diverged: string[] }> {
  const diverged: string[] = [];
  await new Promise<void>((resolve, reject) => {
    const history = new HistoryFetch({
      genesis: node.genesis,
      backend: rememberingBackend,
      network,
      store: node.store,
      requireBody: () => undefined,
      isPaused: () => false,
      onDivergence: (height, detail) => {
        diverged.push(`${height}: ${detail}`);
        resolve();
      },
      onHistoryComplete: resolve,
      fatal: reject,
      info: () => undefined,
    });
    history.start();
    onTestFinished(() => history.stop());
  });
  return { diverged };
}
