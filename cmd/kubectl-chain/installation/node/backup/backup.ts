import { closeSync, existsSync, fsyncSync, openSync, rmSync } from 'node:fs';
import { ChainError, isChainError } from '../../../../../src/errors/chain-error.ts';
import { describeBackup, HOLDS_KEYS } from '../../../../../src/files/backup-archive.ts';
import { renameDurably } from '../../../../../src/files/durable-file.ts';
import type { Pod } from '../../../../../src/kube/objects.ts';
import { KubeApi } from '../../../core/cluster/kube-api.ts';
import type { GlobalOptions } from '../../../core/output/options.ts';
import { ifPermitted } from '../../../core/terminal/api-status.ts';
import type { Terminal } from '../../../core/terminal/terminal.ts';
import { usageError } from '../../../core/terminal/usage-error.ts';
import { claimOf, largerOf, requestedSize } from '../claim.ts';
import { findNode, getObjects, installedNodes, type NodeChoice } from '../installed.ts';
import { backedUpSecrets } from '../objects/node-config.ts';
import { isOpenShift } from '../plan.ts';
import { refuse } from '../refuse.ts';
import { DEFAULT_VALUES, imageValues, valueAt, type NodeSpec } from '../values.ts';
import { withHelperPod } from './helper-pod.ts';
import { clusterUid, readPodBackup, type ClusterState } from './pod-backup.ts';

interface BackupOptions extends GlobalOptions, NodeChoice {
  readonly fromClaim?: string;
  readonly archive?: string;
  readonly image?: string;
}

/** The image has neither `ls` nor `cat`. */
const LIST = "console.log(fs.readdirSync('/backup').join('\\n'))";
const PRINT = 'fs.createReadStream(process.argv[1]).pipe(process.stdout)';

/** The file appears only when all of it has arrived and is verified. */
export async function backUp(terminal: Terminal, file: string, options: BackupOptions): Promise<void> {
  const { fromClaim } = options;
  if (fromClaim === undefined && (options.archive ?? options.image) !== undefined)
    throw usageError('--archive and --image need --from-claim');
  if (existsSync(file)) throw new ChainError('CLI_FILE', { file, reason: 'it exists, and is never overwritten' });
  const kube = new KubeApi(terminal, options);
  const partial = `${file}.${process.pid}.partial`;
  const fd = create(partial, file);
  try {
    if (fromClaim === undefined) await takeBackup(kube, await findNode(kube, options), fd);
    else await fetchScheduled(terminal, kube, fromClaim, options, fd);
    fsyncSync(fd);
    const { manifest } = await readPodBackup(partial);
    renameDurably(partial, file);
    terminal.stdout(`backed up ${describeBackup(manifest)} to ${file}\n`);
    terminal.stderr(`${HOLDS_KEYS}\n`);
  } finally {
    closeSync(fd);
    rmSync(partial, { force: true });
  }
}

function create(partial: string, file: string): number {
  try {
    return openSync(partial, 'wx', 0o600);
  } catch (cause) {
    throw new ChainError('CLI_FILE', { file, reason: (cause as Error).message }, { cause });
  }
}

async function takeBackup(kube: KubeApi, node: NodeSpec, stdout: number): Promise<void> {
  const { name, namespace, values } = node;
  // A claim that was grown by hand, or under Helm, is larger than the setting says.
  const claim = await ifPermitted(claimOf(kube, node));
  const size = largerOf(values.storage.size, requestedSize(claim));
  const state: ClusterState = {
    name,
    namespace,
    values: { ...values, storage: { ...values.storage, size } },
    rbac: await rbacIn(kube, namespace),
    clusterUid: await clusterUid(kube),
  };
  const exec = ['exec', `${name}-0`, `--namespace=${namespace}`, '--container=node', '--stdin', '--'];
  const includes = ['-', ...backedUpSecrets(values)].map((dir) => `--include=${dir}`);
  const command = ['chain-node', 'backup', '--config=/config/node.yaml', '--archive=-', ...includes];
  try {
    await kube.run([...exec, ...command], JSON.stringify(state), { stdout });
  } catch (error) {
    if (!isChainError(error, 'CLI_KUBECTL') || !error.payload.reason.includes("required option '--out")) throw error;
    refuse(
      `the image of the node ${name} is older than 0.3.0, and cannot write an archive`,
      'Run `kubectl chain node upgrade` first; until then, take snapshots of its volume.',
    );
  }
}

/** The roles of observers and clients, and their bindings to people. */
async function rbacIn(kube: KubeApi, namespace: string): Promise<ClusterState['rbac']> {
  const all = (await ifPermitted(getObjects(kube, ['roles,rolebindings', `--namespace=${namespace}`]))) ?? [];
  return all.filter((one) => {
    const role = (valueAt(one, ['roleRef', 'name']) as string | undefined) ?? one.metadata.name;
    return role.startsWith('kubectl-chain-') && one.metadata.labels?.['app.kubernetes.io/instance'] === undefined;
  });
}

/** Needs no node: the claim may be all that is left. */
async function fetchScheduled(
  terminal: Terminal,
  kube: KubeApi,
  claimName: string,
  { node, chainNamespace, archive, image }: BackupOptions,
  stdout: number,
): Promise<void> {
  const nodes = await installedNodes(kube, chainNamespace, node);
  const installed = nodes.find(({ values }) => values.backup.claim === claimName) ?? nodes[0];
  const namespace = installed?.namespace ?? chainNamespace ?? 'chain';
  await kube.run(['get', `persistentvolumeclaim/${claimName}`, `--namespace=${namespace}`]);
  const base = installed?.values ?? { ...DEFAULT_VALUES, assignedIds: await isOpenShift(kube) };
  const values = image === undefined ? base : { ...base, image: { ...base.image, ...imageValues(image) } };
  // A ReadWriteOnce volume can be shared only on the machine that has it.
  const nodeName = (await getObjects<Pod>(kube, ['pods', `--namespace=${namespace}`])).find(({ spec }) =>
    spec?.volumes?.some((volume) => volume.persistentVolumeClaim?.claimName === claimName),
  )?.spec?.nodeName;
  const spec = { nodeName, volumes: [{ name: 'backup', persistentVolumeClaim: { claimName } }] };
  const volumeMounts = [{ name: 'backup', mountPath: '/backup', readOnly: true }];
  const pod = { name: `${claimName}-fetch`, namespace, values, spec, volumeMounts };
  await withHelperPod(terminal, kube, pod, async (exec) => {
    const listed = Buffer.from(await kube.run([...exec, '--', 'node', '-e', LIST])).toString();
    const all = listed.split('\n').filter((name) => name.endsWith('.tar.gz'));
    const prefix = archive ?? (node === undefined ? '' : `${installed?.values.org ?? node}.`);
    const names = all.filter((name) => name.startsWith(prefix)).toSorted();
    if (new Set(names.map((name) => name.split('.', 2).join())).size !== 1)
      refuse(
        `the claim ${namespace}/${claimName} has ${names.length === 0 ? 'no such backup' : 'backups of several nodes'}`,
        `Choose with --node or --archive. It has: ${all.join(', ') || 'none'}.`,
      );
    await kube.run([...exec, '--', 'node', '-e', PRINT, `/backup/${names.at(-1)}`], undefined, { stdout });
  });
}
