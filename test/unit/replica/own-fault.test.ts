import { describe, expect, it, vi } from 'vitest';
import { encodeConsensusMessage } from '../../../src/codec/consensus-wire.ts';
import { ByteWriter } from '../../../src/codec/index.ts';
import { signBytes } from '../../../src/consensus/index.ts';
import { nativeBackend } from '../../../src/crypto/index.ts';
import { ChainError } from '../../../src/errors/chain-error.ts';
import { createApplication } from '../../../src/state-machine/application.ts';
import { encodeBlock, encodeCertificate } from '../../../src/ledger/index.ts';
import { requireBody } from '../../../src/replica/blocks/block-body.ts';
import { committedBlock } from '../../../src/replica/blocks/commit-pipeline.ts';
import { messageKind } from '../../../src/replica/tendermint/inbox.ts';
import { serveRange, Syncer } from '../../../src/replica/blocks/sync.ts';
import type { ExecutedBlock } from '../../../src/ports/application.ts';
import { NodeDatabase, type CommittedBlock } from '../../../src/db/index.ts';
import { Table } from '../../../src/db/lmdb/table.ts';
import type { Height, Round, ValidatorId } from '../../../src/types/brand.ts';
import type { Block, Certificate } from '../../../src/types/chain.ts';
import type { ConsensusMessage } from '../../../src/types/consensus.ts';
import { alone, genesisOf, START_MS } from '../state-machine/test-chain.ts';
import { MemorySource } from '../state-machine/memory-source.ts';
import { hosted } from './hosted.ts';

const { sha256, verifyEd25519 } = nativeBackend;
const peer = 'beta' as ValidatorId;

/** Two decided blocks of a chain of one validator, as a peer sends them. */
function decided() {
  const chain = alone(genesisOf({ orgs: ['alpha'], policies: [] }));
  const blocks: { executed: ExecutedBlock; certificate: Certificate }[] = [];
  for (const ms of [1, 2]) {
    const executed = chain.advance(ms).block();
    blocks.push({ executed, certificate: chain.certificate });
  }
  const rangeOf = (certificateOf: (at: number) => Certificate): Uint8Array => {
    const writer = new ByteWriter().u16(blocks.length);
    for (const [at, { executed }] of blocks.entries())
      writer
        .lengthPrefixed(encodeBlock(executed.block), 65_535)
        .lengthPrefixed(encodeCertificate(certificateOf(at)), 65_535);
    return writer.finish();
  };
  return { chain, blocks, rangeOf, range: rangeOf((at) => blocks[at]!.certificate) };
}

/** A node at genesis that catches up with that answer; its store can lose data. */
function catchingUp(answer: Uint8Array, { chain }: ReturnType<typeof decided>, keeps: boolean) {
  const source = new MemorySource();
  const app = createApplication({
    genesis: chain.genesis,
    backend: nativeBackend,
    source,
    precommitBytes: signBytes,
  });
  const dropped: string[] = [];
  const said: string[] = [];
  const onSynced = vi.fn<() => void>();
  const fatal = vi.fn<(error: unknown) => void>();
  const request = vi.fn<() => Promise<Uint8Array>>(async () => answer);
  /** Its own status while it processes each block. */
  const behind: boolean[] = [];
  const syncer: Syncer = new Syncer({
    app,
    chain: app.genesisHash,
    network: { connected: () => [peer], request, drop: (_: ValidatorId, why: string) => dropped.push(why) },
    sha256,
    verify: verifyEd25519,
    requireBody: (block: Block) => requireBody(block, sha256),
    apply: async (executed: ExecutedBlock) => {
      behind.push(syncer.isBehind);
      source.write(keeps ? executed.writes : { ...executed.writes, nodes: [] });
      app.commit(executed);
    },
    onSynced,
    onDivergence: () => undefined,
    fatal,
    fetchesSnapshot: () => false,
    info: (message: string) => said.push(message),
  } as unknown as ConstructorParameters<typeof Syncer>[0]);
  return { app, syncer, dropped, said, onSynced, fatal, request, behind };
}

