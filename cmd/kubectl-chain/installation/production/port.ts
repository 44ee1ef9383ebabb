import { fault, onNode, type Problem } from '../../../../src/client/problems/problem.ts';
import { command } from '../../../../src/text/sentence.ts';
import type { Json } from '../../../../src/types/json.ts';
import { allOf } from '../../../../src/codec/english.ts';
import { at } from '../../../../src/change/json.ts';
import { companyStatuses, everyStatus } from '../../core/chain/replica-statuses.ts';
import { listOf } from '../../../../src/review/cluster/list-of.ts';
import { portRulesOf, type PortRules } from '../../../../src/review/who-can/webhook-port.ts';
import { verdict, type Item, type ItemContext, type TrialResult, type Verdict } from './item.ts';
import { admittedUntilReplaced, leftOut, OPEN_PORT, readCallers, restrictSteps, type Caller } from './port-callers.ts';

const TRY = onNode('try port');

export async function portItem({ kube, session, namespace, name, replicas, trials }: ItemContext): Promise<Item> {
  const item = { name: 'port', isOptional: true } as const;
  const policies = await listOf(kube, `/apis/networking.k8s.io/v1/namespaces/${namespace}/networkpolicies`);
  if (policies === undefined) return { ...item, ...verdict('unknown', 'You may not list NetworkPolicies.') };
  const callers = await readCallers(
    kube,
    namespace,
    session === undefined ? [] : everyStatus(await companyStatuses(session.reader)),
  );
  const state = portState(namespace, portRulesOf(policies, name), callers, trials.port);
  const tried = at(trials.port?.evidence, 'replicas');
  // On another machine, the API server may call from another address.
  if (state.state === 'done' && typeof tried === 'number' && tried < replicas)
    return {
      ...item,
      ...verdict('untried', 'The restriction of the webhook port has not been tested with the new replicas.', TRY),
    };
  return { ...item, ...state };
}

export function portState(
  namespace: string,
  rules: PortRules,
  callers: readonly Caller[],
  trial: TrialResult | undefined,
): Verdict {
  if (!rules.isLimited && rules.by !== undefined) return { state: 'failing', ...openedBy(rules.by, namespace) };
  if (!rules.isLimited) {
    const steps = restrictSteps(callers, rules.hasPolicy ? '' : ' networkPolicy.enabled=true');
    return verdict('missing', "Every Pod can reach the webhook's port.", ...steps);
  }
  const lockOut = leftOutProblem(rules.from, callers);
  if (lockOut !== undefined) return { state: 'failing', ...lockOut };
  const works = verdict('done', 'The API server could connect to the webhook, and a test Pod was blocked.');
  if (rules.triedMs !== undefined) return { ...works, lastWorkedMs: rules.triedMs };
  if (trial?.problem === undefined)
    return verdict('untried', 'The current NetworkPolicy for the webhook port has not been tested.', TRY);
  const failure = at(trial.evidence, 'failure');
  // Nobody can repair a network driver that has no policies, and the gate does not depend on it.
  const state = failure === 'ignored' ? 'missing' : 'failing';
  return {
    ...verdict(state, trial.problem, failure === 'locked-out' ? OPEN_PORT : TRY),
    lastWorkedMs: trial.lastWorkedMs,
  };
}

export function openedBy(policy: string, namespace: string): Problem {
  const remedy = command(`kubectl edit networkpolicy ${policy} -n ${namespace}`);
  return fault('open', `The NetworkPolicy ${policy} may open the webhook's port to every Pod.`, remedy);
}

export function leftOutProblem(from: readonly Json[], callers: readonly Caller[]): Problem | undefined {
  const missed = leftOut(from, callers);
  const text = `The allowed sources do not include ${allOf(missed)}, from which the webhook has been called.`;
  if (missed.length > 0) return fault('locked-out', text, ...restrictSteps(callers));
  const passing = admittedUntilReplaced(from, callers);
  const later = `The allowed sources include ${allOf(passing)} only by address, so the next upgrade of the cluster can lock the API server out.`;
  return passing.length === 0 ? undefined : fault('single-address', later, ...restrictSteps(callers));
}
