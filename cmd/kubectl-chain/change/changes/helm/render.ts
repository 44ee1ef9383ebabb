import { parseDocument } from 'yaml';
import { at, jsonEqual, listAt, textAt } from '../../../../../src/change/json.ts';
import { utf8Decode } from '../../../../../src/codec/index.ts';
import { ChainError, isChainError } from '../../../../../src/errors/chain-error.ts';
import type { Json } from '../../../../../src/types/json.ts';
import { apiVersionOf, type KubeApi } from '../../../core/cluster/kube-api.ts';
import { customKinds } from '../../../core/prediction/custom-kinds.ts';
import {
  crdDocuments,
  hookManifests,
  objectsIn,
  yamlStream,
  type PreviousManifest,
} from '../../../core/prediction/helm-release.ts';
import { flagWords, isOn, withoutFlags, type HelmCommand } from './command-line.ts';
import { helmOutput, type Helm } from './helm.ts';

/** Both texts are YAML. */
export interface Rendering {
  /** What passes through a post-renderer: the objects, and with Helm 4 the hooks and tests too. */
  readonly postRendered: string;
  /** The hooks and tests of Helm 3, and the definitions in `crds/`. */
  readonly rest: string;
  readonly isServerSide: boolean;
  /** The chart and values that Helm will store, for comparison. Only its dry run tells them. */
  readonly inputs?: string;
  /** The JSON that Helm will store. Only its dry run tells it. */
  readonly revision?: string;
}

interface Renderer {
  readonly helm: Helm;
  readonly kube: KubeApi;
  /** It is read while Helm runs. */
  readonly former: Promise<PreviousManifest>;
  /** False if the release's Secrets are not where Helm looks, because Flux keeps them elsewhere, or if the user names the former objects. */
  readonly usesHistory: boolean;
}

export interface Renderings {
  readonly rendering: Rendering;
  /** A second rendering, which shows random values. It is the first one itself if the chart has none. */
  readonly again: Rendering;
  /** The JSON that Helm will store, or as much of it as is known. */
  readonly revision: string;
}

const OUTPUT_FLAGS = ['output', 'debug'];
/** `helm template` lacks these, or would omit the tests. */
const NOT_FOR_TEMPLATE = [
  'atomic',
  'cleanup-on-fail',
  'hide-notes',
  'history-max',
  'install',
  'no-hooks',
  'reset-then-reuse-values',
  'reset-values',
  'reuse-values',
  'server-side',
];

/**
 * Helm's dry run is exact; `helm template` stands in where that cannot work. kubectl works while Helm does, but no two Helms run together, because
 * post-renderers and --dependency-update write files. Throws CLI_HELM.
 */
