/** Reads the files of the receivers as the node will, but from their Secrets. */
import { posix } from 'node:path';
import { anyOf } from '../../../../../src/codec/english.ts';
import { nodeConfigSchema } from '../../../../../src/config/config.ts';
import { addressOf, type Receiver } from '../../../../../src/config/receiver.ts';
import { isChainError } from '../../../../../src/errors/chain-error.ts';
import { decodeText } from '../../../../../src/files/text.ts';
import type { Secret } from '../../../../../src/kube/objects.ts';
import type { KubeApi } from '../../../core/cluster/kube-api.ts';
import { ifPermitted } from '../../../../../src/review/cluster/api-status.ts';
import { getObjects } from '../installed.ts';
import { nodeConfig } from '../objects/node-config.ts';
import { statefulSet } from '../objects/stateful-set.ts';
import { refuse } from '../refuse.ts';
import { valueAt, type NodeSpec, type NodeValues } from '../values.ts';

const ADD_IT =
  'Nothing was changed. Add the receiver with --receiver NAME=FILE. Or put the file into a Secret, set notify.secret=NAME, and refer to the file as /notify/KEY.';

/** Empty if the settings are invalid. */
export const receiversOf = (values: NodeValues): readonly Receiver[] =>
  nodeConfigSchema.shape.notify.safeParse(valueAt(nodeConfig(values), ['notify'])).data ?? [];

/**
 * Undefined if only the pod can know. `pending` is the Secret of the receivers as the command is about to write it. Throws CLI_NODE, which never shows
 * an address.
 */
export async function addressInPod(
  kube: KubeApi,
  node: NodeSpec,
  receiver: Receiver,
  pending?: Secret,
): Promise<ReturnType<typeof addressOf> | undefined> {
  const files = new Map<string, Buffer | undefined>();
  for (const file of [receiver.urlFile, receiver.caFile])
    if (file !== undefined) files.set(file, await mountedFile(kube, node, posix.resolve('/config', file), pending));
  if ([...files.values()].includes(undefined)) return undefined;
  try {
    return addressOf(receiver, (_what, file) => decodeText(files.get(file) ?? Buffer.of()));
  } catch (error) {
    const problem = isChainError(error, 'NODE_RECEIVER_UNUSABLE')
      ? `${error.payload.file}: ${error.payload.problem}`
      : `${anyOf(files.keys())}: ${(error as Error).message}`;
    return refuse(`the node cannot use the file ${problem}`, 'Nothing was changed. Correct the file in its Secret.');
  }
}

/** Undefined if only the pod can know: the file is on another kind of volume, or the user may not read Secrets. */
async function mountedFile(kube: KubeApi, node: NodeSpec, path: string, pending?: Secret): Promise<Buffer | undefined> {
  const { containers = [], volumes = [] } = statefulSet(node).spec?.template.spec ?? {};
  const mount = containers[0]?.volumeMounts
    ?.filter(({ mountPath }) => `${path}/`.startsWith(posix.join(mountPath, '/')))
    .toSorted((a, b) => b.mountPath.length - a.mountPath.length)[0];
  // The image has the authorities of the system.
  if (mount === undefined && path.startsWith('/etc/ssl/')) return undefined;
  if (mount === undefined || mount.name === 'config') refuse(`the pod has no file ${path}`, ADD_IT);
  const { secretName, items } = volumes.find(({ name }) => name === mount.name)?.secret ?? {};
  if (secretName === undefined || items !== undefined || mount.subPath !== undefined) return undefined;
  const target = [`secret/${secretName}`, `--namespace=${node.namespace}`];
  const found = pending?.metadata.name === secretName ? [pending] : await ifPermitted(getObjects<Secret>(kube, target));
  if (found === undefined) return undefined;
  const secret =
    found[0] ??
    refuse(`the Secret ${node.namespace}/${secretName} does not exist, so the pod has no file ${path}`, ADD_IT);
  const data = new Map(Object.entries(secret.data ?? {}));
  const key = posix.relative(mount.mountPath, path);
  const content =
    data.get(key) ??
    refuse(
      `the Secret ${node.namespace}/${secretName} has no key ${key}, so the pod has no file ${path}`,
      `Nothing was changed. Its keys are: ${[...data.keys()].join(', ') || 'none'}.`,
    );
  return Buffer.from(content, 'base64');
}
