import { describe, expect, test } from 'vitest';
import { readLog } from '../../../../src/db/wal/replay.ts';
import { appendAll, dir, open, record, segmentPath, slotsPath, texts, withFlip, writtenLog } from './fixture.ts';
import { SimulatedDisk } from './simulated-disk.ts';

const appended = ['first', 'second', 'third', 'a fourth record, which is a little longer'];

describe('one inverted bit', () => {
  test('anywhere in the synced frames is damage, reported with file and position', async () => {
    const files = await writtenLog(appended);
    const segment = files.get(segmentPath(1)) as Buffer;
    const used = segment.findLastIndex((byte) => byte !== 0) + 1;
    expect(used).toBeGreaterThan(300);
    for (let bit = 0; bit < used * 8; bit++) {
      const log = await readLog(SimulatedDisk.of(withFlip(files, segmentPath(1), bit)), dir);
      expect(log, `bit ${bit}`).toMatchObject({ kind: 'damaged', triple: { height: 4, round: 0, step: 1 } });
      if (log.kind === 'damaged') expect(log.detail).toMatch(/^segment-000000000001\.wal offset \d+: frame \d: /);
    }
  });

  test('anywhere in the slots is noticed and loses no record', async () => {
    const files = await writtenLog(appended);
    for (let byte = 0; byte < 8192; byte++) {
      const log = await readLog(SimulatedDisk.of(withFlip(files, slotsPath, byte * 8 + (byte % 8))), dir);
      if (log.kind !== 'intact') throw new Error(`byte ${byte}: ${log.detail}`);
      if (!log.torn.startsWith('slots: ') || log.records.length !== 4) throw new Error(`byte ${byte} went unnoticed`);
    }
    expect(files.get(slotsPath)?.length).toBe(8192);
  });

  test('does not prevent the replay of earlier records', async () => {
    const files = await writtenLog(appended);
    const at = (files.get(segmentPath(1)) as Buffer).indexOf('third');
    const { replay } = await open(SimulatedDisk.of(withFlip(files, segmentPath(1), at * 8)), 'resume');
    expect(replay.condition).toBe('damaged');
    expect(texts(replay)).toEqual(['first', 'second']);
  });
});

describe('a damaged or missing log', () => {
  test('without a slot file is damaged', async () => {
    const files = await writtenLog(appended);
    files.delete(slotsPath);
    expect((await open(SimulatedDisk.of(files))).replay).toMatchObject({ condition: 'damaged', detail: /slots/ });
  });

  test('with two unreadable slots is damaged', async () => {
    const files = await writtenLog(appended);
    files.set(slotsPath, Buffer.alloc(8192));
    expect((await open(SimulatedDisk.of(files))).replay.detail).toBe('slots: both slots are unreadable');
  });

  test('whose slot names missing records is damaged', async () => {
    const short = await writtenLog(appended.slice(0, 2));
    const long = await writtenLog(appended);
    const files = new Map([...short, [slotsPath, long.get(slotsPath) as Buffer]]);
    expect((await open(SimulatedDisk.of(files), 'resume')).replay.condition).toBe('damaged');
  });

  test('whose segment is missing is damaged', async () => {
    const files = await writtenLog(appended);
    files.delete(segmentPath(1));
    expect((await open(SimulatedDisk.of(files), 'resume')).replay).toMatchObject({ condition: 'damaged', records: [] });
  });

  test('whose slot was not written although its successor was is damaged', async () => {
    const before = (await writtenLog(appended.slice(0, 1))).get(slotsPath) as Buffer;
    const files = await writtenLog(appended.slice(0, 4));
    const mixed = Buffer.concat([before.subarray(0, 4096), (files.get(slotsPath) as Buffer).subarray(4096)]);
    files.set(slotsPath, mixed);
    expect((await open(SimulatedDisk.of(files), 'resume')).replay.condition).toBe('damaged');
  });

  test('is only reported as missing if the data folder says that there was one', async () => {
    expect((await open(new SimulatedDisk(), 'resume')).replay).toMatchObject({ condition: 'missing', triple: null });
    expect((await open(new SimulatedDisk(), 'create')).replay).toMatchObject({ condition: 'clean', triple: null });
  });

  test('is not changed by appends', async () => {
    const files = withFlip(await writtenLog(appended), segmentPath(1), 100 * 8);
    const disk = SimulatedDisk.of(files);
    const { wal } = await open(disk, 'resume');
    await wal.append([record('x')], { height: 9, round: 0, step: 1 });
    await wal.truncateBefore(9);
    await wal.close();
    expect(disk.files()).toEqual(files);
  });
});