export async function renderingsOf(
  { helm, kube, former: reading, usesHistory }: Renderer,
  given: HelmCommand,
  times: 'once' | 'twice',
): Promise<Renderings> {
  const command = withoutFlags(given, OUTPUT_FLAGS);
  // Nearly every release uses the dry run, so it starts before that is certain.
  const early = usesHistory ? dryRun(helm, command) : undefined;
  const capabilities = capabilitiesOf(kube);
  const [tried] = await Promise.allSettled([early, reading, capabilities]);
  const former = await reading;
  const hasHistory = usesHistory && former !== undefined;
  // kubectl parses these objects while Helm renders again, and `kube` keeps them.
  if (tried.status === 'fulfilled' && tried.value !== undefined)
    void objectsIn(kube, tried.value.postRendered + tried.value.rest).catch(() => undefined);

  const template: Template = async (of, more) => {
    const { release, chart, flags, stdin } = withoutFlags(of, NOT_FOR_TEMPLATE);
    const cluster = [...(await capabilities), ...(former ? ['--is-upgrade'] : [])];
    return helmOutput(helm, ['template', release, chart, ...flagWords(flags), ...cluster, ...more], stdin);
  };
  // A first installation creates the definitions in `crds/` before it renders. Its dry run neither shows them nor knows their kinds.
  const whole = former || isOn(command, 'skip-crds') ? undefined : await templateWithCrds(helm, command, template);
  const crds = whole === undefined ? '' : yamlStream(crdDocuments(whole));
  const added = await newApiVersions(kube, crds);
  const isExact = hasHistory && added.length === 0;
  const render = isExact ? () => dryRun(helm, command) : templateRenderer(helm, command, template, former, added);
  const withCrds = (one: Rendering): Rendering => ({ ...one, rest: one.rest + crds });
  const first = await ((isExact && early) || render());
  const rendering = withCrds(first);
  const ofDryRun = tried.status === 'fulfilled' ? tried.value?.revision : undefined;
  // Helm stores the files of the chart in base64.
  const revision = ofDryRun ?? JSON.stringify([first.postRendered, first.rest, Buffer.from(crds).toString('base64')]);
  if (times === 'once') return { rendering, again: rendering, revision };

  // `helm template` takes a fraction of the time of a dry run. If it prints the same documents, no value in them is random.
  const other =
    whole ?? (isExact ? await template(command, helm.isVersion3 ? lookupFlags(helm) : []).catch(() => '') : '');
  return { rendering, again: isSameRendering(first, other) ? rendering : withCrds(await render()), revision };
}

/** Runs `helm template` for this cluster, with more flags. */
type Template = (command: HelmCommand, more: readonly string[]) => Promise<string>;

const lookupFlags = ({ isVersion3 }: Helm): readonly string[] => [
  '--dry-run=server',
  ...(isVersion3 ? [] : ['--take-ownership']),
];

