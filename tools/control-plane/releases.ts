/** Earlier releases of Kubernetes, from conda-forge: compiling each would take minutes. */
import { execFile } from 'node:child_process';
import { existsSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { cacheDir } from './build.ts';
import { findOnPath } from './found-binary.ts';
import { layoutOf } from './layout.ts';
import { withLock } from './lock.ts';
import type { Cluster } from './running.ts';
import { updateState } from './state.ts';

/** One of each minor version. The first is the oldest that docs/install.md supports. */
export const RELEASES = ['1.30.3', '1.31.4', '1.32.3', '1.33.4', '1.34.3'] as const;
export type Release = (typeof RELEASES)[number];

const SERVERS = ['kube-apiserver', 'kube-controller-manager', 'kube-scheduler'] as const;
const CONDA_CLIENTS = ['micromamba', 'mamba', 'conda'];

/**
 * Absolute paths of the servers of a release, by name; downloads them once.
 * @throws Error if no conda client is on the PATH, or with the client's output if it fails.
 */
export async function ensureRelease(release: Release): Promise<Readonly<Record<string, string>>> {
  const dir = join(cacheDir(), `kubernetes-server-${release}`);
  await withLock(`${dir}.lock`, async () => {
    if (!existsSync(dir)) await download(release, dir);
  });
  return Object.fromEntries(SERVERS.map((name) => [name, join(dir, 'bin', name)]));
}

async function download(release: Release, dir: string): Promise<void> {
  const client = CONDA_CLIENTS.map(findOnPath).find((file) => file !== undefined);
  if (client === undefined)
    throw new Error(`Kubernetes ${release} comes from conda-forge: put one of ${CONDA_CLIENTS.join(', ')} on the PATH`);
  const partial = `${dir}.partial`;
  rmSync(partial, { recursive: true, force: true });
  const source = ['--override-channels', '--channel', 'conda-forge', `kubernetes-server==${release}`];
  await promisify(execFile)(client, ['create', '--quiet', '--yes', '--no-deps', '--prefix', partial, ...source]);
  renameSync(partial, dir);
}

/**
 * Restarts the API server and its controllers with the binaries of a release. etcd keeps running.
 * @throws ComponentStartError if one of them exits.
 */
export async function upgradeCluster(cluster: Cluster, release: Release): Promise<void> {
  const servers = await ensureRelease(release);
  const { components } = await updateState(layoutOf(cluster.dir), (state) => ({
    ...state,
    components: state.components.map((one) => ({ ...one, command: servers[one.name] ?? one.command })),
  }));
  for (const { name } of components.toReversed()) if (name in servers) await cluster.kill(name);
  await cluster.startAll();
}
