import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { installArguments } from '../../tools/playground/hooks.ts';
import { observerUser } from '../../tools/playground/observers.ts';
import { putConfigMapIntoEtcd } from './harness/etcd.ts';
import { openFindings } from './harness/findings.ts';
import { call, createConfigMap, createNamespace, deleteConfigMap, type ApiResult } from './harness/objects.ts';
import { withPlayground } from './harness/with-playground.ts';

const INSIDE = 'default';
const OUTSIDE = 'dev';
const FOUND_WITHIN_MS = 90_000;
const TIMEOUT_MS = 200_000;
const WAIT = { timeout: FOUND_WITHIN_MS, interval: 100 };
const HOOKS = '/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations/kubectl-chain';
const RBAC = '/apis/rbac.authorization.k8s.io/v1';
const ROLE = `${RBAC}/namespaces/${INSIDE}/roles/kubectl-chain-observer`;

const everything = {
  clusters: ['*'],
  match: [{ operations: ['CREATE', 'UPDATE'] }],
  require: { approvals: 2, requiredOrgs: [], veto: [], excludeAuthor: 'org' },
  binding: 'diff',
  deadlines: { voting: '24h', execution: '1h' },
};

const world = withPlayground({ namespaces: [INSIDE], canary: { everyMs: 5_000 } }, async ({ committee }) =>
  committee.enforce('everything', everything),
);

interface Selector {
  readonly matchExpressions: readonly [{ readonly values: readonly string[] }];
}

/** Of the first entry. */
async function select(change: (values: readonly string[]) => readonly string[]): Promise<ApiResult> {
  const { object } = await call(world.playground, 'admin', HOOKS);
  const [first, ...others] = object['webhooks'] as [{ readonly namespaceSelector: Selector }, ...object[]];
  const [expression] = first.namespaceSelector.matchExpressions;
  const namespaceSelector = { matchExpressions: [{ ...expression, values: change(expression.values) }] };
  const body = { webhooks: [{ ...first, namespaceSelector }, ...others] };
  return call(world.playground, 'admin', HOOKS, { method: 'PATCH', contentType: 'application/merge-patch+json', body });
}

/** Waits until exactly these findings are open, each identified by its text. */
async function untilOpen(...texts: readonly string[]): Promise<readonly string[]> {
  const deadline = performance.now() + FOUND_WITHIN_MS;
  for (;;) {
    const found = (await openFindings(world.committee.reader)).map(
      ({ detail, objects }) => `${detail} ${objects.map(({ namespace, name }) => `${namespace}/${name}`).join()}`,
    );
    if (found.length === texts.length && found.every((text, i) => text.includes(texts[i] ?? ''))) return found;
    if (performance.now() > deadline) throw new Error(`open are ${found.join('\n') || 'none'}`);
    await sleep(100);
  }
} // prettier-ignore

interface AuditEvent {
  readonly verb: string;
  readonly user: { readonly username: string };
  readonly objectRef?: { readonly namespace?: string; readonly name?: string };
  readonly annotations?: object;
}

/** For each of alice's creations with this name or namespace: whether a hook answered it or failed open. Both leave an annotation. */
function reachedHooks(name: string): readonly boolean[] {
  const lines = readFileSync(world.playground.cluster.auditLog, 'utf8').split('\n').slice(0, -1);
  return lines
    .map((line) => JSON.parse(line) as AuditEvent)
    .filter(({ verb, user }) => verb === 'create' && user.username === 'alice')
    .filter(({ objectRef }) => objectRef?.name === name || objectRef?.namespace === name)
    .map(({ annotations = {} }) => JSON.stringify(annotations).includes('kubectl-chain.dev'));
}

/** Changes for which no hook may be called; some are cluster-scoped. */
async function changeOutside(name: string): Promise<void> {
  const { playground } = world;
  await createNamespace(playground, name);
  expect((await createConfigMap(playground, 'alice', name, 'c')).status).toBe(201);
  const role = { apiVersion: 'rbac.authorization.k8s.io/v1', kind: 'ClusterRole', metadata: { name }, rules: [] };
  expect((await call(playground, 'alice', `${RBAC}/clusterroles`, { method: 'POST', body: role })).status).toBe(201);
  await expect.poll(() => reachedHooks(name), WAIT).toEqual([false, false, false]);
}

