/** The flags of `node set` that add, change or remove one receiver, and leave the others alone. A URL is a secret, so it goes from a file into a Secret. */
import { posix } from 'node:path';
import { allOf } from '../../../../../src/codec/english.ts';
import {
  chatServiceAt,
  formatProblem,
  FORMATS,
  isChatFormat,
  type Format,
} from '../../../../../src/config/chat-services.ts';
import { isSafeAddress, receiverName, type Receiver } from '../../../../../src/config/receiver.ts';
import { ChainError } from '../../../../../src/errors/chain-error.ts';
import { firstLineOf } from '../../../../../src/files/text.ts';
import type { KubeApi } from '../../../core/cluster/kube-api.ts';
import { readText } from '../../../core/terminal/files.ts';
import { usageError } from '../../../../../src/errors/usage-error.ts';
import { helmCommand } from '../describe.ts';
import { getObjects, type InstalledNode } from '../installed.ts';
import { mergePatch } from '../merge.ts';
import { notifySecretOf, type KubeObject } from '../objects/parts.ts';
import type { Write } from '../plan.ts';
import { refuse } from '../refuse.ts';
import { audienceEdit, withAudience, type AudienceEdit, type AudienceFlags } from './audience-flags.ts';
import { patched, valueAt, type NodeValues } from '../values.ts';

export interface ReceiverFlags extends AudienceFlags {
  readonly receiver?: readonly string[];
  readonly format?: string;
  readonly heartbeatFile?: string;
  readonly removeReceiver?: readonly string[];
}

export interface ReceiverEdits {
  /** By name. `format` is that of the flag. */
  readonly added: ReadonlyMap<string, { readonly url: string; readonly format: Format | undefined }>;
  readonly removed: readonly string[];
  /** Of all receivers that --receiver names, with or without a file. */
  readonly audience: ReadonlyMap<string, AudienceEdit>;
}

