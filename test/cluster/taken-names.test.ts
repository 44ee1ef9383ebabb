import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { beforeAll, describe, expect, test, vi } from 'vitest';
import { isOnStore } from '../tiers.ts';
import { allFindings, openFindings } from './harness/findings.ts';
import { call, createNamespace, type ApiResult } from './harness/objects.ts';
import { withPlayground } from './harness/with-playground.ts';

/** Governed: every change here needs votes. */
const NS = 'vault';
/** The same resources without votes; observers watch them too. */
const FREE_NS = 'dev';
/** The garbage collector needs some milliseconds. */
const COLLECTED_MS = 3_000;
const CONTROLLER_MS = 90_000;
const FOUND_MS = 90_000;
const HOOKS = '/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations/kubectl-chain';
const MERGE_PATCH = 'application/merge-patch+json';

const everything = {
  clusters: ['*'],
  match: [{ operations: ['CREATE', 'UPDATE', 'DELETE'], resources: [{ group: '*', resource: '*' }], namespaces: [NS] }],
  require: { approvals: 2, requiredOrgs: [], veto: [], excludeAuthor: 'org' },
  binding: 'diff',
  deadlines: { voting: '24h', execution: '1h' },
}; // prettier-ignore

const core = `/api/v1/namespaces/${NS}`;
const apps = `/apis/apps/v1/namespaces/${NS}`;
const batch = `/apis/batch/v1/namespaces/${NS}`;
const containers = [{ name: 'x', image: 'x' }];
const template = { metadata: { labels: { app: 'x' } }, spec: { containers } };
const selector = { matchLabels: { app: 'x' } };

/** The governed objects, by the path of their collection. */
const OBJECTS: readonly (readonly [path: string, object: object])[] = [
  [`${core}/pods`, { ...template, metadata: { name: 'alone', labels: { app: 'alone' } } }],
  [`${core}/configmaps`, { metadata: { name: 'owner' } }],
  [`${core}/persistentvolumeclaims`, { metadata: { name: 'data-db-0' }, spec: { accessModes: ['ReadWriteOnce'], storageClassName: 'none', resources: { requests: { storage: '1Gi' } } } }],
  [`${apps}/replicasets`, { metadata: { name: 'alone', labels: { app: 'alone' } }, spec: { replicas: 0, selector, template } }],
  [`${batch}/jobs`, { metadata: { name: 'alone' }, spec: { suspend: true, template: { spec: { restartPolicy: 'Never', containers } } } }],
]; // prettier-ignore

const world = withPlayground({ controlPlane: 'full', steady: true }, async ({ playground, committee }) => {
  for (const name of [NS, FREE_NS]) await createNamespace(playground, name);
  // Without it no Pod can be created.
  await vi.waitFor(() => made(call(playground, 'admin', `${core}/serviceaccounts/default`)), { timeout: CONTROLLER_MS, interval: 200 });
  for (const [path, body] of OBJECTS) await made(call(playground, 'admin', path, { method: 'POST', body }));
  const owner = (await call(playground, 'admin', `${core}/configmaps/owner`)).object.metadata;
  const ownerReferences = [{ apiVersion: 'v1', kind: 'ConfigMap', name: 'owner', uid: owner?.uid }];
  const owned = { metadata: { name: 'owned', ownerReferences } };
  await made(call(playground, 'admin', `${core}/configmaps`, { method: 'POST', body: owned }));
  await committee.enforce('everything', everything);
}); // prettier-ignore

async function made(result: Promise<ApiResult>): Promise<ApiResult> {
  const { status, message, ...rest } = await result;
  expect(message).toBe('');
  return { status, message, ...rest };
}

/** A request of an administrator who uses the name of a controller. */
async function as(controller: string, method: string, path: string, body?: object): Promise<ApiResult> {
  const headers = { 'impersonate-user': `system:serviceaccount:kube-system:${controller}`, 'impersonate-group': 'system:masters' };
  return call(world.playground, 'mallory', path, { method, headers, ...(body && { body, contentType: MERGE_PATCH }) });
} // prettier-ignore

const handedTo = (apiVersion: string, kind: string, uid = 'never-was') => ({
  metadata: { ownerReferences: [{ apiVersion, kind, name: 'x', uid, controller: true }] },
});

