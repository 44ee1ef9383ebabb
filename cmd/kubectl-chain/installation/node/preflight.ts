/** Finds mistakes while the old pod still runs: a rollback costs an outage of the node. */
import { randomBytes } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { isHeld } from '../../core/installed-gate/writes.ts';
import { tell } from '../../core/terminal/tell.ts';
import { textAt } from '../../../../src/change/json.ts';
import { nodeConfigSchema } from '../../../../src/config/config.ts';
import { isChainError } from '../../../../src/errors/chain-error.ts';
import { encrypterFor } from '../../../../src/files/backup-encryption.ts';
import type { Pod, Secret } from '../../../../src/kube/objects.ts';
import type { KubeApi } from '../../core/cluster/kube-api.ts';
import { ifPermitted } from '../../../../src/review/cluster/api-status.ts';
import { pollUntil } from '../../core/terminal/poll.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { ACCEPT_CLEAR_UPLOAD, ENCRYPT_UPLOAD, uploadsInClearUnasked } from '../production/clear-upload.ts';
import { getObjects } from './installed.ts';
import { nodeConfig } from './objects/node-config.ts';
import { hasPage, PAGE_KEY_FILE, pageName } from './objects/page.ts';
import { containerSettings, imageOf, podSettings, when } from './objects/parts.ts';
import { addressInPod, receiversOf } from './receivers/pod-files.ts';
import { refuse } from './refuse.ts';
import { failureOf, lastWarning } from './rollout.ts';
import type { NodeSpec, NodeValues } from './values.ts';

const PROBE_RESOURCES = { requests: { cpu: '20m', memory: '64Mi' }, limits: { memory: '256Mi' } };

/** `pending` is a Secret that the command is about to write. Throws CLI_NODE. */
export async function checkSettings(
  kube: KubeApi,
  node: NodeSpec,
  before: NodeValues,
  pending?: Secret,
): Promise<void> {
  const { namespace, values } = node;
  const { data: config, error: invalid } = nodeConfigSchema.safeParse(nodeConfig(values));
  const [issue] = invalid?.issues ?? [];
  if (issue !== undefined)
    refuse(
      `these settings would produce an invalid node.yaml: ${[issue.path.join('.'), issue.message].filter(Boolean).join(': ')}`,
      'Nothing was changed. docs/reference/node-config.md describes the file.',
    );
  const { notify, observe, broker } = values;
  for (const name of [notify.secret, observe.secret, ...when(broker.enabled, broker.secret, broker.tlsSecret)].filter(
    Boolean,
  )) {
    if (name !== pending?.metadata.name && (await isMissing(kube, namespace, 'secrets', name)))
      refuse(
        `the Secret ${namespace}/${name} does not exist`,
        `Nothing was changed. Create it first: kubectl create secret generic ${name} -n ${namespace} --from-file FILE`,
      );
  }
  if (hasPage(node) && !values.shared && (await isMissing(kube, namespace, 'secrets', pageName(node))))
    refuse(
      `the Secret ${namespace}/${pageName(node)} does not exist, and with shared=false it is not created for you`,
      `Nothing was changed. Create it first:\n  openssl genpkey -algorithm ed25519 -out ${PAGE_KEY_FILE}\n  kubectl create secret generic ${pageName(node)} -n ${namespace} --from-file ${PAGE_KEY_FILE}`,
    );
  // A broken receiver stops nothing, so it must not stand in the way of another change.
  const unchanged = notify.secret === before.notify.secret ? receiversOf(before) : [];
  for (const receiver of config?.notify ?? [])
    if (!unchanged.some((one) => isDeepStrictEqual(one, receiver))) await addressInPod(kube, node, receiver, pending);
  const { priorityClassName: priority } = values;
  if (
    priority !== '' &&
    priority !== before.priorityClassName &&
    (await ifPermitted(getObjects(kube, [`priorityclass/${priority}`])))?.length === 0
  )
    refuse(
      `the PriorityClass ${priority} does not exist`,
      'Nothing was changed. List them: kubectl get priorityclasses',
    );
  encrypterFor(values.backup.recipients);
  if (!isDeepStrictEqual(values.backup.upload, before.backup.upload)) await checkUpload(kube, node);
  const { serviceAccount: account } = values.backup.upload;
  if (account !== before.backup.upload.serviceAccount && (await isMissing(kube, namespace, 'serviceaccounts', account)))
    refuse(
      `the ServiceAccount ${namespace}/${account} does not exist`,
      `Nothing was changed. Create it first: kubectl create serviceaccount ${account} -n ${namespace}`,
    );
  const { claim } = values.backup;
  if (
    claim !== '' &&
    claim !== before.backup.claim &&
    (await isMissing(kube, namespace, 'persistentvolumeclaims', claim))
  )
    refuse(
      `the PersistentVolumeClaim ${namespace}/${claim} does not exist`,
      'Nothing was changed. Create it first: see "On a schedule" in docs/operate/backup.md.',
    );
  refuseNewClearUpload(values, before);
}