/** Throws CLI_USAGE, CLI_FILE; neither shows the URL. */
export function urlIn(flag: string, file: string): string {
  if (/^https?:\/\//i.test(file))
    throw usageError(`${flag}: the URL is a secret, so put it in a file and give the name of that file`);
  const url = firstLineOf(readText(file)).trim();
  if (isSafeAddress(url)) return url;
  throw new ChainError('CLI_FILE', { file, reason: 'its first line must be the https:// URL of the receiver' });
}

/** The receivers that the flags add or change. */
export const namesInFlags = ({ receiver = [], heartbeatFile }: ReceiverFlags): readonly string[] => [
  ...receiver.map((word) => word.split('=', 1)[0] ?? ''),
  ...(heartbeatFile === undefined ? [] : ['heartbeat']),
];

/** Undefined without any of the flags. Throws CLI_USAGE, CLI_FILE. */
export function receiverEdits(flags: ReceiverFlags): ReceiverEdits | undefined {
  const { receiver = [], heartbeatFile, removeReceiver: removed = [] } = flags;
  const format = FORMATS.find((one) => one === flags.format);
  if (flags.format !== undefined && receiver.length === 0) throw usageError('--format needs --receiver NAME=FILE');
  if (flags.format !== format) throw usageError(`--format ${flags.format}: must be one of ${FORMATS.join(', ')}`);
  const edit = audienceEdit(flags);
  if (edit !== undefined && receiver.length === 0)
    throw usageError(
      '--only-namespaces, --only-teams, --only-events and --chat-name need --receiver NAME, or NAME=FILE for a new one',
    );
  // A receiver that exists keeps its URL.
  const withFile = receiver.filter(
    (word) => edit === undefined || format !== undefined || !/^\w[-.\w]{0,62}$/.test(word),
  );
  const added = new Map(
    withFile.map((word) => {
      const [, name, file = ''] = /^(\w[-.\w]{0,62})=(.+)$/s.exec(word) ?? [];
      if (name === undefined)
        throw usageError('--receiver: must be NAME=FILE, such as chat=chat.url, where the file contains the URL');
      const url = urlIn('--receiver', file);
      const problem = formatProblem(url, format);
      if (problem !== undefined) throw usageError(`--receiver ${name}: ${problem}; leave out --format`);
      return [name, { url, format }];
    }),
  );
  if (heartbeatFile !== undefined)
    added.set('heartbeat', { url: urlIn('--heartbeat-file', heartbeatFile), format: 'heartbeat' });
  const names = [...namesInFlags(flags), ...removed];
  const twice = names.find((name, index) => names.indexOf(name) !== index);
  if (twice !== undefined) throw usageError(`the receiver ${twice} is given twice`);
  const audience = new Map(edit && namesInFlags({ receiver }).map((name) => [name, edit]));
  return names.length === 0 ? undefined : { added, removed, audience };
}

const pathOf = (name: string): string => posix.join('/notify', name);

/** With a new URL, a receiver follows the chat to which that belongs. One that was not a chat keeps its format. */
const formatAfter = (before: Format | undefined, url: string): Format | undefined =>
  before === undefined || isChatFormat(before) ? (chatServiceAt(url)?.format ?? before) : before;

/** Throws CLI_NODE. */
export function withReceivers(values: NodeValues, { added, removed, audience }: ReceiverEdits): NodeValues {
  const present = values.notify.receivers as readonly Partial<Receiver>[];
  const names = present.map(({ urlFile }, index) => receiverName({ urlFile }, index));
  for (const name of [...removed, ...audience.keys()].filter((one) => !added.has(one)))
    if (!names.includes(name))
      refuse(`there is no receiver ${name}`, `Nothing was changed. The receivers are: ${names.join(', ') || 'none'}.`);
  const edited = (name: string, { url: _url, everyMs, ...before }: Partial<Receiver>): object => {
    const { url = '', format = formatAfter(before.format, url) } = added.get(name) ?? {};
    const period = format === 'heartbeat' && everyMs !== undefined && { everyMs };
    const receiver = { ...before, urlFile: pathOf(name), ...(format !== undefined && { format }), ...period };
    return withAudience(name, receiver, audience.get(name));
  };
  const receivers = [
    ...present.flatMap((receiver, index) => {
      const name = names[index] ?? '';
      if (removed.includes(name)) return [];
      return [added.has(name) ? edited(name, receiver) : withAudience(name, receiver, audience.get(name))];
    }),
    ...[...added.keys()]
      .filter((name) => !names.includes(name))
      .map((name) => edited(name, { format: name === 'heartbeat' ? 'heartbeat' : 'text' })),
  ];
  return patched(values, { notify: { receivers } });
}

/** The write that stores the new URLs, and deletes those of removed receivers from the node's own Secret. Throws CLI_NODE. */
export async function secretWrite(
  kube: KubeApi,
  node: InstalledNode,
  values: NodeValues,
  { added, removed }: ReceiverEdits,
): Promise<Write | undefined> {
  const { namespace } = node;
  const name = notifySecretOf({ ...node, values });
  const keys = allOf(added.keys());
  if (node.isHelmManaged && added.size > 0)
    refuse(
      `Helm manages the node ${node.name}, and its next upgrade would undo this change`,
      `Store the URL under the key ${keys} in the Secret ${namespace}/${name}, which you may have to create. If the receiver is new, add it to the values of the release:\n  ${helmCommand(node, values)}`,
    );
  if (name === '' && added.size > 0)
    refuse(
      "the pod mounts a custom volume in place of the Secret that holds the receivers' URLs",
      'Nothing was changed. Put the URL in a file on that volume, and list the file in notify.receivers.',
    );
  const isOwn = name === `${node.name}-notify` && !node.isHelmManaged;
  const unused = removed.filter((key) => isOwn && !JSON.stringify(values).includes(`"${pathOf(key)}"`));
  if (added.size + unused.length === 0) return undefined;
  const [before] = await getObjects(kube, [`secret/${name}`, `--namespace=${namespace}`]);
  const changes = [
    ...[...added].map(([key, { url }]) => [key, Buffer.from(url).toString('base64')] as const),
    ...unused.map((key) => [key, undefined] as const),
  ].filter(([key, value]) => valueAt(before, ['data', key]) !== value);
  if (changes.length === 0) return undefined;
  const data = Object.fromEntries(changes.map(([key, value]) => [key, value ?? null]));
  const empty = { apiVersion: 'v1', kind: 'Secret', metadata: { name, namespace } };
  return { before, after: mergePatch(before ?? empty, { data }) as KubeObject };
}
