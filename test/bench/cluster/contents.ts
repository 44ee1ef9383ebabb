/** What the teams of a cluster have stored, and keep writing. */
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Playground } from '../../../tools/playground/playground.ts';
import { asAdmin, call, type KubeObject } from '../../cluster/harness/objects.ts';

const CRDS_PER_TEAM = 3;
const DEPLOYMENTS_PER_TEAM = 10;
const REPLICAS = 5;
/** 10 MB as JSON: Helm's histories, dashboards, and the small rest. */
const DATA_PER_TEAM = [
  { resource: 'secrets', name: 'history', count: 40, bytes: 150_000 },
  { resource: 'configmaps', name: 'dashboard', count: 12, bytes: 300_000 },
  { resource: 'secrets', name: 'certificate', count: 50, bytes: 4_000 },
  { resource: 'configmaps', name: 'settings', count: 50, bytes: 4_000 },
];
export const OBJECTS_PER_TEAM =
  DEPLOYMENTS_PER_TEAM * (2 + REPLICAS) + DATA_PER_TEAM.reduce((sum, { count }) => sum + count, 0);
const WRITE_INTERVAL_PER_TEAM_MS = 5_000;
/** One write in so many changes a ConfigMap; the others are a kubelet's status reports. */
const WRITES_PER_CHANGE = 5;
const MACHINE = 'machine-1';
const AS_KUBELET = { 'Impersonate-User': `system:node:${MACHINE}`, 'Impersonate-Group': ['system:nodes'] };

export const times = <T>(count: number, make: (i: number) => T): T[] =>
  Array.from({ length: count }, (_, i) => make(i));
const randomText = (bytes: number): string => randomBytes(0.75 * bytes).toString('base64');

/** Creates the namespace, with its Secrets and ConfigMaps. */
export async function addData(playground: Playground, namespace: string): Promise<void> {
  await asAdmin(playground, 'POST', '/api/v1/namespaces', { metadata: { name: namespace } });
  for (const { resource, name, count, bytes } of DATA_PER_TEAM) {
    const objects = times(count, (i) => ({ metadata: { name: `${name}-${i}` }, data: { value: randomText(bytes) } }));
    const path = `/api/v1/namespaces/${namespace}/${resource}`;
    await Promise.all(objects.map((object) => asAdmin(playground, 'POST', path, object)));
  }
}

export async function addWorkloads(playground: Playground, namespace: string): Promise<void> {
  const definitions = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
  await Promise.all([
    ...times(CRDS_PER_TEAM, (i) => asAdmin(playground, 'POST', definitions, definition(namespace, i))),
    ...times(DEPLOYMENTS_PER_TEAM, (i) => addDeployment(playground, namespace, `app-${i}`)),
  ]);
}

/** About 30 kB. */
function definition(team: string, index: number): object {
  const [group, plural] = [`${team}.example.com`, `widget${index}s`];
  const fields = times(100, (i) => [`field${i}`, { type: 'string', description: randomText(260) }] as const);
  const spec = { type: 'object', properties: Object.fromEntries(fields) };
  const schema = { openAPIV3Schema: { type: 'object', properties: { spec } } };
  const versions = [{ name: 'v1', served: true, storage: true, schema }];
  return {
    metadata: { name: `${plural}.${group}` },
    spec: { group, scope: 'Namespaced', names: { plural, kind: `Widget${index}` }, versions },
  };
}

/** With the ReplicaSet and the Pods that controllers would make. Running them would take the CPU from the node. */
async function addDeployment(playground: Playground, namespace: string, name: string): Promise<void> {
  const labels = { app: name };
  const container = {
    name,
    image: `registry.example.com/${name}:1.0`,
    env: times(15, (i) => ({ name: `SETTING_${i}`, value: randomText(40) })),
    ports: [{ containerPort: 8080 }],
    resources: { requests: { cpu: '100m', memory: '128Mi' } },
    readinessProbe: { httpGet: { path: '/ready', port: 8080 } },
  };
  const template = { metadata: { labels }, spec: { nodeName: MACHINE, containers: [container] } };
  const spec = { replicas: REPLICAS, selector: { matchLabels: labels }, template };
  const ownedBy = ({ kind, metadata }: KubeObject) => ({
    labels,
    ownerReferences: [{ apiVersion: 'apps/v1', kind, name, uid: metadata?.uid, controller: true }],
  });
  const apps = `/apis/apps/v1/namespaces/${namespace}`;
  const deployment = await asAdmin(playground, 'POST', `${apps}/deployments`, { metadata: { name }, spec });
  const set = await asAdmin(playground, 'POST', `${apps}/replicasets`, {
    metadata: { name, ...ownedBy(deployment) },
    spec,
  });
  for (let i = 0; i < REPLICAS; i++) {
    const pod = { metadata: { name: `${name}-${i}`, ...ownedBy(set) }, spec: template.spec };
    await asAdmin(playground, 'POST', `/api/v1/namespaces/${namespace}/pods`, pod);
  }
}

/** Writes until the signal. None needs votes, so each must succeed, also while the node is down. */
export async function writeSteadily(
  playground: Playground,
  teams: readonly string[],
  governed: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  const startedMs = performance.now();
  for (let i = 0; !signal.aborted && teams.length > 0; i++) {
    const [team = '', turn] = [teams[i % teams.length], Math.floor(i / teams.length)];
    const [base, time] = [`/api/v1/namespaces/${team}`, new Date().toISOString()];
    if ((i + turn) % WRITES_PER_CHANGE === 0 && !governed.includes(team))
      await asAdmin(playground, 'PATCH', `${base}/configmaps/settings-0`, { data: { time } });
    else await reportStatus(playground, `${base}/pods/app-${turn % DEPLOYMENTS_PER_TEAM}-0`, time);
    await sleep(Math.max(0, startedMs + ((i + 1) * WRITE_INTERVAL_PER_TEAM_MS) / teams.length - performance.now()));
  }
}

async function reportStatus(playground: Playground, pod: string, time: string): Promise<void> {
  const { status, message } = await call(playground, 'admin', `${pod}/status`, {
    method: 'PATCH',
    contentType: 'application/merge-patch+json',
    headers: AS_KUBELET,
    body: { status: { phase: 'Running', conditions: [{ type: 'Ready', status: 'True', lastProbeTime: time }] } },
  });
  if (status !== 200) throw new Error(`${pod}: ${status} ${message}`);
}
