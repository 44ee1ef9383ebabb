/** Archives that depend only on their content: sorted, without times, owned by 0. */
import { posix } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { pack } from 'tar-stream';

export type Entry = { readonly path: string; readonly mode?: number } & (
  { readonly content: Buffer | string } | { readonly linkTo: string } | { readonly isFolder: true }
);

/** Directories above an entry are added. */
export function tar(entries: readonly Entry[]): Promise<Buffer> {
  const byPath = new Map<string, Entry>(entries.map((entry) => [entry.path, entry]));
  for (const { path } of entries)
    for (let above = posix.dirname(path); above !== '.'; above = posix.dirname(above))
      if (!byPath.has(above)) byPath.set(above, { path: above, isFolder: true });
  const sorted = [...byPath.values()].toSorted((a, b) => Buffer.compare(Buffer.from(a.path), Buffer.from(b.path)));
  const archive = pack();
  for (const entry of sorted) {
    const header = { name: entry.path, mtime: new Date(0), ...(entry.mode !== undefined && { mode: entry.mode }) };
    if ('isFolder' in entry) archive.entry({ ...header, name: `${entry.path}/`, type: 'directory' });
    else if ('linkTo' in entry) archive.entry({ ...header, type: 'symlink', mode: 0o777, linkname: entry.linkTo });
    else archive.entry({ ...header, type: 'file' }, entry.content);
  }
  archive.finalize();
  return buffer(archive);
}
