import { beforeAll, describe, expect, test } from 'vitest';
import type { CommandResult } from '../../../tools/playground/run-command.ts';
import { loseConflict } from '../harness/lost-conflict.ts';
import { asAdmin, call, createConfigMap, createNamespace, proposalOf, type ApiResult } from '../harness/objects.ts';
import { twoApprovals } from '../harness/policies.ts';
import { world } from './shared-playground.ts';

/** Changes that the chain admits and the API server then stops. Observers report them after 65 s: `freed-approvals.ts` goes on from here. */

/** With `binding: diff`, and with `binding: result`. */
export const QUOTA_NS = 'stopped-quota';
export const RESULT_NS = 'quota-result';
export const RACED_NS = 'stopped-raced';
const DRAINED_NS = 'stopped-drained';
const PODS = `/api/v1/namespaces/${DRAINED_NS}/pods`;
export const DRAINED_POD = `${PODS}/db-0`;
const BUDGETS = `/apis/policy/v1/namespaces/${DRAINED_NS}/poddisruptionbudgets`;
/** It runs during the parts in between. */
const DRAIN_TIMEOUT_MS = 900_000;

/** Done for the first test that needs it, so that each test can also run alone. */
function once<T>(make: () => Promise<T>): () => Promise<T> {
  let made: Promise<T> | undefined;
  return () => (made ??= make());
}

export const govern = once(async () => {
  const { playground, committee } = world;
  await Promise.all(
    [QUOTA_NS, RESULT_NS, RACED_NS, DRAINED_NS].map((name) => createNamespace(playground, name, 'admin')),
  );
  const policy = { ...twoApprovals(''), exclude: [{ users: ['admin'] }] };
  await committee.enforce('stopped', { ...policy, match: [{ namespaces: ['stopped-*'] }] });
  const match = [{ operations: ['CREATE', 'UPDATE', 'DELETE'], namespaces: [RESULT_NS] }];
  await committee.enforce('stopped-result', { ...policy, match, binding: 'result' });
});

export const createLimited = (namespace: string): Promise<ApiResult> =>
  createConfigMap(world.playground, 'alice', namespace, 'limited');

const quotas = (namespace: string): string => `/api/v1/namespaces/${namespace}/resourcequotas`;

async function untilQuotaSays(namespace: string, message: RegExp): Promise<void> {
  const tried = async (): Promise<string> =>
    (await createConfigMap(world.playground, 'admin', namespace, 'other', { query: '?dryRun=All' })).message;
  // The API server sees a quota a moment later.
  await expect.poll(tried, { timeout: 30_000, interval: 200 }).toMatch(message);
}

async function addQuota(namespace: string): Promise<void> {
  const none = { 'count/configmaps': '0' };
  await asAdmin(world.playground, 'POST', quotas(namespace), { metadata: { name: 'none' }, spec: { hard: none } });
  // Without a controller manager, a quota works only if its status is set by hand.
  await asAdmin(world.playground, 'PATCH', `${quotas(namespace)}/none/status`, { status: { hard: none, used: none } });
  await untilQuotaSays(namespace, /exceeded quota/);
}

export async function removeQuota(namespace: string): Promise<void> {
  await asAdmin(world.playground, 'DELETE', `${quotas(namespace)}/none`);
  await untilQuotaSays(namespace, /^$/);
}

async function approve(refused: ApiResult): Promise<number> {
  const id = proposalOf(refused);
  await world.committee.approve(id, ['bob', 'carol']);
  return id;
}

export const stopChange = once(async () => {
  await addQuota(QUOTA_NS);
  const id = await approve(await createLimited(QUOTA_NS));
  return { id, answer: await createLimited(QUOTA_NS) };
});

/** The result was stored once, so its second admission has no reservation. */
export const stopResult = once(async () => {
  await approve(await createLimited(RESULT_NS));
  expect((await createLimited(RESULT_NS)).status).toBe(201);
  await asAdmin(world.playground, 'DELETE', `/api/v1/namespaces/${RESULT_NS}/configmaps/limited`);
  await addQuota(RESULT_NS);
  return createLimited(RESULT_NS);
});

