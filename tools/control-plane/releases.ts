/** Earlier releases of Kubernetes. */
import { join } from 'node:path';
import { ensurePackage } from './conda.ts';
import { layoutOf } from './layout.ts';
import type { Cluster } from './running.ts';
import { updateState } from './state.ts';

/** One of each minor version. The first is the oldest that docs/README.md#choose-an-installation supports. */
export const RELEASES = ['1.30.3', '1.31.4', '1.32.3', '1.33.4', '1.34.3'] as const;
export type Release = (typeof RELEASES)[number];

const SERVERS = ['kube-apiserver', 'kube-controller-manager', 'kube-scheduler'] as const;

/**
 * Absolute paths of the servers of a release, by name; downloads them once.
 * @throws Error if no conda client is on the PATH, or with the client's output if it fails.
 */
export async function ensureRelease(release: Release): Promise<Readonly<Record<string, string>>> {
  const dir = await ensurePackage('kubernetes-server', release);
  return Object.fromEntries(SERVERS.map((name) => [name, join(dir, 'bin', name)]));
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