describe('a node that catches up', () => {
  it('P8: disconnects nobody because its own store cannot read something, and ends', async () => {
    const chain = decided();
    const { syncer, dropped, fatal, request } = catchingUp(chain.range, chain, false);
    syncer.want(3 as Height, peer);
    await vi.waitFor(() => expect(syncer.isRunning).toBe(false), { timeout: 60_000 });
    expect(dropped).toEqual([]);
    expect(fatal).toHaveBeenCalledOnce();
    expect(fatal.mock.calls[0]![0]).toMatchObject({ code: 'LEDGER_TREE_NODE_MISSING' });
    // The same block from another peer would fail too.
    expect(request.mock.calls.length).toBeLessThanOrEqual(2);
  });

  it('P6: reports that it is behind from the first block on that proves it, not after a whole range', async () => {
    const chain = decided();
    const { syncer, behind } = catchingUp(chain.range, chain, true);
    syncer.want(3 as Height, peer);
    await vi.waitFor(() => expect(behind).toEqual([true, true]), { timeout: 60_000 });
    await syncer.stop();
  });

  it('blames no peer for its own result that differs from a certified block', async () => {
    const chain = decided();
    const { app, syncer, dropped, said } = catchingUp(chain.range, chain, true);
    vi.spyOn(app, 'processProposal').mockReturnValue({ ok: false, code: 'LEDGER_BLOCK_TX', message: 'differs' });
    syncer.want(3 as Height, peer);
    await vi.waitFor(() => expect(syncer.isRunning).toBe(false), { timeout: 60_000 });
    expect(dropped).toEqual([]);
    expect(said).toEqual(['catching up', 'caught up']);
  });

  it('ends if it cannot report a block that is durable, instead of never asking for blocks again', async () => {
    const chain = decided();
    const { syncer, onSynced, fatal } = catchingUp(chain.range, chain, true);
    const defect = new TypeError('defect');
    onSynced.mockImplementation(() => {
      throw defect;
    });
    syncer.want(3 as Height, peer);
    await vi.waitFor(() => expect(syncer.isRunning).toBe(false), { timeout: 60_000 });
    expect(fatal).toHaveBeenCalledWith(defect);
  });

  it('disconnects a peer that sends a certificate that proves nothing, and continues', async () => {
    const chain = decided();
    const [, second] = chain.blocks;
    const forged = { ...second!.certificate, signatures: second!.certificate.signatures.slice(1) };
    const range = chain.rangeOf((at) => (at === 0 ? chain.blocks[0]!.certificate : forged));
    const { app, syncer, dropped, fatal } = catchingUp(range, chain, true);
    syncer.want(3 as Height, peer);
    await vi.waitUntil(() => dropped.length > 0 || fatal.mock.calls.length > 0, { timeout: 60_000 });
    await syncer.stop();
    expect(dropped.length).toBeGreaterThan(0);
    expect(app.info().height).toBe(1);
    expect(fatal).not.toHaveBeenCalled();
  });
});

