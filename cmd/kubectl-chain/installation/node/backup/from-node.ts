/** Takes a new backup: in the node's container, or, if that does not run, in a helper pod on its volume. */
import type { Writable } from 'node:stream';
import { nodeConfigSchema } from '../../../../../src/config/config.ts';
import type { Pod } from '../../../../../src/kube/objects.ts';
import type { KubeApi } from '../../../core/cluster/kube-api.ts';
import { ifPermitted } from '../../../../../src/review/cluster/api-status.ts';
import type { Terminal } from '../../../core/terminal/terminal.ts';
import { claimNameOf, claimOf, largerOf, requestedSize } from '../claim.ts';
import { throughGateIfAsked } from '../gate-bypass.ts';
import { findNode, getObjects, type InstalledNode } from '../installed.ts';
import { backedUpSecrets, nodeConfig } from '../objects/node-config.ts';
import { when } from '../objects/parts.ts';
import { podName, replicaNumbers } from '../objects/replicas.ts';
import { recipientsOf } from '../objects/upload.ts';
import { refuse } from '../refuse.ts';
import { isServing } from '../replicas/pods.ts';
import { DEFAULT_VALUES, valueAt, withImage, type NodeSpec, type NodeValues } from '../values.ts';
import { besideUserOf, withHelperPod } from '../volume/helper-pod.ts';
import { clusterUid, type ClusterState } from './pod-backup.ts';
import type { BackupOptions, Source } from './source.ts';
import { execIn } from '../replicas/copy.ts';

const CONFIG = '/config/node.yaml';
const SUBSTITUTE_CONFIG = '/tmp/node.yaml';
const WRITE = 'fs.writeFileSync(...process.argv.slice(1))';

export async function fromNode(
  terminal: Terminal,
  kube: KubeApi,
  options: BackupOptions,
  save: (source: Source) => Promise<void>,
): Promise<void> {
  const node = await findNode(kube, options);
  const { values } = node;
  const state = JSON.stringify(await clusterStateOf(kube, node));
  const configured = valueAt(nodeConfig(values), ['backup', 'recipients']);
  // A pod that has not been upgraded yet may lack /notify.
  const mounts = node.statefulSet.spec?.template.spec?.containers.flatMap(({ volumeMounts = [] }) => volumeMounts);
  const isMounted = (dir: string): boolean => mounts?.some(({ mountPath }) => mountPath === dir) === true;
  const saveFrom = (exec: readonly string[], config: string): Promise<void> => {
    const includes = ['-', ...backedUpSecrets(values).filter(isMounted)].map((dir) => `--include=${dir}`);
    // The plugin encrypts, because it could not verify an encrypted archive.
    const flags = [`--config=${config}`, '--archive=-', ...includes, ...when(configured !== undefined, '--no-encrypt')];
    const send = (stdout: Writable) =>
      kube.run([...exec, '--stdin', '--', 'chain-node', 'backup', ...flags], state, { stdout });
    return save({ send, recipients: recipientsOf(values) });
  };
  await throughGateIfAsked(terminal, kube, node, options.bypassGate, async () => {
    const running = (options.fromVolume ?? options.image) === undefined ? await runningReplica(kube, node) : undefined;
    if (running !== undefined) {
      const exec = execIn(node, running, 'node');
      // Standard output cannot be written twice, so the gate must refuse before that.
      if (options.bypassGate === true) await kube.run([...exec, '--', 'node', '--version']);
      return saveFrom(exec, CONFIG);
    }
    await onVolume(terminal, kube, node, options, async (exec) =>
      saveFrom(exec, await usableConfig(kube, exec, values)),
    );
  });
}

/** A ready one if there is any, because it has the newest state. */
async function runningReplica(kube: KubeApi, node: NodeSpec): Promise<number | undefined> {
  const pods = await Promise.all(
    replicaNumbers(node.values.replicas).map(async (replica) => {
      const [pod] = await getObjects<Pod>(kube, [`pod/${podName(node, replica)}`, `--namespace=${node.namespace}`]);
      return { replica, pod };
    }),
  );
  const running = pods.filter(({ pod }) => keepsRunning(pod));
  return (running.find(({ pod }) => isServing(pod)) ?? running[0])?.replica;
}

