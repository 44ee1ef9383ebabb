import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, renameSync, rmSync, statSync, utimesSync } from 'node:fs';
import { join } from 'node:path';
import { buildPrograms } from '../../cmd/build.ts';
import { withLock } from '../control-plane/lock.ts';
import { ROOT } from './paths.ts';

const SOURCES = ['cmd', 'src', 'webhook', 'manifests/chart', 'package-lock.json'];
const CACHE = join(ROOT, 'node_modules', '.cache');
const FOLDER = join(CACHE, 'programs');
/** A playground that is still running may load parts of older ones. */
const UNUSED_MS_MAX = 7 * 24 * 3_600_000;

let made: Promise<string> | undefined;

/**
 * Directory with both binaries in their released form, compiled once for these sources. Loading hundreds of source files takes most of
 * the start of a node.
 */
export function shippedPrograms(): Promise<string> {
  return (made ??= make());
}

export async function shippedNode(): Promise<string> {
  return join(await shippedPrograms(), 'chain-node', 'chain-node.mjs');
}

function make(): Promise<string> {
  const folder = join(FOLDER, hashOfSources());
  return withLock(join(CACHE, 'programs.lock'), async () => {
    if (!existsSync(folder)) {
      const aside = `${folder}.new`;
      await buildPrograms(aside);
      renameSync(aside, folder);
    }
    utimesSync(folder, new Date(), new Date());
    removeUnused();
    return folder;
  });
}

function hashOfSources(): string {
  const hash = createHash('sha256');
  const add = (path: string): void => {
    hash.update(`${path}\0`);
    if (statSync(join(ROOT, path)).isDirectory())
      for (const name of readdirSync(join(ROOT, path)).sort()) add(`${path}/${name}`);
    else hash.update(readFileSync(join(ROOT, path)));
  };
  for (const path of SOURCES) add(path);
  return hash.digest('hex').slice(0, 16);
}

function removeUnused(): void {
  for (const name of readdirSync(FOLDER)) {
    const path = join(FOLDER, name);
    if (Date.now() - statSync(path).mtimeMs > UNUSED_MS_MAX) rmSync(path, { recursive: true, force: true });
  }
}
