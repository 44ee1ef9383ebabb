/** What `init` and `enlist` create in the protected cluster: the address and the secret path of each webhook, and the access of each observer. */
import { textAt } from '../../../../src/change/json.ts';
import type { NodeDescriptor } from '../../../../src/ledger/descriptor.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import type { KubeApi } from '../../core/cluster/kube-api.ts';
import type { HookGroup } from '../../configuration/committee/genesis-plan.ts';
import { authoritiesOf } from '../gate/founded-gate.ts';
import { hookName } from '../../../../src/review/cluster/configurations.ts';
import { observerBinding, observerRole } from '../../../../src/review/cluster/observer-rbac.ts';
import { applyAll } from '../../core/installed-gate/writes.ts';
import {
  podWebhookPort,
  portsFrom,
  EVICT_UNHEALTHY,
  NODE_LABEL,
  podSecurity,
  RESTRICTED,
  spreadOverMachines,
} from '../node/objects/parts.ts';
import { hookObjects, newHookPath } from '../node/objects/shared.ts';
import { DEFAULT_VALUES } from '../node/values.ts';
import { poll } from '../../core/terminal/poll.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { refuse, type NodeSecrets } from './exchange.ts';
import { namespaceManifest } from './pod-node.ts';

const TOKEN_MAX_MS = 60_000;

export interface ClusterSide {
  readonly namespace: string;
  readonly image: string;
  readonly isOpenShift: boolean;
  readonly hooks: readonly HookGroup[];
  readonly nodes: readonly (NodeDescriptor & { readonly isOnHost: boolean })[];
  /** For the failovers, in place of the CAs in the descriptors, which a node may have replaced. */
  readonly authorities?: string;
  readonly isGateInstalled?: true;
}

const tokenName = (org: string): string => `${org}-token`;

export const hookPath = (kube: KubeApi, namespace: string, hook: string): Promise<string> =>
  secretValue(kube, namespace, hookName(hook), 'path');

/** Existing secret paths stay. */
export async function createHooks(kube: KubeApi, side: ClusterSide): Promise<void> {
  const { namespace, hooks } = side;
  const failoverPort = await failoverPortOf(kube, side);
  const withHosts = hooks.filter((hook) => nodesOf(side, hook).some(({ isOnHost }) => isOnHost));
  const objects = [];
  for (const hook of hooks) {
    const path = (await hookPath(kube, namespace, hook.name)) || newHookPath();
    // The Service leads to the ready nodes if all are pods, and otherwise to a failover that knows which are ready.
    const selector = withHosts.includes(hook) ? failoverLabels(hook) : undefined;
    objects.push(...hookObjects(namespace, hook.name, path, selector));
  }
  await applyAll(kube, [
    namespaceManifest(namespace),
    ...withHosts.flatMap((hook) => failoverManifests(side, hook, failoverPort)),
  ]);
  // A Service that is in use must not lead to a failover before that runs.
  for (const { name } of side.isGateInstalled === true ? withHosts : [])
    await kube.run(['rollout', 'status', `deployment/${hookName(name)}`, `--namespace=${namespace}`, '--timeout=5m']);
  await applyAll(kube, objects);
}

/** For the only node, on a host: no pod stands between the API server and it. */
export async function createDirectHook(
  kube: KubeApi,
  namespace: string,
  hook: string,
  { validator }: NodeDescriptor,
): Promise<void> {
  const path = (await hookPath(kube, namespace, hook)) || newHookPath();
  const [, host, port] = /^(.*):(\d+)$/.exec(validator.peerAddress) ?? [];
  const data = { path: btoa(path), url: btoa(`https://${host}:${portsFrom(Number(port)).webhook}/admit/${path}`) };
  const metadata = { name: hookName(hook), namespace, labels: NODE_LABEL };
  await applyAll(kube, [namespaceManifest(namespace), { apiVersion: 'v1', kind: 'Secret', metadata, data }]);
}

/** What the node of `org` on a host needs to answer `hook`, and to reach the API server at `server`. An existing token stays. */
export async function hostAccess(
  terminal: Terminal,
  kube: KubeApi,
  { namespace, server }: { readonly namespace: string; readonly server: string },
  org: string,
  hook: string,
): Promise<NodeSecrets> {
  await applyAll(kube, accountManifests(namespace, org));
  const shown = await kube.run(['config', 'view', '--minify', '--flatten', '--output=jsonpath={.clusters[0].cluster}']);
  const cluster = JSON.parse(Buffer.from(shown).toString('utf8')) as JsonObject;
  const caData = textAt(cluster, 'certificate-authority-data');
  const tlsServerName = textAt(cluster, 'tls-server-name');
  return poll(terminal, 250, async ({ elapsedMs }) => {
    const token = await secretValue(kube, namespace, tokenName(org), 'token');
    if (token !== '') return { hookPath: await hookPath(kube, namespace, hook), token, server, caData, tlsServerName };
    if (elapsedMs() > TOKEN_MAX_MS)
      refuse(
        `the cluster has not put a token into the Secret ${namespace}/${tokenName(org)}`,
        'Check that kube-controller-manager runs, and run this command again.',
      );
    return undefined;
  });
}

