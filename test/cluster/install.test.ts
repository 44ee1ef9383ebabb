/** `install` on a cluster that has a gate, and the zone that a proposal widens. The tests build on each other. */
import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { CONFIGURATIONS, entriesOf, itemsOf } from '../../src/review/cluster/configurations.ts';
import { nameOf } from '../../src/review/cluster/objects.ts';
import { installedZone } from '../../cmd/kubectl-chain/core/installed-gate/planned-zone.ts';
import { canaryName } from '../../src/change/index.ts';
import { TICKET_REQUEST } from '../../src/codec/ticket-request.ts';
import { nativeBackend } from '../../src/crypto/index.ts';
import { isClosed } from '../../src/governance/zone.ts';
import { versionHash } from '../../src/ledger/version-hash.ts';
import { clusterKey } from '../../src/execution/state-keys.ts';
import type { ClusterRecord } from '../../src/types/chain.ts';
import type { JsonObject } from '../../src/types/json.ts';
import { hookUrl } from '../../tools/playground/hooks.ts';
import { CLUSTER_NAME } from '../../tools/playground/paths.ts';
import { allFindings, stateOf } from './harness/findings.ts';
import { asAdmin, call } from './harness/objects.ts';
import { withPlayground } from './harness/with-playground.ts';

const LONG = { timeout: 200_000 };
const GATE = `${CONFIGURATIONS}/kubectl-chain`;
const RBAC = '/apis/rbac.authorization.k8s.io/v1';

const needingVotes = (...match: readonly object[]): object => ({ clusters: ['*'], match, require: { approvals: 2 } });
const plugin = (...args: readonly string[]) =>
  world.playground.chain(args[0] === 'propose' ? 'alice' : null, [...args, '--context=alice']);
const read = async (path: string) => (await asAdmin(world.playground, 'GET', path)) as JsonObject;

const world = withPlayground({ steady: true, canary: { everyMs: 5_000 } }, async ({ playground, committee }) => {
  const guard = join(import.meta.dirname, 'fixtures', 'guard-0.2.yaml');
  for (const args of [
    ['apply', '--server-side', '--field-manager=kubectl-chain', '-f', guard],
    ['create', 'namespace', 'chain'],
    // As `init` binds the ServiceAccount of a node.
    ['create', 'clusterrolebinding', 'node', '--clusterrole=kubectl-chain-observer', '--serviceaccount=chain:alpha'],
  ])
    expect(await playground.kubectl('alice', args)).toMatchObject({ code: 0 });
  await must('status', '--wait-for=healthy', '--timeout=90s');
  const resources = [
    { group: 'admissionregistration.k8s.io', resource: 'validatingwebhookconfigurations' },
    { group: 'rbac.authorization.k8s.io', resource: 'roles' },
  ];
  await committee.enforce('access', needingVotes({ resources }));
});

async function must(...args: readonly string[]): Promise<string> {
  const { code, stderr } = await plugin(...args);
  expect(code, stderr).toBe(0);
  return stderr;
}

async function voteOnCluster(fields: Partial<ClusterRecord>): Promise<void> {
  const record = (await stateOf<ClusterRecord>(world.committee.reader, clusterKey(CLUSTER_NAME)))!;
  const replaces = versionHash(nativeBackend.sha256, record);
  await world.committee.decide([{ type: 'cluster-put', cluster: { ...record, ...fields }, replaces }]);
}

function proposePolicyFor(name: string, ...flags: readonly string[]): Promise<string> {
  const file = join(world.playground.dir, `${name}.json`);
  const spec = needingVotes({ namespaces: [name] });
  writeFileSync(
    file,
    JSON.stringify({ apiVersion: 'kubectl-chain.dev/v1alpha1', kind: 'ChangePolicy', metadata: { name }, spec }),
  );
  return must('propose', 'policy', '-f', file, '--yes', ...flags);
}

async function closedAmong(...namespaces: readonly string[]): Promise<readonly string[]> {
  const zone = installedZone(await read(GATE));
  const request = { operation: 'CREATE', group: '', resource: 'configmaps', subresource: '', name: 'c' } as const;
  return namespaces.filter((namespace) => isClosed(zone, { ...request, namespace }));
}

/** Everything that `install` may write. */
const snapshot = () =>
  Promise.all(
    [CONFIGURATIONS, ...['clusterroles', 'roles', 'rolebindings'].map((plural) => `${RBAC}/${plural}`)].map(
      async (path) => itemsOf(await read(path)).filter((item) => /^(kubectl-chain|node$)/.test(nameOf(item))),
    ),
  );

const openCanary = () =>
  call(world.playground, 'alice', '/api/v1/namespaces/default/configmaps?dryRun=All', {
    method: 'POST',
    body: { metadata: { name: canaryName('a', 'open') } },
  });

