/** Tries new sources for the webhook's port before the node depends on them, so that not even a killed command can leave the API server locked out. */
import { isDeepStrictEqual } from 'node:util';
import type { Problem } from '../../../../../../src/client/problems/problem.ts';
import { say, type Text } from '../../../../../../src/text/sentence.ts';
import { inline } from '../../../../../../src/text/terminal.ts';
import { warn } from '../../../../core/terminal/tell.ts';
import { at, listAt } from '../../../../../../src/change/json.ts';
import type { Json, JsonObject } from '../../../../../../src/types/json.ts';
import { nameOf } from '../../../../../../src/review/cluster/objects.ts';
import { portRulesOf } from '../../../../../../src/review/who-can/webhook-port.ts';
import { isSingleAddress, rangeOf } from '../../../production/port-callers.ts';
import type { ChangeOptions } from '../../change.ts';
import { isGateDown, throughGateIfAsked } from '../../gate-bypass.ts';
import { nodeObjects } from '../../objects/all.ts';
import { refuse } from '../../refuse.ts';
import type { NodeValues } from '../../values.ts';
import { findLeftOutCallers, findLockOut, findOpenPort, findOpenRule, NEEDS_VOTES, untried } from './observations.ts';
import { needsVotes, startListener, withTestPods, type PodContext } from './test-pods.ts';

const LISTENER = 'a test Pod with these sources';

/** Empty if everybody may call, or the node has no webhook. */
export const sourcesOf = ({ networkPolicy, cluster }: NodeValues): readonly Json[] =>
  networkPolicy.enabled && cluster.hook !== '' ? (networkPolicy.webhookFrom as readonly Json[]) : [];

/**
 * Refuses sources that are malformed, or leave out a known caller. Returns the trial to run once the user has confirmed the change, because that
 * starts Pods. Both throw CLI_NODE.
 */
export async function checkNewSources(
  context: PodContext,
  values: NodeValues,
  options: ChangeOptions,
): Promise<(() => Promise<void>) | undefined> {
  const { terminal, node } = context;
  const from = sourcesOf(values);
  if (from.length === 0 || isDeepStrictEqual(from, sourcesOf(node.values))) return undefined;
  const blocks = from.flatMap((peer) => at(peer, 'ipBlock') ?? []);
  for (const cidr of blocks.flatMap((block) => [at(block, 'cidr') ?? null, ...listAt(block, 'except')]))
    if (rangeOf(cidr) === undefined)
      refuse(
        `networkPolicy.webhookFrom: ${JSON.stringify(cidr)} is not an address range, such as 192.0.2.0/28`,
        'Nothing was changed. `kubectl chain check` suggests the value.',
      );
  const problem = await findLeftOutCallers(context, from);
  if (problem !== undefined) refuseFor(problem);
  if (blocks.length > 0 && from.filter(isSingleAddress).length === blocks.length)
    terminal.stderr(
      'note: an API server that gets a new address will be locked out. If your API servers can be replaced, give the address range of their subnet instead\n',
    );
  return () => tryOnListener({ ...context, node: { ...node, values } }, options);
}

const refuseFor = ({ text, remedies }: Problem, ...more: readonly Text[]): never =>
  refuse(`port: ${inline(text)}`, `Nothing was changed. ${[...remedies, ...more].map(inline).join('\n')}`);

async function tryOnListener(context: PodContext, { bypassGate, wait }: ChangeOptions): Promise<void> {
  const { terminal, kube, node } = context;
  terminal.stderr('trying the new sources on a test Pod first\n');
  let problem: Problem | undefined;
  await throughGateIfAsked(terminal, kube, node, bypassGate, async () => {
    problem = await findProblem(context).catch((error: unknown) =>
      isGateDown(error) ? Promise.reject(error) : untried(error),
    );
  });
  if (problem === undefined) return;
  if (problem.kind === 'locked-out') refuseFor(problem);
  if (wait !== false) refuseFor(problem, 'To set the sources anyway, add --no-wait.');
  warn(terminal, say`port: ${problem.text}`);
}

async function findProblem(context: PodContext): Promise<Problem | undefined> {
  const { kube, node } = context;
  if (await needsVotes(context)) return NEEDS_VOTES;
  const from = sourcesOf(node.values);
  const live = await kube.items(`/apis/networking.k8s.io/v1/namespaces/${node.namespace}/networkpolicies`);
  const wanted = nodeObjects(node).filter(({ kind }) => kind === 'NetworkPolicy') as unknown as JsonObject[];
  const rules = portRulesOf([...wanted, ...live.filter((policy) => nameOf(policy) !== node.name)], node.name);
  return withTestPods(context, false, async () => {
    const pods = [await startListener(context, from as readonly object[])];
    // This also waits until the driver enforces the policy. Before that, the API server's success would mean nothing.
    const open = await findOpenPort(context, pods, from, LISTENER);
    const lockOut = await findLockOut(context, pods, 'http', LISTENER);
    return lockOut ?? (rules.isLimited ? open : findOpenRule(rules, node.namespace));
  });
}
