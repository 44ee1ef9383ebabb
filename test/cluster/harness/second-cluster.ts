import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parse, stringify } from 'yaml';
import { parseJson } from '../../../src/codec/index.ts';
import { nativeBackend } from '../../../src/crypto/index.ts';
import { clusterKey } from '../../../src/execution/state-keys.ts';
import { versionHash } from '../../../src/ledger/version-hash.ts';
import type { ClusterId, OrgId } from '../../../src/types/brand.ts';
import type { ClusterRecord } from '../../../src/types/chain.ts';
import type { ConfigChange } from '../../../src/types/config-change.ts';
import { canaryName } from '../../../src/change/gate/zone-entries.ts';
import { startCluster, type Cluster } from '../../../tools/control-plane/cluster.ts';
import { CLUSTER_NAME } from '../../../tools/playground/paths.ts';
import type { StartOptions } from '../../../tools/playground/playground.ts';
import { mustRunPlugin } from '../../../tools/playground/run-plugin.ts';
import { proposalIn } from './committee.ts';
import type { World } from './with-playground.ts';

const HOOK = 'a';
const ACTIVE_WITHIN_MS = 60_000;

export interface FurtherCluster {
  /** For kubectl. */
  readonly env: Record<string, string>;
  readonly cluster: Cluster;
}

interface Sharing {
  /** Every node observes every cluster. Default: only those that answer for it. */
  readonly isObservedByAll?: boolean;
  /** The nodes that answer for the further clusters apply releases there, each as the person of its organisation. */
  readonly applying?: readonly string[];
  readonly nodeOptions?: (org: string) => StartOptions;
}

/** A second API server, for which the last node answers. Returns the environment in which kubectl uses it. */
export async function startSecondCluster(world: World, name: string): Promise<Record<string, string>> {
  await withdrawLastNode(world);
  const [{ env }] = (await startFurtherClusters(world, [name])) as [FurtherCluster];
  return env;
}

/** The commands of step 2 in docs/optional/clusters.md. `startFurtherClusters` then takes the node out of the failover. */
async function withdrawLastNode({ playground, committee }: World): Promise<void> {
  const staying = playground.state.nodes.slice(0, -1);
  const file = join(playground.layout.dir, 'first-cluster.yaml');
  const spec = { hooks: [{ name: HOOK, orgs: staying.map(({ org }) => org) }] };
  writeFileSync(
    file,
    stringify({ apiVersion: 'kubectl-chain.dev/v1alpha1', kind: 'Cluster', metadata: { name: CLUSTER_NAME }, spec }),
  );
  const people = staying.map(({ person }) => person);
  const proposed = await playground.chain(people[0] ?? '', ['propose', 'cluster', '-f', file, '--yes']);
  await committee.approve(proposalIn(proposed.shown), people, 'EXECUTED');
  const installed = await playground.chain(null, ['install', '--yes']);
  if (installed.code !== 0) throw new Error(installed.shown);
}

/**
 * Further API servers on the chain of a playground with one hook. The last nodes answer for them, one for each, and all others for the first cluster.
 * They end with this process.
 */
