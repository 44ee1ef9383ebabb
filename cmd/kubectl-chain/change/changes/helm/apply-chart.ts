import { textAt } from '../../../../../src/change/json.ts';
import { counted } from '../../../../../src/codec/english.ts';
import { pathOf } from '../../../../../src/codec/object-path.ts';
import { ChainError } from '../../../../../src/errors/chain-error.ts';
import { mapConcurrently } from '../../../../../src/review/chain/concurrency.ts';
import { KubeApi } from '../../../core/cluster/kube-api.ts';
import { qualifiedResource } from '../../../../../src/review/cluster/objects.ts';
import { isHelmHook } from '../../../core/prediction/applied-by.ts';
import type { PredictedRequest } from '../../../core/prediction/canonical.ts';
import { isTerminating } from '../../../core/prediction/deletion.ts';
import { checkStoredRevisions } from '../../../core/prediction/stored-revisions.ts';
import { planSteps, type Step } from '../author-apply/plan.ts';
import { awaitDeletion, confirmSteps, sendSteps, whenFree, type applyApproved } from '../author-apply/send.ts';
import { helmUsage, withoutFlags } from './command-line.ts';
import { runHelmRelease } from './helm.ts';
import { withPostRenderer } from './post-renderer.ts';
import {
  predictChart,
  recreatesNamespace,
  renderChart,
  type ChartSource,
  type RenderedChart,
} from './predict-chart.ts';
import type { Rendering } from './render.ts';
import { storageObstacle } from './storage.ts';

const READ_AT_ONCE_MAX = 8;

/** Runs Helm once the gate would admit all its requests. Throws CLI_NOT_APPLIED, CLI_HELM. */
export function chartApplier(chart: ChartSource, voted: RenderedChart): typeof applyApproved {
  const { session, command, options } = chart;
  return async (target, identity, approved) => {
    const { terminal } = target.session;
    const kube = new KubeApi(terminal, options);
    let pinned: string | undefined;
    // The cluster may have changed during the vote, and so may what no post-renderer sees.
    const steps = await whenFree(terminal, async () => {
      const now = await renderChart(chart, 'once');
      pinned = approved.length === 0 ? undefined : renderingToPin(voted, now.rendering);
      return planSteps(target, identity, await (await predictChart(chart, now, pinned)).predict(), approved);
    });
    const obstacle = await storageObstacle(target);
    // A pipeline repeats its command long after the rollback deadline, and Helm would only add a revision.
    if (obstacle !== undefined && approved.length + steps.length === 0 && command.verb === 'upgrade') {
      terminal.stderr(
        'nothing to apply: the cluster is already in the requested state. Helm was not run, because only a deployer may store a revision that changes nothing\n',
      );
      return 0;
    }
    if (obstacle !== undefined) throw obstacle;
    if (approved.length === 0) await confirmSteps(target.session, steps, options);
    const needed = withoutFlags(command, (await recreatesNamespace(chart, kube)) ? ['create-namespace'] : []);
    // The question above may have waited for long.
    const stored = { release: command.release, storage: options.namespace };
    await checkStoredRevisions(session, kube, stored, options.namespace);
    const deletions = steps.filter(({ request }) => isDeletedForHelm(request));
    await sendSteps(
      terminal,
      kube,
      steps.filter(({ request }) => request.precedesHelm),
    );
    await sendSteps(terminal, kube, deletions);
    for (const { request } of deletions) await awaitDeletion(terminal, kube, request);
    const helm = { ...chart.helm, terminal };
    await (pinned === undefined
      ? runHelmRelease(helm, needed)
      : withPostRenderer(helm, needed, kube, pinned, runHelmRelease));
    await checkDeleted(steps, new KubeApi(terminal, options));
    return steps.length;
  };
}

/** Helm 3 ignores a deletion that fails, and the chain records no repeated refusal. Throws CLI_NOT_APPLIED. */
async function checkDeleted(steps: readonly Step[], kube: KubeApi): Promise<void> {
  // Helm itself fails if it cannot delete the last run of a hook.
  const deletions = steps.filter(({ request: { operation, old } }) => operation === 'DELETE' && !isHelmHook(old ?? {}));
  const isLeft = await mapConcurrently(deletions, READ_AT_ONCE_MAX, async ({ request, attributes }) => {
    const live = await kube.get(pathOf(request.resource, request.namespace, request.name));
    return textAt(live, 'metadata', 'uid') === attributes.uid && !isTerminating(live);
  });
  const left = deletions.filter((_, i) => isLeft[i]).map(({ request }) => request);
  if (left.length === 0) return;
  const commands = [...Map.groupBy(left, ({ namespace }) => namespace)].map(([namespace, those]) => {
    const names = those.map(({ resource, name }) => `${qualifiedResource(resource)}/${name}`).join(' ');
    return `kubectl chain propose delete ${names}${namespace === '' ? '' : ` -n ${namespace}`} --apply`;
  });
  throw new ChainError('CLI_NOT_APPLIED', {
    reason: `Helm reports success, but did not delete ${counted(left.length, 'object')} that the release no longer contains`,
    remedy: `Helm will not try again. Run: ${commands.join('; ')}`,
  });
}

/** Undefined if Helm renders the same by itself. Throws CLI_NOT_APPLIED. */
function renderingToPin({ rendering, again }: RenderedChart, now: Rendering): string | undefined {
  const { postRendered, rest, inputs } = rendering;
  const isExact = now.inputs !== undefined && inputs !== undefined;
  if (isExact && [again, now].every((one) => one.postRendered === postRendered && one.rest === rest)) return undefined;
  // Helm would store other values beside the voted objects, or run hooks and create definitions that nobody has seen.
  if (isExact ? now.inputs !== inputs : again.rest === rest && now.rest !== rest)
    throw new ChainError('CLI_NOT_APPLIED', { reason: 'the chart or its values have changed since the proposal' });
  return postRendered || undefined;
}

const isDeletedForHelm = ({ operation, recreates, precedesHelm }: PredictedRequest): boolean =>
  operation === 'DELETE' && recreates !== undefined && !precedesHelm;

/** Helm recreates nothing. An object that we delete stays away if Helm fails, so the author must name it. Throws CLI_USAGE. */
export function withNamedRecreations(requests: readonly PredictedRequest[]): readonly PredictedRequest[] {
  const found = requests.find((one) => isDeletedForHelm(one) && one.recreates !== '--recreate');
  if (found === undefined) return requests;
  const object = `${found.resource.resource}/${found.name}`;
  throw helmUsage(
    `Helm cannot update ${object} (${found.recreates}). To delete it just before Helm runs, put --recreate ${object} before --helm`,
  );
}
