import { statSync } from 'node:fs';
import { isChainError } from '../../../../../src/errors/chain-error.ts';
import type { JsonObject } from '../../../../../src/types/json.ts';
import { clusterNameOf, withClusterContext, withSession, type Session } from '../../../core/chain/session.ts';
import { KubeApi } from '../../../core/cluster/kube-api.ts';
import { helmReleaseOf } from '../../../core/prediction/applied-by.ts';
import { readText } from '../../../core/terminal/files.ts';
import type { Terminal } from '../../../core/terminal/terminal.ts';
import { usageError } from '../../../../../src/errors/usage-error.ts';
import { checkApplyFlags, proposeSource, type Prediction } from '../author-apply/propose-and-apply.ts';
import { proposerOf } from '../change-counter.ts';
import { objectsOfFile } from '../predict-source.ts';
import { isSource, stdinFor } from '../source.ts';
import { chartApplier, withNamedRecreations } from './apply-chart.ts';
import {
  flagOf,
  helmEnvironment,
  helmUsage,
  parseHelmCommand,
  withHelmConnection,
  type HelmCommand,
} from './command-line.ts';
import { findHelm } from './helm.ts';
import { isFlux, predictChart, renderChart, type ProposeChartOptions } from './predict-chart.ts';
import { rehearse } from './rehearsal.ts';
import { checkReleaseSize } from './release-size.ts';
import { withReasonBeforePassphrase } from '../../../core/proposals/required-reason.ts';
import { matchesAnyGlob } from '../../../../../src/governance/pattern.ts';
import { governsAll } from '../../../../../src/review/configuration/policies/namespace-policy.ts';
import type { Policy } from '../../../../../src/governance/policy.ts';
import { warn } from '../../../core/terminal/tell.ts';

const FOR_FILES = ['undo', 'renderedAgain', 'prune', 'pruneAllowlist', 'selector', 'all', 'trackingLabel'] as const;

/** Proposes what a command of Helm will request, and with --apply runs it after the approval. */
export async function proposeChart(
  terminal: Terminal,
  words: readonly string[],
  given: ProposeChartOptions,
): Promise<void> {
  if (given.helm !== true)
    throw usageError(
      'pass files with -f or -k; other arguments and --oci-digest need --helm, as in --helm -- upgrade --install web ./chart',
    );
  const foreign = FOR_FILES.find((option) => given[option] !== undefined);
  if (foreign !== undefined) throw helmUsage(`leave out ${flagOf(foreign)}; Helm's own flags go after --`);
  if (new Set(given.clusterNames).size > 1)
    throw helmUsage('Helm works on one cluster at a time; run the command once for each cluster');
  const parsed = parseHelmCommand(words);
  const { appliedBy = `helm/${parsed.release}`, ...options } = withHelmConnection(given, parsed, terminal.env);
  if (helmReleaseOf(appliedBy, '')?.release !== parsed.release)
    throw helmUsage(`leave out --applied-by, or for Flux write helmrelease/NAMESPACE/NAME/${parsed.release}`);
  checkApplyFlags(isFlux(appliedBy) ? given : options);
  if (isFlux(appliedBy)) printFluxNotes(terminal, parsed, options);
  else if (options.ociDigest !== undefined)
    throw helmUsage('--oci-digest needs --applied-by helmrelease/NAMESPACE/NAME');
  const command = await withPipedValues(terminal, parsed);
  if (command.stdin !== undefined && options.filename?.includes('-'))
    throw helmUsage('the Helm values and the objects of -f cannot both come from a pipe');
  const source = (session: Session) => chartSource(session, command, { ...options, ...session.options, appliedBy });
  await withSession(terminal, options, async (opened) => {
    const session = withClusterContext(opened);
    // Before Helm renders, which may take long.
    const reasoned = await withReasonBeforePassphrase(session, options, (inForce) =>
      policiesOfNamespace(session, inForce, options.namespace ?? session.context.namespace),
    );
    await proposeSource([session], source, reasoned);
  });
}

