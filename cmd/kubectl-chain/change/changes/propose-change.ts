import { ChainError } from '../../../../src/errors/chain-error.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import { identityOf } from '../../core/chain/identity.ts';
import { sessionInCluster, withClusterContext, withSession, type Session } from '../../core/chain/session.ts';
import { readContextAhead } from '../../../../src/review/context/read-ahead.ts';
import { reviewKeys } from '../../core/chain/read-plan.ts';
import { proposerOf } from './change-counter.ts';
import { checkApplyFlags, proposeSource, type Source } from './author-apply/propose-and-apply.ts';
import { kubercDefaults } from './kuberc-defaults.ts';
import { objectsOfFile, predictionOf, type ProposeChangeOptions } from './predict-source.ts';
import { isSource, stdinFor } from './source.ts';
import { incidentPrediction, isIncident } from './undo-incident.ts';
import { changesToUndo, undoRequest } from './undo.ts';
import { KubeApi } from '../../core/cluster/kube-api.ts';
import { helmReleaseOf, type HelmRelease } from '../../core/prediction/applied-by.ts';
import type { PredictedRequest } from '../../core/prediction/canonical.ts';
import { exportWarnings } from '../../core/prediction/exported.ts';
import { definitionsIn, previousManifest, type Chart } from '../../core/prediction/helm-release.ts';
import { recordIndex } from '../../core/records/record-reference.ts';
import { localTexts } from '../../core/terminal/files.ts';
import { warn } from '../../core/terminal/tell.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import { withReasonBeforePassphrase } from '../../core/proposals/required-reason.ts';
import { matchedPolicies } from '../../../../src/governance/match.ts';

/** Creates one proposal for all objects, with the result of `kubectl apply` or of the named tool. */
export async function proposeChange(terminal: Terminal, given: ProposeChangeOptions): Promise<void> {
  const options = await withKuberc(terminal, given);
  checkApplyFlags(options);
  if (options.previous !== undefined && options.appliedBy === undefined)
    throw usageError('--previous needs --applied-by');
  if (options.trackingLabel !== undefined && options.appliedBy?.startsWith('argocd/') !== true)
    throw usageError('--tracking-label needs --applied-by argocd/APPLICATION');
  if (isSource(options) === (options.undo !== undefined))
    throw usageError('use either -f, -k or --undo; for a chart, use --helm');
  const clusters = [...new Set(options.clusterNames)];
  if (options.undo !== undefined && clusters.length > 1) throw usageError('--undo needs exactly one --cluster-name');
  const incidents = options.undo?.filter(isIncident) ?? [];
  const records = options.undo?.filter((word) => !isIncident(word)).map(recordIndex);
  if (incidents.length > 0 && records?.length !== 0)
    throw usageError('--undo cannot mix record numbers with breakglass/ID or finding/ID');
  const stdin = await stdinFor(terminal, options);
  const source: Source = async (there) => {
    if (incidents.length > 0) return incidentPrediction(there, incidents, options);
    if (records !== undefined) return undoPrediction(there, records, options);
    const read = await readSource(there, { ...options, ...there.options }, stdin);
    const predict = async () => {
      const requests = await read.predict();
      if (options.isTask === true) checkJob(terminal, there.options.clusterName ?? '', requests);
      return requests;
    };
    return { ...read, predict };
  };
  const propose = async (session: Session): Promise<void> => {
    const sessions =
      clusters.length < 2 ? [withClusterContext(session)] : clusters.map((name) => sessionInCluster(session, name));
    if (records === undefined || incidents.length > 0) return proposeSource(sessions, source, options);
    // Reading the old objects needs the key.
    const reasoned = await withReasonBeforePassphrase(session, options, async (inForce) =>
      (await changesToUndo(sessions[0] as Session, records)).flatMap(({ attributes }) =>
        matchedPolicies(inForce, attributes),
      ),
    );
    return proposeSource(sessions, source, reasoned);
  };
  // With --apply, kubectl changes the chain's state without the reader's knowledge.
  await withSession(terminal, options, propose, options.apply === true ? undefined : reviewKeys());
}

