/** The port is restricted if the API server can connect to each replica, and a Pod cannot. */
import type { Pod } from '../../../../../../src/kube/objects.ts';
import {
  portRulesOf,
  TRIED_ANNOTATION,
  triedAnnotation,
  type PortRules,
} from '../../../../../../src/review/who-can/webhook-port.ts';
import { OPEN_PORT } from '../../../production/port-callers.ts';
import { isGateDown } from '../../gate-bypass.ts';
import { podName, replicaNumbers } from '../../objects/replicas.ts';
import { isServing, podsOf } from '../../replicas/pods.ts';
import type { Outcome, Trial, TrialContext } from '../trial.ts';
import { sourcesOf } from './before-change.ts';
import {
  findLeftOutCallers,
  findLockOut,
  findOpenPort,
  findOpenRule,
  NEEDS_VOTES,
  untried,
  type Problem,
} from './observations.ts';
import { needsVotes, withTestPods } from './test-pods.ts';

export const portTrial: Trial = { isSetUp: (values) => sourcesOf(values).length > 0, run };

async function run(context: TrialContext): Promise<Outcome> {
  const { terminal, kube, node, before } = context;
  const policies = await kube.items(`/apis/networking.k8s.io/v1/namespaces/${node.namespace}/networkpolicies`);
  const rules = portRulesOf(policies, node.name);
  const annotate = (change: string) =>
    kube.run(['annotate', `networkpolicy/${node.name}`, `--namespace=${node.namespace}`, '--overwrite', change]);
  const problem = await findProblem(context, rules).catch(problemOf);
  if (problem === undefined && rules.isLimited) {
    await annotate(`${TRIED_ANNOTATION}=${triedAnnotation(rules.hash, terminal.nowMs())}`);
    const pods = node.values.replicas === 1 ? 'the node' : `all ${node.values.replicas} replicas`;
    return {
      summary: `The API server could connect to ${pods}, and a Pod could not.`,
      evidence: { replicas: node.values.replicas },
    };
  }
  const { kind, summary, remedy } = problem as Problem;
  // While the gate is down, this write may be refused too.
  if (kind !== undefined && rules.isLimited && rules.triedMs !== undefined)
    await annotate(`${TRIED_ANNOTATION}-`).catch(() => undefined);
  // Other failures harm nobody, and the earlier sources may be the ones that had locked the API server out.
  const undo = kind === 'locked-out';
  const wayOut = node.isHelmManaged ? 'remove networkPolicy.webhookFrom from the values of the release' : OPEN_PORT;
  return {
    summary,
    failure: { undo, remedy: undo && before === undefined ? `${remedy}\nTo open the port again: ${wayOut}` : remedy },
    evidence: { failure: kind ?? null },
  };
}

/** The API server's own message would show the webhook's secret path. */
const problemOf = (error: unknown): Problem =>
  isGateDown(error)
    ? {
        kind: 'locked-out',
        summary: 'The API server could not call the webhook.',
        remedy: 'See `kubectl chain status`.',
      }
    : untried(error);

async function findProblem(context: TrialContext, rules: PortRules): Promise<Problem | undefined> {
  const { kube, node, before } = context;
  if (await needsVotes(context)) return NEEDS_VOTES;
  const live = await podsOf(kube, node);
  const replicas = replicaNumbers(node.values.replicas);
  const down = replicas.find((replica) => !isServing(live.get(replica)));
  if (down !== undefined)
    return {
      // `node set` has just seen it ready, and the kubelet's probe uses the same port.
      ...(before !== undefined && { kind: 'locked-out' }),
      summary: `The test could not run, because the pod ${podName(node, down)} is not ready.`,
      remedy: 'See `kubectl chain status`.',
    };
  const pods = replicas.map((replica) => live.get(replica) as Pod);
  // This also waits until the driver enforces the policy. Before that, the API server's success would mean nothing.
  const open = rules.isLimited
    ? await withTestPods(context, before !== undefined, () => findOpenPort(context, pods, rules.from)).catch(problemOf)
    : findOpenRule(rules, node.namespace);
  return (
    (await findLockOut(context, pods, 'https')) ??
    (rules.isLimited ? await findLeftOutCallers(context, rules.from) : undefined) ??
    open
  );
}
