/** The real KEDA and Reloader in a governed namespace. Each test continues where the one before ended. */
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, expect, test } from 'vitest';
import {
  APPLICATION,
  NAMESPACE,
  password,
  scaledJob,
  scaledObject,
  settings,
  web,
  WORKER_REPLICAS,
} from './application.ts';
import { accountOf, install, KEDA, RELOADER, type AddOn } from './installation.ts';
import { startPod } from './pod.ts';
import { serveQueues } from './queues.ts';
import { refusalsOf, requestsOf } from './requests.ts';
import { proposalIn } from '../harness/committee.ts';
import { putConfigMapIntoEtcd } from '../harness/etcd.ts';
import { allFindings } from '../harness/findings.ts';
import { asAdmin, call } from '../harness/objects.ts';
import { until } from '../harness/outage.ts';
import { withCompany } from '../harness/with-playground.ts';

const ADD_ONS = [KEDA, RELOADER];
const APPS = `/apis/apps/v1/namespaces/${NAMESPACE}`;
const WORKER = `${APPS}/deployments/worker`;
const SCALED_OBJECT = `/apis/keda.sh/v1alpha1/namespaces/${NAMESPACE}/scaledobjects/worker`;
const SCALED_JOB = `/apis/keda.sh/v1alpha1/namespaces/${NAMESPACE}/scaledjobs/invoice`;
const HPA = `/apis/autoscaling/v2/namespaces/${NAMESPACE}/horizontalpodautoscalers/keda-hpa-worker`;
const JOBS = `/apis/batch/v1/namespaces/${NAMESPACE}/jobs`;
const GONE = { reason: 'NotFound' };
const ADOPTED = {
  metadata: { finalizers: ['finalizer.keda.sh'] },
  status: {
    conditions: expect.arrayContaining([expect.objectContaining({ type: 'Ready', status: 'True' })]) as unknown,
  },
};
const eventually = { timeout: 90_000, interval: 500 };
/** An observer waits up to 20 seconds before it reports some writes, and nothing shows that it is waiting. */
const FINDING_DELAY_MS = 25_000;

interface Pod {
  readonly spec: { readonly containers: readonly object[] };
  readonly status: { readonly phase: string };
}

const queues = await serveQueues();
const kills = new Map<AddOn, () => Promise<void>>();

const world = withCompany({ controlPlane: 'full' }, async ({ playground }) => {
  for (const addOn of ADD_ONS) await install(playground, addOn);
  const { code, stderr } = await kubectl(['apply'], { apiVersion: 'v1', kind: 'List', items: APPLICATION });
  if (code !== 0) throw new Error(stderr);
  await Promise.all(ADD_ONS.map(restart));
});

afterAll(async () => {
  for (const kill of kills.values()) await kill();
  queues.close();
});

const userOf = (addOn: AddOn): string => `system:serviceaccount:${accountOf(addOn)}`;
const govern = (...flags: readonly string[]) =>
  world.playground.chain('alice', ['propose', 'govern', NAMESPACE, ...flags]);
const kubectl = (args: readonly string[], object: object) =>
  world.playground.kubectl('alice', [...args, '-f', '-'], { stdin: JSON.stringify(object) });
const becomes = (path: string, expected: object) =>
  expect.poll(async () => (await call(world.playground, 'admin', path)).object, eventually).toMatchObject(expected);

/** Returns when it has listed what it watches: Reloader ignores earlier changes. */
async function restart(addOn: AddOn): Promise<void> {
  await kills.get(addOn)?.();
  const requests = () => requestsOf(world.playground, userOf(addOn));
  const earlier = requests().length;
  kills.set(addOn, await startPod(world.playground, addOn, addOn === KEDA ? [queues.port] : []));
  await until(`${addOn.binary} has started`, async () => {
    const lists = requests()
      .slice(earlier)
      .filter(({ verb }) => verb === 'list');
    return addOn.watches.every((resource) => lists.some(({ requestURI }) => requestURI.includes(resource)));
  });
}

/** Alice is refused, Bob and Carol approve, and she repeats her command. */
async function withVotes(args: readonly string[], object: object): Promise<void> {
  await world.committee.approve(proposalIn((await kubectl(args, object)).stderr), ['bob', 'carol']);
  const { code, stderr } = await kubectl(args, object);
  expect(code, stderr).toBe(0);
}

async function podsOf(app: string): Promise<readonly Pod[]> {
  const path = `/api/v1/namespaces/${NAMESPACE}/pods?labelSelector=app=${app}`;
  return (await asAdmin(world.playground, 'GET', path))['items'] as readonly Pod[];
}

async function workersBecome(replicas: number): Promise<void> {
  await becomes(WORKER, { spec: { replicas } });
  const phases = async () => (await podsOf('worker')).map(({ status }) => status.phase);
  await expect.poll(phases, eventually).toEqual(Array.from({ length: replicas }, () => 'Running'));
}

