/** The real API server accepts the gate of 200 governed namespaces, and evaluates its conditions within the limits of CEL. */
import { expect, test } from 'vitest';
import { allFindings } from '../harness/findings.ts';
import { FURTHER_NAMESPACES, governMany, untilAdopted } from '../harness/many-namespaces.ts';
import { withCompany } from '../harness/with-playground.ts';

const HOOK_DOWN = 'failed calling webhook';
const LAST = FURTHER_NAMESPACES.at(-1) as string;

const world = withCompany({}, governMany);

async function create(namespace: string, name: string): Promise<string> {
  const path = `/api/v1/namespaces/${namespace}/configmaps`;
  const { status, text } = await world.playground.cluster.request(path, {
    method: 'POST',
    body: { metadata: { name } },
  });
  return status === 201 ? 'created' : text;
}

test('a change in the last namespace waits for its votes, and one in an ungoverned namespace does not', async () => {
  const { committee } = world;
  expect(await create('default', 'free')).toBe('created');
  const id = Number(/proposal\/(\d+)/.exec(await create(LAST, 'voted'))?.[1]);
  const { requirements } = await committee.approve(id, ['bob', 'carol']);
  expect(requirements.map(({ policy }) => policy)).toEqual([LAST]);
  expect(await create(LAST, 'voted')).toBe('created');
});

test('P4 the observer adopts all baselines, and finds nothing', async () => {
  await untilAdopted(world.committee);
  expect(await allFindings(world.committee.reader)).toEqual([]);
}, 300_000);

test('P1 without the node, all 200 namespaces are closed, and others stay open', async () => {
  const { cluster, stopNode } = world.playground;
  await cluster.grantRole({ user: 'bob', role: 'edit', namespace: 'default' });
  await stopNode(0);
  for (const namespace of ['shop', ...FURTHER_NAMESPACES]) expect(await create(namespace, 'c')).toContain(HOOK_DOWN);
  expect(await create('default', 'c')).toBe('created');
  expect(await create('kube-public', 'c')).toBe('created');
});

test('the most expensive request, an eviction with the longest name by somebody who may not drain, is within the cost limit', async () => {
  const name = 'p'.repeat(253);
  const evict = async (namespace: string): Promise<string> => {
    const body = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name } };
    const init = { method: 'POST', body, headers: { 'impersonate-user': 'bob' } } as const;
    return (await world.playground.cluster.request(`/api/v1/namespaces/${namespace}/pods/${name}/eviction`, init)).text;
  };
  expect(await evict('shop')).toContain(HOOK_DOWN);
  expect(await evict('default')).toContain('not found');
});
