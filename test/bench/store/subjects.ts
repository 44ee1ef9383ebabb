/** What the benchmark compares: each has an API server without hooks, and is reached through one of its members. */
import { join } from 'node:path';
import { JSON_STORAGE } from '../../../src/etcd/transfer/setup.ts';
import { cacheDir, ensureBinaries } from '../../../tools/control-plane/build.ts';
import { startCluster, type Cluster } from '../../../tools/control-plane/cluster.ts';
import { etcdArguments, ownEtcd, SERVICE_IP } from '../../../tools/control-plane/components.ts';
import { createCredentials } from '../../../tools/control-plane/credentials.ts';
import { layoutOf } from '../../../tools/control-plane/layout.ts';
import { freePorts } from '../../../tools/control-plane/ports.ts';
import { startProcess, terminate } from '../../../tools/control-plane/process.ts';
import { startNodesFirst } from '../../../tools/playground/playground.ts';
import { checkOut } from '../../released/check-out.ts';

export interface Subject {
  readonly name: string;
  readonly cluster: Cluster;
  /** Of the members; the first one serves `cluster.etcd`. */
  readonly pids: readonly number[];
  readonly stop: () => Promise<void>;
}

const MEMBERS = 3;

/** With its default settings. */
export async function startEtcd(dir: string): Promise<Subject> {
  const { etcd: command } = await ensureBinaries(['etcd']);
  const layout = layoutOf(join(dir, 'members'));
  await createCredentials(layout, SERVICE_IP);
  const ports = await freePorts(MEMBERS);
  const peers = (await freePorts(MEMBERS)).map((port) => `https://127.0.0.1:${port}`);
  const members = await Promise.all(
    ports.map((port, i) => {
      const args = [
        ...etcdArguments(layout, port).filter((flag) => !/^--(?:name|data-dir|listen-peer|initial-)/.test(flag)),
        `--name=m${i}`,
        `--data-dir=${layout.etcdDataDir}-${i}`,
        `--listen-peer-urls=${peers[i]}`,
        `--initial-advertise-peer-urls=${peers[i]}`,
        `--initial-cluster=${peers.map((url, k) => `m${k}=${url}`).join(',')}`,
      ];
      return startProcess({ command, args, logFile: join(layout.dir, `m${i}.log`), detached: false });
    }),
  );
  const cluster = await startCluster({
    dir: join(dir, 'cluster'),
    externalEtcd: { address: ownEtcd(layout, `https://127.0.0.1:${ports[0]}`) },
    extraApiServerArgs: [JSON_STORAGE],
  });
  const stop = async (): Promise<void> => {
    await cluster.stop();
    await Promise.all(members.map((member) => terminate(member, 0)));
  };
  return { name: 'etcd', cluster, pids: members.map(({ pid }) => pid), stop };
}

/** Without a commit, of the working tree. */
export async function startStore(dir: string, commit?: string): Promise<Subject> {
  const start = commit === undefined ? startNodesFirst : await starterAt(commit, `${dir}-sources`);
  const { cluster, state, stop } = await (await start({ dir, store: 'chain' })).whole;
  const name = commit === undefined ? 'kubectl-chain' : `kubectl-chain at ${commit}`;
  return { name, cluster, pids: state.nodes.flatMap(({ process }) => process?.pid ?? []), stop };
}

/** Imported, because the commit's `playground up` would install the webhooks. */
async function starterAt(commit: string, dir: string): Promise<typeof startNodesFirst> {
  await checkOut(commit, dir);
  // Earlier commits would compile Kubernetes into their own checkout.
  process.env['KUBECTL_CHAIN_BINARIES'] = cacheDir();
  const path = join(dir, 'tools', 'playground', 'playground.ts');
  return ((await import(path)) as { startNodesFirst: typeof startNodesFirst }).startNodesFirst;
}
