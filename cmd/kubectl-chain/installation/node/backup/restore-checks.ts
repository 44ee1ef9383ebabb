/** Everything that can refuse a restore before it changes the cluster. The node checks the database itself, before it replaces any data. */
import { fileLastSeen, memoryLastSeen } from '../../../../../src/client/last-seen.ts';
import { canonicalText, utf8Encode } from '../../../../../src/codec/index.ts';
import { nativeBackend } from '../../../../../src/crypto/index.ts';
import { ChainError, isChainError } from '../../../../../src/errors/chain-error.ts';
import { requireBackupOf, type BackupManifest } from '../../../../../src/files/backup-archive.ts';
import { openGenesis } from '../../../../../src/ledger/index.ts';
import type { Hash } from '../../../../../src/types/brand.ts';
import { openSession, type Session } from '../../../core/chain/session.ts';
import type { KubeApi } from '../../../core/cluster/kube-api.ts';
import { webhookConfigurations } from '../../../../../src/review/cluster/configurations.ts';
import type { GlobalOptions } from '../../../core/output/options.ts';
import { homeFolder, lastSeenFile } from '../../../core/terminal/home.ts';
import type { Terminal } from '../../../core/terminal/terminal.ts';
import { getObjects, installedNodes, type InstalledNode, type NodeChoice } from '../installed.ts';
import { nodeObjects } from '../objects/all.ts';
import { genesisOf, type KubeObject } from '../objects/parts.ts';
import { statefulSet } from '../objects/stateful-set.ts';
import { titleOf } from '../plan.ts';
import { refuse } from '../refuse.ts';
import { withDefaults, type NodeSpec } from '../values.ts';
import { clusterStateIn, clusterUid, type PodBackup } from './pod-backup.ts';
import { warn } from '../../../core/terminal/tell.ts';

export interface RestoreOptions extends GlobalOptions, NodeChoice {
  readonly acceptDataLoss?: string;
  readonly identity?: string;
  readonly signer?: string;
  readonly through?: string;
  readonly set?: readonly string[];
  readonly newCluster?: boolean;
  readonly dryRun?: boolean;
  readonly yes?: boolean;
}

const unsafe = (reason: string): ChainError => new ChainError('BACKUP_UNSAFE', { reason });

export const chainOf = ({ values }: NodeSpec): string =>
  values.genesis === '' ? '(none)' : openGenesis(utf8Encode(values.genesis), nativeBackend.sha256).hash;

export const isInstalled = (node: NodeSpec): node is InstalledNode => 'statefulSet' in node;

/** The installed node with its present settings, or else that of the backup. Never a second pod with the same keys. */
export async function targetOf(kube: KubeApi, file: string, backup: PodBackup, choice: NodeChoice): Promise<NodeSpec> {
  const { manifest } = backup;
  const saved = clusterStateIn(backup);
  const nodes = await installedNodes(kube);
  const ofChain = nodes.filter((one) => chainOf(one) === manifest.chain);
  const own = ofChain.find(({ values }) => values.org === manifest.org) ?? saved;
  if (own === undefined)
    refuse(`${file} is the backup of a node on a host`, 'Restore it there, with `chain-node restore --from FILE`.');
  const { node: name = own.name, chainNamespace: namespace = own.namespace } = choice;
  const [installed] = await installedNodes(kube, namespace, name);
  if (installed !== undefined)
    requireBackupOf(file, manifest, { org: installed.values.org, chain: chainOf(installed) });
  const [found, expected] = [`node ${own.namespace}/${own.name}`, `${namespace}/${name}`];
  if (name !== own.name || namespace !== own.namespace)
    throw new ChainError('BACKUP_FOREIGN', { file, found, expected });
  const neighbour = nodes.find((one) => one.namespace === namespace && one.values.genesis !== '');
  if (installed === undefined && neighbour !== undefined)
    requireBackupOf(file, manifest, { org: manifest.org, chain: chainOf(neighbour) });
  const joined = ofChain.find(({ values }) => values.org !== manifest.org);
  if (manifest.validators === 1 && joined !== undefined)
    throw unsafe(
      `${joined.values.org} has joined since the backup was taken, so the restored node would make decisions without it`,
    );
  return installed ?? { name, namespace, values: withDefaults(own.values) };
}

/** In another cluster than its own, the node may be the second with its keys. */
export async function checkCluster(kube: KubeApi, file: string, backup: PodBackup): Promise<void> {
  const [saved, present] = [clusterStateIn(backup)?.clusterUid, await clusterUid(kube)];
  if (saved !== undefined && present !== undefined ? saved === present : await mayBeCalledHere(kube, backup)) return;
  refuse(
    `${file} seems to be the backup of a node in another cluster, and two nodes with the same keys could sign conflicting blocks`,
    'Nothing was changed. Check --context. If the old node is permanently gone, add --new-cluster.',
  );
}

