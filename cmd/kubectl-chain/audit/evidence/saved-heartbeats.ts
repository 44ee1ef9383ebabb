/** Reads the heartbeats that somebody outside the cluster has kept. */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { savedCheckpoints, type SavedCheckpoint } from '../../../../src/client/saved-checkpoints.ts';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import { decodeText } from '../../../../src/files/text.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { attempt } from '../../core/terminal/files.ts';

/** About a year of one heartbeat a minute, and less than the longest string of Node.js. */
const FILE_BYTES_MAX = 500 * 1024 * 1024;

export interface SavedHeartbeat extends SavedCheckpoint {
  readonly file: string;
}

/** From files, also compressed by gzip, from directories, and from standard input for `-`. Throws CLI_FILE, also if a path has none. */
export async function savedHeartbeats(
  terminal: Terminal,
  paths: readonly string[],
): Promise<readonly SavedHeartbeat[]> {
  const found: SavedHeartbeat[] = [];
  for (const path of paths) {
    const before = found.length;
    for (const file of filesUnder(path))
      for (const checkpoint of savedCheckpoints(file === '-' ? await terminal.readStdin() : textOf(file)))
        found.push({ ...checkpoint, file });
    if (found.length === before)
      throw new ChainError('CLI_FILE', {
        file: path,
        reason:
          'it contains no heartbeat: save the bodies of the heartbeat requests, which contain the field `checkpoint`',
      });
  }
  return found;
}

function filesUnder(path: string): readonly string[] {
  if (path === '-' || statSync(path, { throwIfNoEntry: false })?.isDirectory() !== true) return [path];
  return readdirSync(path, { recursive: true, encoding: 'utf8' })
    .map((name) => join(path, name))
    .filter((file) => statSync(file, { throwIfNoEntry: false })?.isFile() === true)
    .toSorted();
}

function textOf(file: string): string {
  return attempt(file, () => {
    if (statSync(file).size > FILE_BYTES_MAX)
      throw new Error('it is larger than 500 MiB: split it into smaller files at line breaks');
    const bytes = readFileSync(file);
    const isGzip = bytes[0] === 0x1f && bytes[1] === 0x8b;
    return decodeText(isGzip ? gunzipSync(bytes, { maxOutputLength: FILE_BYTES_MAX }) : bytes);
  });
}
