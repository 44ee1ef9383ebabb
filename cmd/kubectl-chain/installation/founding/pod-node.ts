/** The two steps in which `prepare` and `join` install a node as a pod. After the first, its settings are those in the cluster. */
import { isDeepStrictEqual } from 'node:util';
import { replicaCount } from '../../../../src/governance/replicas.ts';
import type { Pod } from '../../../../src/kube/objects.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import type { KubeApi } from '../../core/cluster/kube-api.ts';
import { nameOf } from '../../../../src/review/cluster/objects.ts';
import type { GlobalOptions } from '../../core/output/options.ts';
import { applyNode } from '../node/apply.ts';
import { changeNode } from '../node/change.ts';
import { findNode, installedNodes, isReady, type InstalledNode } from '../node/installed.ts';
import { genesisOf, imageOf, portsFrom } from '../node/objects/parts.ts';
import { replicaAddresses } from '../node/objects/replicas.ts';
import { refuseNewClearUpload, testImage } from '../node/preflight.ts';
import { areAllUp } from '../node/replica-rollout.ts';
import { copyToEmpty } from '../node/replicas/copy.ts';
import { describeMachines, removeClaims } from '../node/replicas/pods.ts';
import { failureOf, lastWarning, rolloutOf, START_TIMEOUT_MS, untilReady } from '../node/rollout.ts';
import { isDefaultClass, refuseNetworkStorage, STORAGE_CLASSES } from '../node/storage-class.ts';
import { DEFAULT_VALUES, imageValues, patched, valuesWith, type NodeValues } from '../node/values.ts';
import { pollUntil } from '../../core/terminal/poll.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { refuse } from './exchange.ts';
import { withHeartbeat } from './heartbeat.ts';
import { dutyValues, type Duties, type PodSettings } from './layout.ts';

interface PodFlags {
  readonly image?: string;
  readonly cometbft?: boolean;
  readonly heartbeatUrl?: string;
}

/** The steps that need a kubelet. The playground has none, and runs the node as a local process. */
export interface PodRuntime {
  readonly prepare: typeof preparePod;
  readonly configure: typeof configurePod;
  /** The peer address of each replica, for the genesis. */
  readonly replicaAddresses: (
    node: Pick<PodSettings, 'org' | 'namespace' | 'port'>,
    count: number,
  ) => readonly string[];
  /** Called when the first node has its genesis. Starts the others, each from a copy of a running one; they join by themselves. */
  readonly startReplicas: (
    terminal: Terminal,
    kube: KubeApi,
    settings: PodSettings,
    chain: GlobalOptions,
  ) => Promise<void>;
}

export const kubelet: PodRuntime = {
  prepare: preparePod,
  configure: configurePod,
  replicaAddresses: ({ org, namespace, port }, count) =>
    replicaAddresses({ name: org, namespace, values: valuesWith({ org, port }) }, count),
  startReplicas,
};

export const namespaceManifest = (name: string): object => ({
  apiVersion: 'v1',
  kind: 'Namespace',
  metadata: { name },
});

export function preparedValues(settings: PodSettings): object {
  const { org, host, port, votesRequired, hasCometbft } = settings;
  const ports = portsFrom(port);
  return {
    org,
    image: imageValues(settings.image, hasCometbft),
    members: Object.fromEntries(settings.members.entries()),
    votesRequired,
    peerAddress: `${host}:${port}`,
    apiUrl: `https://${host}:${ports.api}`,
    port,
    webhookPort: settings.webhookPort ?? ports.webhook,
    cluster: { name: '', podsRewritten: settings.isOpenShift },
    engine: { cometbft: hasCometbft },
    service: { type: host.endsWith('.svc') ? 'ClusterIP' : 'LoadBalancer', webhook: true },
    storage: { storageClassName: settings.storageClass },
  };
}

/** Starts the pod, which waits for its genesis, and returns its descriptor. */
async function preparePod(terminal: Terminal, kube: KubeApi, settings: PodSettings): Promise<string> {
  const { org, namespace } = settings;
  const classes = await kube.items(STORAGE_CLASSES);
  checkStorageClass(classes, settings.storageClass);
  await refuseNetworkStorage(kube, settings.storageClass);
  const [installed] = await installedNodes(kube, namespace, org);
  if (installed?.isHelmManaged === true)
    refuse(
      `Helm manages the node ${namespace}/${org}`,
      'Continue as described in docs/install/chart.md, or choose another --chain-namespace.',
    );
  const values = patched(
    installed?.values ?? DEFAULT_VALUES,
    { members: null },
    preparedValues(settings),
    ...(settings.patches ?? []),
  );
  refuseNewClearUpload(values, installed?.values ?? DEFAULT_VALUES);
  const node = { name: org, namespace, values };
  await applyNode(terminal, kube, node);
  terminal.stderr(`waiting for pod ${namespace}/${org}-0 to create its keys\n`);
  const isDone = async (): Promise<boolean> => hasKeys((await rolloutOf(kube, node))?.updated, settings);
  if (!(await pollUntil(terminal, START_TIMEOUT_MS, isDone)))
    refuse(
      `pod ${namespace}/${org}-0 has not started within ${START_TIMEOUT_MS / 1000} s${await lastWarning(kube, { name: `${org}-0`, namespace })}`,
      `See why with \`kubectl describe pod ${org}-0 -n ${namespace}\`, and run this command again.`,
    );
  const log = await kube.run(['logs', `${org}-0`, '--container=keys', `--namespace=${namespace}`]);
  return Buffer.from(log).toString('utf8').trim();
}

