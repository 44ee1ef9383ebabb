import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { Mempool, type PooledTx } from '../../../../src/replica/pool/mempool.ts';
import {
  ackDelayMs,
  relayDelayMs,
  repushIntervalMs,
  repushPerOrgMax,
  TransactionGossip,
} from '../../../../src/replica/pool/transaction-gossip.ts';
import type { CheckResult } from '../../../../src/ports/application.ts';
import type { PeerNetwork } from '../../../../src/ports/network.ts';
import type { ValidatorId } from '../../../../src/types/brand.ts';
import { hashOf } from '../../state-machine/test-chain.ts';

const alpha = 'alpha' as ValidatorId;
const push = (text: string): Uint8Array => Buffer.concat([Buffer.from([1]), Buffer.from(text)]);
const ack = (text: string): Uint8Array => Buffer.concat([Buffer.from([2, 0, 1]), Buffer.from(hashOf(text), 'hex')]);

beforeEach(() => {
  vi.useFakeTimers();
});
afterEach(() => {
  vi.useRealTimers();
});

function gossiping(validators = 2) {
  const peers = [alpha, ...Array.from({ length: validators - 2 }, (_, i) => `org-${i}` as ValidatorId)];
  const sent: Uint8Array[] = [];
  const mempool = new Mempool();
  const gossip = new TransactionGossip({
    app: {
      checkTx: (bytes: Uint8Array): CheckResult => {
        const hash = hashOf(Buffer.from(bytes).toString());
        return { ok: true, hash, org: 'alpha', lane: 'normal', notAfterMs: 9_000, pair: null } as never;
      },
    },
    mempool,
    network: {
      send: (_to: string, _channel: string, bytes: Uint8Array) => sent.push(bytes),
      broadcast: () => undefined,
      connected: () => peers,
    } as unknown as PeerNetwork,
    peers: () => peers,
    now: () => Date.now(),
    onAvailable: () => undefined,
    onDefect: () => undefined,
    metrics: { received: () => undefined },
  });
  return { gossip, mempool, sent };
}

test('a transaction from the disk is sent each second, until the peer acknowledges it', () => {
  const { gossip, mempool, sent } = gossiping();
  const hash = hashOf('pinned');
  mempool.addPinned({ hash, org: 'alpha', user: '', lane: 'normal', pair: null } as never, Buffer.from('pinned'));
  gossip.pushSoon(hash);
  for (const isAcknowledged of [false, false, true]) {
    if (isAcknowledged) gossip.onFrame(alpha, ack('pinned'));
    gossip.repush();
    vi.advanceTimersByTime(repushIntervalMs);
  }
  expect(sent.map((frame) => Buffer.from(frame))).toEqual([push('pinned'), push('pinned')]);
});

test.each([
  [23, repushIntervalMs],
  [24, relayDelayMs],
])(
  'with %i validators, a transaction of a peer is passed on after %i ms, and an own one is repeated each second',
  (validators, relayedMs) => {
    const { gossip, sent } = gossiping(validators);
    gossip.onFrame(alpha, push('foreign'));
    gossip.submit(Buffer.from('own'));
    const copies = (text: string): number => sent.filter((frame) => Buffer.compare(frame, push(text)) === 0).length;
    for (let seconds = 1; seconds * repushIntervalMs <= relayedMs; seconds++) {
      expect(copies('foreign')).toBe(0);
      vi.advanceTimersByTime(repushIntervalMs);
      gossip.repush();
      expect(copies('own')).toBe(seconds * (validators - 1));
    }
    expect(copies('foreign')).toBe(validators - 2);
  },
);

test('transactions that wait longer are acknowledged in one frame, those already in a block are not', () => {
  const { gossip, mempool, sent } = gossiping();
  for (const text of ['decided', 'one', 'other']) gossip.onFrame(alpha, push(text));
  mempool.remove(hashOf('decided'));
  vi.advanceTimersByTime(ackDelayMs - 1);
  expect(sent).toEqual([]);
  vi.advanceTimersByTime(1);
  const hashes = ['one', 'other'].map((text) => Buffer.from(hashOf(text), 'hex'));
  expect(sent.map((frame) => Buffer.from(frame))).toEqual([Buffer.concat([Buffer.from([2, 0, 2]), ...hashes])]);
  // All of them are decided: there is no acknowledgement.
  gossip.onFrame(alpha, push('later'));
  mempool.remove(hashOf('later'));
  vi.advanceTimersByTime(10 * ackDelayMs);
  expect(sent).toHaveLength(1);
});

describe('P8: a backlog that a peer has not acknowledged', () => {
  function backlog() {
    const { gossip, mempool, sent } = gossiping();
    const add = (
      org: string,
      count: number,
      other: Partial<Pick<PooledTx, 'user' | 'lane' | 'notAfterMs'>> = {},
    ): string[] =>
      Array.from({ length: count }, () => {
        const text = `${org}-${mempool.size}`;
        const [hash, notAfterMs] = [hashOf(text), Date.now() + 8_000];
        mempool.add(
          { ok: true, hash, org, user: '', lane: 'normal', bytes: text.length, notAfterMs, pair: null, ...other },
          Buffer.from(text),
        );
        gossip.pushSoon(hash);
        return text;
      });
    const nextBatch = (): string[] => {
      vi.advanceTimersByTime(repushIntervalMs);
      gossip.repush();
      return sent.splice(0).map((frame) => Buffer.from(frame.subarray(1)).toString());
    };
    return { gossip, mempool, add, nextBatch };
  }

  test('the flood of one organisation is passed on in small batches, and delays no other', () => {
    const { gossip, add, nextBatch } = backlog();
    const flood = add('beta', 1_000);
    const honest = add('gamma', 1);
    const first = nextBatch();
    expect(first).toEqual([flood[0], ...honest, ...flood.slice(1, repushPerOrgMax)]);
    for (const text of first) gossip.onFrame(alpha, ack(text));
    expect(nextBatch()).toEqual(flood.slice(repushPerOrgMax, 2 * repushPerOrgMax));
  });

  test('the backlog of one user holds up neither another user nor the reserved lane', () => {
    const { add, nextBatch } = backlog();
    add('beta', 256, { user: 'greedy' });
    const others = [...add('beta', 1, { user: 'modest' }), ...add('beta', 1, { user: 'greedy', lane: 'reserved' })];
    expect(nextBatch().slice(1, 3)).toEqual(others);
  });

  test('expired transactions go last, unless they are receipted', () => {
    const { mempool, add, nextBatch } = backlog();
    const expired = add('beta', repushPerOrgMax, { notAfterMs: 0 });
    const receipted = add('beta', 1, { notAfterMs: 0 });
    for (const text of receipted) mempool.pin(hashOf(text));
    const live = add('beta', 1);
    expect(nextBatch()).toEqual([...receipted, ...live, ...expired.slice(0, -2)]);
  });

  test('a batch has at most 200 transactions, and some of each organisation', () => {
    const { add, nextBatch } = backlog();
    const oldest = Array.from({ length: 23 }, (_, i) => add(`org-${i}`, repushPerOrgMax)[0]);
    const batch = nextBatch();
    expect(batch).toHaveLength(200);
    expect(batch.slice(0, 23)).toEqual(oldest);
  });
});
