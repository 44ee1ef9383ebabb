import { mkdtempSync, readdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { Spool } from '../../../src/db/index.ts';
import { isChainError } from '../../../src/errors/chain-error.ts';
import { SimulatedDisk } from './wal/simulated-disk.ts';

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const texts = (entries: readonly Uint8Array[]): readonly string[] =>
  entries.map((entry) => Buffer.from(entry).toString());
const all = (spool: Spool): readonly string[] => texts(spool.oldest(Number.MAX_SAFE_INTEGER, Number.MAX_SAFE_INTEGER));
const refusal = async (promise: Promise<unknown>): Promise<{ code: string }> => {
  try {
    await promise;
    return { code: 'accepted' };
  } catch (error) {
    if (isChainError(error)) return error;
    throw error;
  }
};
let dir: string;
let ids: number;
const newId = (): string => String((ids += 1)).padStart(32, '0');
const open = (): Promise<Spool> => Spool.open(dir, { newId });

beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'spool-'));
  ids = 0;
});
afterEach(() => rmSync(dir, { recursive: true, force: true }));

describe('a spool', () => {
  test('keeps acknowledged entries, in order, over restarts, until they are dropped', async () => {
    let spool = await open();
    expect(await Promise.all([spool.append([bytes('a')]), spool.append([bytes('b'), bytes('c')])])).toEqual([0, 1]);
    await spool.close();
    spool = await open();
    expect(all(spool)).toEqual(['a', 'b', 'c']);
    expect(await spool.append([bytes('d')])).toBe(3);
    spool.drop(2);
    expect([spool.first, spool.next, spool.count, spool.bytes]).toEqual([2, 4, 2, 2]);
    expect(texts(spool.oldest(1, 99))).toEqual(['c']);
    await spool.close();
    spool = await open();
    expect(spool.id).toBe('1'.padStart(32, '0'));
    // Dropped entries may be read again; their position shows that they were dropped.
    expect(all(spool).slice(2 - spool.first)).toEqual(['c', 'd']);
    expect(spool.next).toBe(4);
    await spool.close();
  });

  test('removes files whose entries were all dropped, and still knows its position', async () => {
    let spool = await open();
    const large = new Uint8Array(60_000).fill(65);
    for (let i = 0; i < 60; i += 1) await spool.append([large]);
    expect(readdirSync(dir).length).toBeGreaterThan(2);
    spool.drop(60);
    await spool.close();
    expect(readdirSync(dir)).toHaveLength(1);
    spool = await open();
    expect(spool.next).toBe(60);
    await spool.close();
  });

  test('returns the oldest entries up to a size, but at least one', async () => {
    const spool = await open();
    await spool.append(['aaaa', 'bbbb', 'cc'].map(bytes));
    expect(texts(spool.oldest(9, 8))).toEqual(['aaaa', 'bbbb']);
    expect(texts(spool.oldest(9, 1))).toEqual(['aaaa']);
    await spool.close();
  });

  test('drops an incomplete end that was never acknowledged', async () => {
    let spool = await open();
    await spool.append([bytes('kept')]);
    await spool.append([bytes('torn')]);
    await spool.close();
    const file = join(dir, readdirSync(dir)[0] ?? '');
    truncateSync(file, readFileSync(file).length - 2);
    spool = await open();
    expect(all(spool)).toEqual(['kept']);
    await spool.append([bytes('next')]);
    await spool.close();
    spool = await open();
    expect(all(spool)).toEqual(['kept', 'next']);
    await spool.close();
  });

  test('grows a file in steps, and reads no entry from the zeros at its end', async () => {
    const entries = Array.from({ length: 40 }, (_, i) => String(i).padEnd(5_000));
    const sizes = new Set<number>();
    let spool = await open();
    for (const entry of entries) {
      await spool.append([bytes(entry)]);
      sizes.add(readFileSync(join(dir, readdirSync(dir)[0] ?? '')).length / 1024);
    }
    await spool.close();
    expect([...sizes].filter((size) => size > 64)).toEqual([128, 192, 256]);
    spool = await open();
    expect(await spool.append([bytes('next')])).toBe(40);
    await spool.close();
    spool = await open();
    expect(all(spool)).toEqual([...entries, 'next']);
    await spool.close();
  });

  test('does not start with a gap in the middle', async () => {
    let spool = await open();
    await spool.append([bytes('a')]);
    await spool.close();
    spool = await open();
    await spool.append([bytes('b')]);
    await spool.close();
    const [first = ''] = readdirSync(dir).sort();
    const content = readFileSync(join(dir, first));
    content[content.length - 1] = 0;
    writeFileSync(join(dir, first), content);
    expect(await refusal(open())).toMatchObject({ code: 'STORE_DAMAGED' });
  });

  test('continues after the last entry in the log, when its folder is older than that', async () => {
    let spool = await open();
    await spool.append([bytes('a')]);
    await spool.skipTo(40);
    expect(await spool.append([bytes('b')])).toBe(40);
    await spool.close();
    spool = await open();
    expect([spool.first, all(spool)]).toEqual([40, ['b']]);
    await spool.close();
    expect(await refusal(spool.append([bytes('c')]))).toMatchObject({ code: 'STORE_CLOSED' });
  });
});

