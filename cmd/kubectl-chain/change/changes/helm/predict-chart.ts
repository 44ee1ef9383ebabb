import { policiesInForce } from '../../../../../src/review/chain/policies-in-force.ts';
import type { JsonObject } from '../../../../../src/types/json.ts';
import { clusterOf, type Session } from '../../../core/chain/session.ts';
import { KubeApi } from '../../../core/cluster/kube-api.ts';
import { matching, requestOf } from '../../../../../src/review/coverage/requests.ts';
import { helmReleaseOf, type HelmRelease } from '../../../core/prediction/applied-by.ts';
import { requestKey } from '../../../core/prediction/helm-aftermath.ts';
import {
  definitionsIn,
  objectsIn,
  previousManifest,
  revisionSecrets,
  type PreviousManifest,
} from '../../../core/prediction/helm-release.ts';
import { forcedBy } from '../apply-method.ts';
import type { Prediction } from '../author-apply/propose-and-apply.ts';
import { predictionOf, type ProposeChangeOptions } from '../predict-source.ts';
import { helmUsage, isOn, timeoutMsOf, type HelmCommand } from './command-line.ts';
import type { Helm } from './helm.ts';
import { withOciDigest } from './oci-digest.ts';
import { renderingsOf, type Rendering, type Renderings } from './render.ts';
import { warn } from '../../../core/terminal/tell.ts';

export interface ProposeChartOptions extends ProposeChangeOptions {
  readonly ociDigest?: string;
}

/** All that the user has given for one command of Helm. */
export interface ChartSource {
  readonly session: Session;
  readonly helm: Helm;
  readonly command: HelmCommand;
  readonly options: ProposeChartOptions & { readonly namespace: string };
  /** The objects of --previous. */
  readonly previous: readonly JsonObject[] | undefined;
  /** The objects of -f or -k, which kubectl applies before Helm runs. */
  readonly extras: readonly JsonObject[];
}

export interface RenderedChart extends Renderings {
  readonly kube: KubeApi;
  readonly former: PreviousManifest;
}

export const isFlux = (appliedBy = ''): boolean => appliedBy.startsWith('helmrelease/');

/** Throws CLI_HELM. */
export async function renderChart(
  { session, helm, command, options, previous }: ChartSource,
  times: 'once' | 'twice',
): Promise<RenderedChart> {
  const kube = new KubeApi(session.terminal, options);
  const release = helmReleaseOf(options.appliedBy, options.namespace) as HelmRelease;
  // Helm's messages are hidden, so a credential plugin must have asked its questions before Helm starts.
  const user = kube.whoAmI().catch(() => undefined);
  if (session.context.hasCredentialPlugin) await user;
  // The prediction will need these, and kubectl can read them while Helm renders.
  kube.readOnce();
  const revisions = revisionSecrets(kube, release).catch(() => undefined);
  void kube.get(`/api/v1/namespaces/${encodeURIComponent(options.namespace)}`).catch(() => undefined);
  const readFormer = async (): Promise<PreviousManifest> =>
    previous ?? ((await revisions)?.length === 0 ? null : previousManifest(session.terminal, kube, release));
  const usesHistory = previous === undefined && release.storage === options.namespace;
  return withOciDigest(helm, command, options.ociDigest, async (one) => {
    const former = readFormer();
    const renderings = await renderingsOf({ helm, kube, former, usesHistory }, one, times);
    return { kube, former: await former, ...renderings };
  });
}

