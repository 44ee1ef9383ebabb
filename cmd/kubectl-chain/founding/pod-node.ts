/** A node as a pod, with the names and folders of the chart. It creates its keys on its volume: in a Secret, every observer could read them. */
import { createHash } from 'node:crypto';
import { stringify } from 'yaml';
import { textAt } from '../../../src/change/json.ts';
import type { ConfigMap, Container, Pod, Service, StatefulSet } from '../../../src/kube/objects.ts';
import type { JsonObject } from '../../../src/types/json.ts';
import type { KubeApi } from '../cluster/kube-api.ts';
import type { Terminal } from '../terminal/terminal.ts';
import { refuse } from './exchange.ts';
import {
  cometbftPortFrom,
  hookHost,
  hookName,
  listenPorts,
  nodeConfig,
  portsFrom,
  type Duties,
  type PodSettings,
} from './layout.ts';

export const nodeLabel = { 'app.kubernetes.io/name': 'kubectl-chain' };
export const hookLabel = 'kubectl-chain.dev/hook';
const revisionAnnotation = 'kubectl-chain.dev/configuration';
const pollEveryMs = 1_000;
/** The cluster may have to create a machine and a volume, and pull the image. */
const startMaxMs = 240_000;

export const restricted = {
  allowPrivilegeEscalation: false,
  readOnlyRootFilesystem: true,
  capabilities: { drop: ['ALL'] },
};

/** OpenShift assigns ids from the range of the namespace, and refuses a pod that asks for others. */
export const podSecurity = (isOpenShift: boolean): object => ({
  runAsNonRoot: true,
  ...(!isOpenShift && { runAsUser: 65532, runAsGroup: 65532, fsGroup: 65532, fsGroupChangePolicy: 'OnRootMismatch' }),
  seccompProfile: { type: 'RuntimeDefault' },
});

export const spreadOverMachines = (matchLabels: Readonly<Record<string, string>>) => [
  {
    maxSkew: 1,
    topologyKey: 'kubernetes.io/hostname',
    whenUnsatisfiable: 'ScheduleAnyway',
    labelSelector: { matchLabels },
  },
];

/** For a disruption budget. By default, a pod that cannot start blocks the drain of its machine. */
export const evictUnhealthy = { unhealthyPodEvictionPolicy: 'AlwaysAllow' };

