/** Where a backup or a restore keeps a copy of the database for a while, without filling a disk. */
import { tmpdir } from 'node:os';
import { ChainError } from '../../errors/chain-error.ts';
import { diskSpaceAt, quantityText } from '../../files/disk-space.ts';
import { isWritable, newScratchIn, removeAbandonedScratch } from '../../files/scratch-dir.ts';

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