/** The first attempt removes a label. By the second, its manager no longer owns that label, so nothing changes and nothing is recorded. */
export const stopApply = once(async () => {
  const { playground } = world;
  const path = `/api/v1/namespaces/${RACED_NS}/configmaps/raced`;
  const apply = (labels?: object): Promise<ApiResult> =>
    call(playground, 'admin', `${path}?fieldManager=test`, {
      method: 'PATCH',
      contentType: 'application/apply-patch+yaml',
      body: { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'raced', labels }, data: { key: 'value' } },
    });
  expect((await apply({ tier: 'web' })).status).toBe(201);
  const resetManagers = (): Promise<unknown> =>
    asAdmin(playground, 'PATCH', path, { metadata: { managedFields: [{}] } });
  return loseConflict(playground, RACED_NS, apply, resetManagers);
});

export const evict = (): Promise<ApiResult> =>
  call(world.playground, 'alice', `${DRAINED_POD}/eviction`, {
    method: 'POST',
    body: { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name: 'db-0', namespace: DRAINED_NS } },
  });

/** A running pod, like that of a StatefulSet: a PodDisruptionBudget ignores others. */
export async function runPod(): Promise<void> {
  const metadata = { name: 'db-0', labels: { app: 'db' } };
  const spec = { nodeName: 'drained', containers: [{ name: 'main', image: 'first' }] };
  await asAdmin(world.playground, 'POST', PODS, { metadata, spec });
  const conditions = [{ type: 'Ready', status: 'True' }];
  await asAdmin(world.playground, 'PATCH', `${DRAINED_POD}/status`, { status: { phase: 'Running', conditions } });
}

async function allowDisruptions(disruptionsAllowed: number): Promise<void> {
  await asAdmin(world.playground, 'PATCH', `${BUDGETS}/db/status`, {
    status: { observedGeneration: 1, disruptionsAllowed, currentHealthy: 1, desiredHealthy: 1, expectedPods: 1 },
  });
}

/** An approved eviction that a budget forbids; kubectl drain then keeps trying while the other tests run. */
export const stopEviction = once(
  async (): Promise<{ id: number; answer: ApiResult; drain: Promise<CommandResult> }> => {
    const { playground } = world;
    await asAdmin(playground, 'POST', '/api/v1/nodes', { metadata: { name: 'drained' } });
    await runPod();
    await asAdmin(playground, 'POST', BUDGETS, {
      metadata: { name: 'db' },
      spec: { minAvailable: 1, selector: { matchLabels: { app: 'db' } } },
    });
    await allowDisruptions(0);
    const id = await approve(await evict());
    const answer = await evict();
    await allowDisruptions(1);
    const drain = playground.kubectl('alice', ['drain', 'drained', '--force'], { timeoutMs: DRAIN_TIMEOUT_MS });
    return { id, answer, drain };
  },
);

describe('P1 a change can be stopped after its admission', () => {
  beforeAll(govern);

  test('a budget forbids an approved eviction', async () => {
    const { answer } = await stopEviction();
    expect([answer.status, answer.message]).toEqual([429, expect.stringContaining('disruption budget')]);
  });

  test('a quota refuses a change that the chain admitted', async () => {
    const { committee } = world;
    const { id, answer } = await stopChange();
    expect([answer.status, answer.message]).toEqual([403, expect.stringContaining('exceeded quota')]);
    const { changes } = await committee.proposal(id);
    expect(changes.map(({ state }) => state)).toEqual(['RESERVED']);
  });

  test('a server-side apply loses a conflict with a write that has no record', async () => {
    expect(await stopApply()).toMatchObject({ status: 200, object: { metadata: { labels: { tier: 'web' } } } });
  });

  test('a quota can stop an approved result after its admission', async () => {
    const answer = await stopResult();
    expect([answer.status, answer.message]).toEqual([403, expect.stringContaining('exceeded quota')]);
  });
});
