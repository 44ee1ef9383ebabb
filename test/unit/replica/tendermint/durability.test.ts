import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { encodeWalRecord } from '../../../../src/codec/consensus-wal.ts';
import { encodeConsensusMessage } from '../../../../src/codec/consensus-wire.ts';
import { signBytes } from '../../../../src/consensus/index.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import { certificateHashOf } from '../../../../src/ledger/certificate.ts';
import { BLOCK_BYTES_CAP } from '../../../../src/schema/limits.ts';
import { CommitPipeline } from '../../../../src/replica/blocks/commit-pipeline.ts';
import { openConsensusLog } from '../../../../src/replica/tendermint/consensus-log.ts';
import { messageKind } from '../../../../src/replica/tendermint/inbox.ts';
import type { ExecutedBlock } from '../../../../src/ports/application.ts';
import type { PeerNetwork } from '../../../../src/ports/network.ts';
import { frameHeaderBytes } from '../../../../src/db/wal/frame.ts';
import { segmentName } from '../../../../src/db/wal/segments.ts';
import { openDatabase, openWal, type CommittedBlock } from '../../../../src/db/index.ts';
import type { Hash, Height, Round, ValidatorId } from '../../../../src/types/brand.ts';
import type { Certificate } from '../../../../src/types/chain.ts';
import { alone, genesisOf, signerOf, TestChain } from '../../state-machine/test-chain.ts';
import { testEngine } from './test-engine.ts';

const { sha256 } = nativeBackend;
const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

/**
 * The engine of the first proposer, by default in a chain with one validator, on a disk whose syncs end when the test says so. On request, the same
 * is true for the store.
 */
function engineOnSlowDisk({ slowStore = false, starts = true, orgs = ['alpha'] } = {}) {
  const chain: TestChain = alone(genesisOf({ orgs, policies: [] }));
  const self = orgs[1 % orgs.length] as ValidatorId;
  const { app, source } = chain;
  const syncs: (() => void)[] = [];
  const stored: (() => void)[] = [];
  const sent: Uint8Array[] = [];
  const network: PeerNetwork = {
    send: (_to, _channel, bytes) => void sent.push(bytes),
    broadcast: (_channel, bytes) => void sent.push(bytes),
    request: () => Promise.reject(new Error('nobody is there')),
    connected: () => [],
    setPeers: () => undefined,
    drop: () => undefined,
    start: () => Promise.resolve(),
    stop: () => Promise.resolve(),
  };
  const commitBlock = ({ writes }: CommittedBlock): Promise<void> => {
    source.write(writes);
    return slowStore ? new Promise((resolve) => stored.push(resolve)) : Promise.resolve();
  };
  const append = (): Promise<void> => new Promise((resolve) => syncs.push(resolve));
  const { engine, applier, mempool, state, reported } = testEngine({ chain, self, network, append, commitBlock });
  const tx = chain.sign({
    kind: 'cluster-key',
    node: 'alpha' as ValidatorId,
    cluster: chain.genesis.clusters[0]!.name,
    keyId: 'ab'.repeat(32) as Hash,
  });
  const check = app.checkTx(tx, chain.nowMs);
  if (!check.ok) throw new Error(check.message);
  mempool.add(check, tx);
  const start = (): void => {
    engine.start();
    engine.transactionsAvailable();
  };
  if (starts) start();
  return { syncs, stored, sent, reported, engine, applier, state, chain, start };
}

describe('before the log is durable', () => {
  it('P8: no commit is reported, and no signed message leaves the node', async () => {
    const { syncs, sent, reported } = engineOnSlowDisk();
    await turn();
    expect(syncs.length).toBeGreaterThan(0);
    expect(reported).toEqual([]);
    expect(sent).toEqual([]);
    while (syncs.length > 0) {
      for (const sync of syncs.splice(0)) sync();
      await turn();
    }
    expect(reported).toEqual([1]);
    expect(sent.length).toBeGreaterThan(0);
  });

  it('P7: nobody can read a block, or fetch its certificate, that would be undecided after a power failure', async () => {
    const { syncs, applier, chain } = engineOnSlowDisk();
    await turn();
    expect([chain.app.info().height, applier.lastCertificate]).toEqual([0, null]);
    for (const sync of syncs.splice(0)) sync();
    await turn();
    expect([chain.app.info().height, applier.lastCertificate?.height]).toEqual([1, 1]);
  });
});

