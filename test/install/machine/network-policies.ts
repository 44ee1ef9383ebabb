/**
 * The machine's network driver ignores NetworkPolicies. This enforces their ingress rules with nftables, in the machine's own network namespace. The
 * real driver of the Kubernetes project, kube-network-policies, needs a kernel with NFT_QUEUE.
 */
import { execFileSync, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { at, listAt, textAt } from '../../../src/change/json.ts';
import type { Json, JsonObject } from '../../../src/types/json.ts';
import type { Machine } from './machine.ts';

const WATCHED = { pods: '/api/v1/pods', policies: '/apis/networking.k8s.io/v1/networkpolicies' };
const KUBELET = '10.244.0.1/32';
const EMPTY_TABLE = 'table ip policies\ndelete table ip policies\n';

export interface Quirks {
  /** For the pods with these names, an ipBlock matches nothing, as for a Node on Cilium. */
  readonly ignoresBlocksOf?: RegExp;
  /** A new policy also applies to connections that are open already. */
  readonly cutsConnections?: boolean;
}

const namespaceOf = (object: Json): string => textAt(object, 'metadata', 'namespace');
const addressOf = (pod: Json): string => textAt(pod, 'status', 'podIP');

const selects = (selector: Json | undefined, labels: Json | undefined): boolean =>
  Object.entries(at(selector, 'matchLabels') ?? {}).every(([key, value]) => at(labels, key) === value);

function sourcesOf(peer: Json, namespace: string, pods: readonly Json[]): readonly string[] {
  if (at(peer, 'ipBlock') !== undefined) return [textAt(peer, 'ipBlock', 'cidr')];
  const namespaces = at(peer, 'namespaceSelector') ?? { matchLabels: { 'kubernetes.io/metadata.name': namespace } };
  return pods
    .filter((pod) => selects(namespaces, { 'kubernetes.io/metadata.name': namespaceOf(pod) }))
    .filter((pod) => selects(at(peer, 'podSelector'), at(pod, 'metadata', 'labels')))
    .map(addressOf);
}

/** The conditions under which a rule admits a packet to this pod. */
function conditionsOf(rule: Json, pod: Json, pods: readonly Json[], ignoresBlocks: boolean): readonly string[] {
  const named = listAt(pod, 'spec', 'containers').flatMap((container) => listAt(container, 'ports'));
  const numbersOf = (port: Json | undefined) =>
    typeof port === 'number'
      ? [port]
      : named.filter((one) => at(one, 'name') === port).map((one) => at(one, 'containerPort'));
  const [from, ports] = [listAt(rule, 'from'), listAt(rule, 'ports')];
  const sources = from
    .filter((peer) => !ignoresBlocks || at(peer, 'ipBlock') === undefined)
    .flatMap((peer) => sourcesOf(peer, namespaceOf(pod), pods));
  const numbers = ports.flatMap((one) => numbersOf(at(one, 'port')));
  return (from.length === 0 ? ['0.0.0.0/0'] : sources).flatMap((source) =>
    (ports.length === 0 ? ['0-65535'] : numbers.map(Number)).map((port) => `ip saddr ${source} tcp dport ${port}`),
  );
}

/** Real drivers let the kubelet through, which would otherwise restart a pod after a minute. Here it has the API server's address, so only its port is opened. */
function livenessRules(pod: Json): readonly Json[] {
  return listAt(pod, 'spec', 'containers').flatMap((container) => {
    const port = at(container, 'livenessProbe', 'httpGet', 'port');
    return port === undefined ? [] : [{ from: [{ ipBlock: { cidr: KUBELET } }], ports: [{ port }] }];
  });
}

function rulesOf(
  all: readonly Json[],
  policies: readonly Json[],
  { ignoresBlocksOf, cutsConnections = false }: Quirks,
): readonly string[] {
  const pods = all.filter(
    (pod) => addressOf(pod) !== '' && ['Pending', 'Running'].includes(textAt(pod, 'status', 'phase')),
  );
  return pods.flatMap((pod) => {
    const applying = policies
      .filter(
        (policy) =>
          namespaceOf(policy) === namespaceOf(pod) && listAt(policy, 'spec', 'policyTypes').includes('Ingress'),
      )
      .filter((policy) => selects(at(policy, 'spec', 'podSelector'), at(pod, 'metadata', 'labels')));
    if (applying.length === 0) return [];
    const ignoresBlocks = ignoresBlocksOf?.test(textAt(pod, 'metadata', 'name')) === true;
    const admitted = applying
      .flatMap((policy) => listAt(policy, 'spec', 'ingress'))
      .flatMap((rule) => conditionsOf(rule, pod, pods, ignoresBlocks));
    const probed = livenessRules(pod).flatMap((rule) => conditionsOf(rule, pod, pods, false));
    const known = cutsConnections ? 'ct direction reply' : 'ct state established,related';
    return [...[known, ...admitted, ...probed].map((condition) => `${condition} accept`), 'drop'].map(
      (rule) => `ip daddr ${addressOf(pod)} ${rule}`,
    );
  });
}

/** Returns the function that ends the enforcement. */
export function enforceNetworkPolicies(machine: Machine, quirks: Quirks = {}): () => void {
  const [nsenter, ...nft] = machine.commandLine(['nft', '--file', '-']);
  const objects = { pods: new Map<string, JsonObject>(), policies: new Map<string, JsonObject>() };
  let loaded = '';
  const load = (input: string): void => {
    if (input !== loaded) execFileSync(nsenter, nft, { input: (loaded = input) });
  };
  const watches = (['pods', 'policies'] as const).map((kind) => {
    const [command, ...args] = machine.commandLine(['kubectl', 'get', '--raw', `${WATCHED[kind]}?watch=1`]);
    // nsenter does not pass a signal on, so the watch gets a process group of its own.
    const watch = spawn(command, args, { stdio: ['ignore', 'pipe', 'inherit'], detached: true });
    const lines = createInterface(watch.stdout).on('line', (line) => {
      const { type, object } = JSON.parse(line) as { type: string; object: JsonObject };
      const uid = textAt(object, 'metadata', 'uid');
      if (type === 'DELETED') objects[kind].delete(uid);
      else objects[kind].set(uid, object);
      const rules = rulesOf([...objects.pods.values()], [...objects.policies.values()], quirks);
      // After source NAT, so that the rules see the same addresses as the pod.
      load(
        `${EMPTY_TABLE}table ip policies {\nchain ingress {\ntype filter hook postrouting priority 200\n${rules.join('\n')}\n}\n}\n`,
      );
    });
    return { watch, lines };
  });
  return () => {
    for (const { watch, lines } of watches) {
      lines.removeAllListeners('line');
      if (watch.pid !== undefined && watch.exitCode === null) process.kill(-watch.pid);
    }
    load(EMPTY_TABLE);
  };
}
