/** The port is restricted if the API server can connect to each replica, and a Pod cannot. */
import { fault, type Problem } from '../../../../../../src/client/problems/problem.ts';
import { when } from '../../../../../../src/review/configuration/change-review.ts';
import { say } from '../../../../../../src/text/sentence.ts';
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
import { findLeftOutCallers, findLockOut, findOpenPort, findOpenRule, NEEDS_VOTES, untried } from './observations.ts';
import { needsVotes, withTestPods } from './test-pods.ts';

const STATUS_REMEDY = 'See `kubectl chain status`.';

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
      result: `The API server could connect to ${pods}, and a Pod could not.`,
      evidence: { replicas: node.values.replicas },
    };
  }
  const found = problem as Problem;
  const kind = found.kind === 'untried' ? null : found.kind;
  // While the gate is down, this write may be refused too.
  if (kind !== null && rules.isLimited && rules.triedMs !== undefined)
    await annotate(`${TRIED_ANNOTATION}-`).catch(() => undefined);
  const wayOut = node.isHelmManaged ? 'remove networkPolicy.webhookFrom from the values of the release' : OPEN_PORT;
  const more = when(kind === 'locked-out' && before === undefined, say`To open the port again: ${wayOut}`);
  return { result: { ...found, remedies: [...found.remedies, ...more] }, evidence: { failure: kind } };
}

/** The API server's own message would show the webhook's secret path. */
const problemOf = (error: unknown): Problem =>
  isGateDown(error) ? fault('locked-out', 'The API server could not call the webhook.', STATUS_REMEDY) : untried(error);

async function findProblem(context: TrialContext, rules: PortRules): Promise<Problem | undefined> {
  const { kube, node, before } = context;
  if (await needsVotes(context)) return NEEDS_VOTES;
  const live = await podsOf(kube, node);
  const replicas = replicaNumbers(node.values.replicas);
  const down = replicas.find((replica) => !isServing(live.get(replica)));
  // `node set` has just seen it ready, and the kubelet's probe uses the same port.
  const kind = before === undefined ? 'untried' : 'locked-out';
  if (down !== undefined)
    return fault(kind, `The test could not run, because the pod ${podName(node, down)} is not ready.`, STATUS_REMEDY);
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