/** Whether `helm template` has printed the same documents, apart from their order and the definitions in `crds/`. */
function isSameRendering({ postRendered, rest }: Rendering, output: string): boolean {
  const documentsIn = (stream: string): readonly string[] => {
    const crds = new Set(crdDocuments(stream));
    return withoutDownloads(stream)
      .split(/^---.*$/m)
      .filter((text) => !crds.has(text))
      .map((text) => text.replace(/^# Source: .*\n/m, '').trim())
      .filter((text) => text !== '')
      .toSorted();
  };
  return output !== '' && jsonEqual(documentsIn(postRendered + rest), documentsIn(output));
}

const partsOf = ({ isVersion3 }: Helm, objects: string, hooks: string): Pick<Rendering, 'postRendered' | 'rest'> =>
  isVersion3 ? { postRendered: objects, rest: hooks } : { postRendered: objects + hooks, rest: '' };

async function dryRun(helm: Helm, { verb, release, chart, flags, stdin }: HelmCommand): Promise<Rendering> {
  const output = await helmOutput(
    helm,
    [verb, release, chart, ...flagWords(flags), '--dry-run=server', '--output=json'],
    stdin,
  );
  // Helm reports downloads before it.
  const printed = output.trimEnd().split('\n').at(-1) ?? '';
  let revision: Json;
  try {
    revision = JSON.parse(printed) as Json;
  } catch {
    throw new ChainError('CLI_HELM', { command: verb, reason: 'its dry run printed no release' });
  }
  return {
    ...partsOf(helm, asStream(textAt(revision, 'manifest')), hookManifests(revision).map(asStream).join('')),
    isServerSide: textAt(revision, 'apply_method') === 'ssa',
    revision: printed,
    inputs: JSON.stringify([
      at(revision, 'config'),
      at(revision, 'chart', 'metadata'),
      at(revision, 'chart', 'values'),
      listAt(revision, 'chart', 'templates').map((file) => at(file, 'data')),
      // Other files may be a log that this run writes.
      listAt(revision, 'chart', 'files').flatMap((file) =>
        textAt(file, 'name').startsWith('crds/') ? textAt(file, 'data') : [],
      ),
    ]),
  };
}

/** With no more line breaks than needed: one would become part of a last scalar that keeps them (`|+`). */
const asStream = (text: string): string =>
  `${text.startsWith('---') ? '' : '---\n'}${text}${text.endsWith('\n') ? '' : '\n'}`;

/** `helm template` prints the hooks after the objects. */
function splitTemplate(helm: Helm, output: string): ReturnType<typeof partsOf> {
  const isHook = (text: string): boolean =>
    text.includes('helm.sh/hook') && parseDocument(text).hasIn(['metadata', 'annotations', 'helm.sh/hook']);
  const documents = withoutDownloads(output)
    .split(/^(?=---\s)/m)
    .filter((text) => text.trim() !== '')
    .map(asStream);
  const { objects = [], hooks = [] } = Object.groupBy(documents, (text) => (isHook(text) ? 'hooks' : 'objects'));
  return partsOf(helm, objects.join(''), hooks.join(''));
}

/** Helm 4 validates all objects once it may ask the cluster, which is slow, and fails for kinds that the chart brings. So it first tries without. */
async function templateWithCrds(helm: Helm, command: HelmCommand, template: Template): Promise<string> {
  const plain = withoutFlags(command, ['post-renderer', 'post-renderer-args']);
  const withLookup = (): Promise<string> => template(plain, ['--include-crds', ...lookupFlags(helm)]);
  if (helm.isVersion3) return withLookup();
  return template(plain, ['--include-crds']).catch((error: unknown) => {
    if (!isChainError(error, 'CLI_HELM')) throw error;
    return withLookup().catch(() => Promise.reject(error));
  });
}

/** `added`: the API versions that the definitions in `crds/` will add to the cluster. */
function templateRenderer(
  helm: Helm,
  command: HelmCommand,
  template: Template,
  former: PreviousManifest,
  added: readonly string[],
): () => Promise<Rendering> {
  const isHelm3 = helm.isVersion3;
  // Once Helm 4 asks the cluster, it knows only the cluster's kinds.
  const canLookUp = isHelm3 || added.length === 0;
  const { stderr } = helm.terminal;
  if (!canLookUp)
    stderr('note: the chart uses kinds that the cluster does not have yet, so Helm renders it without `lookup`\n');
  if (former !== null)
    stderr(
      "note: Helm cannot read the release's history, so it renders revision 1 and does not reuse earlier values\n",
    );
  const more = [...added.map((one) => `--api-versions=${one}`), ...(canLookUp ? lookupFlags(helm) : [])];
  const isServerSide = !isHelm3 && isOn(command, 'server-side', true);
  return async () => ({ ...splitTemplate(helm, await template(command, more)), isServerSide });
}

/** Helm reports them before the first object. */
const withoutDownloads = (output: string): string => output.replace(/^(?:Pulled|Digest): .*\n/gm, '');

/** As flags of `helm template`. */
async function capabilitiesOf(kube: KubeApi): Promise<readonly string[]> {
  const [version, { stdout }, resources] = await Promise.all([
    kube.get('/version'),
    // Discovery fails in part while an aggregated API is down.
    kube.attempt(['api-versions']),
    kube.preferredResources(),
  ]);
  const groups = utf8Decode(stdout).split('\n').filter(Boolean);
  const kinds = resources.map((one) => `${apiVersionOf(one)}/${one.kind}`);
  return [
    `--kube-version=${textAt(version, 'gitVersion')}`,
    ...[...groups, ...kinds].map((one) => `--api-versions=${one}`),
  ];
}

async function newApiVersions(kube: KubeApi, crds: string): Promise<readonly string[]> {
  const added: string[] = [];
  for (const { resource } of customKinds(await objectsIn(kube, crds)).values()) {
    const apiVersion = `${resource.group}/${resource.version}`;
    if ((await kube.resourceOf(apiVersion, resource.kind)) === undefined)
      added.push(apiVersion, `${apiVersion}/${resource.kind}`);
  }
  return added;
}
