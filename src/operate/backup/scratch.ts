/** Where a backup or a restore keeps a copy of the database for a while, without filling a disk. */
import { accessSync, constants, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ChainError } from '../../errors/chain-error.ts';
import { diskSpaceAt, quantityText } from '../../files/disk-space.ts';

const PREFIX = 'chain-node-copy-';
/** In a pod, /tmp is on the disk of the machine, and kubelet evicts pods when less than this share of it is free. */
const MACHINE_FREE_MIN = 0.15;
/** The node goes on writing during a backup: it keeps as much as the copy takes, within these limits. The lower one is above its own reserve. */
const HEADROOM_BYTES = { min: 320 * 2 ** 20, max: 2 ** 30 };

const hasOwnTmpdir = (): boolean => Boolean(process.env['TMPDIR']);

/** What a copy may take of the temporary directory. */
export function tmpdirRoomBytes(): number {
  if (!isWritable(tmpdir())) return 0;
  const { totalBytes, freeBytes } = diskSpaceAt(tmpdir());
  return Math.max(0, freeBytes - (hasOwnTmpdir() ? 0 : MACHINE_FREE_MIN * totalBytes));
}

export const newScratchIn = (parent: string): string => mkdtempSync(join(parent, `${PREFIX}${process.pid}-`));

/** A new directory for the copy of a backup: in TMPDIR if that is set, else on the node's own volume, else in /tmp. Throws BACKUP_NO_SPACE. */
export function scratchForBackup(dataDir: string, bytes: number): string {
  for (const parent of [dataDir, tmpdir()]) removeAbandonedScratch(parent);
  const headroomBytes = Math.min(HEADROOM_BYTES.max, Math.max(HEADROOM_BYTES.min, bytes));
  const volume = { dir: dataDir, room: isWritable(dataDir) ? diskSpaceAt(dataDir).freeBytes - headroomBytes : 0 };
  const temporary = { dir: tmpdir(), room: tmpdirRoomBytes() };
  const chosen = (hasOwnTmpdir() ? [temporary, volume] : [volume, temporary]).find(({ room }) => room >= bytes);
  if (chosen === undefined) throw noSpace(bytes, volume, temporary);
  return newScratchIn(chosen.dir);
}

export function noSpace(bytes: number, ...places: readonly { dir: string; room: number }[]): ChainError {
  const room = places.map((one) => `${quantityText(Math.max(0, one.room))} in ${one.dir}`).join(' and ');
  return new ChainError('BACKUP_NO_SPACE', { needed: quantityText(bytes), room });
}

/** Those of killed processes, which would take the space for ever, and keep erased content. */
export function removeAbandonedScratch(parent: string): void {
  for (const name of isWritable(parent) ? readdirSync(parent) : []) {
    const pid = name.startsWith(PREFIX) ? Number.parseInt(name.slice(PREFIX.length), 10) : 0;
    const path = join(parent, name);
    if (pid > 0 && !isAnotherProcess(pid) && isWritable(path)) rmSync(path, { recursive: true, force: true });
  }
}

function isAnotherProcess(pid: number): boolean {
  try {
    return pid !== process.pid && process.kill(pid, 0);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EPERM';
  }
}

function isWritable(dir: string): boolean {
  try {
    accessSync(dir, constants.R_OK | constants.W_OK);
    return true;
  } catch {
    return false;
  }
}