test('P6 an address at which the API server does not reach the hook changes nothing, and the error names the port', LONG, async () => {
  const { playground } = world;
  const firewall = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
  onTestFinished(() => void firewall.close());
  await once(firewall, 'listening');
  const { port } = firewall.address() as AddressInfo;
  // The API server refuses to call a headless Service, so no packet leaves this machine.
  const spec = { clusterIP: 'None', ports: [{ name: 'webhook', port: 443, targetPort: 'webhook' }] };
  await asAdmin(playground, 'POST', '/api/v1/namespaces/chain/services', { metadata: { name: 'hook' }, spec });
  const slice = { metadata: { name: 'hook', labels: { 'kubernetes.io/service-name': 'hook' } }, addressType: 'IPv4', endpoints: [], ports: [{ name: 'webhook', port: 10250 }] };
  await asAdmin(playground, 'POST', '/apis/discovery.k8s.io/v1/namespaces/chain/endpointslices', slice);
  const before = await snapshot();
  for (const [url, message] of [
    [`https://127.0.0.1:${port}/admit/s3cret`, new RegExp(`firewall.* port ${port} of 127.0.0.1`)],
    ['https://hook.chain.svc/admit/s3cret', /firewall.* port 10250 of the pods behind the Service chain\/hook/],
    [hookUrl(playground.state.hooks[1]!), /must lead to nodes of webhook a/],
  ] as const) {
    const { code, stderr } = await plugin('install', `--hook=a=${url}`, '--no-mirrors', '--probe-timeout=0s', '--yes');
    expect([code, stderr]).toEqual([1, expect.stringMatching(message)]);
    expect(stderr).not.toContain('s3cret');
  }
  expect(await snapshot()).toEqual(before);
}); // prettier-ignore

test('after a vote for two zones, it waits for the votes on the Role, then moves everything past the guard of release 0.2', LONG, async () => {
  const { committee } = world;
  await voteOnCluster({ failClosed: 'governed', chainNamespace: 'chain' });
  const before = await snapshot();
  const held = await plugin('install');
  expect([held.code, held.stderr]).toEqual([1, expect.stringContaining('when these changes have been approved')]);
  expect(await snapshot()).toEqual(before);
  await committee.approve(Number(/proposal\/(\d+)/.exec(held.stderr)?.[1]), ['bob', 'carol']);
  await must('install');
  // An open entry admits if its node needs more than three seconds.
  await expect.poll(async () => (await openCanary()).message).toContain('"a.open.gate.kubectl-chain.dev" denied');
  expect(await read(`${RBAC}/namespaces/chain/rolebindings/node`)).toMatchObject({ subjects: [{ name: 'alpha' }] });
  expect(itemsOf(await read(CONFIGURATIONS)).map(nameOf)).toEqual(['kubectl-chain']);
}); // prettier-ignore

test('the request for a ticket goes to the closed entries, also in an open namespace', LONG, async () => {
  const { playground } = world;
  const body = { metadata: { name: TICKET_REQUEST } };
  await call(playground, 'alice', '/api/v1/namespaces/default/configmaps?dryRun=All', { method: 'POST', body });
  const events = () => readFileSync(playground.cluster.auditLog, 'utf8').split('\n').filter((line) => line.includes(TICKET_REQUEST)).join();
  await expect.poll(events, { timeout: 30_000 }).toContain('"a.gate.kubectl-chain.dev/');
}); // prettier-ignore

test('the guard still stops an edit and a deletion', LONG, async () => {
  const gate = await read(GATE);
  for (const init of [{ method: 'PUT', body: { ...gate, webhooks: entriesOf(gate).slice(1) } }, { method: 'DELETE' }] as const)
    expect((await call(world.playground, 'admin', GATE, init)).message).toContain('kubectl-chain-guard protects the gate');
}); // prettier-ignore

test('concurrent proposals widen the zone and install keeps it, but the recovery set stays open before the vote', LONG, async () => {
  const [shop, bank, system] = await Promise.all(['shop', 'bank', 'kube-system'].map((name) => proposePolicyFor(name)));
  for (const said of [shop, bank]) expect(said).toContain('it refuses the writes that the proposal would govern');
  expect(system).toContain('cannot fail closed for all that this proposal covers');
  expect(await proposePolicyFor('mail', '--as=nobody')).toMatch(/was not yet extended .*: you may not edit[^]*deciding vote will update the gate/);
  const all = ['shop', 'bank', 'mail', 'kube-system', 'dev'];
  expect(await closedAmong(...all)).toEqual(['shop', 'bank']);
  await must('install');
  expect(await closedAmong(...all)).toEqual(['shop', 'bank', 'mail']);
}); // prettier-ignore

test('after a vote for all, it removes the open entries without a further vote, whoever manages them; nothing was a finding', LONG, async () => {
  const { playground, committee } = world;
  const { apiVersion, kind, webhooks } = await read(GATE);
  const body = { apiVersion, kind, metadata: { name: 'kubectl-chain' }, webhooks };
  const shared = await call(playground, 'admin', `${GATE}?fieldManager=gitops`, { method: 'PATCH', contentType: 'application/apply-patch+yaml', body });
  expect(shared.status).toBe(200);
  await voteOnCluster({ failClosed: 'all' });
  await must('install');
  expect((await openCanary()).status).toBe(201);
  expect(entriesOf(await read(GATE))).toHaveLength(3);
  await must('status', '--wait-for=healthy', '--timeout=90s');
  expect(await allFindings(committee.reader)).toEqual([]);
}); // prettier-ignore
