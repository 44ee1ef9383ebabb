/** A backup runs in a process of its own, which may not write to the database. So a file in the data directory tells the node of it. */
import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { replaceDurableFile } from './durable-file.ts';

const FILE_NAME = 'last-backup';

export function noteBackup(dataDir: string, timeMs: number): void {
  try {
    replaceDurableFile(join(dataDir, FILE_NAME), `${new Date(timeMs).toISOString()}\n`, 0o600);
  } catch {
    // The backup of a full or read-only volume is as good as any other.
  }
}

/** Null if none is known. */
export function lastBackupMs(dataDir: string): number | null {
  try {
    return Date.parse(readFileSync(join(dataDir, FILE_NAME), 'utf8').trim()) || null;
  } catch {
    return null;
  }
}

/** When the archives of this directory were last carried away; null if that is not known. */
export function lastUploadMs(backupDir: string): number | null {
  try {
    return statSync(join(backupDir, 'uploaded')).mtimeMs;
  } catch {
    return null;
  }
}