/** Each of them would delete or release a governed object without votes. */
const ATTACKS: readonly [what: string, controller: string, method: string, path: string, body?: object][] = [
  ['hands a Pod to a ReplicaSet that never was', 'replicaset-controller', 'PATCH', `${core}/pods/alone`, handedTo('apps/v1', 'ReplicaSet')],
  ['hands a Pod to a Job that never was', 'job-controller', 'PATCH', `${core}/pods/alone`, handedTo('batch/v1', 'Job')],
  ['hands a ReplicaSet to a Deployment that never was', 'deployment-controller', 'PATCH', `${apps}/replicasets/alone`, handedTo('apps/v1', 'Deployment')],
  ['hands a Job to a CronJob that never was', 'cronjob-controller', 'PATCH', `${batch}/jobs/alone`, handedTo('batch/v1', 'CronJob')],
  ['hands a claim to a StatefulSet that never was', 'statefulset-controller', 'PATCH', `${core}/persistentvolumeclaims/data-db-0`, handedTo('apps/v1', 'StatefulSet')],
  ['hands a claim to a Pod that never was', 'ephemeral-volume-controller', 'PATCH', `${core}/persistentvolumeclaims/data-db-0`, handedTo('v1', 'Pod')],
  ['deletes what has a living owner, as the garbage collector', 'generic-garbage-collector', 'DELETE', `${core}/configmaps/owned`],
  ['takes its owner away, as the garbage collector', 'generic-garbage-collector', 'PATCH', `${core}/configmaps/owned`, { metadata: { ownerReferences: null } }],
  ['empties a namespace that nobody deletes', 'namespace-controller', 'DELETE', `${core}/configmaps`],
]; // prettier-ignore

/** Name, uid and owners of all governed objects here. */
async function governed(): Promise<readonly string[]> {
  const paths = [...new Set(OBJECTS.map(([path]) => path))];
  const lists = await Promise.all(paths.map((path) => call(world.playground, 'admin', path)));
  return lists.flatMap(({ object }, i) =>
    (object['items'] as { metadata: { name: string; uid: string; ownerReferences?: { uid: string }[]; deletionTimestamp?: string } }[]).map(
      ({ metadata: { name, uid, ownerReferences = [], deletionTimestamp = '' } }) =>
        `${paths[i]}/${name} ${uid} of ${ownerReferences.map((owner) => owner.uid).join()} ${deletionTimestamp}`,
    ),
  );
} // prettier-ignore

describe('P1 a user who impersonates a controller', () => {
  let before: readonly string[] = [];
  const answers: ApiResult[] = [];
  let after: readonly string[] = [];

  beforeAll(async () => {
    // A machine that is too slow must not delay the control plane: until the code of a node is compiled, its hook may allow writes without the check.
    const tried = () =>
      as('replicaset-controller', 'PATCH', `${core}/pods/alone?dryRun=All`, handedTo('apps/v1', 'ReplicaSet'));
    await vi.waitFor(async () => expect((await tried()).status).toBe(403), { timeout: CONTROLLER_MS, interval: 200 });

    before = await governed();
    for (const [, controller, method, path, body] of ATTACKS) answers.push(await as(controller, method, path, body));
    await sleep(COLLECTED_MS);
    after = await governed();
  });

  test.each(ATTACKS.map(([what], i) => [what, i] as const))('%s: refused', (_what, i) => {
    expect(answers[i], answers[i]?.message).toMatchObject({ status: 403 });
  });

  test('deletes and orphans no object with these requests', () => {
    expect(after).toEqual(before);
    expect(after.length).toBeGreaterThan(OBJECTS.length);
  });
});

interface Item {
  readonly metadata: {
    readonly name: string;
    readonly uid: string;
    readonly ownerReferences?: readonly Readonly<Record<'kind' | 'name' | 'uid', string>>[];
  };
  readonly status?: { readonly phase?: string };
}