async function policiesOfNamespace(
  session: Session,
  inForce: readonly Policy[],
  namespace: string,
): Promise<readonly Policy[]> {
  const cluster = await clusterNameOf(session);
  return inForce.filter(
    ({ spec }) =>
      spec.mode !== 'warn' &&
      spec.when === undefined &&
      governsAll(spec, namespace) &&
      matchesAnyGlob(spec.clusters, cluster),
  );
}

function printFluxNotes(terminal: Terminal, { chart }: HelmCommand, { ociDigest, terms }: ProposeChartOptions): void {
  if (chart.startsWith('oci://') && ociDigest === undefined)
    warn(
      terminal,
      "Flux adds the digest of an OCIRepository to the chart's version; pass the digest with --oci-digest, unless Flux runs with DisableChartDigestTracking",
    );
  if (terms?.applier === undefined)
    terminal.stderr(
      'note: to test and roll back, Flux must be a deployer of the policy (with anyCompany, if another company runs it), or be named with --applier USER\n',
    );
}

/** Helm runs several times, and a pipe can be read only once. Throws CLI_USAGE. */
async function withPipedValues(terminal: Terminal, command: HelmCommand): Promise<HelmCommand> {
  const isStdin = (file: string): boolean => ['-', '/dev/stdin'].includes(file);
  const [piped, ...more] = command.flags.filter(
    ({ name, value = '' }) =>
      name === 'values' && (isStdin(value) || statSync(value, { throwIfNoEntry: false })?.isFIFO() === true),
  );
  if (piped?.value === undefined) return command;
  if (more.length > 0) throw helmUsage('only one values file may be a pipe or standard input');
  return {
    ...command,
    flags: command.flags.map((flag) => (flag === piped ? { ...flag, value: '-' } : flag)),
    stdin: isStdin(piped.value) ? await terminal.readStdin() : readText(piped.value),
  };
}

async function chartSource(session: Session, command: HelmCommand, asked: ProposeChartOptions): Promise<Prediction> {
  const { terminal } = session;
  const options = { ...asked, namespace: asked.namespace ?? session.context.namespace };
  const kube = new KubeApi(terminal, options);
  const extras = await extrasOf(terminal, kube, options);
  const previous = options.previous === undefined ? undefined : await objectsOfFile(kube, options.previous);
  const helm = await findHelm(terminal, helmEnvironment(options));
  const chart = { session, helm, command, options, previous, extras };
  // Decrypting the key takes a tenth of a second. If that needs no question, it happens while Helm renders; an error is reported where the key is used.
  if (options.passphraseFile ?? terminal.env['KUBECTL_CHAIN_PASSPHRASE_FILE'])
    setImmediate(() => void proposerOf(session, options).catch(() => undefined));
  const rendered = await renderChart(chart, 'twice');
  checkReleaseSize(terminal, rendered.revision);
  if (options.apply !== true) return predictChart(chart, rendered);
  const { postRendered } = rendered.rendering;
  const prediction = await predictChart(chart, rendered, postRendered);
  return {
    ...prediction,
    rehearse: () => rehearse(chart, rendered),
    hasGeneratedValues: postRendered !== rendered.again.postRendered,
    predict: async () => withNamedRecreations(await prediction.predict()),
    apply: chartApplier(chart, rendered),
  };
}

/** Throws CLI_USAGE, CLI_FILE. */
async function extrasOf(
  terminal: Terminal,
  kube: KubeApi,
  options: ProposeChartOptions,
): Promise<readonly JsonObject[]> {
  if (!isSource(options)) return [];
  return kube.read(options, await stdinFor(terminal, options)).catch((error: unknown) => {
    if (!isChainError(error, 'CLI_KUBECTL')) throw error;
    // These are probably values, which kubectl's message would quote.
    throw helmUsage("kubectl cannot read objects from the -f or -k before --helm; Helm's own flags go after --");
  });
}
