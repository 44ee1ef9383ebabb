/** What `install --dry-run` makes of an installed gate. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { CONFIGURATIONS, entriesOf, entryOf, itemsOf } from '../../../../src/review/cluster/configurations.ts';
import { urlOf } from '../../../../cmd/kubectl-chain/core/installed-gate/settings.ts';
import { EDITIONS } from '../../../../src/change/exclusions/exclusion-list.ts';
import { hookEntryHash, webhookConfiguration, type WebhookConfigurationOptions } from '../../../../src/change/index.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import type { ClusterId, ValidatorId } from '../../../../src/types/brand.ts';
import type { ClusterRecord } from '../../../../src/types/chain.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import { CLUSTER, genesisOf } from '../../state-machine/test-chain.ts';
import { FakeTransport } from '../../client/fake-node.ts';
import { newChain } from '../chain-fixtures.ts';
import { cleanUp, keyFile, newWorld, pin, type World } from '../fake-terminal.ts';

cleanUp();
const endpoint = 'https://a.example';
const pem = '-----BEGIN CERTIFICATE-----\nQUJD\n-----END CERTIFICATE-----\n';
const hook = { name: 'hook-0', url: 'https://east.example/admit', caBundle: Buffer.from(pem).toString('base64') };
const record = { ...hook, url: 'https://east.example/record' };
let world: World;
let installed: JsonObject;

function gateWith(options: Partial<WebhookConfigurationOptions> = {}, agents?: string): JsonObject {
  const { metadata, webhooks = [] } = webhookConfiguration({ name: 'main-gate', hooks: [hook], record, ...options });
  return {
    metadata: { ...metadata, annotations: agents === undefined ? {} : { 'kubectl-chain.dev/node-agents': agents } },
    webhooks: webhooks.map((entry) => ({ namespaceSelector: {}, objectSelector: {}, ...entry })),
  };
}

/** A chain whose observers have reported this gate. */
function expecting(gate: JsonObject, cluster: Partial<ClusterRecord> = {}, others: readonly ClusterId[] = []): void {
  const genesis = genesisOf();
  const prod = { ...genesis.clusters[0]!, ...cluster };
  const { chain, node } = newChain({ ...genesis, clusters: [prod, ...others.map((name) => ({ ...prod, name }))] });
  const hooks = ['hook-0', 'record'].map((name) => {
    const hash = hookEntryHash(entryOf(gate, name)!, nativeBackend.sha256);
    return { name, hash, client: hash };
  });
  for (const id of ['alpha', 'beta'] as ValidatorId[])
    chain.run({ kind: 'guard-seen', node: id, cluster: CLUSTER, sequence: 0, hooks, throughVersion: '9' });
  world.transport = new FakeTransport().add(endpoint, node);
  world.nowMs = () => chain.nowMs;
  pin(world, chain, [endpoint]);
  installed = gate;
}

async function planned(...flags: readonly string[]): Promise<readonly JsonObject[]> {
  const { code, out, err } = await world.run('install', ...flags, '--dry-run', '-o=json');
  expect(code, err).toBe(0);
  return itemsOf(JSON.parse(out) as JsonObject);
}

const plannedEntries = async (...flags: readonly string[]) => entriesOf((await planned(...flags)).at(-1));

beforeEach(() => {
  world = newWorld();
  world.kubectl = (args) =>
    args.at(-1) === CONFIGURATIONS
      ? { code: 0, stdout: Buffer.from(JSON.stringify({ items: [installed] })), stderr: '' }
      : { code: 1, stdout: new Uint8Array(), stderr: 'Error from server (NotFound)' };
});

test.each(EDITIONS)('P9 without flags it keeps every setting of a gate of edition %i', async (edition) => {
  const service = { namespace: 'chain', name: 'recorder', path: '/record/x', port: 443 };
  const settings = {
    profile: 'strict',
    labels: { team: 'a' },
    record: { name: '', service, caBundle: hook.caBundle },
  } as const;
  const nodeAgents = ['kwok', 'system:serviceaccount:edge:agent'];
  expecting(
    gateWith({ ...settings, exclusions: { edition, nodeAgents } }, edition < 5 ? undefined : nodeAgents.join()),
  );
  expect((await planned()).at(-1)).toMatchObject(
    gateWith({ ...settings, exclusions: { nodeAgents } }, nodeAgents.join()),
  );
});

