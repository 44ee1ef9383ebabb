import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { signBytes } from '../../../../src/consensus/sign-bytes.ts';
import { createApplication } from '../../../../src/state-machine/application.ts';
import { encodeBlock, encodeCertificate } from '../../../../src/ledger/index.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import { Mempool } from '../../../../src/replica/pool/mempool.ts';
import { serveRange, Syncer } from '../../../../src/replica/blocks/sync.ts';
import { repushIntervalMs, TransactionGossip } from '../../../../src/replica/pool/transaction-gossip.ts';
import type { ExecutedBlock } from '../../../../src/ports/application.ts';
import type { Hash, Height, ValidatorId } from '../../../../src/types/brand.ts';
import { alone } from '../../state-machine/test-chain.ts';
import { MemorySource } from '../../state-machine/memory-source.ts';

const peer = 'peer' as ValidatorId;

describe('P8: a transaction that a peer did not receive', () => {
  it('is sent again after a second, also when the clock was set back an hour meanwhile', () => {
    const hash = 'aa'.repeat(32) as Hash;
    const sent: string[] = [];
    let nowMs = 1_000_000_000;
    const gossip = new TransactionGossip({
      app: {
        checkTx: () => ({
          ok: true,
          hash,
          org: 'a',
          user: '',
          lane: 'normal',
          bytes: 1,
          notAfterMs: nowMs,
          pair: null,
        }),
      },
      mempool: new Mempool(),
      network: { broadcast: () => undefined, connected: () => [peer], send: (to: string) => sent.push(to) },
      peers: () => [peer],
      now: () => nowMs,
      onAvailable: () => undefined,
      onDefect: () => undefined,
      metrics: { received: () => undefined },
    } as unknown as ConstructorParameters<typeof TransactionGossip>[0]);
    gossip.submit(new Uint8Array([1]));
    nowMs -= 3_600_000;
    gossip.repush();
    expect(sent).toEqual([peer]);
    nowMs += repushIntervalMs;
    gossip.repush();
    expect(sent).toEqual([peer, peer]);
  });
});

describe('P8: a node that catches up', () => {
  it('gets the blocks that were decided in the meantime, although the chain is idle and nobody sends anything', async () => {
    expect(await catchUp(4, () => undefined)).toEqual({ missing: 0 });
  });

  it.each([
    { otherWorkMs: 0, blocksPerTurn: 1 },
    { otherWorkMs: 300, blocksPerTurn: 3 },
    { otherWorkMs: 5_000, blocksPerTurn: 5 },
  ])(
    'executes $blocksPerTurn blocks of 100 ms after $otherWorkMs ms of other work',
    async ({ otherWorkMs, blocksPerTurn }) => {
      let nowMs = 0;
      let inThisTurn = 0;
      let most = 0;
      const clock = vi.spyOn(performance, 'now').mockImplementation(() => nowMs);
      let otherWork = setImmediate(function work() {
        nowMs += otherWorkMs;
        inThisTurn = 0;
        otherWork = setImmediate(work);
      });
      onTestFinished(() => {
        clearImmediate(otherWork);
        clock.mockRestore();
      });
      const result = await catchUp(12, () => {
        nowMs += 100;
        inThisTurn += 1;
        most = Math.max(most, inThisTurn);
      });
      expect(result).toEqual({ missing: 0 });
      expect(most).toBe(blocksPerTurn);
    },
  );
});

/** Lets a new node fetch a chain with this many empty blocks from one peer. */
async function catchUp(blocks: number, onApplied: () => void): Promise<{ missing: number }> {
  const chain = alone().ready();
  for (let i = 0; i < blocks; i++) chain.block();
  const decided = chain.blocks.slice(0, -1).map(({ block }, i) => ({
    block: encodeBlock(block),
    certificate: encodeCertificate(chain.blocks[i + 1]?.block.lastCertificate ?? never()),
  }));
  const source = new MemorySource();
  const app = createApplication({
    genesis: chain.genesis,
    backend: nativeBackend,
    source,
    precommitBytes: signBytes,
  });
  let visible = decided.length - 1;
  const stored = {
    block: (height: number) => (height <= visible ? decided[height - 1]?.block : undefined),
    certificate: (height: number) => decided[height - 1]?.certificate,
  };
  const syncer = new Syncer({
    app,
    chain: chain.app.genesisHash,
    network: {
      connected: () => [peer],
      request: async (_peer: ValidatorId, _method: string, bytes: Uint8Array) => serveRange(stored, bytes),
      drop: () => undefined,
    },
    sha256: nativeBackend.sha256,
    verify: nativeBackend.verifyEd25519,
    requireBody: () => undefined,
    apply: async (executed: ExecutedBlock) => {
      source.write(executed.writes);
      app.commit(executed);
      onApplied();
      // The last block is decided while the previous range is being applied.
      visible = decided.length;
    },
    onSynced: () => undefined,
    onDivergence: () => undefined,
    fetchesSnapshot: () => false,
    info: () => undefined,
  } as unknown as ConstructorParameters<typeof Syncer>[0]);
  syncer.want(decided.length as Height, null);
  while (syncer.isRunning) await new Promise((resolve) => setTimeout(resolve, 5));
  return { missing: decided.length - app.info().height };
}

function never(): never {
  throw new Error('no certificate');
}
