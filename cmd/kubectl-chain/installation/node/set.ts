/** `node set` and `node upgrade`. */
import { isDeepStrictEqual } from 'node:util';
import { parse } from 'yaml';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import { KubeApi } from '../../core/cluster/kube-api.ts';
import type { GlobalOptions } from '../../core/output/options.ts';
import { documentsOf, readInput } from '../../core/terminal/files.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import { refuseDuringRestore } from './backup/restore-mark.ts';
import { changeNode, timeoutOf, type ChangeOptions } from './change.ts';
import { bytesIn, checkSizeFlag } from './claim.ts';
import { findNode, type InstalledNode, type NodeChoice } from './installed.ts';
import { isMap } from './merge.ts';
import { hasPage } from './objects/page.ts';
import { checkedPageUrl, introducePage, PAGE_REMOVED_NOTE, untilPageReady, withNodesCa } from './page.ts';
import {
  receiverEdits,
  secretWrite,
  withReceivers,
  type ReceiverEdits,
  type ReceiverFlags,
} from './receivers/flags.ts';
import { refreshFiles } from './receivers/refresh.ts';
import { refuse } from './refuse.ts';
import { refuseWithLeftPods } from './replicas/membership.ts';
import { checkNewSources } from './trials/port/before-change.ts';
import { tryAfterChange } from './trials/run.ts';
import { DEFAULT_VALUES, imageValues, patched, valueAt, type NodeValues } from './values.ts';
import { growVolume } from './volume/grow.ts';
import { refuseDuringSwap } from './volume/swap.ts';

type Options = GlobalOptions & NodeChoice & ChangeOptions & { readonly volumeSize?: string };

interface SetFlags {
  readonly values?: readonly string[];
  readonly setFile?: readonly string[];
  /** False for --no-page. */
  readonly page?: string | false;
}

const IDENTITY =
  'This setting identifies the node, its keys or its data. For another node, see `kubectl chain prepare`.';
const MEMBERS = 'Changing members needs a vote: `kubectl chain propose member`.';
/** Settings whose change would have no effect, or cut the node off from its chain. */
const FIXED = {
  org: IDENTITY,
  fullnameOverride: IDENTITY,
  genesis: IDENTITY,
  keysSecret: IDENTITY,
  'storage.folder': IDENTITY,
  port: "The chain has recorded this port as part of the node's address.",
  replicas: 'Changing the number of replicas needs a vote: `kubectl chain node scale N`.',
  members: MEMBERS,
  votesRequired: MEMBERS,
};

export async function setValues(
  terminal: Terminal,
  words: readonly string[],
  options: Options & ReceiverFlags & SetFlags,
): Promise<void> {
  const patches = await patchesIn(terminal, options.values ?? []);
  for (const [path, file] of (options.setFile ?? []).map(assignment))
    patches.push(nested(path, await readInput(terminal, file)));
  patches.push(...words.map(patchOf));
  const { volumeSize: size, page } = options;
  if (page !== undefined) patches.push({ page: { url: page === false ? '' : checkedPageUrl(page) } });
  checkSizeFlag(size);
  if (size !== undefined) patches.push({ storage: { size } });
  const receivers = receiverEdits(options);
  if (receivers !== undefined && size !== undefined) throw usageError('give --volume-size without other changes');
  // An empty patch changes nothing, but starts the trials of these settings.
  if (receivers !== undefined) patches.push({ notify: {} });
  if (patches.length === 0)
    throw usageError(
      'give KEY=VALUE, --set-file KEY=FILE, -f FILE, --receiver NAME=FILE, --page URL or --volume-size SIZE',
    );
  const changed = await change(terminal, { ...options, receivers }, 'configured', (before) => {
    // The schema never sees a key that null has removed.
    for (const [path, text] of words.map(assignment))
      if (text === 'null' && valueAt(before, path) === undefined)
        terminal.stderr(`note: ${path.join('.')} is not set\n`);
    const values = patched(before, ...patches);
    for (const [key, remedy] of Object.entries(FIXED))
      if (!isDeepStrictEqual(valueAt(before, key.split('.')), valueAt(values, key.split('.'))))
        refuse(`the setting ${key} of an installed node cannot be changed`, remedy);
    if (values.page.url !== '') checkedPageUrl(values.page.url);
    return receivers === undefined ? values : withReceivers(values, receivers);
  });
  await tryAfterChange(terminal, changed.kube, options, { ...changed, patches });
  // A removed receiver has no trial, which would have done this.
  if (options.dryRun !== true && patches.some((patch) => valueAt(patch, ['notify']) !== undefined))
    await refreshFiles(changed.kube, changed.node);
  if (options.dryRun === true || !patches.some((patch) => valueAt(patch, ['page']) !== undefined)) return;
  const { kube, node, values } = changed;
  if (values.page.url !== '') await introducePage(terminal, kube, { ...node, values }, options);
  else if (hasPage(node)) terminal.stderr(PAGE_REMOVED_NOTE);
}