test('flags override settings, and the record hook moves with its hook', async () => {
  expecting(gateWith({ profile: 'strict', exclusions: { nodeAgents: ['kwok'] } }, 'kwok'));
  expect(await plannedEntries('--profile=standard', '--no-node-agent')).toEqual(entriesOf(gateWith()));
  const moved = await plannedEntries('--hook=hook-0=https://west.example/admit');
  expect(moved.map(urlOf)).toEqual(['https://west.example/admit', 'https://west.example/record']);
});

test.each([
  ['address', gateWith({ hooks: [{ ...hook, url: 'https://other.example/admit' }] })],
  ['CA', gateWith({ hooks: [{ ...hook, caBundle: 'AAAA' }] })],
  ['record hook', gateWith({ record: { ...record, url: 'https://other.example/record' } })],
  ['node agent in a condition', gateWith({ exclusions: { edition: 4, nodeAgents: ['mallory'] } })],
  ['node agent in the annotation', gateWith({}, 'mallory')],
  ['invalid node agent', gateWith({}, "it's")],
])('P4 it takes over no %s that the chain does not expect, and repairs it with flags', async (_what, tampered) => {
  expecting(gateWith());
  installed = tampered;
  const { code, err } = await world.run('install');
  expect([code, err]).toEqual([1, expect.stringContaining('are not those that the chain expects')]);
  expect(await plannedEntries(`--hook=hook-0=${hook.url}`, `--webhook-ca=${pem}`)).toEqual(entriesOf(gateWith()));
});

test('the record hook leaves a hook that a vote has removed', async () => {
  const removed = { ...hook, name: 'west', url: 'https://west.example/admit' };
  expecting(gateWith({ hooks: [removed, hook], record: { ...record, url: 'https://west.example/record' } }));
  expect((await plannedEntries()).map(urlOf)).toEqual([hook.url, record.url]);
});

test('it repairs an entry that was made to fail open', async () => {
  expecting(gateWith());
  installed = gateWith({ failurePolicy: 'Ignore', timeoutSeconds: 1 });
  expect(await plannedEntries()).toEqual(entriesOf(gateWith()));
});

test('P6 it refuses the profile strict with two zones, also if that is the installed one', async () => {
  expecting(gateWith({ profile: 'strict' }), { failClosed: 'governed' });
  expect((await world.run('install')).err).toContain('the profile strict would lock cluster prod');
  expect(await plannedEntries('--profile=standard')).toHaveLength(3);
});

test('it narrows the gate only on a state that a quorum confirms as the newest', async () => {
  expecting(gateWith(), { failClosed: 'governed' });
  const laterMs = world.nowMs() + 600_000;
  world.nowMs = () => laterMs;
  expect((await world.run('install')).err).toContain('the gate would refuse fewer writes during an outage');
});

test("it creates the chain's namespace, and puts nothing into kube-system", async () => {
  expecting(gateWith(), { chainNamespace: 'chain' });
  const items = await planned();
  expect(items[0]).toMatchObject({ kind: 'Namespace', metadata: { name: 'chain' } });
  expect(JSON.stringify(items.map(({ metadata }) => metadata))).not.toContain('kube-system');
});

test('it asks before it takes a gate for that of a further cluster, of which the chain expects nothing yet', async () => {
  expecting(gateWith(), {}, ['depot' as ClusterId]);
  expect((await world.run('install', '--cluster-name=depot')).err).toContain('[CLI_CONFIRM]');
});

test('propose authority keeps the secret path off the log', async () => {
  expecting(gateWith());
  const [secret, ca] = ['s'.repeat(22), join(world.home, 'ca.crt')];
  writeFileSync(ca, pem);
  const flags = [
    `--hook=hook-0=${hook.url}/${secret}`,
    `--webhook-ca=${ca}`,
    `--key=${keyFile(world, 'ann of alpha')}`,
  ];
  const { out, err } = await world.run('propose', 'authority', ...flags, '--dry-run');
  expect(out + err).toMatch(/\/admit\/sha256-[^]*\/record\/sha256-/);
  expect(out + err).not.toContain(secret);
});
