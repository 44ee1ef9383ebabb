/** What the archive of a pod says about the objects of its namespace. */
import type { Readable } from 'node:stream';
import { readBackupArchive, type BackupManifest } from '../../../../../src/files/backup-archive.ts';
import { CLIENT_ROLE, clientRole } from '../../../core/cluster/client-access.ts';
import type { KubeApi } from '../../../core/cluster/kube-api.ts';
import { observerAccess } from '../../../../../src/review/cluster/observer-rbac.ts';
import { getObjects } from '../installed.ts';
import { fromFiles } from '../live-values.ts';
import { genesisOf, notifySecretOf, type KubeObject } from '../objects/parts.ts';
import { hookObjects } from '../objects/shared.ts';
import { withDefaults, type NodeSpec } from '../values.ts';

/** They are read into memory before their author is known. */
const SETTINGS_BYTES_MAX = 64 * 2 ** 20;

/** What `node backup` adds to an archive. A scheduled backup has only the files that the pod mounts. */
export interface ClusterState extends NodeSpec {
  readonly rbac: readonly KubeObject[];
  readonly clusterUid?: string | undefined;
}

/** Undefined for a user who may not read it. */
export async function clusterUid(kube: KubeApi): Promise<string | undefined> {
  return (await getObjects(kube, ['namespace/kube-system']).catch(() => []))[0]?.metadata.uid;
}

export interface PodBackup {
  readonly manifest: BackupManifest;
  /** All entries but the data. */
  readonly files: ReadonlyMap<string, Buffer>;
  /** The size of the data, unpacked. */
  readonly dataBytes: number;
}

/** Verifies every hash. Throws BACKUP_DAMAGED. */
export async function readPodBackup(file: string, input: Readable): Promise<PodBackup> {
  const files = new Map<string, Buffer>();
  let [dataBytes, otherBytes] = [0, 0];
  const manifest = await readBackupArchive(file, input, async (name, content, bytes) => {
    if (name.startsWith('data/')) dataBytes += bytes;
    else otherBytes += bytes;
    if (otherBytes > SETTINGS_BYTES_MAX) throw new Error('its keys and settings are larger than those of any pod');
    const chunks: Buffer[] = [];
    for await (const chunk of content) if (!name.startsWith('data/')) chunks.push(chunk);
    files.set(name, Buffer.concat(chunks));
  });
  return { manifest, files, dataBytes };
}

function mounted({ files }: Pick<PodBackup, 'files'>, mount: string, encoding: BufferEncoding): Record<string, string> {
  const prefix = `include/${mount}/`;
  const inside = [...files].filter(([name]) => name.startsWith(prefix));
  return Object.fromEntries(inside.map(([name, content]) => [name.slice(prefix.length), content.toString(encoding)]));
}

const isClientBinding = ({ kind, metadata }: KubeObject): boolean =>
  kind === 'RoleBinding' && metadata.name === CLIENT_ROLE;

/**
 * Whether the restored chain must say who may reach the pod. A scheduled backup does not know. And a node with peers catches up with the members of
 * today, so the binding in its backup may name a leaver.
 */
export function needsUsersOfChain(backup: PodBackup): boolean {
  if (!backup.files.has('include/stdin')) return true;
  const { values, rbac } = clusterStateIn(backup) as ClusterState;
  // Users are mapped for a cluster, and a node that joined later may have none.
  const hasPeers = backup.manifest.validators > 1 && withDefaults(values).replicas === 1;
  return hasPeers && values.cluster.name !== '' && rbac.some(isClientBinding);
}

/** Undefined for the backup of a host. */
export function clusterStateIn(backup: Pick<PodBackup, 'files'>): ClusterState | undefined {
  const added = backup.files.get('include/stdin');
  if (added !== undefined) return JSON.parse(added.toString()) as ClusterState;
  const { name, namespace } = mounted(backup, 'pod', 'utf8');
  if (name === undefined || namespace === undefined) return undefined;
  const data = mounted(backup, 'config', 'utf8');
  const values = withDefaults({ ...(JSON.parse(data['values.json'] ?? '{}') as object), ...fromFiles({ data }) });
  const { clusters = [] } = genesisOf(values);
  const rbac = [
    ...clusters.flatMap((record) => (record.name === values.cluster.name ? observerAccess(record, false) : [])),
    // Only the restored chain knows whom to bind to it.
    clientRole(namespace),
  ] as KubeObject[];
  return { name: name.replace(/-\d$/, ''), namespace, values, rbac };
}

/** What the node needs in its namespace, and its values do not generate. */
export function namespaceObjects(backup: PodBackup, node: NodeSpec): readonly KubeObject[] {
  const { namespace, values } = node;
  const path = backup.files.get('hook-path')?.toString();
  const names = { secret: values.keysSecret, notify: notifySecretOf(node), observe: values.observe.secret };
  const secrets = Object.entries(names).flatMap(([mount, name]) => {
    const data = mounted(backup, mount, 'base64');
    const isSaved = name !== '' && Object.keys(data).length > 0;
    return isSaved ? [{ apiVersion: 'v1', kind: 'Secret', metadata: { name, namespace }, data }] : [];
  });
  const rbac = (clusterStateIn(backup)?.rbac ?? []).filter(
    (one) => !(isClientBinding(one) && needsUsersOfChain(backup)),
  );
  return [
    ...(path === undefined || values.cluster.hook === '' ? [] : hookObjects(namespace, values.cluster.hook, path)),
    ...secrets,
    ...rbac.filter(({ kind, metadata }) => /^Role(Binding)?$/.test(kind) && metadata.namespace === namespace),
  ];
}