describe('a record that was never acknowledged', () => {
  test('is dropped when it is incomplete', async () => {
    const before = await writtenLog(appended.slice(0, 2));
    const after = await writtenLogOf(before, ['unfinished']);
    const at = (after.get(segmentPath(1)) as Buffer).indexOf('unfinished');
    const files = new Map([...withFlip(after, segmentPath(1), at * 8), [slotsPath, before.get(slotsPath) as Buffer]]);
    const { replay } = await open(SimulatedDisk.of(files), 'resume');
    expect(replay).toMatchObject({ condition: 'torn', triple: { height: 2, round: 0, step: 1 } });
    expect(replay.detail).toMatch(/^segment-000000000001\.wal offset \d+: an incomplete write$/);
    expect(texts(replay)).toEqual(['first', 'second']);
  });

  test('does not appear again when its place is overwritten with a frame of the same length', async () => {
    const before = await writtenLog(['first']);
    const disk = SimulatedDisk.of(before);
    const { wal } = await open(disk, 'resume');
    const slots = disk.files().get(slotsPath) as Buffer;
    await appendAll(wal, ['lost A', 'lost B']);
    await wal.close();
    // The power failed before either was synced: A is torn, B is complete by chance.
    const at = (disk.files().get(segmentPath(1)) as Buffer).indexOf('lost A');
    const torn = new Map([...withFlip(disk.files(), segmentPath(1), at * 8), [slotsPath, slots]]);
    const second = SimulatedDisk.of(torn);
    const reopened = await open(second, 'resume');
    expect(texts(reopened.replay)).toEqual(['first']);
    await appendAll(reopened.wal, ['true A']);
    await reopened.wal.close();
    expect((second.files().get(segmentPath(1)) as Buffer).includes('lost B')).toBe(true);
    expect(texts((await open(second, 'resume')).replay)).toEqual(['first', 'true A']);
  });

  test('but was written is made durable again before a slot names it', async () => {
    const before = await writtenLog(['first']);
    const failing = SimulatedDisk.of(before, { fail: failSyncOnce(segmentPath(1)) });
    const { wal } = await open(failing, 'resume');
    await expect(appendAll(wal, ['written, never synced'])).rejects.toMatchObject({ code: 'WAL_IO' });
    // The kernel marked the page as clean: it is in the cache, not on the disk, and no later sync writes it.
    const disk = failing.afterKill();
    disk.forgetUnsynced(segmentPath(1));
    const reopened = await open(disk, 'resume');
    expect(texts(reopened.replay)).toEqual(['first', 'written, never synced']);
    const { replay } = await open(
      disk.afterPowerFailure((below) => below - 1),
      'resume',
    );
    expect(replay.condition).toBe('clean');
    expect(texts(replay)).toEqual(['first', 'written, never synced']);
  });
});

describe('P3: a sync of the slot that failed', () => {
  test('and a power failure at any moment of the next start leave an undamaged log', async () => {
    const before = await writtenLog(['first']);
    let crashes = 0;
    for (let crashAt = 1; crashAt <= 40; crashAt++) {
      let isBroken = false;
      const fail = (operation: string, at: string): string | undefined =>
        isBroken && operation === 'sync' && at === slotsPath ? 'EIO' : undefined;
      const failing = SimulatedDisk.of(before, { fail });
      const { wal } = await open(failing, 'resume');
      isBroken = true;
      await expect(appendAll(wal, ['written, never synced'])).rejects.toMatchObject({ code: 'WAL_IO' });
      const disk = failing.afterKill({ crashAt });
      disk.forgetUnsynced(slotsPath);
      await Promise.race([open(disk, 'resume'), new Promise((resolve) => setTimeout(resolve, 5))]);
      if (disk.crashed) crashes += 1;
      const { replay } = await open(
        disk.afterPowerFailure((below) => below - 1),
        'resume',
      );
      expect(replay, `crash at ${crashAt}`).toMatchObject({ detail: expect.not.stringContaining('counters') });
      expect(['clean', 'torn']).toContain(replay.condition);
    }
    expect(crashes).toBeGreaterThan(10);
  });
});

async function writtenLogOf(files: Map<string, Buffer>, more: readonly string[]): Promise<Map<string, Buffer>> {
  const disk = SimulatedDisk.of(files);
  // The log continues in the epoch of the slot in `files`, as if it had never been closed.
  const slots = files.get(slotsPath) as Buffer;
  const { wal } = await open(disk, 'resume');
  await appendAll(wal, more);
  await wal.close();
  slots.set(await slotsAfterOpening(files));
  return disk.files();
}

/** The slots after a start, before the first append. */
async function slotsAfterOpening(files: ReadonlyMap<string, Buffer>): Promise<Buffer> {
  const disk = SimulatedDisk.of(files);
  const { wal } = await open(disk, 'resume');
  await wal.close();
  return disk.files().get(slotsPath) as Buffer;
}

function failSyncOnce(path: string): (operation: string, at: string) => string | undefined {
  let failed = false;
  return (operation, at) => {
    if (failed || operation !== 'sync' || at !== path) return undefined;
    failed = true;
    return 'EIO';
  };
}