describe('a store whose disk failed', () => {
  it('still shows every block from the moment it was committed, so that the next one can be executed on it', async () => {
    const { chain, blocks } = decided();
    const table = new Table('/nowhere', {
      get: () => undefined,
      doesExist: () => false,
      getKeys: () => [],
      getRange: () => [],
      batch: () => Promise.reject(Object.assign(new Error('no space left'), { code: 'ENOSPC' })),
      put: () => Promise.resolve(),
      remove: () => Promise.resolve(),
      getStats: () => ({}),
      close: () => Promise.resolve(),
    });
    const store = new NodeDatabase({
      dir: '/nowhere',
      chain: chain.app.genesisHash,
      created: false,
      table,
      onClose: () => undefined,
    });
    // Not a block: another writer may get the error first, and may not report it.
    await expect(store.local.put('checkpoint/last', new Uint8Array(1))).rejects.toMatchObject({ code: 'STORE_FULL' });

    const app = createApplication({
      genesis: chain.genesis,
      backend: nativeBackend,
      source: store,
      precommitBytes: signBytes,
    });
    const refused: Promise<unknown>[] = [];
    for (const { executed, certificate } of blocks) {
      const result = app.processProposal(executed.block);
      if (!result.ok) throw new ChainError('SYNC_RANGE_INVALID', { height: 0, reason: result.message });
      const block: CommittedBlock = committedBlock(result.executed, certificate);
      refused.push(store.commitBlock(block).catch((error: unknown) => error));
      app.commit(result.executed);
      expect(store.blockId(block.height)).toBe(block.blockId);
    }
    expect(app.info().height).toBe(2);
    expect(app.info().timeMs).toBeGreaterThan(START_MS);
    for (const error of await Promise.all(refused)) expect(error).toMatchObject({ code: 'STORE_FULL' });
    // Peers still get blocks from it.
    expect(serveRange(store, new ByteWriter().u64(1).u16(9).finish()).length).toBeGreaterThan(100);
  });
});

describe('a message from a peer while the own store is damaged', () => {
  it.each(['consensus', 'transaction'] as const)(
    'P8: on the %s channel does not end the connection',
    async (channel) => {
      const { host, handlers, dropped, fatal } = await hosted();
      const damaged = new ChainError('STORE_DAMAGED', { where: 'block 1', detail: 'the test says so' });
      const fails = (): never => {
        throw damaged;
      };
      vi.spyOn(host.app, 'checkTx').mockImplementation(fails);
      vi.spyOn(host.app, 'info').mockImplementation(fails);
      const vote: ConsensusMessage = {
        kind: 'vote',
        type: 'prevote',
        height: 1 as Height,
        round: 0 as Round,
        blockId: null,
        validator: 1,
        signature: new Uint8Array(64),
      };
      const kind = channel === 'consensus' ? messageKind : 1;
      handlers.onMessage(peer, channel, Uint8Array.of(kind, ...encodeConsensusMessage(vote)));
      vi.restoreAllMocks();
      expect(dropped).toEqual([]);
      expect(fatal.mock.calls).toEqual([[damaged]]);
      // An error that is wrong for every node still closes the connection.
      handlers.onMessage(peer, channel, Uint8Array.of(77));
      expect(dropped).toHaveLength(1);
      expect(fatal).toHaveBeenCalledOnce();
    },
  );
});

describe('P8: a defect of this node ends it, and no peer is blamed', () => {
  const frameOf = (message: ConsensusMessage): Uint8Array =>
    Uint8Array.of(messageKind, ...encodeConsensusMessage(message));

  it('in a step of consensus that a message of a peer began', async () => {
    const { host, handlers, dropped, fatal } = await hosted();
    const defect = new ChainError('LEDGER_NOT_CANONICAL', { what: 'a document of this node' });
    vi.spyOn(host.app, 'outdated').mockImplementation(() => {
      throw defect;
    });
    const state = { height: 9 as Height, round: 0 as Round, active: true, hasProposal: false, rounds: [] };
    handlers.onMessage(peer, 'consensus', frameOf({ kind: 'round-state', ...state }));
    vi.restoreAllMocks();
    expect(dropped).toEqual([]);
    expect(fatal.mock.calls).toEqual([[defect]]);
  });

  it('while it executes a block that a peer sent', async () => {
    const chain = alone();
    const { block } = chain.block();
    const { host, handlers, dropped, fatal } = await hosted(undefined, async () => encodeBlock(block));
    const defect = new TypeError('defect');
    vi.spyOn(host.app, 'processProposal').mockImplementation(() => {
      throw defect;
    });
    handlers.onMessage(peer, 'consensus', frameOf({ kind: 'commit', certificate: chain.certificate }));
    await vi.waitFor(() => expect(fatal.mock.calls).toEqual([[defect]]), { timeout: 60_000 });
    vi.restoreAllMocks();
    expect(dropped).toEqual([]);
  });
});