export async function startFurtherClusters(
  world: World,
  names: readonly string[],
  { isObservedByAll = false, applying = [], nodeOptions = () => ({}) }: Sharing = {},
): Promise<readonly FurtherCluster[]> {
  const { playground, committee } = world;
  const { layout, state } = playground;
  const first = state.nodes.slice(0, -names.length);
  const own = state.nodes.slice(-names.length);
  const started = names.map((name, i) =>
    startCluster({
      dir: join(layout.dir, name),
      onProgress: () => {},
      webhookHosts: [`127.0.0.1:${own[i]?.ports.webhook}`],
      users: state.nodes.map(({ org, person }) => ({ name: person, groups: [org], role: 'cluster-admin' })),
    }),
  );
  await playground.onlyAsk(0, [...first.keys()]);

  const orgsOf = (nodes: readonly { readonly org: string }[]): OrgId[] => nodes.map(({ org }) => org as OrgId);
  const record = (name: string, orgs: OrgId[]): ClusterRecord => ({
    name: name as ClusterId,
    uid: '',
    hooks: [{ name: HOOK, orgs }],
    observers: isObservedByAll ? orgsOf(state.nodes) : orgs,
  });
  const { values } = await committee.reader.state([clusterKey(CLUSTER_NAME)]);
  const before = parseJson(values.get(clusterKey(CLUSTER_NAME)) as Uint8Array) as unknown as ClusterRecord;
  const replaces = versionHash(nativeBackend.sha256, before);
  const config: ConfigChange[] = [
    { type: 'cluster-put', cluster: record(CLUSTER_NAME, orgsOf(first)), replaces },
    ...names.flatMap((name, i): ConfigChange[] => [
      { type: 'cluster-put', cluster: record(name, orgsOf(own.slice(i, i + 1))), replaces: null },
      ...state.nodes.map(({ org, person }): ConfigChange => {
        const binding = { cluster: name as ClusterId, user: person, org: org as OrgId, member: person };
        return { type: 'binding-put', binding, replaces: null };
      }),
    ]),
  ];
  const majority = committee.people.slice(0, Math.floor(committee.people.length / 2) + 1);
  await committee.approve(await committee.proposeConfig(committee.people[0] ?? '', config), majority, 'EXECUTED');

  const clusters = await Promise.all(started);
  await Promise.all(
    state.nodes.map(async ({ org, person }, i) => {
      const mine = i - first.length;
      if (!isObservedByAll && mine < 0) return;
      const file = layout.org(org).config;
      const settings = parse(readFileSync(file, 'utf8')) as { webhook: object; cluster: object };
      const further = names.map((name, k) => {
        const isApplied = k === mine && applying.includes(name);
        const { kubeconfig, adminContext } = clusters[k] as Cluster;
        return { name, kubeconfig, context: isApplied ? person : adminContext, ...(isApplied && { apply: true }) };
      });
      const cluster = mine < 0 ? settings.cluster : isObservedByAll ? further[mine] : { name: names[mine] };
      const clientCa = clusters[mine]?.webhookClientCaFile;
      const webhook = { ...settings.webhook, ...(clientCa !== undefined && { clientCa }) };
      const others = [...(mine < 0 ? [] : [settings.cluster]), ...further.filter((_, k) => k !== mine)];
      const observe = isObservedByAll ? { observe: others } : {};
      await playground.stopNode(i);
      writeFileSync(file, stringify({ ...settings, webhook, cluster, ...observe }));
      await playground.startNode(i, nodeOptions(org));
    }),
  );
  return Promise.all(names.map((name, i) => hooked(world, name, clusters[i] as Cluster, first.length + i)));
}

/** Installs the hook, and returns when it is active. */
async function hooked({ playground }: World, name: string, cluster: Cluster, index: number): Promise<FurtherCluster> {
  const { layout, state } = playground;
  const node = state.nodes[index];
  if (node === undefined) throw new Error('there is no node');
  const env = { ...playground.env, KUBECONFIG: cluster.kubeconfig, KUBECACHEDIR: cluster.kubectlCacheDir };
  const url = `https://127.0.0.1:${node.ports.webhook}/admit`;
  const authority = `${layout.org(node.org).nodeDir}/tls/webhook-ca.crt`;
  const hook = ['--hook', `${HOOK}=${url}`, '--webhook-ca', authority];
  const install = ['install', ...hook, '--cluster-name', name, '--context', cluster.adminContext, '--yes'];
  await mustRunPlugin(install, { env: { ...env, HOME: layout.dir } });
  // Only the hook refuses this name.
  const canary = { method: 'POST', body: { metadata: { name: canaryName(HOOK) } } };
  const deadline = performance.now() + ACTIVE_WITHIN_MS;
  while ((await cluster.request('/api/v1/namespaces/default/configmaps?dryRun=All', canary)).status === 201) {
    if (performance.now() > deadline) throw new Error(`the hook of ${name} is not active`);
    await sleep(100);
  }
  return { env, cluster };
}
