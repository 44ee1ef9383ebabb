import { join } from 'node:path';
import { ChainError } from '../../errors/chain-error.ts';
import type { Disk, DiskFile } from '../wal/disk.ts';
import { decodeEntries, firstOf, headerOf } from './segment.ts';

export interface Segment {
  readonly first: number;
  readonly file: DiskFile | undefined;
  readonly path: string;
  /** Entries in files before this one do not count. */
  readonly isFirst: boolean;
}

interface Found {
  /** Undefined if there is no spool. */
  readonly id: string | undefined;
  readonly first: number;
  readonly entries: Uint8Array[];
  readonly segments: readonly Segment[];
}

/** Reads the spool of a directory. Throws STORE_DAMAGED if entries are missing in the middle. */
export async function readFolder(dir: string, disk: Disk): Promise<Found> {
  await disk.makeDirectory(dir);
  const names = ((await disk.list(dir)) ?? []).filter((name) => firstOf(name) !== undefined).sort();
  const segments: Segment[] = [];
  const entries: Uint8Array[] = [];
  let id: string | undefined;
  let start: number | undefined;
  for (const [i, name] of names.entries()) {
    const path = join(dir, name);
    const first = firstOf(name) as number;
    const file = await disk.open(path, { create: false });
    const bytes = Buffer.from(await file.read(0, await file.size()));
    await file.close();
    const found = headerOf(bytes);
    if (found === undefined && i === names.length - 1) {
      // Its creation was not finished, so nothing in it was acknowledged.
      await disk.remove(path);
      break;
    }
    if (found?.isFirst === true) {
      for (const old of segments.splice(0)) await disk.remove(old.path);
      entries.length = 0;
      start = first;
    }
    start ??= first;
    const place = first - start;
    if (found === undefined || (id !== undefined && found.id !== id) || place > entries.length)
      throw new ChainError('STORE_DAMAGED', { where: path, detail: 'spool entries before this file are missing' });
    id = found.id;
    // This file begins before the end of the one before: the overlapping entries of that one were not acknowledged.
    entries.splice(place, entries.length, ...decodeEntries(id, first, bytes));
    segments.push({ first, path, file: undefined, isFirst: found.isFirst });
  }
  return { id, first: start ?? 0, entries, segments };
}
