import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { isChainError } from '../../../../src/errors/chain-error.ts';
import { fewWaiting, Mempool, orgBytesMax, orgTransactionsMax } from '../../../../src/replica/pool/mempool.ts';
import type { Lane, PairHint } from '../../../../src/ports/application.ts';
import type { Hash } from '../../../../src/types/brand.ts';

let serial = 0;

function put(
  pool: Mempool,
  org: string,
  lane: Lane = 'normal',
  bytes = 10,
  notAfterMs = 10_000,
  pair: PairHint | null = null,
  user = '',
): Hash {
  serial += 1;
  const hash = serial.toString(16).padStart(64, '0') as Hash;
  const content = new Uint8Array(bytes).fill(org.charCodeAt(0));
  pool.add({ ok: true, hash, org, user, lane, bytes, notAfterMs, pair }, content);
  owners.set(content, { hash, user });
  return hash;
}

/** A waiting change of a user, from organisation `a`. */
const putOf = (pool: Mempool, user: string): Hash => put(pool, 'a', 'normal', 10, 10_000, null, user);
const owners = new WeakMap<Uint8Array, { readonly hash: Hash; readonly user: string }>();
const usersOf = (batch: Uint8Array[]): string[] => batch.map((bytes) => owners.get(bytes)?.user ?? '?');

/** A block took these transactions; returns their users. */
function commit(pool: Mempool, batch: Uint8Array[]): string[] {
  for (const bytes of batch) pool.remove(owners.get(bytes)?.hash ?? ('' as Hash));
  return usersOf(batch);
}

const orgsOf = (batch: Uint8Array[]): string => batch.map((bytes) => String.fromCharCode(bytes[0] ?? 0)).join('');

