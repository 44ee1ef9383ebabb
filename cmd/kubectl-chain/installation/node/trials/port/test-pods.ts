/** The short-lived Pods with which the webhook's port is tried. They run the node's own image, which the cluster is known to have. */
import { randomBytes } from 'node:crypto';
import * as z from 'zod';
import { isHeld } from '../../../../core/installed-gate/writes.ts';
import type { Pod } from '../../../../../../src/kube/objects.ts';
import { pollUntil } from '../../../../core/terminal/poll.ts';
import { uninterrupted } from '../../../../core/terminal/signals.ts';
import { throughGate } from '../../gate-bypass.ts';
import { getObjects } from '../../installed.ts';
import {
  containerSettings,
  networkPolicy,
  podSettings,
  portsFrom,
  selectorOf,
  webhookPortOf,
  type KubeObject,
} from '../../objects/parts.ts';
import { refuse } from '../../refuse.ts';
import { failureOf, lastWarning } from '../../rollout.ts';
import type { Labels } from '../../values.ts';
import type { TrialContext } from '../trial.ts';
import { warn } from '../../../../core/terminal/tell.ts';

export type PodContext = Pick<TrialContext, 'terminal' | 'kube' | 'node' | 'timeoutMs'>;

const NAME = 'kubectl-chain-port-trial';
const RESOURCES = { requests: { cpu: '10m', memory: '32Mi' }, limits: { memory: '256Mi' } };

/** Ends by itself, in case the command is killed. Each answer closes its connection, so that the next request needs a new one. */
const LISTEN = `
for (const port of process.argv.slice(1))
  http.createServer((request, response) => response.setHeader('connection', 'close').end()).listen(Number(port));
process.on('SIGTERM', () => process.exit());
setTimeout(() => process.exit(), 900000);`;

/**
 * A driver needs some seconds to enforce a new policy, and to learn the labels of a new Pod. So the result is good only after three good rounds in a row,
 * and bad only after 20 seconds. The port `api` is open to every Pod: if that fails too, the network is broken, and nothing is proven.
 */
const CONNECT = `
const { targets, webhook, api } = JSON.parse(process.argv[1]);
const connects = (host, port) => new Promise((resolve) => {
  const socket = net.connect({ host, port, timeout: 2000 });
  const end = (result) => () => (socket.destroy(), resolve(result));
  socket.on('connect', end(true)).on('timeout', end(false)).on('error', end(false));
});
const tryTarget = async ({ name, addresses }) => {
  const results = await Promise.all([connects(addresses[0], api), ...addresses.map((one) => connects(one, webhook))]);
  return { name, isReachable: results[0], isOpen: results.slice(1).includes(true) };
};
(async () => {
  let results;
  for (let good = 0, endMs = Date.now() + 20000; good < 3 && (good > 0 || Date.now() < endMs); ) {
    const pause = new Promise((resolve) => setTimeout(resolve, 2000));
    results = await Promise.all(targets.map(tryTarget));
    good = results.every(({ isReachable, isOpen }) => isReachable && !isOpen) ? good + 1 : 0;
    await pause;
  }
  fs.writeFileSync('/dev/termination-log', JSON.stringify(results));
})();`;

const connections = z.array(z.object({ name: z.string(), isReachable: z.boolean(), isOpen: z.boolean() })).min(1);

interface Connections {
  /** Those of the Pod that has tried to connect. */
  readonly ownAddresses: readonly string[];
  readonly results: z.infer<typeof connections>;
}

const labelsOf = ({ node }: PodContext): Labels => ({
  'app.kubernetes.io/name': NAME,
  'app.kubernetes.io/instance': node.name,
});

function metadataOf(context: PodContext, component: string) {
  const labels = { ...labelsOf(context), 'app.kubernetes.io/component': component };
  return { name: `port-trial-${randomBytes(4).toString('hex')}`, namespace: context.node.namespace, labels };
}

function podOf(
  { node: { name, values } }: PodContext,
  metadata: KubeObject['metadata'],
  container: object,
): KubeObject {
  // The address from which the API server calls can depend on the machine.
  const podAffinityTerm = {
    topologyKey: 'kubernetes.io/hostname',
    labelSelector: { matchLabels: selectorOf({ name }) },
  };
  const podAffinity = { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, podAffinityTerm }] };
  const spec = {
    ...podSettings(values),
    affinity: { ...values.affinity, podAffinity },
    // The account may have pull secrets.
    serviceAccountName: name,
    automountServiceAccountToken: false,
    restartPolicy: 'Never',
    containers: [{ name: 'test', ...containerSettings(values, RESOURCES), ...container }],
  };
  return { apiVersion: 'v1', kind: 'Pod', metadata, spec };
}