export async function applyAll(kube: KubeApi, items: readonly object[]): Promise<void> {
  const args = ['apply', '--server-side', '--force-conflicts', '--field-manager=kubectl-chain', '--filename=-'];
  await kube.run(args, JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
}

export const namespaceManifest = (name: string): object => ({
  apiVersion: 'v1',
  kind: 'Namespace',
  metadata: { name },
});

export async function isOpenShift(kube: KubeApi): Promise<boolean> {
  const groups = ((await kube.get('/apis'))?.['groups'] ?? []) as readonly JsonObject[];
  return groups.some((group) => textAt(group, 'name') === 'security.openshift.io');
}

/** Starts the pod, which waits for its genesis, and returns its descriptor. */
export async function preparePod(terminal: Terminal, kube: KubeApi, settings: PodSettings): Promise<string> {
  const { org, namespace } = settings;
  const classes = ((await kube.get('/apis/storage.k8s.io/v1/storageclasses'))?.['items'] ?? []) as JsonObject[];
  checkStorageClass(classes, settings.storageClass);
  await applyAll(kube, [namespaceManifest(namespace), ...nodeManifests(settings, undefined)]);
  await deleteStuckPod(kube, settings, undefined);
  terminal.stderr(`waiting for pod ${namespace}/${org}-0 to create its keys\n`);
  const untilMs = terminal.nowMs() + startMaxMs;
  for (;;) {
    const pod = await kube.get(`/api/v1/namespaces/${namespace}/pods/${org}-0`);
    const isCurrent = textAt(pod, 'metadata', 'annotations', revisionAnnotation) === revisionOf(settings, undefined);
    if (isCurrent && hasKeys(pod, settings)) break;
    if (terminal.nowMs() > untilMs)
      refuse(
        `pod ${namespace}/${org}-0 has not started within ${startMaxMs / 1000} s`,
        `See why with \`kubectl describe pod ${org}-0 -n ${namespace}\`, and run this command again.`,
      );
    await terminal.sleep(pollEveryMs);
  }
  const log = await kube.run(['logs', `${org}-0`, '--container=keys', `--namespace=${namespace}`]);
  return Buffer.from(log).toString('utf8').trim();
}

/** The class of a volume cannot be corrected afterwards. */
function checkStorageClass(classes: readonly JsonObject[], wanted: string | undefined): void {
  const names = classes.map((one) => textAt(one, 'metadata', 'name'));
  const isDefault = (one: JsonObject): boolean =>
    textAt(one, 'metadata', 'annotations', 'storageclass.kubernetes.io/is-default-class') === 'true';
  if (wanted === undefined ? !classes.some(isDefault) : !names.includes(wanted))
    refuse(
      `the cluster has no ${wanted === undefined ? 'default StorageClass' : `StorageClass ${wanted}`}, and the node needs a volume`,
      `Choose one with --storage-class; the cluster has: ${names.join(', ') || 'none'}.`,
    );
}

interface KeysContainer {
  readonly state?: {
    readonly waiting?: { readonly reason?: string; readonly message?: string };
    readonly terminated?: { readonly exitCode: unknown };
  };
  readonly lastState?: { readonly terminated?: { readonly message?: string } };
}

function hasKeys(pod: JsonObject | undefined, { org, image }: PodSettings): boolean {
  const status = (pod?.['status'] ?? {}) as { readonly initContainerStatuses?: readonly KeysContainer[] };
  const { state, lastState } = status.initContainerStatuses?.[0] ?? {};
  const { reason = '', message = '' } = state?.waiting ?? {};
  if (/Image/.test(reason))
    refuse(
      `the cluster cannot pull the image ${image}: ${message}`,
      'Load it into the cluster or push it to your registry (docs/packages.md), and run this command again with --image.',
    );
  if (reason === 'CrashLoopBackOff')
    refuse(
      `the pod of ${org} cannot create its keys: ${lastState?.terminated?.message ?? message}`,
      'Correct this, and run the command again. The image must have the version of this plugin.',
    );
  return String(state?.terminated?.exitCode) === '0';
}

/** Restarts the pod with its genesis. One budget lets drains evict one node of the namespace at a time. */
export async function configurePod(kube: KubeApi, settings: PodSettings, duties: Duties): Promise<void> {
  const { namespace } = settings;
  const selector = 'labelSelector=app.kubernetes.io%2Fname%3Dkubectl-chain';
  const nodes = (await kube.get(`/apis/apps/v1/namespaces/${namespace}/statefulsets?${selector}`))?.['items'] ?? [];
  const budget = {
    apiVersion: 'policy/v1',
    kind: 'PodDisruptionBudget',
    metadata: { name: 'kubectl-chain', namespace, labels: nodeLabel },
    spec: {
      minAvailable: Math.max(0, (nodes as unknown[]).length - 1),
      selector: { matchLabels: nodeLabel },
      ...evictUnhealthy,
    },
  };
  await applyAll(kube, [budget, ...nodeManifests(settings, duties)]);
  await deleteStuckPod(kube, settings, duties);
}

/** With the feature MaxUnavailableStatefulSet, Kubernetes never replaces an outdated pod that is not ready, as after a wrong image. */
async function deleteStuckPod(kube: KubeApi, settings: PodSettings, duties: Duties | undefined): Promise<void> {
  const { org, namespace } = settings;
  const pod = (await kube.get(`/api/v1/namespaces/${namespace}/pods/${org}-0`)) as Pod | undefined;
  if (pod === undefined || pod.status?.containerStatuses?.every(({ ready }) => ready) === true) return;
  const { annotations, labels, deletionTimestamp } = pod.metadata ?? {};
  if (deletionTimestamp !== undefined || annotations?.[revisionAnnotation] === revisionOf(settings, duties)) return;
  // By its revision, because its successor has the same name.
  const outdated = `--selector=controller-revision-hash=${labels?.['controller-revision-hash']}`;
  await kube.run(['delete', 'pod', outdated, `--namespace=${namespace}`, '--wait=false', '--ignore-not-found']);
}

const revisionOf = (settings: PodSettings, duties: Duties | undefined): string =>
  createHash('sha256')
    .update(JSON.stringify([settings, duties]))
    .digest('hex');

const portsOf = ({ port, hasCometbft }: PodSettings) => ({
  ...portsFrom(port),
  ...(hasCometbft && { cometbft: cometbftPortFrom(port) }),
});

function nodeManifests(settings: PodSettings, duties: Duties | undefined): readonly object[] {
  const { org, namespace, members, storageClass } = settings;
  const hook = duties?.cluster?.hook;
  const selector = { ...nodeLabel, 'app.kubernetes.io/instance': org };
  const metadata = { name: org, namespace, labels: selector };
  const access = { serviceAccount: true };
  const paths = { keys: '/data/node/', data: '/data/store', hookPath: '/hook/path', metricsHost: '[::]', access };
  const files: ConfigMap = {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata,
    data: {
      'node.yaml': stringify(nodeConfig(settings, duties, paths)),
      ...(duties && { 'genesis.json': duties.genesis }),
      ...Object.fromEntries(members.map((descriptor, i) => [`member-${i}.json`, descriptor])),
    },
  };
  const { metrics: _private, ...published } = portsOf(settings);
  const service: Service = {
    apiVersion: 'v1',
    kind: 'Service',
    metadata,
    spec: {
      type: settings.host.endsWith('.svc') ? 'ClusterIP' : 'LoadBalancer',
      // The nodes need each other to become ready.
      publishNotReadyAddresses: true,
      selector: { ...selector, 'statefulset.kubernetes.io/pod-name': `${org}-0` },
      ports: Object.entries(published).map(([name, port]) => ({ name, port, targetPort: name })),
    },
  };
  const set: StatefulSet = {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata,
    spec: {
      // Otherwise a pod that waits for its genesis would never be replaced by one that has it.
      podManagementPolicy: 'Parallel',
      serviceName: org,
      selector: { matchLabels: selector },
      template: {
        metadata: {
          labels: { ...selector, 'kubectl-chain.dev/org': org, ...(hook !== undefined && { [hookLabel]: hook }) },
          annotations: { [revisionAnnotation]: revisionOf(settings, duties) },
        },
        spec: {
          serviceAccountName: org,
          enableServiceLinks: false,
          terminationGracePeriodSeconds: duties === undefined ? 1 : 40,
          securityContext: podSecurity(settings.isOpenShift),
          topologySpreadConstraints: spreadOverMachines(nodeLabel),
          initContainers: [keysContainer(settings, hook)],
          containers: [nodeContainer(settings, hook)],
          volumes: [
            { name: 'config', configMap: { name: org } },
            { name: 'tmp', emptyDir: {} },
            ...(hook === undefined
              ? []
              : [{ name: 'hook', secret: { secretName: hookName(hook), defaultMode: 0o440 } }]),
          ],
        },
      },
      volumeClaimTemplates: [
        {
          metadata: { name: 'data' },
          spec: {
            accessModes: ['ReadWriteOnce'],
            resources: { requests: { storage: '10Gi' } },
            ...(storageClass !== undefined && { storageClassName: storageClass }),
          },
        },
      ],
    },
  };
  return [{ apiVersion: 'v1', kind: 'ServiceAccount', metadata }, files, service, set];
}

const mounts = [
  { name: 'data', mountPath: '/data' },
  { name: 'config', mountPath: '/config', readOnly: true },
  { name: 'tmp', mountPath: '/tmp' },
];

const container = (name: string, image: string): Container => ({
  name,
  image,
  imagePullPolicy: 'IfNotPresent',
  terminationMessagePolicy: 'FallbackToLogsOnError',
  securityContext: restricted,
  resources: { requests: { cpu: '100m', memory: '384Mi' }, limits: { memory: '1Gi' } },
  volumeMounts: mounts,
});

function keysContainer(settings: PodSettings, hook: string | undefined): Container {
  const { org, namespace, host, port, members, votesRequired } = settings;
  return {
    ...container('keys', settings.image),
    args: [
      ...['keygen', '--once', `--org=${org}`, '--dir=/data/node', `--votes-required=${votesRequired}`],
      ...[`--peer-address=${host}:${port}`, `--api-url=https://${host}:${portsFrom(port).api}`],
      ...['--host', `${org}.${namespace}.svc`, ...(hook === undefined ? [] : [hookHost(hook, namespace)])],
      ...['--member', ...members.map((_, i) => `/config/member-${i}.json`)],
    ],
  };
}

function nodeContainer(settings: PodSettings, hook: string | undefined): Container {
  const live = { path: '/livez', port: 'metrics' };
  const ready = { path: '/readyz', port: hook === undefined ? 'api' : 'webhook', scheme: 'HTTPS' };
  const ports = { ...portsOf(settings), ...listenPorts(settings) };
  return {
    ...container('node', settings.image),
    args: ['start', '--config=/config/node.yaml', '--wait-for-genesis'],
    ports: Object.entries(ports).map(([name, containerPort]) => ({ name, containerPort })),
    // Allows time to wait for a genesis, and to open a large store.
    startupProbe: { httpGet: live, periodSeconds: 2, failureThreshold: 1800 },
    livenessProbe: { httpGet: live, periodSeconds: 10, timeoutSeconds: 10, failureThreshold: 6 },
    readinessProbe: { httpGet: ready, periodSeconds: 2, timeoutSeconds: 3 },
    ...(hook !== undefined && {
      // Time for the API server to learn that this pod is ending, before it stops.
      lifecycle: { preStop: { exec: { command: ['node', '-e', 'setTimeout(() => {}, 4000)'] } } },
      volumeMounts: [...mounts, { name: 'hook', mountPath: '/hook', readOnly: true }],
    }),
  };
}