/** A node that already uploads in clear text may go on, to the same place, because it would otherwise lose its backups. Throws CLI_NODE. */
export function refuseNewClearUpload(values: NodeValues, before: NodeValues): void {
  const isAsBefore = uploadsInClearUnasked(before) && before.backup.upload.to === values.backup.upload.to;
  if (uploadsInClearUnasked(values) && !isAsBefore)
    refuse(
      "backups would be uploaded unencrypted, and they hold the node's private keys",
      `Nothing was changed. Create a key with \`age-keygen -o backup.key\`, and set its public half: ${ENCRYPT_UPLOAD}\nTo upload in clear text anyway, set ${ACCEPT_CLEAR_UPLOAD}`,
    );
}

export const uploadSecretCommand = ({ namespace, values }: NodeSpec): string =>
  `kubectl create secret generic ${values.backup.upload.secret || 'rclone'} -n ${namespace} --from-file rclone.conf`;

/** The trial would find these mistakes too, but only after the node has restarted. */
async function checkUpload(kube: KubeApi, node: NodeSpec): Promise<void> {
  const { namespace, values } = node;
  const { to, secret, env } = values.backup.upload;
  // A target that begins with a colon describes its remote itself.
  const [remote = ''] = to.split(/[:,]/);
  const isDescribed = remote === '' || env.some(({ name }) => name === `RCLONE_CONFIG_${remote.toUpperCase()}_TYPE`);
  // The Secret may then have only a CA certificate.
  if (to === '' || (isDescribed && (secret === '' || !(await isMissing(kube, namespace, 'secrets', secret))))) return;
  const remedy = `Nothing was changed. Set backup.upload.secret to the name of a Secret like this: ${uploadSecretCommand(node)}`;
  if (secret === '') refuse(`no Secret with an rclone configuration is set for the remote ${remote}`, remedy);
  const read = kube.get(`/api/v1/namespaces/${namespace}/secrets/${encodeURIComponent(secret)}`);
  const text = await ifPermitted(
    read.then((found) => Buffer.from(textAt(found, 'data', 'rclone.conf'), 'base64').toString()),
  );
  if (text === '') refuse(`there is no Secret ${namespace}/${secret} with the key rclone.conf`, remedy);
  if (text?.includes(`[${remote}]`) === false)
    refuse(
      `rclone.conf in the Secret ${namespace}/${secret} has no section [${remote}]`,
      'Nothing was changed. Correct backup.upload.to, or the Secret.',
    );
}

/** False for a user who may not know. */
export async function isMissing(kube: KubeApi, namespace: string, resource: string, name: string): Promise<boolean> {
  const read = kube.get(`/api/v1/namespaces/${namespace}/${resource}/${encodeURIComponent(name)}`);
  return (await ifPermitted(read.then((object) => object === undefined))) ?? false;
}

/** Runs the image once, in a pod of its own. Throws CLI_NODE. */
export async function testImage(terminal: Terminal, kube: KubeApi, node: NodeSpec, timeoutMs: number): Promise<void> {
  const { namespace, values } = node;
  const image = imageOf(values);
  const metadata = { name: `image-test-${randomBytes(4).toString('hex')}`, namespace };
  const spec = {
    ...podSettings(values),
    // The account may have pull secrets.
    serviceAccountName: node.name,
    automountServiceAccountToken: false,
    restartPolicy: 'Never',
    containers: [{ name: 'test', args: ['--version'], ...containerSettings(values, PROBE_RESOURCES) }],
  };
  const manifest = JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata, spec });
  const create = ['create', '--filename=-'];
  const skip = (reason: string): void => tell(terminal, `note: the image is not tested first: ${reason}`);
  try {
    if (await isHeld(kube, { args: create, stdin: manifest }))
      return skip('creating a pod in this namespace needs votes');
    await kube.run(create, manifest);
  } catch (error) {
    if (!isChainError(error, 'CLI_KUBECTL')) throw error;
    return skip(error.payload.reason);
  }
  tell(terminal, `testing the image ${image}`);
  const target = [`pod/${metadata.name}`, `--namespace=${namespace}`];
  const remedy =
    'Nothing was changed. Check the name, and load the image into the cluster or push it to your registry (docs/install/packages.md).';
  try {
    const hasRun = await pollUntil(terminal, timeoutMs, async () => {
      const [pod] = await getObjects<Pod>(kube, target);
      const failure = failureOf(pod);
      if (failure !== undefined) refuse(`the cluster cannot run the image ${image}: ${failure}`, remedy);
      // An injected sidecar may keep the pod running.
      return pod?.status?.containerStatuses?.find(({ name }) => name === 'test')?.state?.terminated?.exitCode === 0;
    });
    if (!hasRun)
      refuse(`the image ${image} did not run within ${timeoutMs / 1000} s${await lastWarning(kube, metadata)}`, remedy);
  } finally {
    await kube.attempt(['delete', ...target, '--now', '--wait=false']);
  }
}
