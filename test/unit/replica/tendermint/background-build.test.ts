import { setImmediate as turn } from 'node:timers/promises';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import type { PeerNetwork } from '../../../../src/ports/network.ts';
import type { CommittedBlock } from '../../../../src/db/index.ts';
import type { Round, ValidatorId } from '../../../../src/types/brand.ts';
import { alone, changeOf, genesisOf } from '../../state-machine/test-chain.ts';
import { testEngine } from './test-engine.ts';

const RECEIPTED = 20;
const network: PeerNetwork = {
  send: () => undefined,
  broadcast: () => undefined,
  request: () => Promise.reject(new Error('nobody is there')),
  connected: () => [],
  setPeers: () => undefined,
  drop: () => undefined,
  start: () => Promise.resolve(),
  stop: () => Promise.resolve(),
};

/** The only validator, which has begun a block of receipted changes. Each reading of the clock takes a millisecond, so it pauses after each step. */
async function building({ haveExpired = false } = {}) {
  let clockMs = 0;
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => (clockMs += 1));
  onTestFinished(() => clock.mockRestore());
  const chain = alone(genesisOf({ orgs: ['alpha'], policies: [] })).ready();
  const blocks: CommittedBlock[] = [];
  const commitBlock = async (block: CommittedBlock): Promise<void> => {
    chain.source.write(block.writes);
    blocks.push(block);
  };
  const self = 'alpha' as ValidatorId;
  const node = testEngine({ chain, self, network, commitBlock, lastCertificate: chain.certificate });
  const add = (name: string) => {
    const bytes = chain.attest(changeOf(name, { name }), 'alpha');
    const check = chain.app.checkTx(bytes, chain.nowMs);
    if (!check.ok) throw new Error(check.message);
    node.mempool.add(check, bytes);
    return { bytes, hash: check.hash };
  };
  const txs = Array.from({ length: RECEIPTED }, (_, i) => add(`receipted-${i}`));
  for (const { hash } of txs) node.mempool.pin(hash);
  if (haveExpired) chain.advance(86_400_000);
  const atOnce = chain.prepare(txs.map(({ bytes }) => bytes));
  clockMs += 1_000;
  node.engine.start();
  await turns(3);
  return { ...node, chain, blocks, add, atOnce };
}

async function turns(count: number): Promise<void> {
  for (let i = 0; i < count; i++) await turn();
}

describe('a block of receipted changes', () => {
  it('leaves turns to the webhook, and is the same as one that is built at once', async () => {
    const { blocks, atOnce } = await building();
    await turns(RECEIPTED / 2);
    expect(blocks).toEqual([]);
    await turns(1_000);
    expect(blocks.map(({ blockId }) => blockId)).toEqual([atOnce.blockId]);
    expect(atOnce.txs).toHaveLength(RECEIPTED);
  });

  type Node = Awaited<ReturnType<typeof building>>;
  it.each([
    ['a change needs a block', ({ add }: Node) => add('governed')],
    ['somebody waits for its changes', ({ mempool }: Node) => mempool.expedite()],
    ['the round needs its proposal', ({ chain }: Node) => chain.advance(chain.app.info().params.timeoutProposeMs / 2)],
  ])('is finished at once when %s', async (_when, happen) => {
    const node = await building();
    happen(node);
    await turns(2);
    expect(node.blocks[0]?.blockId).toBe(node.atOnce.blockId);
  });

  it('is dropped when a peer sends the block of its height, and its changes are in the next one', async () => {
    const { chain, applier, blocks, mempool } = await building();
    const empty = chain.prepare([]);
    const { blockId } = empty;
    const certificate = { height: empty.block.header.height, round: 0 as Round, blockId, signatures: [] };
    await applier.applySynced(empty, certificate, false);
    applier.confirmSynced(certificate);
    await turns(1_000);
    expect(blocks.map(({ writes }) => writes.leaves.length)).toEqual([1, RECEIPTED + 1]);
    expect(mempool.size).toBe(0);
  });

  it('that turns out empty is followed by one for a change that came meanwhile', async () => {
    const { engine, add, blocks } = await building({ haveExpired: true });
    add('later');
    engine.transactionsAvailable();
    await turns(1_000);
    expect(blocks.map(({ writes }) => writes.leaves.length)).toEqual([2]);
  });

  it('reads no more of the state after the engine has stopped', async () => {
    const { engine, chain } = await building();
    const read = vi.spyOn(chain.source, 'readNode');
    engine.stop();
    await turns(1_000);
    expect(read).not.toHaveBeenCalled();
  });
});