/** False if the node served a webhook, and no webhook configuration of this cluster has its path. */
async function mayBeCalledHere(kube: KubeApi, { files }: PodBackup): Promise<boolean> {
  const path = files.get('hook-path')?.toString().trim();
  const configurations = await webhookConfigurations(kube).catch(() => undefined);
  return path === undefined || configurations === undefined || canonicalText(configurations).includes(path);
}

/** Undefined if this machine trusts no chain. The caller closes its reader. */
export const trustedSession = (terminal: Terminal, options: GlobalOptions): Promise<Session | undefined> =>
  openSession(terminal, options, memoryLastSeen()).catch((error: unknown) => {
    if (isChainError(error, 'CLIENT_NO_TRUST')) return undefined;
    throw error;
  });

/** Asks the nodes that still run, if this machine trusts a chain. `isWhole`: the restore stops all replicas itself. */
export async function checkRunningNodes(
  terminal: Terminal,
  manifest: BackupManifest,
  target: NodeSpec,
  options: RestoreOptions,
  isWhole: boolean,
): Promise<void> {
  const session = await trustedSession(terminal, options);
  if (session === undefined) return;
  const { reader, published } = session;
  try {
    const known = published.endpoints(genesisOf(target.values).validators?.map(({ apiUrl }) => apiUrl) ?? []);
    if (manifest.validators === 1 && published.endpoints([]).length > 0 && known.length > 1)
      throw unsafe(
        `the backup was taken when the chain had only one node, but this machine knows of ${known.join(', ')}`,
      );
    const answering = (await reader.statuses()).filter(({ status }) => status !== null);
    for (const { endpoint, status } of answering) {
      const isOwn = status?.['org'] === manifest.org;
      if (isOwn && !isInstalled(target)) throw unsafe(`the node ${manifest.org} still runs at ${endpoint}`);
      if (!isOwn && (manifest.validators === 1 || isWhole))
        throw unsafe(
          `the node at ${endpoint} has joined since the backup was taken, so the restored node would make decisions without it`,
        );
    }
    const newest = Math.max(...answering.map(({ status }) => Number(status?.['height'] ?? 0)));
    if (isWhole && newest > manifest.height)
      warn(
        terminal,
        `a replica is still running and has reached block ${newest}, but this backup ends at block ${manifest.height}. To keep the later records, run \`kubectl chain node backup FILE\` now, and restore that file`,
      );
    if (options.through !== undefined && answering.length > 0 && (await reader.freshness()).isFresh)
      throw unsafe(
        'a quorum of nodes is running, and the restored node must get the height from them, so leave out --through',
      );
  } finally {
    reader.close();
  }
}

/** What the restore gives up, as a sentence; undefined if peers have every block. Throws BACKUP_DATA_LOSS unless that is accepted. */
export function acceptedLoss(
  terminal: Terminal,
  manifest: BackupManifest,
  options: RestoreOptions,
): string | undefined {
  const { height, timeMs, validators, chain } = manifest;
  if (validators > 1 && options.through === undefined) return undefined;
  const lastSeen = fileLastSeen(lastSeenFile(homeFolder(terminal.env), chain as Hash), () => undefined).get();
  const seen = lastSeen !== null && lastSeen.height > height ? `; this machine has seen height ${lastSeen.height}` : '';
  if (options.acceptDataLoss === undefined)
    throw new ChainError('BACKUP_DATA_LOSS', { height, time: new Date(timeMs).toISOString(), seen });
  return `All blocks after height ${options.through ?? height} will be lost${seen}. If any other node still has one of them, such as a node that joined later, the log will fork.`;
}

/** Without one of its volumes, the pod would wait for ever. */
export async function checkVolumes(kube: KubeApi, node: NodeSpec, restored: readonly KubeObject[]): Promise<void> {
  const coming = [...nodeObjects(node), ...restored].map(titleOf);
  const needed = (statefulSet(node).spec?.template.spec?.volumes ?? []).flatMap(
    ({ secret, configMap, persistentVolumeClaim: claim }) => [
      ...(secret && secret.optional !== true ? [`secret/${secret.secretName}`] : []),
      ...(configMap && configMap.optional !== true ? [`configmap/${configMap.name}`] : []),
      ...(claim ? [`persistentvolumeclaim/${claim.claimName}`] : []),
    ],
  );
  for (const title of needed)
    if (!coming.includes(title) && (await getObjects(kube, [title, `--namespace=${node.namespace}`])).length === 0)
      refuse(
        `the node mounts ${title}, which is neither in the namespace ${node.namespace} nor in the backup`,
        'Nothing was changed. Create it, or turn off the setting that needs it, for example with --set backup.claim=null.',
      );
}
