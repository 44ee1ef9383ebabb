/** What is asked both before and after a change of the port's sources. Each function returns the problem that it has found, if any. */
import { fault, type Problem } from '../../../../../../src/client/problems/problem.ts';
import { joined, say } from '../../../../../../src/text/sentence.ts';
import { allOf } from '../../../../../../src/codec/english.ts';
import { utf8Decode } from '../../../../../../src/codec/index.ts';
import { isChainError } from '../../../../../../src/errors/chain-error.ts';
import type { Pod } from '../../../../../../src/kube/objects.ts';
import type { Json } from '../../../../../../src/types/json.ts';
import { failedWith, ifReadable } from '../../../../../../src/review/cluster/api-status.ts';
import type { PortRules } from '../../../../../../src/review/who-can/webhook-port.ts';
import { isInBlock, readCallers } from '../../../production/port-callers.ts';
import { leftOutProblem, openedBy } from '../../../production/port.ts';
import { isGateDown } from '../../gate-bypass.ts';
import { portsFrom, webhookPortOf } from '../../objects/parts.ts';
import { replicaNumbers } from '../../objects/replicas.ts';
import { connectFromPod, needsVotes, type PodContext } from './test-pods.ts';
import { execIn } from '../../replicas/copy.ts';

/** A load balancer may give each request to another API server. */
const REQUESTS = 3;
/** The request passes the gate first, which can take ten seconds. */
const REQUEST_TIMEOUT = '15s';
const PRINT_STATUS = `https.get(process.argv[1], { rejectUnauthorized: false }, (answer) => answer.pipe(process.stdout))`;

const SEE_MANUAL = 'See "Restrict the webhook port" in docs/reference/network.md.';

/** `node set` needs only a kubeconfig, and no trusted chain, so it asks each replica from inside its pod. */
export async function findLeftOutCallers(context: PodContext, from: readonly Json[]): Promise<Problem | undefined> {
  const { kube, node } = context;
  if ((await ifReadable(needsVotes(context))) === true) return undefined;
  const url = `https://localhost:${portsFrom(node.values.port).api}/v1/status`;
  const statuses = await Promise.all(
    replicaNumbers(node.values.replicas).map((replica) =>
      kube
        .run([...execIn(node, replica, 'node'), '--', 'node', '-e', PRINT_STATUS, url])
        .then((stdout) => JSON.parse(utf8Decode(stdout)) as Json)
        // A replica that is down knows no callers.
        .catch(() => null),
    ),
  );
  const callers = await readCallers(kube, node.namespace, statuses);
  const problem = leftOutProblem(from, callers);
  const known = 'The node remembers callers for an hour. This command allows all the callers that it knows:';
  return problem && { ...problem, remedies: [known, ...problem.remedies.map((remedy) => say`  ${remedy}`)] };
}

export function findOpenRule({ by }: PortRules & { isLimited: false }, namespace: string): Problem {
  const text = "The node's NetworkPolicy admits every address, or Pods of every namespace.";
  if (by === undefined) return fault('open', text, `Allow only the API servers. ${SEE_MANUAL}`);
  const problem = openedBy(by, namespace);
  return { ...problem, remedies: [say`Limit it to other ports or sources: ${joined(problem.remedies)}`] };
}

/** `where`: what to call these Pods; by default their names. Throws CLI_NODE, CLI_KUBECTL. */
export async function findOpenPort(
  context: PodContext,
  pods: readonly Pod[],
  from: readonly Json[],
  where?: string,
): Promise<Problem | undefined> {
  const { ownAddresses, results } = await connectFromPod(context, pods);
  const named = (found: typeof results): string => where ?? allOf(found.map(({ name }) => name));
  const [open, unreachable] = [results.filter((one) => one.isOpen), results.filter((one) => !one.isReachable)];
  const admitted = ownAddresses.find((address) => isInBlock(from, address));
  if (open.length > 0 && admitted !== undefined)
    return fault(
      'open',
      `A Pod could connect to ${named(open)}, because the range includes addresses of Pods, such as ${admitted}.`,
      'Choose a smaller range.',
    );
  if (open.length > 0) {
    const hasSelectors = from.some((peer) => !('ipBlock' in (peer as object)));
    return fault(
      'ignored',
      `A Pod could connect to ${named(open)}: ${hasSelectors ? 'a selector admits it, or ' : ''}your network driver ignores NetworkPolicies.`,
      `Turn on NetworkPolicies in the driver, or do without this optional restriction. ${SEE_MANUAL}`,
    );
  }
  if (unreachable.length === 0) return undefined;
  return fault(
    'untried',
    `The test Pod could not reach even an open port of ${named(unreachable)}, so the test proves nothing.`,
    'Check the network between Pods, and policies that apply to the whole cluster.',
  );
}

/**
 * The API server keeps its connections to a webhook open, and these outlive a new NetworkPolicy, so a call of the webhook would prove nothing. Its proxy
 * for Pods takes the same route, can address each replica, and opens a new connection. Throws CLI_KUBECTL if the request does not get that far.
 */
export async function findLockOut(
  { kube, node }: PodContext,
  pods: readonly Pod[],
  scheme: 'http' | 'https',
  where?: string,
): Promise<Problem | undefined> {
  const isReached = async (name: string): Promise<boolean> => {
    const path = `/api/v1/namespaces/${node.namespace}/pods/${scheme}:${name}:${webhookPortOf(node.values)}/proxy/livez?close=1`;
    try {
      for (let i = 0; i < REQUESTS; i++) await kube.run(['get', '--raw', path, `--request-timeout=${REQUEST_TIMEOUT}`]);
      return true;
    } catch (error) {
      if (!isChainError(error, 'CLI_KUBECTL') || failedWith(error, 'Forbidden') || isGateDown(error)) throw error;
      return false;
    }
  };
  const names = pods.map(({ metadata }) => metadata?.name ?? '');
  const reached = await Promise.all(names.map(isReached));
  const missed = names.filter((_, i) => reached[i] !== true);
  if (missed.length === 0) return undefined;
  return fault(
    'locked-out',
    `The API server could not connect to ${where ?? allOf(missed)}.`,
    `Check the sources: on Cilium, for example, an ipBlock matches no Node. ${SEE_MANUAL}`,
  );
}

/** For an error that has kept a trial from running. Any other error is thrown. */
export function untried(error: unknown): Problem {
  const remedy = 'Correct this, and try again.';
  if (isChainError(error, 'CLI_KUBECTL'))
    return fault('untried', `The test could not run: ${error.payload.reason}`, remedy);
  if (isChainError(error, 'CLI_NODE'))
    return fault('untried', `The test could not run: ${error.payload.problem}`, remedy);
  throw error;
}

export const NEEDS_VOTES: Problem = fault(
  'untried',
  "The test could not run, because creating a Pod in the node's namespace needs votes.",
  `The allowed sources have not been checked, so compare them with the output of \`kubectl chain check port\`. ${SEE_MANUAL}`,
);
