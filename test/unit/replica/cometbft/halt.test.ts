import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { ByteWriter } from '../../../../src/codec/index.ts';
import { encodePrivateKeyPem, generateSeed } from '../../../../src/crypto/index.ts';
import { encodeBlock, encodeCertificate } from '../../../../src/ledger/index.ts';
import type { Mesh } from '../../../../src/net/index.ts';
import { committedBlock } from '../../../../src/replica/blocks/commit-pipeline.ts';
import { serveRange } from '../../../../src/replica/blocks/sync.ts';
import { heightKind } from '../../../../src/replica/ordering/height-announcer.ts';
import { openDatabase } from '../../../../src/db/index.ts';
import type { ValidatorId } from '../../../../src/types/brand.ts';
import { alone, hashOf, type TestChain } from '../../state-machine/test-chain.ts';
import { onCometBft } from '../../modules/engine/moves.ts';
import { hosted } from '../hosted.ts';
import { temporaryFolder } from '../snapshot/snapshot-fixture.ts';
import { cometBlockOf, playCometBft, writeProgram, type CometBlock } from './played-cometbft.ts';

const beta = 'beta' as ValidatorId;
/** Each has the same blocks up to the move. */
const moved = (): TestChain => onCometBft(alone());
/** Height of the first block on CometBFT. */
const first = moved().app.info().height + 1;

/** Adds an empty block to the chain, and returns it as CometBFT shows it. */
function next(chain: TestChain, signers?: number): CometBlock {
  const shown = cometBlockOf(chain, chain.prepare([]).block, signers);
  chain.block();
  return shown;
}

/** Its blocks on CometBFT have another time. */
const forked = (): TestChain => moved().advance(1_000);

function withBlock(chain: TestChain): TestChain {
  chain.block();
  return chain;
}

const certificateAt = (chain: TestChain, height: number) =>
  chain.blocks[height]?.block.lastCertificate ?? chain.certificate;

/** A node whose store has the blocks of this chain, and whose CometBFT has none yet. */
async function nodeWith(chain: TestChain, request?: Mesh['request']) {
  const dir = temporaryFolder();
  const store = await openDatabase(dir, { chain: chain.app.genesisHash });
  for (const [i, executed] of chain.blocks.entries())
    await store.commitBlock(committedBlock(executed, certificateAt(chain, i + 1)));
  await store.close();
  writeFileSync(join(dir, 'cometbft-node.pem'), encodePrivateKeyPem(generateSeed(), null), { mode: 0o600 });
  const engine = { program: writeProgram(dir), listen: '127.0.0.1:1', sentries: [] };
  const start = () => hosted(dir, request, { chain, engine, connected: request === undefined ? [] : [beta] });
  const node = await start();
  return { ...node, start, comet: await playCometBft(engine.program, join(dir, 'cometbft', `${first}`)) };
}

async function expectHalt({ host, comet, fatal }: Awaited<ReturnType<typeof nodeWith>>, reason: string): Promise<void> {
  expect(host.halted).toBe(reason);
  await expect.poll(() => comet.isRunning()).toBe(false);
  expect(fatal).not.toHaveBeenCalled();
}

describe('P7: a node on CometBFT', () => {
  const fork = `CONSENSUS_FORK at height ${first}`;

  it('goes on if CometBFT shows the block that the ledger has, and the next one', async () => {
    const { host, comet } = await nodeWith(withBlock(moved()));
    const same = moved();
    await comet.decide(next(same));
    await comet.decide(next(same));
    expect([host.halted, host.store.lastHeight(), comet.isRunning()]).toEqual([null, first + 1, true]);
  });

  it('halts and ends CometBFT if that shows another block than the ledger has, also after a restart', async () => {
    const node = await nodeWith(withBlock(moved()));
    await node.comet.decide(next(forked()));
    await expectHalt(node, fork);
    await node.stop();
    expect((await node.start()).host.halted).toBe(fork);
  });

  it('does not halt for another block that no quorum has signed', async () => {
    const { host, comet } = await nodeWith(withBlock(moved()));
    await comet.decide(next(forked(), 2));
    expect(host.halted).toBeNull();
  });

  it('halts if the next block of CometBFT follows another one', async () => {
    const node = await nodeWith(withBlock(moved()));
    await node.comet.decide(next(withBlock(forked())));
    await expectHalt(node, fork);
    expect(node.host.app.info().height).toBe(first);
  });

  it('halts if a peer delivers another block while it reads the commit from CometBFT', async () => {
    const peer = withBlock(moved());
    const stored = {
      block: (height: number) => (height === first ? encodeBlock(peer.blocks[first - 1]!.block) : undefined),
      certificate: () => encodeCertificate(peer.certificate),
    };
    const node = await nodeWith(moved(), async (_to, _method, request) => serveRange(stored, request));
    await node.comet.decide(next(forked()), async () => {
      node.handlers.onMessage(beta, 'consensus', new ByteWriter().u8(heightKind).u64(first).finish());
      await expect.poll(() => node.host.app.info().height).toBe(first);
    });
    await expectHalt(node, fork);
  });

  it('halts and ends CometBFT if a quorum has decided an invalid block, and does not apply it', async () => {
    const node = await nodeWith(moved());
    const { block } = node.chain.prepare([]);
    const invalid = { ...block, header: { ...block.header, appHash: hashOf('another state') } };
    await node.comet.decide(cometBlockOf(node.chain, invalid));
    await expectHalt(node, `STATE_DIVERGENCE at height ${first}`);
    expect(node.host.store.lastHeight()).toBe(first - 1);
  });
});
