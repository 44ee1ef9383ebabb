import { fault, SEE_STATUS } from '../../../../src/client/problems/problem.ts';
import type { Naming } from '../../../../src/client/sentences/naming.ts';
import { counted } from '../../../../src/codec/english.ts';
import { when } from '../../../../src/review/configuration/change-review.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import { gateHooks, lateObservers, unprovenHooks } from './observer-assessment.ts';
import { controllerProblems, lagProblems, memoryProblems, secretProblems } from './reported-problems.ts';
import { faultyMax } from '../../../../src/math/quorum.ts';
import type { ExpectedHooks } from '../../../../src/modules/findings/types.ts';
import type { ClusterRecord } from '../../../../src/types/chain.ts';
import { AWAITS_OBSERVERS, isBroken, problemsOf, withProblems, type Layer } from './layer.ts';
import { isProvenBy, isReadingAudit, isWatching, stateOf, stateText, type ClusterReport } from './observer-reports.ts';

/** The detection of changes that went around the webhooks, as reported by the nodes. */
export function observerLayers(
  { observers }: ClusterRecord,
  guard: ExpectedHooks | undefined,
  validators: number,
  reports: readonly ClusterReport[],
): readonly Layer[] {
  const needed = faultyMax(validators) + 1;
  const gates = gateHooks(guard);
  const looking = reports.filter(isWatching);
  const proving = reports.filter((report) => gates.length > 0 && gates.every((hook) => isProvenBy(report, hook)));
  const reading = reports.filter(isReadingAudit);
  const stateIf = (isEnough: boolean): Layer['state'] => (isEnough ? 'ok' : 'missing');
  const watching = `${looking.length} of ${observers.length} watch the cluster, ${needed} are needed`;
  const found = `${watching}: ${reports.map((report) => `${report.org}: ${stateText(stateOf(report))}`).join(', ') || 'none'}`;
  const isStarting = observers.length === 1 && reports.some((report) => stateOf(report) === 'starting');
  const refusing = `${proving.length} observers recently saw every webhook refuse a test`;
  return [
    {
      layer: 'observers',
      state: stateIf(observers.length >= needed && looking.length >= needed),
      required: true,
      summary: watching,
      found,
      ...(isStarting && { problems: [fault('observer-starting', found)] }),
      ...AWAITS_OBSERVERS,
      notCovered:
        'resources that no policy governs; writes that a controller may make by itself (bookkeeping in metadata, volumes, addresses of Services, and the deletion of Pods, of Nodes and of objects with an owner), unless the audit log shows that somebody else made them; changes that were reverted during an outage of more than about five minutes; a node that lies, because nodes report their own state here without proof',
    },
    {
      layer: 'canaries',
      state: stateIf(
        gates.length > 0 && unprovenHooks(gates, reports, Math.min(needed, observers.length)).length === 0,
      ),
      required: true,
      summary: refusing,
      ...AWAITS_OBSERVERS,
      found: `${refusing}: ${proving.map(({ org }) => org).join(', ') || 'none'}`,
      notCovered:
        'a webhook that refuses only the test requests (canaries); the rules that decide which requests it receives are checked separately',
    },
    {
      layer: 'audit stream',
      state: stateIf(reading.length >= Math.min(needed, observers.length)),
      required: false,
      found: `${reading.length} observers read the API server's audit log`,
      notCovered:
        reading.length > 0
          ? 'somebody who can write that file; requests that its audit policy excludes'
          : "writes that passed because a webhook did not answer, impersonation of the control plane, and writes by people that bypassed the webhook and look like a controller's work",
    },
  ];
}

/** What `status` says about this cluster, unless one of `layers` has said it. So `check` never calls fine what `status` warns of. */
export function reportLayers(
  layers: readonly Layer[],
  cluster: string,
  statuses: readonly JsonObject[],
  reports: readonly ClusterReport[],
  { namesClusters }: Naming,
): readonly Layer[] {
  const known = layers.flatMap(problemsOf).map(({ kind }) => kind);
  const isUnobserved = layers.some((one) => one.layer === 'observers' && isBroken(one));
  const problems = [
    ...(isUnobserved ? [] : lateObservers(cluster, reports)),
    ...memoryProblems(reports),
    ...lagProblems(cluster, [], reports),
    ...secretProblems(statuses),
    ...controllerProblems(statuses, namesClusters),
  ].filter(({ kind }) => !known.includes(kind));
  const layer = { layer: 'reports', required: false, notCovered: 'a node that lies', next: SEE_STATUS };
  const summary = `the nodes report ${counted(problems.length, 'problem')}`;
  return when(problems.length > 0, { ...layer, ...withProblems(problems), summary });
}
