/** The problems of a cluster that follow from the reports of its nodes. `status` and `check` both show them. */
import * as z from 'zod';
import { problemText, receiverReportIn } from '../../core/chain/receiver-statuses.ts';
import { ADMIN_MUST_INSTALL, outdatedGate, refusedController } from '../../../../src/client/problems/gate.ts';
import { fault, onNode, warning, type Problem } from '../../../../src/client/problems/problem.ts';
import { when } from '../../../../src/review/configuration/change-review.ts';
import { command, say, type Text } from '../../../../src/text/sentence.ts';
import { listAt, textAt } from '../../../../src/change/json.ts';
import { someOf } from '../../../../src/codec/english.ts';
import { quantityText } from '../../../../src/files/disk-space.ts';
import { LABEL_PATTERN } from '../../../../src/schema/scalars.ts';
import { CONTROL_PLANE_ROLES } from '../../../../src/types/chain.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import type { ObserverMemory } from '../../../../src/types/observing.ts';
import { secretReportsIn } from '../../core/installed-gate/path-keys.ts';
import type { ClusterReport } from './observer-reports.ts';

const GIB = 2 ** 30;
const WARNING_SHARE = 0.8;
/** The advised limit ends the warning too, and leaves room to grow. */
const HEADROOM = 1.5;
/** V8 gives its heap half of the limit, but no more than half of this below a limit of 15 GiB. */
const USEFUL_LIMIT_GIB_MAX = 4;
const HEAP_MIB_PER_GIB = 512;
const NAMED_MAX = 3;

const refusedSchema = z.object({
  user: z.string(),
  refusals: z.int(),
  namespaces: z.array(z.string().regex(LABEL_PATTERN)),
  needs: z.enum([...CONTROL_PLANE_ROLES, 'exemption', 'impersonated']),
});

/** One for each controller that nodes say they keep refusing. A node states only facts: the command is made here. */
export function controllerProblems(statuses: readonly JsonObject[], namesCluster: boolean): readonly Problem[] {
  const served = statuses.filter((status) => LABEL_PATTERN.test(textAt(status, 'cluster', 'name')));
  return [...Map.groupBy(served, (status) => textAt(status, 'cluster', 'name'))].flatMap(([cluster, nodes]) => {
    const reported = nodes
      .flatMap((status) => listAt(status, 'cluster', 'refusedControllers'))
      .flatMap((one) => refusedSchema.safeParse(one).data ?? []);
    // Each webhook of a cluster sees the same requests.
    const byUser = new Map(reported.map((one) => [one.user, one]));
    return [...byUser.values()].map((one) => refusedController(one, namesCluster ? ` --cluster-name ${cluster}` : ''));
  });
}

/** `missing`: what the votes ask for, and the observers have not seen installed. There is one problem at most, because the remedy is the same. */
export function lagProblems(
  cluster: string,
  missing: readonly string[],
  reports: readonly ClusterReport[],
): readonly Problem[] {
  const text = say`the gate of cluster ${cluster} does not fail closed yet for ${missing.join(', ')}: a cluster administrator must run ${command('kubectl chain install')}`;
  if (missing.length > 0) return [fault('gate-outdated', text)];
  const lag = reports.flatMap((one) => (one.cluster === cluster && one.observing?.gateLag) || []);
  return when(lag.length > 0, outdatedGate(cluster, lag));
}

export function secretShown(cluster: string): Problem {
  const text = `during an outage, the API server of cluster ${cluster} shows the gate's secret to editors, who could then forge records`;
  return warning('secret-shown', text, ADMIN_MUST_INSTALL);
}

/** A secret that may be known does not make the chain unhealthy: the gate works as it always has. */
export function secretProblems(statuses: readonly JsonObject[]): readonly Problem[] {
  return [...Map.groupBy(secretReportsIn(statuses), ({ cluster }) => cluster)].flatMap(([cluster, reports]) => {
    if (reports.some(({ isShown }) => isShown)) return secretShown(cluster);
    const text = `the gate of cluster ${cluster} uses a secret that may be known, and that would let somebody forge records`;
    return reports.some(({ mayBeKnown }) => mayBeKnown) ? warning('secret-known', text, ADMIN_MUST_INSTALL) : [];
  });
}

/** The governed objects do not fit in a node's memory, or soon will not. */
export function memoryProblems(reports: readonly ClusterReport[]): readonly Problem[] {
  return reports.flatMap(({ org, observing }) => {
    if (observing?.memory === undefined) return [];
    const { governedBytes, governedBytesMax, uncompared } = observing.memory;
    const sizes = `the governed objects take ${quantityText(governedBytes)}, but the node has room for ${quantityText(governedBytesMax)}`;
    const remedy = memoryRemedy(observing.memory);
    const lacks = `does not have enough memory to check ${someOf(uncompared, NAMED_MAX)} for bypasses`;
    if (uncompared.length > 0) return fault('memory-full', `the node of ${org} ${lacks}: ${sizes}`, remedy);
    const filling = warning('memory-filling', `the node of ${org} is running out of memory: ${sizes}`, remedy);
    return when(governedBytes > WARNING_SHARE * governedBytesMax, filling);
  });
}

function memoryRemedy({ limitBytes, neededLimitBytes }: ObserverMemory): Text {
  const leastGib = Math.floor(Math.max(limitBytes, neededLimitBytes) / GIB) + 1;
  const gib = Math.max(leastGib, Math.ceil((HEADROOM * neededLimitBytes) / GIB));
  if (leastGib > USEFUL_LIMIT_GIB_MAX)
    return `It needs a memory limit of ${gib}Gi, and also NODE_OPTIONS=--max-old-space-size=${gib * HEAP_MIB_PER_GIB}: see docs/install/sizing.md`;
  return say`Raise its memory limit. If it runs as a pod: ${onNode(`set resources.limits.memory=${Math.min(gib, USEFUL_LIMIT_GIB_MAX)}Gi`)}`;
}

/** The receivers that refuse the node's messages. If the node withholds a heartbeat, the cause is a problem of its own. */
export function receiverProblems(statuses: readonly JsonObject[]): readonly Problem[] {
  const failing = statuses
    .flatMap((status) => receiverReportIn(status)?.items ?? [])
    .filter(({ problem }) => problem !== null);
  return failing.map((one) => warning('receiver-failed', say`${problemText(one) ?? ''} To test it: ${onNode('try')}`));
}