describe('blocks that a peer sends while the local log is slow', () => {
  /** The next block as a peer sends it: empty, and with a certificate that the caller did not verify. */
  const nextOf = ({ applier, chain }: ReturnType<typeof engineOnSlowDisk>): [ExecutedBlock, Certificate] => {
    const { height, blockId, timeMs } = chain.app.info();
    const { lastCertificate } = applier;
    const executed = chain.app.prepareProposal({
      height: (height + 1) as Height,
      proposer: 'alpha' as ValidatorId,
      timeMs: timeMs + 1,
      previous: blockId,
      lastCertificate,
      lastCertificateHash: certificateHashOf(lastCertificate, sha256),
      txs: [],
    });
    const certificate: Certificate = {
      ...(lastCertificate ?? { round: 0 as Round, signatures: [] }),
      height: (height + 1) as Height,
      blockId: executed.blockId,
    };
    return [executed, certificate];
  };

  /** The others have precommitted the proposal of this node. */
  const decidedByOthers = ({ engine, state, chain }: ReturnType<typeof engineOnSlowDisk>): void => {
    const [blockId = '' as Hash] = state.current?.blocks.keys() ?? [];
    const content = { height: 1 as Height, round: 0 as Round, blockId };
    const bytes = signBytes(chain.app.genesisHash, { type: 'precommit', ...content });
    const signatures = chain.app
      .info()
      .validators.map(({ id }, validator) => ({ validator, signature: signerOf(`${id} vote`).sign(bytes) }))
      .filter(({ validator }) => validator !== 1);
    const message = encodeConsensusMessage({ kind: 'commit', certificate: { ...content, signatures } });
    engine.onFrame('alpha' as ValidatorId, new Uint8Array([messageKind, ...message]));
  };

  it('are reported after the block that was decided here before them, which is durable by then', async () => {
    const node = engineOnSlowDisk({ orgs: ['alpha', 'beta', 'gamma', 'delta'] });
    await turn();
    decidedByOthers(node);
    expect(node.applier.lastCertificate?.height).toBe(1);
    const [executed, certificate] = nextOf(node);
    await node.applier.applySynced(executed, certificate, false);
    expect(node.reported).toEqual([]);
    node.applier.confirmSynced(certificate);
    expect(node.reported).toEqual([1, 2]);
    while (node.syncs.length > 0) {
      for (const sync of node.syncs.splice(0)) sync();
      await turn();
    }
    expect(node.reported).toEqual([1, 2]);
  });

  it('P3: are durable before anything is signed above them', async () => {
    const node = engineOnSlowDisk({ slowStore: true, starts: false });
    const certificates: Certificate[] = [];
    for (let more = 0; more < 2; more += 1) {
      const [executed, certificate] = nextOf(node);
      void node.applier.applySynced(executed, certificate, false);
      certificates.push(certificate);
    }
    // A node without any data at its start learns the height of the others, and takes part, while these blocks are being written.
    node.start();
    await turn();
    expect(node.syncs).toEqual([]);
    for (const done of node.stored.splice(0)) done();
    await turn();
    for (const certificate of certificates) node.applier.confirmSynced(certificate);
    await turn();
    expect(node.reported).toEqual([1, 2]);
    // It proposes at height 3, above the newest of them.
    expect(node.syncs.length).toBeGreaterThan(0);
    for (const sync of node.syncs.splice(0)) sync();
    await turn();
    expect(node.applier.lastCertificate?.height).toBe(3);
  });
});

describe('before the store is durable', () => {
  it('P3: the log keeps its records', async () => {
    let synced = (): void => undefined;
    const forgotten: number[] = [];
    const commitBlock = (): Promise<void> => new Promise((resolve) => (synced = resolve));
    const pipeline = new CommitPipeline(
      { commitBlock },
      (height) => forgotten.push(height),
      () => undefined,
    );
    const done = pipeline.push({ height: 1 } as CommittedBlock);
    await turn();
    expect(forgotten).toEqual([]);
    synced();
    await done;
    expect(forgotten).toEqual([1]);
  });
});

describe('a damaged log', () => {
  it('P7: stops the signing: the node is fenced and reports why', async () => {
    const dir = await mkdtemp(join(tmpdir(), 'kubectl-chain-log-'));
    onTestFinished(() => rm(dir, { recursive: true, force: true }));
    const store = await openDatabase(dir, { chain: 'ab'.repeat(32) as Hash });
    onTestFinished(() => store.close());
    const wal = join(dir, 'wal');
    const first = await openConsensusLog(store, wal, openWal);
    expect(first.fenceReason).toBe('');
    const entry = { kind: 'round-entry' as const, height: 1 as Height, round: 1 as Round, votes: [] };
    const bytes = encodeWalRecord({ record: entry, body: null }, BLOCK_BYTES_CAP);
    await first.wal.append([bytes], { height: 1, round: 1, step: 2 }, 1);
    await first.wal.close();
    const segment = join(wal, segmentName(1));
    const content = await readFile(segment);
    content[frameHeaderBytes] = content[frameHeaderBytes]! ^ 1;
    await writeFile(segment, content);

    const second = await openConsensusLog(store, wal, openWal);
    expect(second.fenceReason).toMatch(/damaged.*frame 1/);
    expect(second.records).toEqual([]);
    await second.wal.close();
  });
});
