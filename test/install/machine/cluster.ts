/**
 * Runs on the machine of `machine.sh`: a complete cluster with one real node, until the machine ends. If the folder already has a cluster, it
 * continues with that one, as after a power failure. Arguments: image archives. With STORE=chain, it is the cluster of a playground without etcd.
 */
import { execFileSync } from 'node:child_process';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { attachCluster, startCluster, type Cluster } from '../../../tools/control-plane/cluster.ts';
import { startPlayground } from '../../../tools/playground/playground.ts';
import { ensureKubernetes, RELEASE } from './kubernetes.ts';
import { publishServiceNames } from './service-names.ts';

const { DIR = '', NODE_IP = '', STORE } = process.env;
const dir = join(DIR, 'cluster');
/** Identities of kubelet and kube-proxy. */
const users = [
  { name: 'system:node:node1', groups: ['system:nodes'] },
  { name: 'system:kube-proxy', groups: [] },
];

const options = {
  release: RELEASE,
  components: ['controller-manager', 'scheduler'],
  users,
  extraApiServerArgs: [
    '--bind-address=0.0.0.0',
    `--advertise-address=${NODE_IP}`,
    '--endpoint-reconciler-type=lease',
    `--kubelet-client-certificate=${dir}/pki/admin.crt`,
    `--kubelet-client-key=${dir}/pki/admin.key`,
    '--kubelet-preferred-address-types=InternalIP',
  ],
} as const;

async function control(): Promise<Cluster> {
  if (STORE === 'chain')
    return (await startPlayground({ dir: DIR, store: 'chain', steady: true, cluster: options })).cluster;
  if (!existsSync(join(dir, 'cluster.json'))) return startCluster({ dir, ...options });
  const cluster = await attachCluster(dir);
  await cluster.startAll();
  return cluster;
}

const { kubelet, kubeProxy } = await ensureKubernetes();
const cluster = await control();
const kubectl = (...args: string[]): string =>
  execFileSync(cluster.kubectl, ['--kubeconfig', cluster.kubeconfig, ...args], { encoding: 'utf8' });
const kubeconfigs = users.map(({ name }) => {
  const file = join(dir, `${name}.kubeconfig`);
  writeFileSync(file, kubectl('config', 'view', '--raw', '--minify', '--context', name));
  return file;
});
const programs = [kubelet, kubeProxy, ...kubeconfigs, cluster.caFile, ...process.argv.slice(2)];
execFileSync(join(import.meta.dirname, 'node.sh'), programs, { stdio: ['ignore', 'ignore', 'inherit'] });

kubectl('wait', '--for=create', 'node/node1', '--timeout=60s');
kubectl('wait', '--for=condition=Ready', 'node/node1', '--timeout=60s');
console.log('ready');
// This never returns, and so keeps the machine running.
await publishServiceNames(cluster, join(DIR, 'etc', 'names', 'services'));
