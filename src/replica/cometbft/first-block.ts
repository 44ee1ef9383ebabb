/**
 * CometBFT stores a block, marks the end of the height in its WAL, and then saves its state. After a crash in between, its handshake replays the
 * block, unless it is the first: the genesis state has height 0 whatever `initial_height` says, so the handshake sees a gap and panics at every start.
 */
import { closeSync, fsyncSync, ftruncateSync, globSync, openSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { BinaryWriter } from 'cosmjs-types/binary';
import { syncDirectory } from '../../files/sync-directory.ts';
import { committedFile } from './files.ts';

/** A record of the WAL begins with a CRC and a length, four bytes each. */
const HEADER_BYTES = 8;
/** Protobuf tags of `TimedWALMessage.msg`, `WALMessage.end_height` and `EndHeight.height`. */
const [MESSAGE, END_HEIGHT, HEIGHT] = [0x12, 0x22, 0x08];

export function crashedInFirstBlock(exitReason: string, initialHeight: number): boolean {
  return exitReason.endsWith(`panic: StoreBlockHeight (${initialHeight}) > StateBlockHeight + 1 (1)`);
}

/**
 * Returns CometBFT's directory to the moment before it stored its first block. The signing state and all votes stay, so CometBFT keeps its lock and
 * commits the same block from its WAL, even if all validators crashed together.
 */
export function rewindFirstBlock(home: string, initialHeight: number): void {
  const data = join(home, 'data');
  for (const file of globSync('cs.wal/wal*', { cwd: data })) dropEndMarker(join(data, file), initialHeight);
  rmSync(committedFile(home), { force: true });
  syncDirectory(data);
  // Last and atomic: until the block is gone CometBFT panics again, which repeats an interrupted rewind.
  const discarded = join(data, 'blockstore.discarded');
  rmSync(discarded, { recursive: true, force: true });
  renameSync(join(data, 'blockstore.db'), discarded);
  syncDirectory(data);
  rmSync(discarded, { recursive: true });
}

/** CometBFT replays no height whose end is marked. The marker is the last record, if the crash left one. */
function dropEndMarker(file: string, height: number): void {
  const writer = BinaryWriter.create().uint32(MESSAGE).fork().uint32(END_HEIGHT).fork();
  const marker = writer.uint32(HEIGHT).int64(height).ldelim().ldelim().finish();
  const wal = readFileSync(file);
  let last = 0;
  for (let at = 0; at + HEADER_BYTES < wal.length; at += HEADER_BYTES + wal.readUInt32BE(at + 4)) last = at;
  const record = wal.subarray(last + HEADER_BYTES);
  // The message follows a timestamp: a tag, a length, and that many bytes.
  if (!record.subarray(2 + (record[1] ?? 0)).equals(marker)) return;
  const fd = openSync(file, 'r+');
  try {
    ftruncateSync(fd, last);
    fsyncSync(fd);
  } finally {
    closeSync(fd);
  }
}