/** Nodes apply a task, and other tools read no `kuberc`. Which tool applied the objects last is known only later, so its flags are kept apart. */
async function withKuberc(terminal: Terminal, given: ProposeChangeOptions): Promise<ProposeChangeOptions> {
  if (given.appliedBy !== undefined || given.undo !== undefined || given.isTask === true) return given;
  const defaults = await kubercDefaults(terminal, 'apply', given);
  const { serverSide: _side, forceConflicts: _force, fieldManager: _manager, ...ofSource } = defaults;
  return { ...ofSource, ...given, kubercFlags: defaults };
}

/** Observers read the result from the finished Pod. */
const TASK_TTL_MIN_SECONDS = 60;

/** Throws CLI_USAGE. */
function checkJob(terminal: Terminal, cluster: string, [job, ...others]: readonly PredictedRequest[]): void {
  const isJob = job?.resource.group === 'batch' && job.resource.resource === 'jobs';
  const { completions, ttlSecondsAfterFinished: ttl } = (job?.object?.['spec'] ?? {}) as JsonObject;
  if (typeof ttl === 'number' && ttl < TASK_TTL_MIN_SECONDS)
    warn(
      terminal,
      `cluster ${cluster} may delete the Job before its result is read: leave out ttlSecondsAfterFinished`,
    );
  if (isJob && job.operation === 'CREATE' && (completions ?? 1) === 1 && others.length === 0) return;
  throw usageError(
    `a task must be a single new Job with one completion, but that is not the case in cluster ${cluster}. To run a Job again, give it another name`,
  );
}

/** Reads the files, and returns the prediction of the requests to the API server when they are applied there. */
async function readSource(
  session: Session,
  options: ProposeChangeOptions,
  stdin: string | undefined,
): ReturnType<Source> {
  const { terminal } = session;
  const kube = new KubeApi(terminal, options);
  const namespace = options.namespace ?? session.context.namespace;
  // Helm always applies a whole release, and deletes what is missing.
  const selector = helmReleaseOf(options.appliedBy, namespace) === undefined ? options.selector : undefined;
  const [source] = await Promise.all([kube.read(options, stdin, selector), readContextAhead(session.reader)]);
  const again = options.renderedAgain === undefined ? source : await objectsOfFile(kube, options.renderedAgain);
  const previous = options.previous === undefined ? undefined : await objectsOfFile(kube, options.previous);
  const chart = async (release: HelmRelease): Promise<Chart> => {
    const texts = [stdin ?? '', ...localTexts(options.filename ?? [], options.recursive === true)];
    return {
      former: previous ?? (await previousManifest(terminal, kube, release)),
      takesOwnership: options.appliedBy?.startsWith('helmrelease/') === true,
      definitions: new Set(texts.flatMap((text) => [...definitionsIn(text)])),
    };
  };
  const prediction = await predictionOf(session, kube, options, { source, again, previous, chart });
  let hasWarned = false;
  const predict = async () => {
    const requests = await prediction.predict();
    if (!hasWarned) for (const warning of exportWarnings(source, requests, options)) warn(terminal, `${warning}`);
    hasWarned = true;
    return requests;
  };
  return { ...prediction, predict };
}

async function undoPrediction(
  session: Session,
  records: readonly number[],
  options: ProposeChangeOptions,
): ReturnType<Source> {
  const identity = (await proposerOf(session, options)) ?? (await identityOf(session, options));
  const kube = new KubeApi(session.terminal, session.options);
  const by = { kube, user: await kube.whoAmI() };
  const changes = await changesToUndo(session, records);
  const predict = async () => {
    const requests: PredictedRequest[] = [];
    for (const change of changes) {
      const found = await undoRequest(session, identity, by, change);
      if (found !== undefined) requests.push(found);
    }
    if (requests.length === 0 && options.apply !== true)
      throw new ChainError('CLI_NOTHING', { what: 'the objects do not exist' });
    return requests;
  };
  return { predict };
}