const portsOf = ({ node: { values } }: PodContext) => ({
  webhook: webhookPortOf(values),
  api: portsFrom(values.port).api,
});

const addressesOf = ({ status }: Pod): readonly string[] => status?.podIPs?.map(({ ip }) => ip) ?? [];

/** True if a policy governs Pods in the node's namespace. */
export function needsVotes(context: PodContext): Promise<boolean> {
  const pod = JSON.stringify(podOf(context, metadataOf(context, 'client'), {}));
  return isHeld(context.kube, { args: ['create', '--filename=-'], stdin: pod });
}

/** Afterwards deletes the Pods and policies of `body`, and those that a killed command has left. */
export function withTestPods<T>(context: PodContext, mayBypass: boolean, body: () => Promise<T>): Promise<T> {
  const { terminal, kube, node } = context;
  const selector = Object.entries(labelsOf(context)).map((label) => label.join('='));
  const args = ['delete', 'pods,networkpolicies', '-n', node.namespace, '-l', selector.join()];
  const remove = async (): Promise<void> => {
    await kube.run([...args, '--now', '--wait=false']);
  };
  return uninterrupted(async () => {
    try {
      return await body();
    } finally {
      await throughGate(terminal, kube, node, mayBypass, remove).catch(() =>
        warn(terminal, `some test Pods may have been left behind. Delete them with: kubectl ${args.join(' ')}`),
      );
    }
  });
}

/** Starts a Pod with the ports of the node, behind a policy with these sources. Throws CLI_NODE, CLI_KUBECTL. */
export function startListener(context: PodContext, from: readonly object[]): Promise<Pod> {
  const metadata = metadataOf(context, 'listener');
  const ports = portsOf(context);
  const pod = podOf(context, metadata, {
    command: ['node', '-e', LISTEN, ...Object.values(ports).map(String)],
    ports: Object.entries(ports).map(([name, containerPort]) => ({ name, containerPort })),
  });
  const policy = networkPolicy(metadata, metadata.labels, Object.keys(ports), from);
  return runUntil(context, policy, pod, (live) => live.status?.phase === 'Running' && addressesOf(live).length > 0);
}

/** Has a new Pod connect to each of these. Throws CLI_NODE, CLI_KUBECTL. */
export async function connectFromPod(context: PodContext, pods: readonly Pod[]): Promise<Connections> {
  const metadata = metadataOf(context, 'client');
  const targets = pods.map((pod) => ({ name: pod.metadata?.name, addresses: addressesOf(pod) }));
  const command = ['node', '-e', CONNECT, JSON.stringify({ targets, ...portsOf(context) })];
  // A limit on what the Pods of this namespace may call must not be taken for a restriction of the port.
  const egress = [{ to: [{ podSelector: {} }] }];
  const spec = { podSelector: { matchLabels: metadata.labels }, policyTypes: ['Egress'], egress };
  const policy = { apiVersion: 'networking.k8s.io/v1', kind: 'NetworkPolicy', metadata, spec };
  // An injected sidecar may keep the Pod running.
  const endOf = ({ status }: Pod) => status?.containerStatuses?.find(({ name }) => name === 'test')?.state?.terminated;
  const pod = await runUntil(
    context,
    policy,
    podOf(context, metadata, { command }),
    (one) => endOf(one)?.exitCode === 0,
  );
  return { ownAddresses: addressesOf(pod), results: connections.parse(JSON.parse(endOf(pod)?.message ?? '[]')) };
}

async function runUntil(
  { terminal, kube, timeoutMs }: PodContext,
  policy: KubeObject,
  manifest: KubeObject,
  isDone: (pod: Pod) => boolean,
): Promise<Pod> {
  const { metadata } = manifest;
  for (const object of [policy, manifest]) await kube.run(['create', '--filename=-'], JSON.stringify(object));
  const fail = (reason: string): never =>
    refuse(`the test Pod did not run${reason}`, 'Correct this, and run the command again.');
  let pod: Pod | undefined;
  const hasRun = await pollUntil(terminal, timeoutMs, async () => {
    [pod] = await getObjects<Pod>(kube, [`pod/${metadata.name}`, `--namespace=${metadata.namespace}`]);
    const failure = pod === undefined ? 'somebody has deleted it' : failureOf(pod);
    return failure === undefined ? isDone(pod ?? {}) : fail(`: ${failure}`);
  });
  return hasRun && pod !== undefined ? pod : fail(` in time${await lastWarning(kube, metadata)}`);
}