/** `pinned`: what our post-renderer will return, in place of what the chart renders. Throws CLI_USAGE. */
export async function predictChart(
  chart: ChartSource,
  { kube, former, rendering, again }: RenderedChart,
  pinned?: string,
): Promise<Prediction> {
  const { session, command, options, previous } = chart;
  const { isServerSide } = rendering;
  const replaces = isOn(command, 'force') || isOn(command, 'force-replace');
  const isOfFlux = isFlux(options.appliedBy);
  // Without the history of the release, nobody knows whether Helm 4 will apply on the server.
  const isCertain = !isOfFlux && previous === undefined && former !== undefined;
  if (isCertain) checkVerb(command, former !== null);
  const clash = clashOf(command, replaces, isServerSide);
  if (clash !== undefined && former) throw helmUsage(clash);
  const writesNamespace = !former && options.apply !== true && (await recreatesNamespace(chart, kube));
  if (writesNamespace && !isServerSide) await warnOfNamespace(chart);
  const settings = {
    timeoutMs: timeoutMsOf(command),
    skipsHooks: isOn(command, 'no-hooks'),
    cleansUp: isOn(command, 'cleanup-on-fail'),
    replaces,
    appliesNamespace: writesNamespace && isServerSide,
    // Flux forces conflicts, and adopts objects.
    takesOwnership: isOfFlux || isOn(command, 'take-ownership'),
    forcesConflicts:
      isOfFlux || isOn(command, 'force-conflicts') || (options.forceConflicts === true && options.apply !== true),
    isCertain,
  };
  const textOf = ({ postRendered, rest }: Rendering): string => (pinned ?? postRendered) + rest;
  const text = textOf(rendering);
  const source = await objectsIn(kube, text);
  // The dry runs force, so that they show a result. `helmConflicts` asks once more without force.
  const method = isServerSide ? forcedBy('helm') : { serverSide: false };
  const prediction = await predictionOf(
    session,
    kube,
    // Our own flags may describe another Helm than this one, unless it is this one that applies.
    isOfFlux ? options : options.apply === true ? { ...options, ...method } : { ...method, ...options },
    {
      source,
      again: textOf(again) === text ? source : await objectsIn(kube, textOf(again)),
      previous,
      chart: async () => ({ ...settings, former, definitions: definitionsIn(text) }),
    },
  );
  const predict = async () => {
    const requests = await prediction.predict();
    // A first installation meets the clash only if it adopts objects.
    if (clash !== undefined && requests.some(({ operation }) => operation === 'UPDATE')) throw helmUsage(clash);
    return requests;
  };
  return chart.extras.length === 0 ? { ...prediction, predict } : withExtras(chart, kube, { ...prediction, predict });
}

/** The dry run of `helm install` ignores an existing release, and `helm template` a missing one. Throws CLI_USAGE. */
function checkVerb(command: HelmCommand, exists: boolean): void {
  const { verb, release } = command;
  if (verb === 'install' ? exists && !isOn(command, 'replace') : !exists && !isOn(command, 'install'))
    throw helmUsage(`the release ${release} ${exists ? 'exists' : 'does not exist'}; use upgrade --install`);
}

/** Flags that Helm 4 accepts in a dry run, and refuses when it updates objects. */
function clashOf(command: HelmCommand, replaces: boolean, isServerSide: boolean): string | undefined {
  if (replaces && isServerSide)
    return "Helm 4 cannot replace objects when it uses server-side apply; add Helm's --server-side=false";
  if (isOn(command, 'force-conflicts') && !isServerSide)
    return "Helm uses client-side apply for this release, so it refuses --force-conflicts; leave that flag out, or add Helm's --server-side=true";
  return undefined;
}

/** Throws CLI_USAGE. */
async function withExtras(
  { session, options, extras }: ChartSource,
  kube: KubeApi,
  ofHelm: Prediction,
): Promise<Prediction> {
  const { appliedBy: _tool, recreate: _recreate, ...plain } = options;
  const ofKubectl = await predictionOf(
    session,
    kube,
    { ...plain, serverSide: false },
    { source: extras, again: extras },
  );
  const predict = async () => {
    const before = await ofKubectl.predict();
    // The author's own file for a claim replaces the patch that would grow it.
    const inFiles = new Set(before.map(requestKey));
    const requests = (await ofHelm.predict()).filter(
      (one) => one.growsTo === undefined || !inFiles.has(requestKey(one)),
    );
    const keys = new Set(requests.map(requestKey));
    const twice = before.find((one) => keys.has(requestKey(one)));
    if (twice !== undefined)
      throw helmUsage(
        `${twice.resource.resource}/${twice.name} belongs to the release; remove it from the files that you pass with -f`,
      );
    return [
      ...before.map((one) => ({
        ...one,
        precedesHelm: true as const,
        ...(one.old === null && { isKept: true as const }),
      })),
      ...requests,
    ];
  };
  return { ...ofHelm, predict };
}

/** A first installation then writes the Namespace, and the gate sees that before the API server finds that it exists. */
export const recreatesNamespace = async ({ command, options }: ChartSource, kube: KubeApi): Promise<boolean> =>
  isOn(command, 'create-namespace') &&
  (await kube.get(`/api/v1/namespaces/${encodeURIComponent(options.namespace)}`)) !== undefined;

/** The standard policy frees this request. It is never proposed, because voters would approve a Namespace without its labels. */
async function warnOfNamespace({ session, options }: ChartSource): Promise<void> {
  const rules = { cluster: await clusterOf(session), policies: await policiesInForce(session) };
  const probe = { operation: 'CREATE', group: '', resource: 'namespaces', trait: 'empty-namespace' } as const;
  if (matching(rules, requestOf(rules, options.namespace, probe)).length > 0)
    warn(
      session.terminal,
      'the namespace already exists. Run Helm without --create-namespace, because the proposal does not cover the request that this flag sends',
    );
}
