import { allOf } from '../../../../src/codec/english.ts';
import { at } from '../../../../src/change/json.ts';
import { companyStatuses, everyStatus } from '../../core/chain/replica-statuses.ts';
import { listOf } from '../../../../src/review/cluster/list-of.ts';
import { portRulesOf, type PortRules } from '../../../../src/review/who-can/webhook-port.ts';
import type { Item, ItemContext, TrialResult } from './item.ts';
import { leftOut, OPEN_PORT, readCallers, restrictCommand, type Caller } from './port-callers.ts';

/** The evidence of a failed trial. */
export type PortFailure = 'ignored' | 'locked-out';

const TRY = 'kubectl chain node try port';

export async function portItem({ kube, session, namespace, name, replicas, trials }: ItemContext): Promise<Item> {
  const item = { name: 'port', isOptional: true } as const;
  const policies = await listOf(kube, `/apis/networking.k8s.io/v1/namespaces/${namespace}/networkpolicies`);
  if (policies === undefined) return { ...item, state: 'unknown', summary: 'You may not list NetworkPolicies.' };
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
      state: 'untried',
      summary: 'The restriction of the webhook port has not been tested with the new replicas.',
      remedy: TRY,
    };
  return { ...item, ...state };
}

export function portState(
  namespace: string,
  rules: PortRules,
  callers: readonly Caller[],
  trial: TrialResult | undefined,
): Omit<Item, 'name'> {
  if (!rules.isLimited && rules.by !== undefined)
    return {
      state: 'failing',
      summary: `The NetworkPolicy ${rules.by} may open the webhook's port to every Pod.`,
      remedy: `kubectl edit networkpolicy ${rules.by} -n ${namespace}`,
    };
  if (!rules.isLimited) {
    const remedy = restrictCommand(callers) + (rules.hasPolicy ? '' : ' networkPolicy.enabled=true');
    return { state: 'missing', summary: "Every Pod can reach the webhook's port.", remedy };
  }
  const missed = leftOut(rules.from, callers);
  if (missed.length > 0)
    return {
      state: 'failing',
      summary: `The webhook is called from ${allOf(missed)}, which the NetworkPolicy does not allow.`,
      remedy: restrictCommand(callers),
    };
  if (rules.triedMs !== undefined)
    return {
      state: 'done',
      summary: 'The API server could connect to the webhook, and a test Pod was blocked.',
      lastWorkedMs: rules.triedMs,
    };
  if (trial?.problem === undefined)
    return {
      state: 'untried',
      summary: 'The current NetworkPolicy for the webhook port has not been tested.',
      remedy: TRY,
    };
  const failure = at(trial.evidence, 'failure') as PortFailure | undefined;
  return {
    // Nobody can repair a network driver that has no policies, and the gate does not depend on it.
    state: failure === 'ignored' ? 'missing' : 'failing',
    summary: trial.problem,
    lastWorkedMs: trial.lastWorkedMs,
    remedy: failure === 'locked-out' ? OPEN_PORT : TRY,
  };
}