export async function upgrade(terminal: Terminal, options: Options & { readonly image?: string }): Promise<void> {
  const changed = await change(terminal, options, 'upgraded', (values) => {
    if (options.image !== undefined)
      return patched(values, { image: imageValues(options.image, values.engine.cometbft) });
    if (values.image.digest !== '')
      refuse(
        'the image of this node is pinned by its digest',
        'Specify the new image: --image REPOSITORY:TAG@sha256:DIGEST.',
      );
    return patched(values, { image: { tag: '' } });
  });
  // The page has the node's image.
  if (hasPage(changed.node) && options.dryRun !== true && options.wait !== false)
    await untilPageReady(terminal, changed.kube, changed.node, timeoutOf(options));
}

async function change(
  terminal: Terminal,
  options: Options & { readonly receivers?: ReceiverEdits | undefined },
  verb: string,
  edit: (values: NodeValues) => NodeValues,
): Promise<{ kube: KubeApi; node: InstalledNode; values: NodeValues }> {
  const kube = new KubeApi(terminal, options);
  const node = await findNode(kube, options);
  await refuseDuringSwap(kube, node);
  refuseDuringRestore(node);
  const values = withNodesCa(terminal, { ...node, values: edit(node.values) });
  await refuseWithLeftPods(terminal, options, node);
  const { size } = values.storage;
  const isGrowth = options.volumeSize !== undefined || bytesIn(size) !== bytesIn(node.values.storage.size);
  const others = { ...values, storage: { ...values.storage, size: node.values.storage.size } };
  if (isGrowth && !isDeepStrictEqual(others, node.values))
    refuse(
      'growing the volume cannot be rolled back, so it cannot be combined with changes to other settings',
      `Nothing was changed. Run \`kubectl chain node set --volume-size ${size}\` on its own.`,
    );
  const secret = options.receivers && (await secretWrite(kube, node, values, options.receivers));
  const tryFirst = await checkNewSources({ terminal, kube, node, timeoutMs: timeoutOf(options) }, values, options);
  const isChanged = isGrowth
    ? await growVolume(terminal, kube, node, size, options)
    : await changeNode(terminal, kube, node, others, options, tryFirst, secret);
  terminal.stdout(
    `node/${node.name} ${isChanged ? verb : 'unchanged'}${options.dryRun === true ? ' (dry run)' : ''}\n`,
  );
  return { kube, node, values };
}

/** A merge patch for each document of these files. Throws CLI_FILE, CLI_CONFIG. */
export async function patchesIn(terminal: Terminal, files: readonly string[]): Promise<unknown[]> {
  return (await documentsOf(terminal, files, 'settings')).map((document) => {
    if (isMap(document.value)) return document.value;
    throw new ChainError('CLI_FILE', { file: document.placeOf([]).file, reason: 'it must contain a map of settings' });
  });
}

/** The merge patch for `KEY=VALUE`. Throws CLI_USAGE. */
export function patchOf(word: string): unknown {
  const [path, text] = assignment(word);
  return nested(path, text !== 'null' && takesText(path) ? text : yamlIn(path.join('.'), text));
}

/** As with Helm, `\.` is a dot inside a key. */
function assignment(word: string): readonly [path: readonly string[], value: string] {
  const [, key, value = ''] = /^([^=[\]]+)=(.*)$/s.exec(word) ?? [];
  if (key === undefined)
    throw usageError(`${word}: must be KEY=VALUE; give a list as a whole, such as 'env=[{name: A, value: b}]'`);
  return [key.split(/(?<!\\)\./).map((step) => step.replaceAll('\\.', '.')), value];
}

/** So that a tag `1.10` or an annotation `true` stays as it was typed. */
const takesText = (path: readonly string[]): boolean =>
  (typeof valueAt(DEFAULT_VALUES, path) === 'string' && valueAt(DEFAULT_VALUES, path) !== 'auto') ||
  /(labels|annotations|nodeSelector|requests|limits)$/i.test(path.at(-2) ?? '');

const nested = (path: readonly string[], value: unknown): unknown =>
  path.reduceRight((inner, key) => ({ [key]: inner }), value);

function yamlIn(source: string, text: string): unknown {
  try {
    return parse(text);
  } catch (error) {
    throw usageError(`${source}: ${(error as Error).message}`);
  }
}
