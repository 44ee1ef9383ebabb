import { parseDocument } from 'yaml';
import { at, listAt, textAt } from '../../../../../src/change/json.ts';
import { utf8Decode } from '../../../../../src/codec/index.ts';
import { ChainError, isChainError } from '../../../../../src/errors/chain-error.ts';
import type { Json } from '../../../../../src/types/json.ts';
import type { KubeApi } from '../../../core/cluster/kube-api.ts';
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
}

interface Renderer {
  readonly helm: Helm;
  readonly kube: KubeApi;
  readonly former: PreviousManifest;
  /** False if Helm cannot find the release's Secrets: the user may not read them, or Flux keeps them elsewhere. */
  readonly hasHistory: boolean;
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

/** Helm's dry run is exact; `helm template` stands in where that cannot work. Throws CLI_HELM. */
export async function rendererOf(renderer: Renderer, given: HelmCommand): Promise<() => Promise<Rendering>> {
  const command = withoutFlags(given, OUTPUT_FLAGS);
  const { helm, former, hasHistory } = renderer;
  if (former && hasHistory) return () => dryRun(helm, command);
  const { crds, render } = await withoutRevision(renderer, command);
  return async () => {
    const rendering = await render();
    return { ...rendering, rest: rendering.rest + crds };
  };
}

const partsOf = ({ isVersion3 }: Helm, objects: string, hooks: string): Pick<Rendering, 'postRendered' | 'rest'> =>
  isVersion3 ? { postRendered: objects, rest: hooks } : { postRendered: objects + hooks, rest: '' };

async function dryRun(helm: Helm, { verb, release, chart, flags, stdin }: HelmCommand): Promise<Rendering> {
  const output = await helmOutput(
    helm,
    [verb, release, chart, ...flagWords(flags), '--dry-run=server', '--output=json'],
    stdin,
  );
  let revision: Json;
  try {
    // Helm reports downloads before it.
    revision = JSON.parse(output.trimEnd().split('\n').at(-1) ?? '') as Json;
  } catch {
    throw new ChainError('CLI_HELM', { command: verb, reason: 'its dry run printed no release' });
  }
  return {
    ...partsOf(helm, asStream(textAt(revision, 'manifest')), hookManifests(revision).map(asStream).join('')),
    isServerSide: textAt(revision, 'apply_method') === 'ssa',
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

/** A first installation creates the definitions in `crds/` before it renders. Its dry run neither shows them nor knows their kinds. */
async function withoutRevision(
  { helm, kube, former, hasHistory }: Renderer,
  command: HelmCommand,
): Promise<{ readonly crds: string; readonly render: () => Promise<Rendering> }> {
  const isHelm3 = helm.isVersion3;
  const cluster = [...(await capabilitiesOf(kube)), ...(former ? ['--is-upgrade'] : [])];
  const template = (of: HelmCommand, more: readonly string[]): Promise<string> => {
    const { release, chart, flags, stdin } = withoutFlags(of, NOT_FOR_TEMPLATE);
    return helmOutput(helm, ['template', release, chart, ...flagWords(flags), ...cluster, ...more], stdin);
  };
  const withLookup = ['--dry-run=server', ...(isHelm3 ? [] : ['--take-ownership'])];
  const readCrds = async (): Promise<string> => {
    const plain = withoutFlags(command, ['post-renderer', 'post-renderer-args']);
    const all = await template(plain, ['--include-crds', ...withLookup]).catch((error: unknown) => {
      if (isHelm3 || !isChainError(error, 'CLI_HELM')) throw error;
      return template(plain, ['--include-crds']);
    });
    return yamlStream(crdDocuments(all));
  };
  const crds = former || isOn(command, 'skip-crds') ? '' : await readCrds();
  const added = await newApiVersions(kube, crds);
  if (hasHistory && added.length === 0) return { crds, render: () => dryRun(helm, command) };

  // Once Helm 4 asks the cluster, it knows only the cluster's kinds.
  const canLookUp = isHelm3 || added.length === 0;
  const { stderr } = helm.terminal;
  if (!canLookUp) stderr('note: the cluster lacks kinds of this chart, so Helm renders it without `lookup`\n');
  if (former !== null)
    stderr("note: Helm cannot read the release's history, so it renders revision 1, and reuses no values\n");
  const more = [...added.map((one) => `--api-versions=${one}`), ...(canLookUp ? withLookup : [])];
  const isServerSide = !isHelm3 && isOn(command, 'server-side', true);
  const render = async (): Promise<Rendering> => ({
    ...splitTemplate(helm, await template(command, more)),
    isServerSide,
  });
  return { crds, render };
}

/** Helm reports them before the first object. */
const withoutDownloads = (output: string): string => output.replace(/^(?:Pulled|Digest): .*\n/gm, '');

/** As flags of `helm template`. */
async function capabilitiesOf(kube: KubeApi): Promise<readonly string[]> {
  // Discovery fails in part while an aggregated API is down.
  const linesOf = async (...args: readonly string[]): Promise<readonly string[]> =>
    utf8Decode((await kube.attempt(args)).stdout)
      .split('\n')
      .filter(Boolean);
  const [version, groups, resources] = await Promise.all([
    kube.get('/version'),
    linesOf('api-versions'),
    linesOf('api-resources', '--no-headers'),
  ]);
  const kinds = resources.map((line) => line.trim().split(/\s+/)).map((cells) => `${cells.at(-3)}/${cells.at(-1)}`);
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