const rollsOut = (app: string, text: string) =>
  until(`all Pods of ${app} run with ${text}`, async () => {
    const pods = await podsOf(app);
    const isNew = ({ spec, status }: Pod) =>
      status.phase === 'Running' && JSON.stringify(spec.containers).includes(text);
    return pods.length > 0 && pods.every(isNew);
  });

test('propose govern offers both controllers', async () => {
  const { code, stderr } = await govern('--dry-run');
  expect(code, stderr).toBe(0);
  for (const addOn of ADD_ONS) expect(stderr).toContain(`--exempt ${accountOf(addOn)}`);
});

test('one vote governs the namespace and exempts both', async () => {
  const flags = ADD_ONS.flatMap((addOn) => ['--exempt', accountOf(addOn)]);
  const { code, stdout, stderr } = await govern(...flags, '--yes', '-o=name');
  expect(code, stderr).toBe(0);
  await world.committee.approve(proposalIn(stdout), ['alice', 'bob'], 'EXECUTED');
  const installed = await world.playground.chain(null, ['install', '--context=alice']);
  expect(installed.code, installed.stderr).toBe(0);
});

test('KEDA adopts a new ScaledObject, creates its HPA, and scales to and from zero', async () => {
  await withVotes(['apply'], scaledObject(queues, 4));
  await becomes(SCALED_OBJECT, ADOPTED);
  await becomes(HPA, { spec: { maxReplicas: 4 } });
  await workersBecome(0);
  queues.lengths.orders = 1;
  await workersBecome(1);
});

test('KEDA carries a change of the ScaledObject into the HPA', async () => {
  await withVotes(['apply'], scaledObject(queues, 6));
  await becomes(HPA, { spec: { maxReplicas: 6 } });
});

test('KEDA runs the Jobs of a new ScaledJob, and deletes old ones', async () => {
  await withVotes(['apply'], scaledJob(queues));
  await becomes(SCALED_JOB, ADOPTED);
  queues.lengths.invoices = 1;
  const verbs = () =>
    requestsOf(world.playground, userOf(KEDA)).flatMap(({ verb, requestURI }) =>
      requestURI.startsWith(JOBS) ? [verb] : [],
    );
  await expect.poll(verbs, eventually).toContain('delete');
  queues.lengths.invoices = 0;
  await becomes(JOBS, { items: [{ status: { succeeded: 1 } }] });
});

test('Reloader restarts Deployments and a DaemonSet after a change of their ConfigMap', async () => {
  await withVotes(['apply'], settings('debug'));
  for (const app of ['web', 'worker', 'agent']) await rollsOut(app, 'STAKATER_SETTINGS_CONFIGMAP');
});

test('people release a Deployment that Reloader has changed', async () => {
  await withVotes(['apply'], web('web:2'));
  await rollsOut('web', 'web:2');
});

test('after a restart with a new token, KEDA still scales', async () => {
  await restart(KEDA);
  queues.lengths.orders = 0;
  await workersBecome(0);
});

test('after a restart with a new token, Reloader follows a change of a Secret', async () => {
  await restart(RELOADER);
  await withVotes(['apply'], password('second'));
  for (const app of ['web', 'agent']) await rollsOut(app, 'STAKATER_PASSWORD_SECRET');
});

test('deleting the ScaledObject restores the replicas and removes the HPA', async () => {
  await withVotes(['delete', '--wait=false'], scaledObject(queues, 6));
  await becomes(SCALED_OBJECT, GONE);
  await becomes(HPA, GONE);
  await workersBecome(WORKER_REPLICAS);
});

test('deleting the ScaledJob removes its Jobs', async () => {
  await withVotes(['delete', '--wait=false'], scaledJob(queues));
  await becomes(SCALED_JOB, GONE);
  await becomes(JOBS, { items: [] });
});

test('no request of either controller was refused', () => {
  expect(refusalsOf(world.playground, 'alice').join()).toContain('GOVERNANCE_VOTES_REQUIRED');
  for (const user of ADD_ONS.map(userOf)) {
    expect(requestsOf(world.playground, user)).not.toEqual([]);
    expect(refusalsOf(world.playground, user)).toEqual([]);
  }
});

test('check controllers is ok', async () => {
  const { code, stdout, shown } = await world.playground.chain(null, [
    'check',
    'controllers',
    '-o=json',
    '--context=alice',
  ]);
  expect(code, shown).toBe(0);
  expect(stdout).toMatch(/"state": ?"ok"/);
});

test('there is no finding, until somebody writes into etcd', async () => {
  const findings = () => allFindings(world.committee.reader);
  await sleep(FINDING_DELAY_MS);
  expect(await findings()).toEqual([]);
  const metadata = { name: 'control', namespace: NAMESPACE, uid: randomUUID() };
  await putConfigMapIntoEtcd(world.playground.cluster, { metadata });
  await expect.poll(findings, eventually).toMatchObject([{ kind: 'unattributed', objects: [{ name: 'control' }] }]);
});