test.each(['just opened', 'in use'])('P8: entries that a spool %s acknowledges while it skips are there after a restart', async (state) => {
  const disk = new SimulatedDisk();
  let spool = await Spool.open('/s', { newId, disk });
  await spool.append([bytes('old')]);
  if (state === 'just opened') {
    await spool.close();
    spool = await Spool.open('/s', { newId, disk });
  }
  const during = spool.append([bytes('during')]);
  const skipping = spool.skipTo(100);
  const after = spool.append([bytes('after')]);
  await Promise.all([during, skipping, after]);
  await spool.append([bytes('next')]);
  const again = await Spool.open('/s', { newId, disk: disk.afterKill() });
  expect([again.first, all(again)]).toEqual([100, ['during', 'after', 'next']]);
}); // prettier-ignore

test('P8: entries that were refused do not come back after a restart', async () => {
  let code: string | undefined;
  const disk = new SimulatedDisk({ fail: (operation) => (operation === 'sync' ? code : undefined) });
  const spool = await Spool.open('/s', { newId, disk });
  await spool.append([bytes('one')]);
  code = 'EIO';
  expect(await refusal(spool.append([bytes('two'), bytes('six')]))).toMatchObject({ code: 'STORE_IO' });
  code = undefined;
  await spool.append([bytes('ten')]);
  expect(all(await Spool.open('/s', { newId, disk: disk.afterKill() }))).toEqual(['one', 'ten']);
});

test('a file that could not be removed is removed with the next ones, so that no gap appears', async () => {
  let fails = true;
  const disk = new SimulatedDisk({ fail: (operation) => (operation === 'remove' && fails ? 'EIO' : undefined) });
  const spool = await Spool.open('/s', { newId, disk });
  const large = new Uint8Array(60_000).fill(65);
  const appendAndDrop = async (): Promise<void> => {
    for (let i = 0; i < 20; i += 1) await spool.append([large]);
    spool.drop(spool.next);
    await new Promise(setImmediate);
  };
  await appendAndDrop();
  await appendAndDrop();
  fails = false;
  await appendAndDrop();
  await appendAndDrop();
  expect(await Spool.open('/s', { newId, disk: disk.afterKill() })).toMatchObject({ next: 80 });
});