/** The class of a volume cannot be corrected afterwards. */
function checkStorageClass(classes: readonly JsonObject[], wanted: string | undefined): void {
  const names = classes.map(nameOf);

  if (wanted === undefined ? !classes.some(isDefaultClass) : !names.includes(wanted))
    refuse(
      `the cluster has no ${wanted === undefined ? 'default StorageClass' : `StorageClass ${wanted}`}, and the node needs a volume`,
      `Choose one with --storage-class; the cluster has: ${names.join(', ') || 'none'}.`,
    );
}

function hasKeys(pod: Pod | undefined, { org, image }: PodSettings): boolean {
  const failure = failureOf(pod);
  if (failure === undefined)
    return pod?.status?.initContainerStatuses?.find(({ name }) => name === 'keys')?.state?.terminated?.exitCode === 0;
  if (/^\w*Image/.test(failure))
    refuse(
      `the cluster cannot pull the image ${image}: ${failure}`,
      "Load it into the cluster or push it to your registry (docs/install/packages.md), and run this command again with --image. A private registry also needs --set 'imagePullSecrets=[{name: SECRET}]'.",
    );
  return refuse(
    `the pod of ${org} cannot create its keys: ${failure}`,
    'Correct this, and run the command again. The image must have the same version as this plugin.',
  );
}

function withFlags(values: NodeValues, { image, cometbft = values.engine.cometbft }: PodFlags): NodeValues {
  return patched(values, { engine: { cometbft }, ...(image !== undefined && { image: imageValues(image, cometbft) }) });
}

/** Gives the pod its genesis. A pod that has it keeps its duties, which votes may have changed since. */
async function configurePod(
  terminal: Terminal,
  kube: KubeApi,
  settings: PodSettings,
  duties: Duties,
  flags: PodFlags,
): Promise<void> {
  const { org, namespace } = settings;
  const [installed] = await installedNodes(kube, namespace, org);
  if (installed?.values.genesis === duties.genesis) return updatePod(terminal, kube, installed, flags);
  if (installed !== undefined && installed.values.genesis !== '')
    refuse(`the node ${namespace}/${org} belongs to another chain`, 'Check the kube context (--context).');
  const before = installed?.values ?? valuesWith(preparedValues(settings), ...(settings.patches ?? []));
  const given = patched(before, dutyValues(duties));
  const values = patched(given, { replicas: replicaCount(genesisOf(given).replicas) });
  const node = { name: org, namespace, values: withFlags(values, flags) };
  if (values.replicas > 1) await removeClaims(terminal, kube, node, (replica) => replica > 0);
  if (imageOf(node.values) !== imageOf(before)) await testImage(terminal, kube, node, START_TIMEOUT_MS);
  await applyNode(terminal, kube, { ...node, values: await withHeartbeat(kube, node, flags.heartbeatUrl) });
}

/** A repeated `init` finds the number that is installed, which a vote may have changed since the genesis. */
async function startReplicas(
  terminal: Terminal,
  kube: KubeApi,
  settings: PodSettings,
  chain: GlobalOptions,
): Promise<void> {
  const node = await findNode(kube, { node: settings.org, chainNamespace: settings.namespace });
  await copyToEmpty(terminal, chain, node, node.values.replicas);
  await untilReady(terminal, kube, node);
  if (node.values.replicas > 1) terminal.stderr(await describeMachines(kube, node));
}

/** `join --image` or `--cometbft` on a machine that has not prepared the pod. */
export async function updateOnlyPod(
  terminal: Terminal,
  kube: KubeApi,
  { genesis, namespace }: Pick<Duties, 'genesis' | 'namespace'>,
  flags: PodFlags,
): Promise<void> {
  const nodes = (await installedNodes(kube, namespace)).filter(({ values }) => values.genesis === genesis);
  const [node] = nodes;
  if (node === undefined || nodes.length > 1)
    refuse(
      `no node was changed, because none was prepared on this machine, and the chain has ${nodes.length} pods in the namespace ${namespace}`,
      'Choose your node by name: `kubectl chain node upgrade --node NAME --image IMAGE`, or `node set --node NAME engine.cometbft=true`.',
    );
  await updatePod(terminal, kube, node, flags);
}

/** A pod that is not ready may be waiting for the other organisations, so only a ready one is awaited. */
async function updatePod(terminal: Terminal, kube: KubeApi, node: InstalledNode, flags: PodFlags): Promise<void> {
  const values = withFlags(await withHeartbeat(kube, node, flags.heartbeatUrl), flags);
  // After an interrupted `init`, some replicas are still empty. They only become ready in a later step, which fills them.
  const isUnfinished = isDeepStrictEqual(values, node.values) && values.replicas > 1 && !(await areAllUp(kube, node));
  await changeNode(terminal, kube, node, values, { yes: true, wait: isReady(node) && !isUnfinished });
}