/** Failovers that exist keep their port, because firewalls are open for it. */
async function failoverPortOf(kube: KubeApi, { namespace, hooks }: ClusterSide): Promise<number> {
  const deployments = hooks.map(({ name }) => `deployment/${hookName(name)}`);
  const output = '--output=jsonpath={..containers[0].ports[0].containerPort}';
  const ports = await kube.run(['get', ...deployments, `--namespace=${namespace}`, '--ignore-not-found', output]);
  return Number.parseInt(Buffer.from(ports).toString('utf8'), 10) || podWebhookPort;
}

/** Empty if the namespace has no failover. */
export async function failoverImage(kube: KubeApi, namespace: string): Promise<string> {
  const output = '--output=jsonpath={.items[*].spec.template.spec.containers[?(@.name=="failover")].image}';
  const images = await kube.run(['get', 'deployments', `--namespace=${namespace}`, output]);
  return Buffer.from(images).toString('utf8').split(' ')[0] ?? '';
}

async function secretValue(kube: KubeApi, namespace: string, name: string, key: string): Promise<string> {
  const secret = await kube.get(`/api/v1/namespaces/${namespace}/secrets/${name}`);
  return Buffer.from(textAt(secret, 'data', key), 'base64').toString('utf8');
}

const nodesOf = ({ nodes }: ClusterSide, { orgs }: HookGroup): ClusterSide['nodes'] =>
  nodes.filter(({ org }) => orgs.includes(org));

const failoverLabels = ({ name }: HookGroup): Readonly<Record<string, string>> => ({
  'app.kubernetes.io/name': 'kubectl-chain-failover',
  'kubectl-chain.dev/failover': name,
});

function failoverManifests(side: ClusterSide, hook: HookGroup, failoverPort: number): readonly object[] {
  const { image, isOpenShift, namespace, authorities } = side;
  const [nodes, labels] = [nodesOf(side, hook), failoverLabels(hook)];
  const metadata = { name: hookName(hook.name), namespace, labels: NODE_LABEL };
  const addresses = nodes.map(({ org, validator, isOnHost }) => {
    const [, host, port] = /^(.*):(\d+)$/.exec(validator.peerAddress) ?? [];
    return `${isOnHost ? host : `${org}.${namespace}.svc`}:${portsFrom(Number(port)).webhook}`;
  });
  const container = {
    name: 'failover',
    image,
    imagePullPolicy: 'IfNotPresent',
    args: ['failover', `--listen=0.0.0.0:${failoverPort}`, '--webhook-ca=/config/ca.pem', '--node', ...addresses],
    ports: [{ name: 'webhook', containerPort: failoverPort }],
    readinessProbe: { tcpSocket: { port: 'webhook' }, periodSeconds: 2 },
    resources: { requests: { cpu: '20m', memory: '64Mi' } },
    securityContext: RESTRICTED,
    volumeMounts: [{ name: 'config', mountPath: '/config', readOnly: true }],
  };
  const spec = {
    automountServiceAccountToken: false,
    securityContext: podSecurity({ ...DEFAULT_VALUES, assignedIds: isOpenShift }),
    topologySpreadConstraints: spreadOverMachines(labels),
    containers: [container],
    volumes: [{ name: 'config', configMap: { name: metadata.name } }],
  };
  const selector = { matchLabels: labels };
  // A failover reads the authorities when it starts, so other keys must replace its pods.
  const annotations = { 'kubectl-chain.dev/nodes': nodes.map(({ validator }) => validator.tlsKey).join() };
  return [
    { apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { 'ca.pem': authorities ?? authoritiesOf(nodes) } },
    {
      apiVersion: 'policy/v1',
      kind: 'PodDisruptionBudget',
      metadata,
      spec: { maxUnavailable: 1, selector, ...EVICT_UNHEALTHY },
    },
    {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata,
      spec: { replicas: 2, selector, template: { metadata: { labels, annotations }, spec } },
    },
  ];
}

/** `canaries` is the namespace of the requests with which observers test the webhooks. `install` creates both roles. */
export async function bindObservers(
  kube: KubeApi,
  namespace: string,
  canaries: string,
  orgs: readonly string[],
): Promise<void> {
  const bindings = orgs.flatMap((org) => {
    const metadata = { name: `${observerRole}-${namespace}-${org}`, labels: NODE_LABEL };
    return [
      observerBinding('ClusterRole', metadata, { name: org, namespace }),
      observerBinding('Role', { ...metadata, namespace: canaries }, { name: org, namespace }),
    ];
  });
  if (bindings.length > 0) await applyAll(kube, bindings);
}

function accountManifests(namespace: string, org: string): readonly object[] {
  const annotations = { 'kubernetes.io/service-account.name': org };
  return [
    { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: org, namespace, labels: NODE_LABEL } },
    {
      apiVersion: 'v1',
      kind: 'Secret',
      type: 'kubernetes.io/service-account-token',
      metadata: { name: tokenName(org), namespace, labels: NODE_LABEL, annotations },
    },
  ];
}