describe('P6 an honest control plane', () => {
  const kubectl = async (...args: readonly string[]): Promise<void> => {
    const { code, stderr } = await world.playground.kubectl('alice', ['-n', FREE_NS, ...args]);
    expect(code === 0 ? '' : stderr).toBe('');
  };
  const pathOf = (resource: string): string =>
    `${resource.endsWith('sets') || resource === 'deployments' ? '/apis/apps/v1' : '/api/v1'}/namespaces/${FREE_NS}/${resource}`;
  const create = (resource: string, body: object): Promise<ApiResult> =>
    made(call(world.playground, 'alice', pathOf(resource), { method: 'POST', body }));
  /** One property of all objects of a resource, separated by spaces. */
  const seen = (resource: string, property: (item: Item) => string | undefined) => async (): Promise<string> => {
    const { object } = await made(call(world.playground, 'alice', pathOf(resource)));
    return (object['items'] as readonly Item[]).flatMap((item) => property(item) ?? []).join(' ');
  };
  const name = ({ metadata }: Item) => metadata.name;
  const uid = ({ metadata }: Item) => metadata.uid;
  const owners =
    (field: 'kind' | 'name' | 'uid') =>
    ({ metadata }: Item) =>
      metadata.ownerReferences?.map((owner) => owner[field]).join(' ');
  const labels = { app: 'web' };
  const podTemplate = { metadata: { labels }, spec: { containers: [{ name: 'x', image: 'x' }] } };
  const web = {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name: 'web' },
    spec: { selector: { matchLabels: labels }, template: podTemplate },
  };
  const waiting = { timeout: CONTROLLER_MS, interval: 200 };

  test(
    'can orphan an object on request, adopt it again, and delete it with its owner',
    async () => {
      await create('deployments', web);
      const phases = seen('pods', ({ status }) => status?.phase);
      await expect.poll(phases, waiting).toBe('Running');
      const [set, pod] = [await seen('replicasets', uid)(), await seen('pods', uid)()];
      await kubectl('delete', 'deployment', 'web', '--cascade=orphan');
      await expect.poll(seen('replicasets', owners('uid')), waiting).toBe('');
      await create('deployments', web);
      await expect.poll(seen('replicasets', owners('name')), waiting).toBe('web');
      expect(await seen('replicasets', uid)()).toBe(set);
      await kubectl('delete', 'replicaset', '--all', '--cascade=orphan');
      // The Deployment creates another ReplicaSet, which adopts the pod.
      const next = async () => (await seen('replicasets', uid)()).replace(set, '');
      await expect.poll(next, waiting).not.toBe('');
      await expect.poll(seen('pods', owners('uid')), waiting).toBe(await next());
      expect(await seen('pods', uid)()).toBe(pod);
      await kubectl('delete', 'deployment', 'web', '--cascade=foreground');
      for (const resource of ['replicasets', 'pods']) await expect.poll(seen(resource, name), waiting).toBe('');
    },
    4 * CONTROLLER_MS,
  );

  test(
    'can give claims to the objects with which they are deleted, and empty a terminating namespace',
    async () => {
      const claim = {
        metadata: { name: 'data' },
        spec: { accessModes: ['ReadWriteOnce'], storageClassName: 'none', resources: { requests: { storage: '1Gi' } } },
      };
      const retention = { whenDeleted: 'Delete', whenScaled: 'Delete' };
      await create('statefulsets', {
        apiVersion: 'apps/v1',
        kind: 'StatefulSet',
        metadata: { name: 'db' },
        spec: {
          replicas: 2,
          podManagementPolicy: 'Parallel',
          persistentVolumeClaimRetentionPolicy: retention,
          selector: { matchLabels: labels },
          template: podTemplate,
          volumeClaimTemplates: [claim],
        },
      });
      const claims = seen('persistentvolumeclaims', name);
      await expect.poll(claims, waiting).toBe('data-db-0 data-db-1');
      await expect.poll(seen('persistentvolumeclaims', owners('kind')), waiting).toBe('StatefulSet StatefulSet');
      await kubectl('scale', 'statefulset', 'db', '--replicas=1');
      await expect.poll(claims, waiting).toBe('data-db-0');
      await kubectl('delete', 'namespace', FREE_NS, '--wait=false');
      const status = async () => (await call(world.playground, 'admin', `/api/v1/namespaces/${FREE_NS}`)).status;
      await expect.poll(status, waiting).toBe(404);
    },
    4 * CONTROLLER_MS,
  );

  test('never caused a refusal or a finding', async () => {
    const logs = world.playground.state.nodes.map(({ logFile }) => readFileSync(logFile, 'utf8').split('\n')).flat();
    const refused = logs.filter((line) => line.includes('under the name of a controller'));
    expect(refused.length).toBeGreaterThan(0);
    expect(refused.filter((line) => !line.includes(`"namespace":"${NS}"`))).toEqual([]);
    expect(await unattributed()).toEqual([]);
  });
});

async function unattributed(): Promise<readonly string[]> {
  const found = await allFindings(world.committee.reader);
  return found
    .filter(({ kind }) => kind === 'unattributed')
    .flatMap(({ objects }) => objects.map(({ resource, name, reason }) => `${resource} ${name} ${reason}`))
    .toSorted();
}

test('P4 if no record hook prevents it, a deletion by an impersonated controller is found without the audit log', async () => {
  const { playground } = world;
  const found = { timeout: FOUND_MS, interval: 500 };
  const { webhooks } = (await call(playground, 'admin', HOOKS)).object as unknown as { webhooks: readonly { name: string }[] };
  const body = { webhooks: webhooks.filter(({ name }) => !name.startsWith('record.')) };
  expect(body.webhooks.length).toBe(webhooks.length - 1);
  const removal = call(playground, 'admin', HOOKS, { method: 'PATCH', contentType: MERGE_PATCH, body });
  // The store lets nobody remove an entry of the gate.
  if (isOnStore) return expect((await removal).message).toContain("changes the gate's entry of hook record");
  await made(removal);
  const adopted = () => as('replicaset-controller', 'PATCH', `${core}/pods/alone`, handedTo('apps/v1', 'ReplicaSet'));
  await expect.poll(async () => (await adopted()).status, found).toBe(200);
  await made(as('generic-garbage-collector', 'DELETE', `${core}/configmaps/owned`));
  await expect.poll(async () => (await call(playground, 'admin', `${core}/pods/alone`)).status, found).toBe(404);
  await expect.poll(unattributed, found).toEqual(['configmaps owned deleted', 'pods alone unjustified']);
  // Hooks have their own detector.
  const hooks = async () => (await openFindings(world.committee.reader)).filter(({ kind }) => kind === 'webhook');
  await expect.poll(async () => (await hooks()).map(({ subject }) => subject), found).toContain('record');
}, 4 * FOUND_MS); // prettier-ignore
