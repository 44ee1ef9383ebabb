import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { replaceDurableFile } from '../files/durable-file.ts';
import type { Hash } from '../types/brand.ts';

/** The newest verified head. A reader never accepts an older one. */
export interface LastSeen {
  readonly height: number;
  readonly blockId: Hash;
  readonly logSize: number;
  readonly logRoot: Hash;
  /** Of the block. Releases before 0.3 did not store it. */
  readonly timeMs?: number;
  /** By this machine's clock, if the block was from the future: a restore that gives it up has an earlier time than the block. */
  readonly seenMs?: number;
}

/** Keeps the newest head, because parallel reads may end in any order. */
export interface LastSeenStore {
  get(): LastSeen | null;
  put(seen: LastSeen): void;
}

export function memoryLastSeen(): LastSeenStore {
  let kept: LastSeen | null = null;
  return {
    get: () => kept,
    put: (seen) => {
      if (kept === null || seen.height > kept.height) kept = seen;
    },
  };
}

/**
 * The name of the file ends with the height, so that two commands at once do not replace the file of the other; each removes lower ones. Earlier
 * releases used the name without a height. If nothing can be written, the call continues, but a rollback before the next call is not noticed.
 */
export function fileLastSeen(file: string, warn: (message: string) => void): LastSeenStore {
  const memory = memoryLastSeen();
  /** False if there is no such file. */
  const load = (name: string): boolean => {
    try {
      const seen = JSON.parse(readFileSync(name, 'utf8')) as LastSeen;
      if (typeof seen.height === 'number' && typeof seen.logSize === 'number') memory.put(seen);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return false;
      warn(`cannot read ${name}: ${(error as Error).message}`);
    }
    return true;
  };
  load(file);
  let newest = Math.max(0, ...heightsOf(file));
  // If the file is gone, another process has written a newer one.
  while (newest > 0 && !load(`${file}.${newest}`)) newest = Math.max(0, ...heightsOf(file));
  return {
    get: () => memory.get(),
    put: (seen) => {
      memory.put(seen);
      try {
        mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
        const temporary = `${file}.${seen.height}.${process.pid}`;
        // Written to disk before the older files are deleted.
        writeFileSync(temporary, JSON.stringify(seen), { mode: 0o600, flush: true });
        renameSync(temporary, `${file}.${seen.height}`);
        for (const height of heightsOf(file)) if (height < seen.height) rmSync(`${file}.${height}`, { force: true });
      } catch (error) {
        warn(`cannot write ${file}: ${(error as Error).message}`);
      }
    },
  };
}

/** Replaces a head that the chain has lost. Returns the file that keeps the lost one as evidence. */
export function rewindLastSeen(file: string, lost: LastSeen, present: LastSeen): string {
  const kept = `${file}.lost-${lost.blockId.slice(0, 16)}`;
  replaceDurableFile(kept, JSON.stringify(lost), 0o600);
  replaceDurableFile(`${file}.${present.height}`, JSON.stringify(present), 0o600);
  for (const height of heightsOf(file)) if (height !== present.height) rmSync(`${file}.${height}`, { force: true });
  rmSync(file, { force: true });
  return kept;
}

function heightsOf(file: string): readonly number[] {
  if (!existsSync(dirname(file))) return [];
  const ends = readdirSync(dirname(file)).map((name) =>
    name.startsWith(`${basename(file)}.`) ? name.slice(basename(file).length + 1) : '',
  );
  return ends.filter((end) => /^\d+$/.test(end)).map(Number);
}
