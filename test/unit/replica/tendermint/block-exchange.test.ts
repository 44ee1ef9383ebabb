import { describe, expect, it, vi } from 'vitest';
import { fromHex } from '../../../../src/codec/index.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import { BlockExchange } from '../../../../src/replica/tendermint/block-exchange.ts';
import { Mempool } from '../../../../src/replica/pool/mempool.ts';
import type { PeerNetwork } from '../../../../src/ports/network.ts';
import { blockIdOf } from '../../../../src/ledger/header.ts';
import type { Hash, ValidatorId } from '../../../../src/types/brand.ts';
import { alone } from '../../state-machine/test-chain.ts';

const committed = 'c0'.repeat(32) as Hash;
const bytes = new Uint8Array([1, 2, 3]);

const silent: PeerNetwork = {
  connected: () => [],
  send: () => undefined,
  broadcast: () => undefined,
  request: () => Promise.reject(new Error('nobody is asked')),
  drop: () => undefined,
} as unknown as PeerNetwork;

function exchange(height = 1, network = silent): BlockExchange {
  return new BlockExchange({
    network,
    mempool: new Mempool(),
    sha256: nativeBackend.sha256,
    height: () => height,
    lastBlock: (blockId) => (blockId === committed ? bytes : undefined),
    warn: () => undefined,
  });
}

describe('a block that a peer requests by its id', () => {
  it('comes from the store once it is committed: on an idle chain the peer has no other way to catch up', () => {
    const blocks = exchange();
    blocks.forgetThrough(1);
    expect(blocks.serveBlock(fromHex(committed))).toEqual(bytes);
  });

  it('has an empty answer if it is not known', () => {
    expect(exchange().serveBlock(fromHex('ab'.repeat(32)))).toHaveLength(0);
  });
});

describe('P8: a validator that announces one empty block after another', () => {
  it('fills no memory, and consensus still gets each of them', () => {
    const { block } = alone().block();
    const frames: Uint8Array[] = [];
    const liar = exchange(0, { ...silent, broadcast: (_, frame) => frames.push(frame.subarray(1)) });
    const ids = Array.from({ length: 100 }, (_, later) => {
      const header = { ...block.header, timeMs: block.header.timeMs + later };
      const blockId = blockIdOf(header, nativeBackend.sha256);
      liar.put(blockId, { ...block, header });
      liar.announce(blockId);
      return blockId;
    });
    const blocks = exchange(0);
    for (const frame of frames) blocks.onAnnouncement('beta' as ValidatorId, frame);
    expect(blocks.size).toBeLessThan(10);
    const ready = vi.fn<() => void>();
    blocks.want(1, ids[0]!, () => [], ready);
    expect(ready).toHaveBeenCalledTimes(1);
    blocks.want(1, ids[99]!, () => [], ready);
    blocks.onAnnouncement('beta' as ValidatorId, frames[99]!);
    expect(ready).toHaveBeenCalledTimes(2);
    blocks.stop();
  });
});
