/** Binaries from conda-forge: compiling each would take minutes. */
import { execFile } from 'node:child_process';
import { existsSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { cacheDir, type EnsureBinariesOptions } from './build.ts';
import { findOnPath } from './found-binary.ts';
import { withLock } from './lock.ts';

const CLIENTS = ['micromamba', 'mamba', 'conda'];

interface PackageOptions extends EnsureBinariesOptions {
  readonly hasDependencies?: boolean;
}

/**
 * The directory in which a package is installed; downloads it once. Static binaries need no dependencies.
 * @throws Error if no conda client is on the PATH, or with the client's output if it fails.
 */
export async function ensurePackage(
  name: string,
  version: string,
  { hasDependencies = false, onProgress, signal }: PackageOptions = {},
): Promise<string> {
  const dir = join(cacheDir(), `${name}-${version}`);
  await withLock(`${dir}.lock`, async () => {
    if (existsSync(dir)) return;
    const client = CLIENTS.map(findOnPath).find((file) => file !== undefined);
    if (client === undefined)
      throw new Error(`${name} ${version} comes from conda-forge: put one of ${CLIENTS.join(', ')} on the PATH`);
    onProgress?.(`${name} ${version}: downloading from conda-forge, once for this version`);
    const partial = `${dir}.partial`;
    rmSync(partial, { recursive: true, force: true });
    const options = ['--quiet', '--yes', '--prefix', partial, ...(hasDependencies ? [] : ['--no-deps'])];
    const source = ['--override-channels', '--channel', 'conda-forge', `${name}==${version}`];
    await promisify(execFile)(client, ['create', ...options, ...source], { signal });
    renameSync(partial, dir);
  });
  return dir;
}
