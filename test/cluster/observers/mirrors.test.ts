import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { installArguments } from '../../../tools/playground/hooks.ts';
import { putConfigMapIntoEtcd } from '../harness/etcd.ts';
import { call, createConfigMap, proposalOf } from '../harness/objects.ts';
import { withPlayground } from '../harness/with-playground.ts';

const MIRRORS = '/apis/kubectl-chain.dev/v1alpha1';
const SOON = { timeout: 90_000, interval: 500 };
const LONG = { timeout: 300_000 };

const world = withPlayground({}, async ({ playground, committee }) => {
  await playground.chain(null, ['status', '--wait-for=healthy', '--timeout=120s']);
  await committee.enforce('configmaps', {
    clusters: ['*'],
    match: [{ resources: [{ group: '', resource: 'configmaps' }, { group: 'kubectl-chain.dev', resource: '*' }] }],
    require: { approvals: 2, requiredOrgs: [], veto: [], excludeAuthor: 'org' },
    binding: 'diff',
    deadlines: { voting: '24h', execution: '1h' },
  }); // prettier-ignore
});

const admin = (path: string, init?: Parameters<typeof call>[3]) =>
  call(world.playground, 'admin', `${MIRRORS}/${path}`, init);
const statusOf = async (path: string): Promise<unknown> => (await admin(path)).object['status'];
const table = async (...args: string[]): Promise<string> =>
  (await world.playground.kubectl('alice', ['get', ...args])).stdout;

test('kubectl lists a proposal and follows its vote; a changed mirror is undone, and counts for nothing', LONG, async () => {
  const { playground, committee } = world;
  const id = proposalOf(await createConfigMap(playground, 'alice', 'default', 'c', { data: { a: 'private-text' } }));
  const open = { state: 'OPEN', author: 'alice', approvals: '0/2', policy: 'configmaps', verified: false };
  await expect.poll(() => statusOf(`proposals/${id}`), SOON).toMatchObject(open);
  expect(await table('proposals', '--selector=kubectl-chain.dev/state=OPEN')).toMatch(
    new RegExp(`^NAME +STATE +EXECUTION +AGE +AUTHOR +CHANGE +APPROVALS +VERIFIED +PROGRESS\n${id} +OPEN +\\w+ +alice .*default/c +0/2 +false +0 of 2; waiting for 2 of beta/bob, delta/dave and gamma/carol\n$`),
  );
  expect(await table('proposals', '-o=yaml')).not.toContain('private-text');

  const forged = { method: 'PATCH', contentType: 'application/merge-patch+json', body: { status: { state: 'APPROVED' } } };
  expect((await admin(`proposals/${id}`, forged)).status).toBe(200);
  const body = { apiVersion: 'kubectl-chain.dev/v1alpha1', kind: 'Proposal', metadata: { name: '999' } };
  expect((await admin('proposals', { method: 'POST', body })).status).toBe(201);
  expect((await createConfigMap(playground, 'alice', 'default', 'c', { data: { a: 'private-text' } })).status).toBe(403);
  await expect.poll(() => statusOf(`proposals/${id}`), SOON).toMatchObject(open);
  await expect.poll(async () => (await admin('proposals/999')).status, SOON).toBe(404);

  await committee.approve(id, ['bob', 'carol']);
  const approved = { state: 'APPROVED', execution: 'READY', votes: 'beta/bob:approve,gamma/carol:approve' };
  await expect.poll(() => statusOf(`proposals/${id}`), SOON).toMatchObject(approved);
  const { records } = await committee.records({ limit: '500' });
  const written = records.flatMap(({ transaction: { payload } }) => (payload.kind === 'mutation' ? payload.attestation.attributes.resource : []));
  expect(new Set(written)).toEqual(new Set(['configmaps']));
}); // prettier-ignore

test('another observer takes over from one that is dead, and shows a finding', LONG, async () => {
  const { playground } = world;
  await playground.kill(0);
  const metadata = { name: 'forged', namespace: 'default', uid: randomUUID(), creationTimestamp: '2026-01-01T00:00:00Z' };
  await putConfigMapIntoEtcd(playground.cluster, { metadata });
  await expect.poll(() => table('findings', '-o=wide'), SOON).toMatch(/CONFIRMED .* unattributed .*configmaps\/default\/forged/);
}); // prettier-ignore

test('install keeps them unless it is told otherwise; with the chain down they stay, and uninstall removes them', LONG, async () => {
  const { playground } = world;
  const context = `--context=${playground.cluster.adminContext}`;
  const install = installArguments(playground.layout, playground.state).slice(1).filter((word) => word !== '--mirrors');
  const printed = async (...more: string[]) => (await playground.chain(null, [...install, context, '--dry-run', ...more])).stdout;
  expect(await printed()).toContain('kind: CustomResourceDefinition');
  expect(await printed('--no-mirrors')).toMatch(/^(?![^]*CustomResourceDefinition\n)[^]*kind: ClusterRole/);

  await Promise.all([1, 2, 3].map((node) => playground.kill(node)));
  expect(await table('proposals')).toContain('APPROVED');
  expect((await admin('proposals/1', { method: 'DELETE' })).status).toBe(200);
  // The API server still calls a deleted gate for a moment. A copy of the gate makes that moment last until a call has failed.
  const gates = '/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations';
  const { object: gate } = await call(playground, 'admin', `${gates}/kubectl-chain`);
  const copy = { ...gate, metadata: { name: 'lingering' } };
  expect((await call(playground, 'admin', gates, { method: 'POST', body: copy })).status).toBe(201);
  const uninstalled = playground.chain(null, ['uninstall', '--yes', context]);
  const failed = /"verb":"delete".*"resource":"clusterrolebindings".*failed calling webhook/;
  await expect.poll(() => failed.test(readFileSync(playground.cluster.auditLog, 'utf8')), SOON).toBe(true);
  expect((await call(playground, 'admin', `${gates}/lingering`, { method: 'DELETE' })).status).toBe(200);
  expect(await uninstalled).toMatchObject({ code: 0 });
  expect(await table('customresourcedefinitions,clusterroles', '-o=name')).not.toContain('kubectl-chain');
}); // prettier-ignore
