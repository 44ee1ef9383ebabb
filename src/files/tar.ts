/** Archives that depend only on their content: sorted, without times, owned by 0. */
import { posix } from 'node:path';

export type Entry = { readonly path: string; readonly mode?: number } & (
  { readonly content: Buffer | string } | { readonly linkTo: string } | { readonly isFolder: true }
);

const BLOCK_BYTES = 512;
const TYPES = { file: '0', link: '2', folder: '5' };

/** A POSIX (ustar) archive. Directories above an entry are added. */
export function tar(entries: readonly Entry[]): Buffer {
  const byPath = new Map<string, Entry>(entries.map((entry) => [entry.path, entry]));
  for (const { path } of entries)
    for (let above = posix.dirname(path); above !== '.'; above = posix.dirname(above))
      if (!byPath.has(above)) byPath.set(above, { path: above, isFolder: true });
  const sorted = [...byPath.values()].toSorted((a, b) => Buffer.compare(Buffer.from(a.path), Buffer.from(b.path)));
  return Buffer.concat([...sorted.flatMap(entryBlocks), Buffer.alloc(2 * BLOCK_BYTES)]);
}

function entryBlocks(entry: Entry): Buffer[] {
  if ('isFolder' in entry) return [header(`${entry.path}/`, entry.mode ?? 0o755, TYPES.folder)];
  if ('linkTo' in entry) return [header(entry.path, 0o777, TYPES.link, 0, entry.linkTo)];
  const content = Buffer.from(entry.content);
  const padding = Buffer.alloc(-content.length & (BLOCK_BYTES - 1));
  return [header(entry.path, entry.mode ?? 0o644, TYPES.file, content.length), content, padding];
}

function header(path: string, mode: number, type: string, size = 0, linkTo = ''): Buffer {
  const block = Buffer.alloc(BLOCK_BYTES);
  if (Math.max(Buffer.byteLength(path), Buffer.byteLength(linkTo)) > 100)
    throw new Error(`${path} is too long for an archive`);
  const octal = (value: number, digits: number) => `${value.toString(8).padStart(digits, '0')}\0`;
  block.write(path, 0);
  block.write(octal(mode, 7), 100);
  block.write(octal(0, 7), 108); // owner
  block.write(octal(0, 7), 116); // group
  block.write(octal(size, 11), 124);
  block.write(octal(0, 11), 136); // time
  block.write(' '.repeat(8), 148); // the checksum counts as spaces in itself
  block.write(type, 156);
  block.write(linkTo, 157);
  block.write('ustar\x0000', 257);
  const checksum = block.reduce((sum, byte) => sum + byte, 0);
  block.write(`${octal(checksum, 6)} `, 148);
  return block;
}
