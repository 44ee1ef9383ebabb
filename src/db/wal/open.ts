import { randomBytes } from 'node:crypto';
import { onDisk } from './failure.ts';
import { SegmentedLog } from './log.ts';
import { nodeDisk } from './node-disk.ts';
import { readLog, type IntactLog } from './replay.ts';
import { segmentName, segmentNumber, Segments } from './segments.ts';
import { SlotFile, slotsName, type Slot } from './slots.ts';
import type { Disk } from './disk.ts';
import type { SignedTriple, WalReplay, WriteAheadLog } from '../../ports/log-file.ts';

/** Several blocks of the largest size. Under full load a segment is full after some minutes. */
const segmentBytesDefault = 8 * 1024 * 1024;

export interface OpenWalOptions {
  /**
   * `create`: the data directory says that there was no log yet, so a missing log is created. `resume`: the data directory says that there was a log, so a
   * missing one is reported as `missing`. An existing log is read in both modes.
   */
  readonly mode: 'create' | 'resume';
  readonly disk?: Disk;
  readonly segmentBytes?: number;
}

/**
 * Opens the log in `dir`, and creates the directory if necessary. `replay` reports a corrupt or missing log; its node must not sign, and `wal` then
 * writes nothing, so that the files stay as they are. Rejects with WAL_IO or WAL_FULL if the disk fails.
 */
export async function openWal(
  dir: string,
  options: OpenWalOptions,
): Promise<{ readonly wal: WriteAheadLog; readonly replay: WalReplay }> {
  const { mode, disk = nodeDisk, segmentBytes = segmentBytesDefault } = options;
  const names = await logFiles(disk, dir);
  if (names.length === 0) {
    if (mode === 'resume') return unwritten('missing', `${dir}: the log is missing`, [], null);
    await createLog(disk, dir);
  } else if (!names.includes(slotsName)) {
    return unwritten('damaged', `${slotsName}: the file is missing`, [], null);
  }
  const log = await readLog(disk, dir);
  if (log.kind === 'damaged') return unwritten('damaged', log.detail, log.records, log.triple);
  const wal = await resume(disk, dir, segmentBytes, log);
  const condition = log.torn === '' ? 'clean' : 'torn';
  return { wal, replay: { records: log.records, triple: log.triple, condition, detail: log.torn } };
}

async function createLog(disk: Disk, dir: string): Promise<void> {
  await onDisk(dir, 'create', () => disk.makeDirectory(dir));
  const start = { segment: 1, offset: 0, sequence: 1 };
  const logId = new Uint8Array(randomBytes(16));
  await SlotFile.create(disk, dir, {
    counter: 1,
    epoch: 1,
    logId,
    start,
    end: { ...start, sequence: 0 },
    triple: null,
  });
}

/**
 * Makes the frames that were read durable, then allows appends. Frames after the slot may be in the page cache only (the process was killed, or a
 * sync failed and left clean pages that the disk never got), so they are written again and synced before a slot names them. Both slots are rewritten
 * with a new epoch: from then on no frame of an earlier start after the end can count. Each slot is synced before the other is touched, the one that
 * is not intact first.
 */
async function resume(disk: Disk, dir: string, segmentBytes: number, log: IntactLog): Promise<WriteAheadLog> {
  const segments = new Segments(disk, dir, segmentBytes);
  await rewrite(segments, log.unconfirmed);
  await onDisk(dir, 'sync directory', () => disk.syncDirectory(dir));
  const slots = await SlotFile.open(disk, dir);
  // The newest slot may be such a page too. Write the same bytes again; otherwise the next slot would be on the disk beside one that is three older.
  // If the other slot is not intact, there was a power failure and the cache is gone: then this is the only slot and must not be touched.
  const areIntact = (await slots.read()).every((each) => each !== undefined);
  if (areIntact) await slots.write(log.slot);
  let slot: Slot = { ...log.slot, epoch: log.slot.epoch + 1, end: log.end, triple: log.triple };
  for (let i = 0; i < 2; i++) {
    slot = { ...slot, counter: slot.counter + 1 };
    await slots.write(slot);
  }
  const names = await logFiles(disk, dir);
  await segments.removeLeftovers(names, { first: slot.start.segment, last: slot.end.segment });
  const { segment: number } = slot.end;
  const exists = names.includes(segmentName(number));
  const segment = exists ? await segments.open(number) : await segments.next(number, segmentBytes);
  segments.prepare();
  return new SegmentedLog({ segments, slots, segment, slot, marks: log.marks });
}

async function rewrite(segments: Segments, frames: IntactLog['unconfirmed']): Promise<void> {
  for (const number of new Set(frames.map((frame) => frame.segment))) {
    const { path, file } = await segments.open(number);
    await onDisk(path, 'write', async () => {
      for (const frame of frames) if (frame.segment === number) await file.write(frame.offset, frame.bytes);
      await file.sync();
      await file.close();
    });
  }
}

async function logFiles(disk: Disk, dir: string): Promise<string[]> {
  const names = (await onDisk(dir, 'list', () => disk.list(dir))) ?? [];
  const isOwn = (name: string): boolean =>
    segmentNumber(name) !== undefined || /^(slots|spare-\d+\.wal|creating-\d+\.wal)$/.test(name);
  return names.filter(isOwn);
}

/** A node that signs nothing has nothing to remember here. Decided blocks are in the database, and on the q nodes that signed them. */
const silent: WriteAheadLog = {
  append: async () => undefined,
  truncateBefore: async () => undefined,
  close: async () => undefined,
};

function unwritten(
  condition: 'damaged' | 'missing',
  detail: string,
  records: readonly Uint8Array[],
  triple: SignedTriple | null,
): { readonly wal: WriteAheadLog; readonly replay: WalReplay } {
  return { wal: silent, replay: { records, triple, condition, detail } };
}
