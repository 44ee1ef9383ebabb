import { setTimeout as sleep } from 'node:timers/promises';
import { argoCd } from '../gitops/argo-cd.ts';
import { Repository, workload } from '../gitops/repository.ts';
import { untilSynced } from '../gitops/story.ts';
import { asAdmin, imageOf } from '../harness/objects.ts';
import { until } from '../harness/outage.ts';
import { manifest } from '../harness/pipeline.ts';
import { database, installAutoscaler, installOperator } from './controllers.ts';
import { drainNodes } from './outages.ts';
import { GOVERNED, isServing, podsOf } from './workloads.ts';
import type { Year, YearEvent } from './year.ts';

const APPS = [GOVERNED, 'worker', 'db'];
/** Above the versions that other events release. */
const FIRST = 101;
const POLL_INTERVAL_MS = 500;

/** Besides `web`; they change with every fifth release. Without metrics, Kubernetes' autoscaler scales only when its bounds move. */
function objectsOf(version: number): readonly object[] {
  const season = Math.floor(version / 5);
  const replicas = 2 + (season % 2);
  const scaleTargetRef = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' };
  const spec = { scaleTargetRef, minReplicas: replicas, maxReplicas: replicas };
  return [
    workload('worker', 'worker', season),
    database(`db:${season}`),
    manifest('autoscaling/v2', 'HorizontalPodAutoscaler', { name: 'web' }, { spec }),
    ...APPS.map((app) =>
      manifest(
        'policy/v1',
        'PodDisruptionBudget',
        { name: app },
        { spec: { minAvailable: 1, selector: { matchLabels: { app } } } },
      ),
    ),
  ];
}

/** Argo CD takes over the governed namespace. The autoscaler writes during each vote, and the Nodes are drained during every tenth. */
export function releases(count: number): YearEvent {
  return {
    name: `${count} releases by Argo CD beside autoscalers, an operator and drains`,
    async play(year) {
      const { playground, fault, log } = year;
      const [scale, reconcile] = [await installAutoscaler(year), await installOperator(year)];
      const repository = await Repository.create(year, { ...argoCd, hooks: argoCd.hooks.slice(0, 1) }, GOVERNED);
      const { pipeline, recipe } = repository;
      await using argo = await argoCd.start(year, repository);
      const started = new Set<string>();
      await using _monitor = repeat(year, () => checkWorkloads(year, started));

      const commit = await repository.commit(FIRST, objectsOf(FIRST));
      const first = await pipeline.oneRound(
        recipe.slice(recipe.indexOf('ids=')).replace('--previous previous.yaml', ''),
      );
      await untilSynced(argo, commit);

      for (let i = 1; i < count; i += 1) {
        const version = FIRST + i;
        const next = await repository.commit(version, objectsOf(version));
        const { id } = await pipeline.oneRound(recipe, async () => {
          await Promise.all([scale(), until('the Database is up to date', reconcile)]);
          if (i % 10 !== 2) return;
          await using _operator = repeat(year, reconcile);
          await drainNodes(year);
        });
        await untilSynced(argo, next);
        const proposals = id - first.id + 1;
        if (proposals !== i + 1) fault('needlessVotes', `${proposals - i - 1} more proposals than releases`);
        if ((await imageOf(playground, GOVERNED, 'web')) !== `web:${version}`)
          throw new Error(`web:${version} does not run`);
        log(`${i + 1} releases, ${proposals} rounds of votes`);
      }
      await until('the Database is up to date', reconcile);
      for (const app of APPS) if (!started.has(app)) fault('downtimes', `${app} never ran`);
    },
  };
}

/** Until it is disposed. */
function repeat({ fault }: Year, step: () => Promise<unknown>): AsyncDisposable {
  const stop = new AbortController();
  const running = (async () => {
    for (; !stop.signal.aborted; await sleep(POLL_INTERVAL_MS)) await step();
  })().catch((error: unknown) => fault('lockOuts', String(error)));
  return {
    [Symbol.asyncDispose]() {
      stop.abort();
      return running;
    },
  };
}

/** kwok starts a Pod without its ConfigMap, which a kubelet would not. One list before the Pods and one after them cover a rollout in between. */
async function checkWorkloads({ playground, fault }: Year, started: Set<string>): Promise<void> {
  const configMaps = async (): Promise<readonly string[]> => {
    const { items } = await asAdmin(playground, 'GET', `/api/v1/namespaces/${GOVERNED}/configmaps`);
    return (items as { metadata: { name: string } }[]).map(({ metadata }) => metadata.name);
  };
  const [before, pods, after] = [await configMaps(), await podsOf(playground), await configMaps()];
  const names = new Set([...before, ...after]);
  const serving = pods.filter(
    (pod) =>
      isServing(pod) &&
      (pod.spec.containers[0]?.envFrom ?? []).every(({ configMapRef }) => names.has(configMapRef.name)),
  );
  for (const app of APPS) {
    if (serving.some(({ metadata }) => metadata.labels?.app === app)) started.add(app);
    else if (started.has(app)) fault('downtimes', `${app} has no running Pod that could restart`);
  }
}
