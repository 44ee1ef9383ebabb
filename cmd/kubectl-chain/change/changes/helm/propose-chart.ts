import { statSync } from 'node:fs';
import type { JsonObject } from '../../../../../src/types/json.ts';
import { withClusterContext, withSession, type Session } from '../../../core/chain/session.ts';
import { KubeApi } from '../../../core/cluster/kube-api.ts';
import { helmReleaseOf, type HelmRelease } from '../../../core/prediction/applied-by.ts';
import type { PredictedRequest } from '../../../core/prediction/canonical.ts';
import { definitionsIn, objectsIn, previousManifest } from '../../../core/prediction/helm-release.ts';
import { checkStoredRevisions } from '../../../core/prediction/stored-revisions.ts';
import { readText } from '../../../core/terminal/files.ts';
import type { Terminal } from '../../../core/terminal/terminal.ts';
import { usageError } from '../../../core/terminal/usage-error.ts';
import { planSteps } from '../author-apply/plan.ts';
import { checkApplyFlags, proposeSource, type Prediction } from '../author-apply/propose-and-apply.ts';
import { confirmSteps, whenFree } from '../author-apply/send.ts';
import { objectsOfFile, predictionOf, serverSideBy, type ProposeChangeOptions } from '../predict-source.ts';
import {
  flagOf,
  helmEnvironment,
  helmUsage,
  isOn,
  parseHelmCommand,
  timeoutMsOf,
  withHelmConnection,
  withoutFlags,
  type HelmCommand,
} from './command-line.ts';
import { runHelmRelease, type Helm } from './helm.ts';
import { withOciDigest } from './oci-digest.ts';
import { renderHelmRelease } from './render.ts';
import { storageObstacle } from './storage.ts';

export interface ProposeChartOptions extends ProposeChangeOptions {
  readonly helm?: boolean;
  readonly ociDigest?: string;
}

const FOR_FILES = [
  'filename',
  'kustomize',
  'recursive',
  'undo',
  'renderedAgain',
  'prune',
  'pruneAllowlist',
  'selector',
  'all',
  'trackingLabel',
] as const;

/** Proposes what a command of Helm will request, and with --apply runs it after the approval. */
export async function proposeChart(
  terminal: Terminal,
  words: readonly string[],
  given: ProposeChartOptions,
): Promise<void> {
  if (given.helm !== true)
    throw usageError(
      'name files with -f or -k; arguments and --oci-digest need --helm, as in --helm -- upgrade --install web ./chart',
    );
  const foreign = FOR_FILES.find((option) => given[option] !== undefined);
  if (foreign !== undefined) throw helmUsage(`leave out ${flagOf(foreign)}; Helm's own flags go after --`);
  if (new Set(given.clusterNames).size > 1) throw helmUsage('Helm works on one cluster; run the command for each');
  const parsed = parseHelmCommand(words);
  const { appliedBy = `helm/${parsed.release}`, ...options } = withHelmConnection(given, parsed, terminal.env);
  if (helmReleaseOf(appliedBy, '')?.release !== parsed.release)
    throw helmUsage(`leave out --applied-by, or for Flux write helmrelease/NAMESPACE/NAME/${parsed.release}`);
  checkApplyFlags(isFlux(appliedBy) ? given : options);
  if (isFlux(appliedBy)) printFluxNotes(terminal, parsed, options);
  else if (options.ociDigest !== undefined)
    throw helmUsage('--oci-digest needs --applied-by helmrelease/NAMESPACE/NAME');
  const command = await withPipedValues(terminal, parsed);
  const source = (session: Session) => chartSource(session, command, { ...options, ...session.options, appliedBy });
  await withSession(terminal, options, (session) => proposeSource([withClusterContext(session)], source, options));
}

const isFlux = (appliedBy = ''): boolean => appliedBy.startsWith('helmrelease/');

function printFluxNotes({ stderr }: Terminal, { chart }: HelmCommand, { ociDigest, terms }: ProposeChartOptions): void {
  if (chart.startsWith('oci://') && ociDigest === undefined)
    stderr(
      "warning: Flux adds the digest of an OCIRepository to the chart's version; give it with --oci-digest, unless Flux runs with DisableChartDigestTracking\n",
    );
  if (terms?.applier === undefined)
    stderr('note: to test and roll back, Flux must be a deployer of the policy, or be named with --applier USER\n');
}

