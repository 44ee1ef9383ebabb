import { statSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import * as fc from 'fast-check';
import { openDatabaseForReading, Table } from '../../../src/db/index.ts';
import { hashKey, numberKey, stateBucketKey } from '../../../src/db/lmdb/key.ts';
import { RewritableLmdb } from '../../../src/db/lmdb/rewrite.ts';
import { blockOf, chain, hashOf, minuteOf, opened, temporaryFolder } from './fixture.ts';
import type { Hash } from '../../../src/types/brand.ts';

describe('a committed block', () => {
  test('can be read again piece by piece, immediately and after a restart', async () => {
    const dir = temporaryFolder();
    const store = await opened(dir);
    expect([store.created, store.lastHeight(), store.durableHeight()]).toEqual([true, -1, -1]);
    const committed = store.commitBlock(blockOf(1));
    expect([store.lastHeight(), store.durableHeight()]).toEqual([1, -1]);
    const check = (reader: typeof store): void => {
      const block = blockOf(1);
      expect(Buffer.from(reader.block(1) ?? [])).toEqual(Buffer.from(block.blockBytes));
      expect(Buffer.from(reader.certificate(1) ?? [])).toEqual(Buffer.from(block.certificateBytes));
      expect(reader.state(1)).toEqual(block.state);
      expect(reader.blockId(1)).toBe(block.blockId);
      expect(Buffer.from(reader.readLeaf(0) ?? [])).toEqual(Buffer.from(block.writes.leaves[0]?.[1] ?? []));
      expect(reader.readNode(0, 0)).toEqual(block.writes.nodes[0]?.[2]);
      expect(Buffer.from(reader.readBucket(1) ?? []).toString()).toBe('bucket at 1');
      expect(reader.index('object', 'shop/apps/1', { limit: 9 })).toEqual([0]);
      expect([
        reader.block(2),
        reader.certificate(2),
        reader.state(2),
        reader.readLeaf(7),
        reader.readNode(3, 0),
      ]).toEqual(Array(5).fill(undefined));
    };
    check(store);
    await committed;
    expect(store.durableHeight()).toBe(1);
    check(store);
    const reading = await openDatabaseForReading(dir);
    check(reading);
    await reading.close();
    await store.close();
    const again = await opened(dir);
    check(again);
    expect([again.created, again.lastHeight(), again.durableHeight()]).toEqual([false, 1, 1]);
  });

  test('stays visible while only the previous one is durable', async () => {
    const store = await opened(temporaryFolder());
    const first = store.commitBlock(blockOf(1));
    await Promise.resolve();
    await Promise.resolve();
    const second = store.commitBlock(blockOf(2));
    await first;
    expect([store.durableHeight(), store.lastHeight(), store.state(2)]).toEqual([1, 2, blockOf(2).state]);
    await second;
    expect([store.durableHeight(), store.state(2)]).toEqual([2, blockOf(2).state]);
  });

  test('that may wait is visible immediately and written with the next one that may not', async () => {
    const store = await opened(temporaryFolder());
    const lingering = [1, 2].map((height) => store.commitBlock(blockOf(height), 600_000));
    expect([store.lastHeight(), store.blockId(2), store.durableHeight()]).toEqual([2, blockOf(2).blockId, -1]);
    await store.local.put('other', new Uint8Array([1]));
    await Promise.all(lingering);
    expect(store.durableHeight()).toBe(2);
  });

  test('that may wait does not hold up a body', async () => {
    const dir = temporaryFolder();
    const store = await opened(dir);
    const lingering = store.commitBlock(blockOf(1), 600_000);
    const bodies = ['first', 'second'];
    for (const body of bodies) await store.putBody(hashOf(body), Buffer.from(body));
    expect([store.lastHeight(), store.durableHeight()]).toEqual([1, -1]);
    expect([...store.bodyHashes()].sort()).toEqual(bodies.map(hashOf).sort());
    await store.close();
    await lingering;
    expect((await opened(dir)).lastHeight()).toBe(1);
  });

  test('that may wait keeps the deletion of a body before its return', async () => {
    const dir = temporaryFolder();
    const store = await opened(dir);
    const [hash, body] = [hashOf('body'), Buffer.from('body')];
    await Promise.all([
      store.commitBlock(blockOf(1), 600_000),
      store.putBody(hash, body),
      store.deleteBody(hash),
      store.commitBlock(blockOf(2), 600_000),
      store.putBody(hash, body),
    ]);
    expect([...store.bodyHashes()]).toEqual([hash]);
  });

  test('is packed on the disk, and reads the same before and after', async () => {
    const store = await opened(temporaryFolder());
    const [block, bytes] = [blockOf(1), Buffer.from(`"${hashOf('repeated')}",`.repeat(20))];
    const writes = { ...block.writes, leaves: [[0, bytes]] as const, buckets: [[1, bytes]] as const };
    const read = () => [store.block(1), store.readLeaf(0), store.readBucket(1)].map((one) => Buffer.from(one ?? []));
    const committed = store.commitBlock({ ...block, blockBytes: bytes, writes });
    expect(read()).toEqual([bytes, bytes, bytes]);
    await committed;
    expect(read()).toEqual([bytes, bytes, bytes]);
    for (const key of [numberKey('block', 1), numberKey('leaf', 0), stateBucketKey(1, store.liveSpace)])
      expect(store.table.get(key)?.length).toBeLessThan(bytes.length / 2);
  });

  test('that waits is written after its time, and when the store is closed', async () => {
    const dir = temporaryFolder();
    const store = await opened(dir);
    for (const height of [1, 2]) await store.commitBlock(blockOf(height), 1);
    const last = store.commitBlock(blockOf(3), 600_000);
    await store.close();
    await last;
    expect((await opened(dir)).lastHeight()).toBe(3);
  });

  test('follows the previous one, and the first is genesis or block 1', async () => {
    const store = await opened(temporaryFolder());
    await expect(store.commitBlock(blockOf(2))).rejects.toMatchObject({ code: 'STORE_HEIGHT' });
    await store.commitBlock({ ...blockOf(1), height: 0, blockBytes: new Uint8Array() });
    await store.commitBlock(blockOf(1));
    await expect(store.commitBlock(blockOf(1))).rejects.toMatchObject({ code: 'STORE_HEIGHT' });
    await expect(store.commitBlock(blockOf(3))).rejects.toMatchObject({ payload: { height: 3, last: 1 } });
    expect(store.block(0)).toEqual(new Uint8Array());
  });

  test('carries node-local values in the same transaction', async () => {
    const store = await opened(temporaryFolder());
    await store.commitBlock({ ...blockOf(1), local: [['checkpoint', Buffer.from('size 2')]] });
    expect(Buffer.from(store.local.get('checkpoint') ?? []).toString()).toBe('size 2');
  });

  test('empties a bucket that it writes as null', async () => {
    const store = await opened(temporaryFolder());
    await store.commitBlock(blockOf(1));
    const block = blockOf(2);
    const committed = store.commitBlock({ ...block, writes: { ...block.writes, buckets: [[1, null]] } });
    expect(store.readBucket(1)).toBeUndefined();
    await committed;
    expect(store.readBucket(1)).toBeUndefined();
  });

  test('many commits without waiting are all there, and in order', async () => {
    const store = await opened(temporaryFolder());
    const resolved: number[] = [];
    const commits = Array.from({ length: 60 }, (_, i) =>
      store.commitBlock(blockOf(i + 1)).then(() => resolved.push(i + 1)),
    );
    expect(store.index('object', 'shop/apps/0', { limit: 3 })).toEqual([118, 112, 106]);
    await Promise.all(commits);
    expect(resolved).toEqual(Array.from({ length: 60 }, (_, i) => i + 1));
    for (let height = 1; height <= 60; height++) {
      expect(Buffer.from(store.block(height) ?? [])).toEqual(Buffer.from(blockOf(height).blockBytes));
      expect(store.heightOfLeaf(2 * height - 2)).toBe(height);
      expect(store.heightOfLeaf(2 * height - 1)).toBe(height);
    }
    expect([store.heightOfLeaf(-1), store.heightOfLeaf(120)]).toEqual([undefined, undefined]);
  });
});

describe('an audit index', () => {
  test('gives the same pages as a filtered list, whatever is synced', async () => {
    const store = await opened(temporaryFolder());
    const blocks = Array.from({ length: 45 }, (_, i) => blockOf(i + 1));
    for (const block of blocks.slice(0, 25)) await store.commitBlock(block);
    const pending = blocks.slice(25).map((block) => store.commitBlock(block));
    const all = blocks.flatMap((block) => block.writes.indexes);
    const optional = fc.option(fc.integer({ min: 0, max: 100 }), { nil: undefined });
    const page = fc.record({ before: optional, from: optional, limit: fc.integer({ min: 0, max: 12 }) });
    const listed = (name: string, fits: (key: string) => boolean, { before = 1e9, from = 0, limit }: Page): number[] =>
      all
        .filter(([index, key, leaf]) => index === name && fits(key) && leaf < before && leaf >= from)
        .map(([, , leaf]) => leaf)
        .sort((a, b) => b - a)
        .slice(0, limit);
    type Page = { before?: number | undefined; from?: number | undefined; limit: number };
    const defined = ({ before, from, limit }: Page): { before?: number; from?: number; limit: number } => ({
      ...(before === undefined ? {} : { before }),
      ...(from === undefined ? {} : { from }),
      limit,
    });
    await fc.assert(
      fc.property(fc.integer({ min: 0, max: 3 }), page, (object, asked) => {
        const key = `shop/apps/${object}`;
        expect(store.index('object', key, defined(asked))).toEqual(listed('object', (k) => k === key, asked));
      }),
    );
    await fc.assert(
      fc.property(fc.integer({ min: 0, max: 60 }), fc.integer({ min: 0, max: 60 }), page, (a, b, asked) => {
        const until = minuteOf(Math.max(a, b));
        const since = minuteOf(Math.min(a, b));
        const expected = listed('time', (k) => k >= since && k < until, asked);
        expect(store.indexRange('time', { since, until }, defined(asked))).toEqual(expected);
      }),
    );
    expect(store.indexRange('time', {}, { limit: 99 })).toEqual(listed('time', () => true, { limit: 99 }));
    await Promise.all(pending);
    expect(store.indexRange('time', { since: minuteOf(20) }, { limit: 99 })).toHaveLength(26);
    expect(() => store.indexRange('object', {}, { limit: 1 })).toThrow(/invalid database key/);
  });

  test('of times gives all leaves of the same time', async () => {
    const store = await opened(temporaryFolder());
    for (let height = 1; height <= 25; height++) await store.commitBlock(blockOf(height));
    expect(store.index('time', minuteOf(10), { limit: 3 })).toEqual([36, 34, 32]);
    expect(store.index('time', minuteOf(90), { limit: 3 })).toEqual([]);
  });

  test('accepts keys much longer than those of LMDB, and does not mix up name and key', async () => {
    const store = await opened(temporaryFolder());
    const long = 'x'.repeat(5000);
    const block = blockOf(1);
    const indexes = [
      ['object', long, 0],
      ['obj', `ect${long}`, 1],
    ] as const;
    await store.commitBlock({ ...block, writes: { ...block.writes, indexes } });
    expect(store.index('object', long, { limit: 5 })).toEqual([0]);
    expect(store.index('object', `${long}x`, { limit: 5 })).toEqual([]);
  });
});

describe('bodies', () => {
  const bytes = Buffer.from('{"salt":"..."}');
  const hash = hashOf(bytes.toString());

  test('are stored by hash with the organisations that may see them, and deleted', async () => {
    const store = await opened(temporaryFolder());
    expect(store.hasBody(hash)).toBe(false);
    await store.putBody(hash, bytes, { orgs: ['alpha', 'beta'], expiresMs: 500 });
    expect(Buffer.from(store.getBody(hash) ?? [])).toEqual(bytes);
    expect(store.bodyInfo(hash)).toEqual({ orgs: ['alpha', 'beta'], expiresMs: 500 });
    expect(await store.deleteBody(hash)).toBe(true);
    expect([store.hasBody(hash), store.getBody(hash), store.expiredBodies(1e9, 10)]).toEqual([false, undefined, []]);
    expect(await store.deleteBody(hash)).toBe(false);
  });

  test('are packed if they are long, and read in both forms', async () => {
    const store = await opened(temporaryFolder());
    const object = Array.from({ length: 500 }, (_, i) => hashOf(`field ${i}`));
    const text = JSON.stringify({ old: object, new: [...object, 'changed'] });
    const key = hashKey('body', hashOf(text));
    await store.putBody(hashOf(text), Buffer.from(text));
    expect(store.table.get(key)?.length).toBeLessThan(text.length / 3);
    expect(Buffer.from(store.getBody(hashOf(text)) ?? []).toString()).toBe(text);
    // As releases before this form wrote it.
    await store.table.write([[key, Buffer.from(text)]]);
    expect(Buffer.from(store.getBody(hashOf(text)) ?? []).toString()).toBe(text);
    await store.table.write([[key, Buffer.from([1, 2, 3])]]);
    expect(store.getBody(hashOf(text))).toBeUndefined();
  });

  test('are refused under a wrong hash', async () => {
    const store = await opened(temporaryFolder());
    await expect(store.putBody(hashOf('other'), bytes)).rejects.toMatchObject({ code: 'STORE_BODY_HASH' });
    await expect(store.putBody('zz' as Hash, bytes)).rejects.toMatchObject({ code: 'STORE_BODY_HASH' });
  });

  test('are found by expiry, the oldest first, by their latest info', async () => {
    const store = await opened(temporaryFolder());
    const put = (text: string, expiresMs: number | null): Promise<void> =>
      store.putBody(hashOf(text), Buffer.from(text), { orgs: [], expiresMs });
    await Promise.all([put('a', 300), put('b', 100), put('c', null), put('d', 200)]);
    expect(store.expiredBodies(250, 10)).toEqual([hashOf('b'), hashOf('d')]);
    expect(store.expiredBodies(300, 10)).toEqual([hashOf('b'), hashOf('d'), hashOf('a')]);
    await put('b', 400);
    expect(store.expiredBodies(300, 1)).toEqual([hashOf('d')]);
  });
});

describe('node-local values', () => {
  test('are stored by name, however long it is, and listed by prefix', async () => {
    const store = await opened(temporaryFolder());
    const long = 'observer/'.padEnd(3000, 'x');
    await Promise.all([
      store.local.put('observer/b', Buffer.from('1')),
      store.local.put('observer/a', Buffer.from('2')),
      store.local.put('other', Buffer.from('3')),
      store.local.put(long, Buffer.from('4')),
    ]);
    expect(store.local.names('observer/')).toEqual(['observer/a', 'observer/b']);
    expect(Buffer.from(store.local.get(long) ?? []).toString()).toBe('4');
    store.local.save('saved', '{"a":1}');
    expect([store.local.text('saved'), store.local.json('saved')]).toEqual(['{"a":1}', { a: 1 }]);
    expect([store.local.text('none'), store.local.json('none')]).toEqual([undefined, undefined]);
    await store.local.delete('observer/a');
    expect([store.local.get('observer/a'), store.local.names('observer/')]).toEqual([undefined, ['observer/b']]);
  });

  test('those of one cluster are separate from the same names of others', async () => {
    const { local } = await opened(temporaryFolder());
    const depot = local.within('cluster/depot/');
    await Promise.all([local.put('watch/pods', Buffer.from('1')), depot.put('watch/pods', Buffer.from('2'))]);
    expect([local, depot].map((one) => Buffer.from(one.get('watch/pods') ?? []).toString())).toEqual(['1', '2']);
    expect([local, depot].map((one) => one.names('watch/'))).toEqual([['watch/pods'], ['watch/pods']]);
    await depot.delete('watch/pods');
    expect([local, depot].map((one) => one.names('watch/').length)).toEqual([1, 0]);
  });
});

test('the newest leaves are read without the database, and older ones from it', async () => {
  const store = await opened(temporaryFolder());
  const blocks = Array.from({ length: 300 }, (_, i) => blockOf(i + 1));
  await Promise.all(blocks.map((block) => store.commitBlock(block)));
  const reads = vi.spyOn(store.table, 'get');
  for (const [index, bytes] of blocks.flatMap(({ writes }) => writes.leaves))
    expect(Buffer.from(store.readLeaf(index) ?? [])).toEqual(bytes);
  expect(reads).toHaveBeenCalledTimes(600 - 512);
  expect(store.readLeaf(600)).toBeUndefined();
});

test('a closed store refuses reads and writes with a code', async () => {
  const store = await opened(temporaryFolder());
  await store.close();
  expect(() => store.readLeaf(0)).toThrow(/closed/);
  await expect(store.local.put('x', Buffer.from('1'))).rejects.toMatchObject({ code: 'STORE_CLOSED' });
  // Nobody waits for this one. Vitest fails if its promise rejects.
  store.local.save('x', '1');
  expect(store.chain).toBe(chain);
});

test('a transaction runs while the event loop is busy, as it is with a sync of the write-ahead log', async () => {
  const dir = temporaryFolder();
  const db = new RewritableLmdb(dir);
  onTestFinished(() => db.close());
  const size = (): number => statSync(join(dir, 'data.mdb')).size;
  const [before, deadlineMs] = [size(), performance.now() + 20_000];
  const written = db.batch(() => void db.put(Buffer.from('key'), Buffer.alloc(100_000)));
  while (size() === before && performance.now() < deadlineMs);
  expect(size()).toBeGreaterThan(before);
  await written;
});

describe('a large write that lingers', () => {
  const keyOf = (i: number): Buffer => Buffer.from(`row ${i}`);
  const ROWS = 200;

  /** Resolves when the first row is packed. Packing one takes a whole slice. */
  async function packing(failsAt = -1) {
    const table = Table.open(temporaryFolder(), { readOnly: false });
    onTestFinished(() => table.close());
    const packed: number[] = [];
    const begun = Promise.withResolvers<void>();
    const pack = (i: number) => (): Uint8Array => {
      if (i === failsAt) throw new Error('cannot pack');
      for (const untilMs = performance.now() + 1; performance.now() < untilMs;);
      packed.push(i);
      begun.resolve();
      return Buffer.from('packed');
    };
    const rows = Array.from({ length: ROWS }, (_, i) => [keyOf(i), Buffer.from('plain'), pack(i)] as const);
    const written = table.write(rows, 1);
    await begun.promise;
    return { table, packed, written, text: (i: number) => Buffer.from(table.get(keyOf(i)) ?? []).toString() };
  }

  test('lets a body go ahead while it is packed, and packs each row once', async () => {
    const { table, packed, written, text } = await packing();
    expect(packed.length).toBeLessThan(ROWS);
    const order: string[] = [];
    const body = table.writeAhead([[Buffer.from('body'), Buffer.of(1)]]);
    await Promise.all([written.then(() => order.push('block')), body.then(() => order.push('body'))]);
    expect([order, packed.length, text(0), text(ROWS - 1)]).toEqual([['body', 'block'], ROWS, 'packed', 'packed']);
  });

  test('keeps the rows that a later one replaces meanwhile', async () => {
    const { table, written, text } = await packing();
    const later = [0, ROWS - 1].map((i) => [keyOf(i), Buffer.from('later')] as const);
    await Promise.all([written, table.write(later, 600_000)]);
    expect([text(0), text(1), text(ROWS - 1)]).toEqual(['later', 'packed', 'later']);
  });

  test('fails if a row cannot be packed', async () => {
    const { written } = await packing(ROWS - 1);
    await expect(written).rejects.toMatchObject({ code: 'STORE_IO' });
  });
});

test('a write lingers again while bodies keep going ahead of it, but not for ever', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  const table = Table.open(temporaryFolder(), { readOnly: false });
  onTestFinished(() => table.close());
  let isWritten = false;
  void table.write([[Buffer.from('block'), Buffer.of(1)]], 100).then(() => (isWritten = true));
  let bodies = 0;
  for (; bodies < 100; bodies += 1) {
    await table.writeAhead([[Buffer.from(`body ${bodies}`), Buffer.of(1)]]);
    if (isWritten) break;
    vi.advanceTimersByTime(100);
  }
  // Half a second, which a backup may lack.
  expect(bodies).toBe(5);
});

test('P8: a write that fails ahead of lingering ones fails them too', async () => {
  const table = Table.open(temporaryFolder(), { readOnly: false });
  onTestFinished(() => table.close());
  const outcomes: string[] = [];
  const lingering = table.write([[Buffer.from('block'), Buffer.of(1)]], 600_000);
  lingering.catch(() => outcomes.push('failed'));
  // LMDB refuses such a long key.
  await expect(table.writeAhead([[Buffer.alloc(5_000, 1), Buffer.of(1)]])).rejects.toMatchObject({ code: 'STORE_IO' });
  await expect.poll(() => outcomes).toEqual(['failed']);
});
