/** LMDB is native code, so it ships as packages beside the compiled node. */
import { basename, extname } from 'node:path';
import type { Entry } from '../../src/files/tar.ts';
import { filesOf, lockedPackage, requiredPackages } from './sources.ts';

/** `platform` is in the words of Node.js, such as `linux-x64`. */
export const nativePackage = (platform: string): string => `@lmdb/lmdb-${platform}`;

export function lmdbPackages(platforms: readonly string[]): string[] {
  return [...requiredPackages(['lmdb']), ...platforms.map(nativePackage)];
}

/** What Node.js 26 loads of these packages, below `path`: no C sources, and only the addons for Node-API. */
export function lmdbFiles(platforms: readonly string[], path: string, aside: string): Entry[] {
  const isLoaded = (file: string): boolean =>
    (['.js', '.cjs', '.json'].includes(extname(file)) && !file.includes('/.')) ||
    basename(file).startsWith('node.napi.');
  return lmdbPackages(platforms)
    .flatMap((name) => filesOf(lockedPackage(name, aside), `${path}/node_modules/${name}`))
    .filter((file) => isLoaded(file.path));
}