test('a full or failing disk is reported; acknowledged entries stay, and the spool continues when there is space', async () => {
  let code: string | undefined;
  const disk = new SimulatedDisk({ fail: (operation) => (operation === 'write' || operation === 'sync' ? code : undefined) });
  let spool = await Spool.open('/s', { newId, disk });
  await spool.append([bytes('a')]);
  for (const [failing, told] of [['ENOSPC', 'STORE_FULL'], ['EIO', 'STORE_IO']] as const) {
    code = failing;
    expect(await refusal(spool.append([bytes('lost')]))).toMatchObject({ code: told });
    expect(spool.next).toBe(failing === 'ENOSPC' ? 1 : 2);
    code = undefined;
    await spool.append([bytes(failing)]);
  }
  await spool.close();
  spool = await Spool.open('/s', { newId, disk });
  expect(all(spool)).toEqual(['a', 'ENOSPC', 'EIO']);
}); // prettier-ignore

test('a full disk, which refuses every new file, does not use up the file handles', async () => {
  let isFull = false;
  const disk = new SimulatedDisk({ fail: (operation) => (operation === 'write' && isFull ? 'ENOSPC' : undefined) });
  const spool = await Spool.open('/s', { newId, disk });
  await spool.append([bytes('a')]);
  isFull = true;
  for (let i = 0; i < 9; i += 1)
    expect(await refusal(spool.append([bytes('lost')]))).toMatchObject({ code: 'STORE_FULL' });
  isFull = false;
  await spool.append([bytes('b')]);
  await spool.close();
  expect(disk.counts.get('close')).toBeGreaterThanOrEqual(disk.counts.get('open') ?? Infinity);
});

test('P8: after a power failure at any moment all acknowledged entries are there, in order, and none twice', async () => {
  const steps = fc.array(fc.oneof(fc.constant('append' as const), fc.constant('pair' as const), fc.constant('drop' as const), fc.constant('skip' as const)), { minLength: 1, maxLength: 12 });
  await fc.assert(
    fc.property(steps, fc.nat(60), fc.iterator(fc.nat(), { minLength: Infinity }), fc.constantFrom(0, 22_000), async (plan, crashAt, choices, entryBytes) => {
      const choose = (below: number): number => (choices.next().value as number) % below;
      const disk = new SimulatedDisk({ crashAt });
      const acknowledged: string[] = [];
      let dropped = 0;
      const run = async (): Promise<void> => {
        const spool = await Spool.open('/s', { newId, disk });
        for (const [i, step] of plan.entries()) {
          if (step === 'drop') {
            dropped = Math.min(dropped + 1, acknowledged.length);
            spool.drop(spool.first + 1);
            continue;
          }
          if (step === 'skip') {
            await spool.skipTo(spool.next + 5, spool.first);
            continue;
          }
          const entries = step === 'pair' ? [`${i}a`, `${i}b`] : [`${i}`];
          await spool.append(entries.map((entry) => bytes(entry.padEnd(entryBytes))));
          acknowledged.push(...entries);
        }
      };
      // If the disk is gone, it never answers, so this may never end.
      await Promise.race([run(), untilGone(disk, plan.length * 40)]);
      const after = await Spool.open('/s', { newId, disk: disk.afterPowerFailure(choose) });
      const there = all(after).map((entry) => entry.trimEnd());
      const owed = acknowledged.slice(dropped);
      const at = owed.length === 0 ? there.length : there.indexOf(owed[0] ?? '');
      expect(there.slice(at, at + owed.length)).toEqual(owed);
      // Dropped entries may be read again, and the last append may exist although nobody got its result.
      if (owed.length > 0) expect(there.slice(0, at)).toEqual(acknowledged.slice(dropped - at, dropped));
      expect(new Set(there).size).toBe(there.length);
      expect(there.length - at - owed.length).toBeLessThanOrEqual(2);
    }),
    { numRuns: 300 },
  );
}); // prettier-ignore

async function untilGone(disk: SimulatedDisk, turnsMax: number): Promise<void> {
  for (let turn = 0; !disk.crashed && turn < turnsMax; turn += 1) await new Promise((resolve) => setImmediate(resolve));
}