test('a gate for one namespace protects it, reports that it protects nothing else, and causes a finding if it selects others', { timeout: TIMEOUT_MS }, async () => {
  const { playground } = world;
  await changeOutside(OUTSIDE);
  const refused = await createConfigMap(playground, 'alice', INSIDE, 'c');
  expect([refused.status, refused.message]).toEqual([403, expect.stringContaining('GOVERNANCE_VOTES_REQUIRED')]);
  await expect.poll(() => reachedHooks(INSIDE), WAIT).toContain(true);
  // Healthy: the hooks refused the observers' canaries in that namespace.
  const { code, stderr } = await playground.chain(null, ['status', '--wait-for=healthy', '--timeout=90s']);
  expect([code, stderr]).toEqual([0, expect.stringContaining(`covers only the namespaces ${INSIDE}`)]);
  const checked = await playground.kubectl('admin', ['chain', 'check', '-o=wide']);
  expect(checked).toMatchObject({ code: 0, stdout: expect.stringContaining('the gate covers only the namespaces') as string });
  // A hook that selects another namespace also lets its canaries pass, which is a second finding after three seconds.
  const details = async () => (await openFindings(world.committee.reader)).filter(({ kind }) => kind !== 'canary').map(({ detail }) => detail);
  for (const change of [(values: readonly string[]) => [...values, OUTSIDE], () => ['other']]) {
    expect((await select(change)).status).toBe(200);
    await expect.poll(details, WAIT).toEqual([expect.stringContaining('namespaceSelector')]);
    expect((await select(() => [INSIDE])).status).toBe(200);
    await untilOpen();
  }
  for (const namespace of [OUTSIDE, INSIDE]) {
    const metadata = { name: 'forged', namespace, uid: randomUUID(), creationTimestamp: '2026-01-01T00:00:00Z' };
    await putConfigMapIntoEtcd(playground.cluster, { metadata });
  }
  expect(await untilOpen(`${INSIDE}/forged`)).toEqual([expect.not.stringContaining(OUTSIDE)]);
  expect((await deleteConfigMap(playground, 'alice', INSIDE, 'forged')).status).toBe(200);
  await untilOpen();
  // They may read nothing else, and have all necessary permissions.
  const secretsIn = (namespace: string) => call(playground, observerUser('alpha'), `/api/v1/namespaces/${namespace}/secrets`);
  expect([(await secretsIn(INSIDE)).status, (await secretsIn(OUTSIDE)).status]).toEqual([200, 403]);
  const { stdout } = await playground.chain(null, ['status', '--wait-for=healthy', '--timeout=90s', '-o=json']);
  expect(JSON.parse(stdout)).toMatchObject({ health: 'healthy', reasons: [] });
}); // prettier-ignore

test('a vote extends the gate to a further namespace, in which observers accept what exists and find later bypasses', { timeout: TIMEOUT_MS }, async () => {
  const { playground, committee } = world;
  const plugin = (...args: readonly string[]) => playground.chain(args[0] === 'propose' ? 'alice' : null, [...args, '--context=alice']);
  await changeOutside('shop');
  const { stdout } = await plugin('propose', 'cluster', '--add-namespace=shop', '--yes', '-o=jsonpath={.proposal}');
  await committee.approve(Number(stdout), ['alice', 'bob', 'carol'], 'EXECUTED');
  expect(await plugin('install')).toMatchObject({ code: 0 });
  expect(await plugin('status', '--wait-for=healthy', '--timeout=90s')).toMatchObject({ code: 0 });
  expect((await createConfigMap(playground, 'alice', 'shop', 'd')).message).toContain('GOVERNANCE_VOTES_REQUIRED');
  const metadata = { name: 'forged', namespace: 'shop', uid: randomUUID(), creationTimestamp: '2026-01-01T00:00:00Z' };
  await putConfigMapIntoEtcd(playground.cluster, { metadata });
  expect(await untilOpen('shop/forged')).toEqual([expect.not.stringContaining('shop/c')]);
}); // prettier-ignore

test('with all nodes down, everything else continues; the guard still works, and the gate can be removed completely', { timeout: TIMEOUT_MS }, async () => {
  const { playground } = world;
  const admin = `--context=${playground.cluster.adminContext}`;
  const install = await playground.kubectl('admin', [...installArguments(playground.layout, playground.state), '--guard']);
  expect(install).toMatchObject({ code: 0 });
  // The API server compiles new admission policies once a second.
  const tryRemoval = async () => (await call(playground, 'admin', `${HOOKS}?dryRun=All`, { method: 'DELETE' })).message;
  await expect.poll(tryRemoval, WAIT).toContain('kubectl-chain-guard');
  await Promise.all(playground.state.nodes.map((_, i) => playground.kill(i)));
  await changeOutside('later');
  expect((await createConfigMap(playground, 'alice', INSIDE, 'c')).status).toBeGreaterThanOrEqual(400);
  expect(await select((values) => [...values, OUTSIDE])).toMatchObject({ message: expect.stringContaining('kubectl-chain-guard') as string });
  expect((await call(playground, 'admin', ROLE)).status).toBe(200);
  expect(await playground.chain(null, ['uninstall', '--yes', admin])).toMatchObject({ code: 0 });
  expect((await call(playground, 'admin', ROLE)).status).toBe(404);
  expect((await createConfigMap(playground, 'alice', INSIDE, 'c')).status).toBe(201);
}); // prettier-ignore