/** Helm runs several times, and a pipe can be read only once. Throws CLI_USAGE. */
async function withPipedValues(terminal: Terminal, command: HelmCommand): Promise<HelmCommand> {
  const isStdin = (file: string): boolean => ['-', '/dev/stdin'].includes(file);
  const [piped, ...more] = command.flags.filter(
    ({ name, value = '' }) =>
      name === 'values' && (isStdin(value) || statSync(value, { throwIfNoEntry: false })?.isFIFO() === true),
  );
  if (piped?.value === undefined) return command;
  if (more.length > 0) throw helmUsage('only one file of values may be a pipe or standard input');
  return {
    ...command,
    flags: command.flags.map((flag) => (flag === piped ? { ...flag, value: '-' } : flag)),
    stdin: isStdin(piped.value) ? await terminal.readStdin() : readText(piped.value),
  };
}

async function chartSource(session: Session, given: HelmCommand, asked: ProposeChartOptions): Promise<Prediction> {
  const { terminal } = session;
  const options = { ...asked, namespace: asked.namespace ?? session.context.namespace };
  const helm: Helm = { terminal, env: helmEnvironment(options) };
  const kube = new KubeApi(terminal, options);
  const previous = options.previous === undefined ? undefined : await objectsOfFile(kube, options.previous);
  const read = () => readChart(session, helm, given, options, previous);
  const first = await read();
  return {
    ...first,
    predict: async () => (options.apply === true ? withoutRecreation(await first.predict()) : first.predict()),
    apply: async (target, identity, approved) => {
      const narrator = target.session.terminal;
      // The chart, its values and what it looks up may have changed during the vote.
      const steps = await whenFree(narrator, async () =>
        planSteps(target, identity, await (await read()).predict(), approved),
      );
      const obstacle = await storageObstacle(target);
      if (obstacle !== undefined) throw obstacle;
      if (approved.length === 0) await confirmSteps(target.session, steps, options);
      const needless = (await recreatesNamespace(kube, given, options.namespace)) ? ['create-namespace'] : [];
      // The question above may have waited for long.
      const stored = { release: given.release, storage: options.namespace };
      await checkStoredRevisions(session, kube, stored, options.namespace);
      await runHelmRelease({ ...helm, terminal: narrator }, withoutFlags(given, needless));
      return steps.length;
    },
  };
}

/** A first installation then writes the Namespace, and the gate sees that before the API server finds that it exists. */
const recreatesNamespace = async (kube: KubeApi, command: HelmCommand, namespace: string): Promise<boolean> =>
  isOn(command, 'create-namespace') &&
  (await kube.get(`/api/v1/namespaces/${encodeURIComponent(namespace)}`)) !== undefined;

/** Throws CLI_USAGE. */
function withoutRecreation(requests: readonly PredictedRequest[]): readonly PredictedRequest[] {
  const found = requests.find(({ recreates }) => recreates !== undefined);
  if (found === undefined) return requests;
  throw helmUsage(
    `Helm cannot recreate ${found.resource.resource}/${found.name} (${found.recreates}); propose without --apply, and after the approval delete it and run Helm`,
  );
}

async function readChart(
  session: Session,
  helm: Helm,
  command: HelmCommand,
  options: ProposeChartOptions & { readonly namespace: string },
  previous: readonly JsonObject[] | undefined,
): Promise<Prediction> {
  const { terminal } = session;
  const { namespace, appliedBy, ociDigest } = options;
  const settings = {
    timeoutMs: timeoutMsOf(command),
    skipsHooks: isOn(command, 'no-hooks'),
    cleansUp: isOn(command, 'cleanup-on-fail'),
  };
  const kube = new KubeApi(terminal, options);
  const release = helmReleaseOf(appliedBy, namespace) as HelmRelease;
  const former = previous ?? (await previousManifest(terminal, kube, release));
  if (!former && options.apply !== true && (await recreatesNamespace(kube, command, namespace)))
    terminal.stderr(
      'warning: the namespace exists; run Helm without --create-namespace, whose write is not proposed\n',
    );
  const hasHistory = previous === undefined && former !== undefined && release.storage === namespace;
  const { text, again, isServerSide } = await withOciDigest(helm, command, ociDigest, (one) =>
    renderHelmRelease({ helm, kube, former, hasHistory }, one),
  );
  const source = await objectsIn(kube, text);
  const method = isServerSide ? serverSideBy('helm') : { serverSide: false };
  return predictionOf(session, kube, isFlux(appliedBy) ? options : { ...method, ...options }, {
    source,
    again: again === text ? source : await objectsIn(kube, again),
    previous,
    chart: async () => ({ ...settings, former, definitions: definitionsIn(text) }),
  });
}