describe('the mempool', () => {
  it('takes from the organisations in turn, so that none blocks the others', () => {
    const pool = new Mempool();
    for (let i = 0; i < 10; i += 1) put(pool, 'a');
    put(pool, 'b');
    put(pool, 'c');
    const batch = orgsOf(pool.batch(1_000, 6, 0));
    expect(batch).toHaveLength(6);
    expect(batch).toContain('b');
    expect(batch).toContain('c');
    // If a block has room for one only, the first organisation changes each time.
    expect(new Set([1, 2, 3].map(() => orgsOf(pool.batch(1_000, 1, 0)))).size).toBe(3);
  });

  it('reports how many changes are before the next one of a user, in the order in which they are taken', () => {
    const pool = new Mempool();
    expect(pool.ahead('a', 'greedy', 0)).toBeNull();
    for (let i = 0; i < 20; i += 1) putOf(pool, 'greedy');
    for (let i = 0; i < 10; i += 1) putOf(pool, 'second');
    for (let i = 0; i < fewWaiting - 1; i += 1) putOf(pool, 'modest');
    for (let i = 0; i < 90; i += 1) put(pool, 'b');
    put(pool, 'c');
    // Ten of the same user, eleven of the greedy one, those of the modest one, and as many of another organisation as of this one.
    const before = 10 + 11 + (fewWaiting - 1);
    expect(pool.ahead('a', 'second', 0)).toBe(before + before + 1 + 1);
    expect(pool.ahead('a', 'greedy', 0)).toBe(20 + 10 + (fewWaiting - 1) + 38 + 1);
    // Few or none of these wait.
    expect(pool.ahead('a', 'modest', 0)).toBeNull();
    expect(pool.ahead('a', 'third', 0)).toBeNull();
    expect(pool.ahead('b', 'modest', 0)).toBeNull();
  });

  it('counts new, taken and late transactions immediately', () => {
    const pool = new Mempool();
    for (let i = 0; i < 12; i += 1) putOf(pool, 'alice');
    expect(pool.ahead('a', 'alice', 0)).toBe(12);
    const gone = putOf(pool, 'alice');
    expect(pool.ahead('a', 'alice', 0)).toBe(13);
    pool.remove(gone);
    expect(pool.ahead('a', 'alice', 0)).toBe(12);
    // They are valid until 10 s; with less than two seconds left, a block takes them last.
    expect(pool.ahead('a', 'alice', 7_900)).toBe(12);
    expect(pool.ahead('a', 'alice', 8_200)).toBeNull();
    expect(pool.ahead('a', 'alice', 0)).toBe(12);
  });

  it('fills the reserved lane first', () => {
    const pool = new Mempool();
    put(pool, 'a');
    put(pool, 'b', 'reserved');
    expect(orgsOf(pool.batch(10, 10, 0))).toBe('b');
  });

  it('P8: has room for changes however many ballots one organisation sends', () => {
    const pool = new Mempool();
    for (let i = 0; i < 100; i += 1) put(pool, 'x', 'reserved');
    put(pool, 'a');
    put(pool, 'b');
    const batch = orgsOf(pool.batch(100, 10, 0));
    expect(batch).toHaveLength(10);
    expect(batch).toContain('a');
    expect(batch).toContain('b');
    expect(batch.startsWith('xxxxx')).toBe(true);
    // Also if the size of the block is the limit.
    expect(orgsOf(pool.batch(100, 1_000, 0))).toMatch(/^x{5}.*a/);
  });

  it('gives the reserved lane all unused room', () => {
    const pool = new Mempool();
    for (let i = 0; i < 100; i += 1) put(pool, 'x', 'reserved');
    expect(pool.batch(1_000, 10, 0)).toHaveLength(10);
  });

  it('keeps the order within one organisation', () => {
    const pool = new Mempool();
    const sizes = [5, 6, 7];
    for (const size of sizes) put(pool, 'a', 'normal', size);
    expect(pool.batch(1_000, 10, 0).map((bytes) => bytes.length)).toEqual(sizes);
  });

  it('P8: takes from the users of one organisation in turn, and transactions of the node itself do not wait behind them', () => {
    const pool = new Mempool();
    for (let i = 0; i < 200; i += 1) putOf(pool, 'greedy');
    for (let i = 0; i < 100; i += 1) putOf(pool, 'busy');
    putOf(pool, 'alice');
    put(pool, 'a');
    put(pool, 'a');
    expect(usersOf(pool.batch(10_000, 6, 0))).toEqual(['', 'greedy', '', 'busy', 'alice', 'greedy']);
  });

  it('P8: serves users who waited before those who were served: each of many users has a slot within a few batches', () => {
    const pool = new Mempool();
    const users = Array.from({ length: 30 }, (_, i) => `user-${i}`);
    for (const user of users) for (let i = 0; i < 5; i += 1) putOf(pool, user);
    const served: string[] = [];
    for (let block = 0; block < 3; block += 1) served.push(...commit(pool, pool.batch(10_000, 10, 0)));
    expect(served.toSorted()).toEqual(users.toSorted());
  });

  it('P8: does not give the last slots of an organisation to one user', () => {
    const pool = new Mempool();
    for (let i = 0; i < orgTransactionsMax / 2; i += 1) putOf(pool, 'greedy');
    expect(() => putOf(pool, 'greedy')).toThrowError(expect.objectContaining({ code: 'MEMPOOL_FULL' }));
    putOf(pool, 'alice');
    put(pool, 'a');
    expect(pool.size).toBe(orgTransactionsMax / 2 + 2);
  });

  it('P8: nor its last bytes', () => {
    const pool = new Mempool();
    const third = Math.floor(orgBytesMax / 3);
    const large = (user: string): Hash => put(pool, 'a', 'normal', third, 10_000, null, user);
    large('greedy');
    large('alice');
    expect(() => large('greedy')).toThrowError(expect.objectContaining({ code: 'MEMPOOL_FULL' }));
    large('bob');
  });

  it('P8: does not let transactions without a waiting client displace others, and gives them little of the rest', () => {
    const pool = new Mempool();
    for (let i = 0; i < 100; i += 1) put(pool, 'a', 'normal', 10, 5_000 + i, null, 'late');
    for (let i = 0; i < 10; i += 1) put(pool, 'a', 'normal', 10, 13_000, null, 'live');
    const users = usersOf(pool.batch(10_000, 40, 5_500));
    expect(users.slice(0, 10)).toEqual(Array.from({ length: 10 }, () => 'live'));
    expect(users.slice(10)).toEqual(Array.from({ length: 10 }, () => 'late'));
    expect(usersOf(pool.batch(10_000, 10, 5_500))).not.toContain('late');
    // It is recorded as expired in the end, even with very small blocks.
    expect(pool.batch(10, 1, 20_000)).toHaveLength(1);
  });

  it('refuses transactions of one organisation beyond its limit and still accepts others', () => {
    const pool = new Mempool();
    for (let i = 0; i < orgTransactionsMax; i += 1) put(pool, 'a', 'normal', 1);
    let refused: unknown;
    try {
      put(pool, 'a', 'normal', 1);
    } catch (error) {
      refused = error;
    }
    expect(isChainError(refused, 'MEMPOOL_FULL')).toBe(true);
    put(pool, 'b');
    expect(pool.size).toBe(orgTransactionsMax + 1);
  });

  it('has no transaction twice, and frees its room again', () => {
    const pool = new Mempool();
    const hash = put(pool, 'a');
    expect(
      pool.add(
        { ok: true, hash, org: 'a', user: '', lane: 'normal', bytes: 10, notAfterMs: 1, pair: null },
        new Uint8Array(10),
      ),
    ).toBe(false);
    pool.remove(hash);
    pool.remove(hash);
    expect(pool.size).toBe(0);
    expect(pool.batch(100, 10, 0)).toEqual([]);
  });

  it('removes transactions that expired long ago', () => {
    const dropped: Hash[] = [];
    const pool = new Mempool(undefined, (hash) => dropped.push(hash));
    const old = put(pool, 'a', 'normal', 10, 100);
    // A block may still record that it has expired.
    put(pool, 'a', 'normal', 10, 700);
    put(pool, 'a');
    pool.expire(1_000, 500);
    expect(dropped).toEqual([old]);
    expect(pool.size).toBe(2);
  });

  it('removes the reports about an epoch that has ended, and nothing else', () => {
    const dropped: Hash[] = [];
    const pool = new Mempool(undefined, (hash) => dropped.push(hash));
    const said = { ok: true, org: 'a', user: '', lane: 'reserved', bytes: 1, notAfterMs: 9_000, pair: null } as const;
    for (const epoch of [3, 7]) pool.add({ ...said, hash: `about ${epoch}` as Hash, epoch }, new Uint8Array(1));
    put(pool, 'a', 'reserved');
    pool.expireEpochsBefore(7);
    expect(dropped).toEqual(['about 3']);
    expect(pool.size).toBe(2);
  });

  it('waits a moment for the other witness of a change before it needs a block', () => {
    let nowMs = 0;
    const pool = new Mempool(() => nowMs);
    const taken = (): number => pool.batch(1_000, 10, 0).length;
    const pair = { key: 'cd'.repeat(32) as Hash, witnesses: 2 };
    expect(pool.neededInMs).toBe(Infinity);
    put(pool, 'a', 'normal', 10, 10_000, pair);
    nowMs = 30;
    expect([pool.neededInMs, taken()]).toEqual([70, 0]);
    nowMs = 100;
    expect([pool.neededInMs, taken()]).toEqual([0, 1]);
    // The clock is set back.
    nowMs = -1;
    expect([pool.neededInMs, taken()]).toEqual([0, 1]);
    nowMs = 50;
    put(pool, 'b', 'normal', 10, 10_000, pair);
    expect([pool.neededInMs, taken()]).toEqual([0, 2]);
  });

  it('batches the equal reports of all nodes into one block, and delays nothing else', () => {
    let nowMs = 0;
    const pool = new Mempool(() => nowMs);
    const said = { ok: true, org: 'a', user: '', lane: 'reserved', bytes: 1, notAfterMs: 9_000, pair: null } as const;
    const say = (hash: string): boolean =>
      pool.add({ ...said, hash: hash as Hash, isOneOfMany: true }, new Uint8Array(1));
    say('first');
    nowMs = 20;
    say('second');
    expect([pool.neededInMs, pool.batch(1_000, 10, 0).length]).toEqual([30, 2]);
    put(pool, 'b');
    expect(pool.neededInMs).toBe(0);
  });

  it('keeps a pinned transaction until a block has it, takes it first, and lets many share a block', () => {
    let nowMs = 0;
    const pool = new Mempool(() => nowMs);
    const pinned = [1, 2, 3, 4].map(() => put(pool, 'a', 'normal', 10, 1_000));
    for (const hash of pinned) pool.pin(hash);
    expect([pool.neededInMs, pool.isPinned(pinned[0]!)]).toEqual([500, true]);
    pool.expire(100_000, 0);
    expect(pool.size).toBe(4);
    // Somebody waits after all.
    pool.expedite();
    expect(pool.neededInMs).toBe(0);
    for (let i = 0; i < 4; i += 1) put(pool, 'b', 'normal', 10, 1e9);
    // Half of the room while others wait, and then the rest.
    const own = new Set(pinned.map((hash) => pool.get(hash)!.bytes));
    expect(pool.batch(1_000, 4, 0).map((tx) => own.has(tx))).toEqual([true, true, false, false]);
    expect(pool.batch(1_000, 10, 0)).toHaveLength(8);
    pool.unpin(pinned[0]!);
    expect([pool.isPinned(pinned[0]!), pool.size]).toEqual([false, 8]);
    for (const hash of pinned) pool.remove(hash);
    nowMs = 1;
    expect(pool.size).toBe(4);
  });

  it('does not wait for a witness that is in the log', () => {
    const pool = new Mempool(() => 0);
    const pair = { key: 'cd'.repeat(32) as Hash, witnesses: 2 };
    const first = put(pool, 'a', 'normal', 10, 10_000, pair);
    put(pool, 'b', 'normal', 10, 10_000, pair);
    pool.remove(first);
    expect(pool.neededInMs).toBe(0);
    const other = { key: 'ef'.repeat(32) as Hash, witnesses: 1 };
    put(pool, 'b', 'normal', 10, 10_000, other);
    expect([pool.neededInMs, pool.batch(1_000, 10, 0).length]).toEqual([0, 2]);
  });

  it('never exceeds the limits of a batch and never repeats a transaction', async () => {
    const property = fc.property(
      fc.array(
        fc.record({
          org: fc.constantFrom('a', 'b', 'c'),
          lane: fc.constantFrom<Lane>('normal', 'reserved'),
          bytes: fc.integer({ min: 1, max: 50 }),
        }),
        { maxLength: 60 },
      ),
      fc.integer({ min: 0, max: 400 }),
      fc.integer({ min: 0, max: 30 }),
      (txs, bytesMax, txsMax) => {
        const pool = new Mempool();
        for (const { org, lane, bytes } of txs) put(pool, org, lane, bytes);
        const batch = pool.batch(bytesMax, txsMax, 0);
        expect(batch.length).toBeLessThanOrEqual(txsMax);
        expect(batch.reduce((sum, tx) => sum + tx.length, 0)).toBeLessThanOrEqual(bytesMax);
        expect(new Set(batch).size).toBe(batch.length);
        expect(pool.size).toBe(txs.length);
      },
    );
    await fc.assert(property);
  });
});