/** A crashing container runs for a moment, too. One that has passed its startup probe may only lack a quorum. */
function keepsRunning(pod: Pod | undefined): boolean {
  const status = pod?.status?.containerStatuses?.find((container) => container.name === 'node');
  if (status === undefined || pod?.metadata?.deletionTimestamp !== undefined) return false;
  return status.ready || (status.started === true && status.restartCount === 0);
}

/** The node is left as it is. LMDB allows a reader beside it, should it start meanwhile. */
async function onVolume(
  terminal: Terminal,
  kube: KubeApi,
  node: InstalledNode,
  { fromVolume: claimName = claimNameOf(node), image }: BackupOptions,
  body: (exec: readonly string[]) => Promise<void>,
): Promise<void> {
  const { name, namespace, values } = node;
  const [claim] = await getObjects(kube, [`persistentvolumeclaim/${claimName}`, `--namespace=${namespace}`]);
  if (valueAt(claim, ['status', 'phase']) !== 'Bound')
    refuse(
      `there is no volume ${namespace}/${claimName} to back up`,
      `List the claims: kubectl get pvc -n ${namespace}`,
    );
  terminal.stderr(`reading the volume ${claimName} in a separate pod\n`);
  const { containers = [], volumes: all = [], serviceAccountName } = node.statefulSet.spec?.template.spec ?? {};
  // A missing Secret, ConfigMap or claim for backups may be the reason why the node does not start.
  const isNeeded = (volume: { readonly name: string }): boolean => volume.name !== 'backup';
  const optional = all.filter(isNeeded).map(({ secret, configMap, ...volume }) => ({
    ...volume,
    secret: secret && { ...secret, optional: true },
    configMap: configMap && { ...configMap, optional: true },
  }));
  const volumes = [...optional, { name: 'data', persistentVolumeClaim: { claimName } }];
  const helper = {
    name: `${name}-backup`,
    namespace,
    values: withImage(values, image),
    spec: { ...(await besideUserOf(kube, namespace, claimName)), serviceAccountName, volumes },
    volumeMounts: containers.find((container) => container.name === 'node')?.volumeMounts?.filter(isNeeded),
    mayUseDrained: true,
    remedy:
      "Correct this, and run the command again. If the node's image does not work, choose another one with --image.",
  };
  await withHelperPod(terminal, kube, helper, body);
}

/** A backup needs only the paths of the configuration, so a node that crashes on an invalid setting can be saved too. */
async function usableConfig(kube: KubeApi, exec: readonly string[], values: NodeValues): Promise<string> {
  if (nodeConfigSchema.safeParse(nodeConfig(values)).success) return CONFIG;
  const { notify, observe, backup, logLevel } = DEFAULT_VALUES;
  const plain = nodeConfig({
    ...values,
    notify,
    observe,
    backup,
    logLevel,
    config: { genesisFile: '/config/genesis.json' },
  });
  await kube.run([...exec, '--', 'node', '-e', WRITE, SUBSTITUTE_CONFIG, JSON.stringify(plain)]);
  return SUBSTITUTE_CONFIG;
}

async function clusterStateOf(kube: KubeApi, node: NodeSpec): Promise<ClusterState> {
  const { name, namespace, values } = node;
  // A claim that was grown by hand, or under Helm, is larger than the setting says.
  const size = largerOf(values.storage.size, requestedSize(await ifPermitted(claimOf(kube, node))));
  return {
    name,
    namespace,
    values: { ...values, storage: { ...values.storage, size } },
    rbac: await rbacIn(kube, namespace),
    clusterUid: await clusterUid(kube),
  };
}

/** The roles of observers and clients, and their bindings to people. */
async function rbacIn(kube: KubeApi, namespace: string): Promise<ClusterState['rbac']> {
  const all = (await ifPermitted(getObjects(kube, ['roles,rolebindings', `--namespace=${namespace}`]))) ?? [];
  return all.filter((one) => {
    const role = (valueAt(one, ['roleRef', 'name']) as string | undefined) ?? one.metadata.name;
    return role.startsWith('kubectl-chain-') && one.metadata.labels?.['app.kubernetes.io/instance'] === undefined;
  });
}
