import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { admittedWrite } from '../../../src/observer/audit/audit-event.ts';
import { allFindings } from '../harness/findings.ts';
import { asAdmin, call } from '../harness/objects.ts';
import { withPlayground } from '../harness/with-playground.ts';

const NAMESPACE = '/api/v1/namespaces/default';
/** Several, because a node may send its spool before it is paused. */
const NAMES = ['web-0', 'web-1', 'web-2'];
/** The node that answers the record webhook. */
const RECORDER = 0;
const SPOOLED_MS = 4_000;
/** An observer has reported an unexplained deletion of this age. */
const REPORTED_MS = 15_000;
/** Several times what an observer checks at once. */
const REPETITIONS = 1_000;
const GATE = '/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations/kubectl-chain';
/** No kubelet ends its grace period. */
const POD_SPEC = { nodeName: 'worker', containers: [{ name: 'web', image: 'example.com/web:1' }] };

const world = withPlayground(
  { cluster: { components: ['controller-manager'] }, steady: true },
  async ({ playground }) => {
    await playground.onlyAsk(0, [RECORDER]);
    const { code } = await playground.chain(null, ['status', '--wait-for=healthy', '--timeout=120s']);
    expect(code).toBe(0);
    await asAdmin(playground, 'POST', '/api/v1/nodes', { metadata: { name: 'worker' } });
  },
);

async function deleteAfterGarbageCollector(name: string): Promise<void> {
  const { playground } = world;
  const owner = await asAdmin(playground, 'POST', `${NAMESPACE}/configmaps`, { metadata: { name } });
  await asAdmin(playground, 'POST', `${NAMESPACE}/pods`, {
    metadata: { name, ownerReferences: [{ apiVersion: 'v1', kind: 'ConfigMap', name, uid: owner.metadata?.uid }] },
    spec: POD_SPEC,
  });
  await asAdmin(playground, 'DELETE', `${NAMESPACE}/configmaps/${name}`);
  const pod = `${NAMESPACE}/pods/${name}`;
  await expect
    .poll(() => asAdmin(playground, 'GET', pod), { timeout: 60_000, interval: 5 })
    .toHaveProperty('metadata.deletionTimestamp');
  playground.pause(RECORDER);
  await asAdmin(playground, 'DELETE', pod);
  await sleep(SPOOLED_MS);
  playground.resume(RECORDER);
  await playground.waitUntilHooked();
}

function deletedWithoutWebhook(): readonly (string | undefined)[] {
  return readFileSync(world.playground.cluster.auditLog, 'utf8')
    .split('\n')
    .filter((line) => !line.includes('.kubectl-chain.dev/outcome'))
    .flatMap((line) => admittedWrite(line) ?? [])
    .filter(
      ({ verb, user, objectRef }) => verb === 'delete' && user?.username === 'admin' && objectRef?.resource === 'pods',
    )
    .map(({ objectRef }) => objectRef?.name);
}

test('P4 deleting a Pod again while its first deletion is in a spool is no finding', { timeout: 200_000 }, async () => {
  for (const name of NAMES) await deleteAfterGarbageCollector(name);
  await sleep(REPORTED_MS);
  expect(deletedWithoutWebhook()).toEqual(NAMES);
  const findings = await allFindings(world.committee.reader);
  expect(findings.filter(({ kind }) => kind === 'unasked')).toEqual([]);
});

/** Leaves a trace only in the audit log. All nodes must be down, so that the gate refuses until it is empty. */
async function deleteAroundGate(path: string): Promise<void> {
  const { playground } = world;
  const gate = await asAdmin(playground, 'GET', GATE);
  const { metadata } = await asAdmin(playground, 'PUT', GATE, { ...gate, webhooks: [] });
  await expect
    .poll(() => call(playground, 'admin', path, { method: 'DELETE' }), { timeout: 60_000 })
    .toHaveProperty('status', 200);
  await asAdmin(playground, 'PUT', GATE, { ...gate, metadata });
}

test('P4 a flood of repeated deletions hides no bypass, and takes few blocks', { timeout: 300_000 }, async () => {
  const { playground, committee } = world;
  const nodes = [...playground.state.nodes.keys()];
  const pod = `${NAMESPACE}/pods/terminating`;
  await asAdmin(playground, 'POST', `${NAMESPACE}/endpoints`, { metadata: { name: 'database' } });
  await asAdmin(playground, 'POST', `${NAMESPACE}/pods`, { metadata: { name: 'terminating' }, spec: POD_SPEC });
  await asAdmin(playground, 'DELETE', pod);
  const before = await committee.head();
  await Promise.all(nodes.map((i) => playground.stopNode(i)));
  for (let i = 0; i < REPETITIONS; i += 1) await asAdmin(playground, 'DELETE', pod);
  await deleteAroundGate(`${NAMESPACE}/endpoints/database`);
  await Promise.all(nodes.map((i) => playground.startNode(i)));
  const unasked = async (): Promise<readonly string[]> =>
    (await allFindings(committee.reader))
      .filter(({ kind, state }) => kind === 'unasked' && state === 'CONFIRMED')
      .flatMap(({ objects }) => objects.map(({ name }) => name));
  await expect.poll(unasked, { timeout: 120_000, interval: 1_000 }).toEqual(['database']);
  expect((await committee.head()).header.height - before.header.height).toBeLessThan(REPETITIONS / 4);
});
