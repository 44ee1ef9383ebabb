/** What the founder creates in the guarded cluster: the address and the secret path of each hook, and the access of each observer. */
import { randomBytes } from 'node:crypto';
import { textAt } from '../../../src/change/json.ts';
import type { JsonObject } from '../../../src/types/json.ts';
import type { KubeApi } from '../cluster/kube-api.ts';
import type { HookGroup } from '../committee/genesis-plan.ts';
import { observerRole } from '../gate/observer-rbac.ts';
import {
  hookName,
  podWebhookPort,
  portsFrom,
  EVICT_UNHEALTHY,
  NODE_LABEL,
  podSecurity,
  RESTRICTED,
  spreadOverMachines,
} from '../node/objects/parts.ts';
import { hookObjects } from '../node/objects/shared.ts';
import { DEFAULT_VALUES } from '../node/values.ts';
import type { Terminal } from '../terminal/terminal.ts';
import { isOnHost, refuse, type NodeSecrets, type Request } from './exchange.ts';
import { applyAll, namespaceManifest } from './pod-node.ts';

const rbac = 'rbac.authorization.k8s.io';
const tokenMaxMs = 60_000;

export interface ClusterSide {
  readonly namespace: string;
  /** Namespace of the requests with which observers test the hooks. */
  readonly canaries: string;
  readonly image: string;
  readonly isOpenShift: boolean;
  readonly hooks: readonly HookGroup[];
  readonly requests: readonly Request[];
}

const tokenName = (org: string): string => `${org}-token`;

/** Returns the secret path of each hook. Existing paths and tokens stay. */
export async function createClusterSide(kube: KubeApi, side: ClusterSide): Promise<ReadonlyMap<string, string>> {
  const { namespace, hooks, requests } = side;
  const paths = new Map<string, string>();
  for (const { name } of hooks)
    paths.set(name, (await secretValue(kube, namespace, hookName(name), 'path')) || randomBytes(20).toString('hex'));
  const failoverPort = await failoverPortOf(kube, side);
  await applyAll(kube, [
    namespaceManifest(namespace),
    ...hooks.flatMap((hook) => hookManifests(side, hook, paths.get(hook.name) ?? '', failoverPort)),
    ...requests.flatMap((request) => accessManifests(side, request)),
  ]);
  return paths;
}

/** How the node of `org` on a host reaches the API server at `server`. */
export async function observerAccess(
  terminal: Terminal,
  kube: KubeApi,
  { namespace, server }: { readonly namespace: string; readonly server: string },
  org: string,
): Promise<Omit<NodeSecrets, 'hookPath'>> {
  const shown = await kube.run(['config', 'view', '--minify', '--flatten', '--output=jsonpath={.clusters[0].cluster}']);
  const cluster = JSON.parse(Buffer.from(shown).toString('utf8')) as JsonObject;
  const caData = textAt(cluster, 'certificate-authority-data');
  const untilMs = terminal.nowMs() + tokenMaxMs;
  for (;;) {
    const token = await secretValue(kube, namespace, tokenName(org), 'token');
    if (token !== '') return { token, server, caData, tlsServerName: textAt(cluster, 'tls-server-name') };
    if (terminal.nowMs() > untilMs)
      refuse(
        `the cluster has not put a token into the Secret ${namespace}/${tokenName(org)}`,
        'Check that kube-controller-manager runs, and run this command again.',
      );
    await terminal.sleep(250);
  }
}

/** Failovers that exist keep their port, because firewalls are open for it. */
async function failoverPortOf(kube: KubeApi, { namespace, hooks }: ClusterSide): Promise<number> {
  const deployments = hooks.map(({ name }) => `deployment/${hookName(name)}`);
  const output = '--output=jsonpath={..containers[0].ports[0].containerPort}';
  const ports = await kube.run(['get', ...deployments, `--namespace=${namespace}`, '--ignore-not-found', output]);
  return Number.parseInt(Buffer.from(ports).toString('utf8'), 10) || podWebhookPort;
}

async function secretValue(kube: KubeApi, namespace: string, name: string, key: string): Promise<string> {
  const secret = await kube.get(`/api/v1/namespaces/${namespace}/secrets/${name}`);
  return Buffer.from(textAt(secret, 'data', key), 'base64').toString('utf8');
}

/** The Service leads to the ready nodes if all are pods, and otherwise to a failover that knows which are ready. */
function hookManifests(side: ClusterSide, hook: HookGroup, path: string, failoverPort: number): readonly object[] {
  const nodes = side.requests.filter(({ node }) => hook.orgs.includes(node.org));
  const metadata = { name: hookName(hook.name), namespace: side.namespace, labels: NODE_LABEL };
  const failover = { 'app.kubernetes.io/name': 'kubectl-chain-failover', 'kubectl-chain.dev/failover': hook.name };
  const hasHosts = nodes.some(isOnHost);
  return [
    ...hookObjects(side.namespace, hook.name, path, hasHosts ? failover : undefined),
    ...(hasHosts ? failoverManifests(side, metadata, failover, nodes, failoverPort) : []),
  ];
}

function failoverManifests(
  { image, isOpenShift, namespace }: ClusterSide,
  metadata: { readonly name: string },
  labels: Readonly<Record<string, string>>,
  nodes: readonly Request[],
  failoverPort: number,
): readonly object[] {
  const addresses = nodes.map((request) => {
    const [, host, port] = /^(.*):(\d+)$/.exec(request.node.validator.peerAddress) ?? [];
    return `${isOnHost(request) ? host : `${request.node.org}.${namespace}.svc`}:${portsFrom(Number(port)).webhook}`;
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
  const annotations = { 'kubectl-chain.dev/nodes': nodes.map(({ node }) => node.validator.tlsKey).join() };
  const authorities = nodes.map(({ node }) => `${node.webhookCa.trimEnd()}\n`).join('');
  return [
    { apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { 'ca.pem': authorities } },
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

/** `install` creates both roles. */
function accessManifests({ namespace, canaries }: ClusterSide, request: Request): readonly object[] {
  const { org } = request.node;
  const metadata = { name: `${observerRole}-${namespace}-${org}`, labels: NODE_LABEL };
  const binding = (kind: string): object => ({
    apiVersion: `${rbac}/v1`,
    kind: `${kind}Binding`,
    metadata: kind === 'Role' ? { ...metadata, namespace: canaries } : metadata,
    roleRef: { apiGroup: rbac, kind, name: observerRole },
    subjects: [{ kind: 'ServiceAccount', name: org, namespace }],
  });
  const annotations = { 'kubernetes.io/service-account.name': org };
  const account = [
    { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: org, namespace, labels: NODE_LABEL } },
    {
      apiVersion: 'v1',
      kind: 'Secret',
      type: 'kubernetes.io/service-account-token',
      metadata: { name: tokenName(org), namespace, labels: NODE_LABEL, annotations },
    },
  ];
  return [...(isOnHost(request) ? account : []), binding('ClusterRole'), binding('Role')];
}
