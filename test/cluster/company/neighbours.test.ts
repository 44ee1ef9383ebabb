/** The node's cost follows what is governed, and it still finds every bypass there. */
import { randomUUID } from 'node:crypto';
import { expect, test } from 'vitest';
import type { StatusJson } from '../../../cmd/kubectl-chain/installation/status/status-json.ts';
import { readAuditLog } from '../harness/audit-log.ts';
import { proposalIn } from '../harness/committee.ts';
import { deleteConfigMapFromEtcd, putIntoEtcd } from '../harness/etcd.ts';
import { allFindings } from '../harness/findings.ts';
import { asAdmin, createNamespace } from '../harness/objects.ts';
import { withCompany } from '../harness/with-playground.ts';

const WAIT = { timeout: 120_000, interval: 500 };
const TEST_TIMEOUT_MS = 400_000;
const TEAMS = Array.from({ length: 100 }, (_, i) => `team-${i}`);
const DASHBOARDS = 40;
const DASHBOARDS_THAT_FIT = 26;
/** Leaves 24 MiB for governed objects. */
const SMALL_HEAP = ['--max-old-space-size=128', '--max-semi-space-size=16'];

const world = withCompany({
  beforeInstall: async (playground) => {
    for (const name of ['others', 'large', 'team-0', 'team-99']) await createNamespace(playground, name);
    for (const namespace of ['shop', 'others', 'team-0'])
      for (const resource of ['configmaps', 'secrets', 'serviceaccounts'])
        await asAdmin(playground, 'POST', `/api/v1/namespaces/${namespace}/${resource}`, { metadata: { name: 'old' } });
    for (let i = 0; i < DASHBOARDS; i++) {
      const dashboard = { metadata: { name: `dashboard-${i}` }, data: { json: 'x'.repeat(900_000) } };
      await asAdmin(playground, 'POST', '/api/v1/namespaces/large/configmaps', dashboard);
    }
  },
});

/** All that findings must name so far. Anything else is a false alarm. */
const bypassed: string[] = [];

async function status(): Promise<StatusJson> {
  const { stdout } = await world.playground.chain(null, ['status', '--context=alice', '--output=json']);
  return JSON.parse(stdout) as StatusJson;
}

async function untilWatching(): Promise<void> {
  const isWatching = async (): Promise<boolean> => {
    const { resources = 0, synced } = (await status()).nodes[0]?.observing?.coverage ?? {};
    return resources > 0 && synced === resources;
  };
  await expect.poll(isWatching, WAIT).toBe(true);
}

/** Besides `shop`. Each list is one entry of the policy. */
async function govern(...lists: readonly (readonly string[])[]): Promise<void> {
  const match = lists.map((namespaces) => ({ namespaces }));
  await world.committee.enforce('teams', { clusters: ['*'], match, require: { approvals: 1 } });
  const { code, shown } = await world.playground.kubectl('alice', ['chain', 'install', '--yes'], {
    timeoutMs: 120_000,
  });
  expect(code, shown).toBe(0);
}

async function bypass(kind: 'ConfigMap' | 'Secret' | 'ServiceAccount', namespace: string, name: string): Promise<void> {
  const resource = `${kind.toLowerCase()}s`;
  const object = { apiVersion: 'v1', kind, metadata: { namespace, name, uid: randomUUID() } };
  await putIntoEtcd(world.playground.cluster, resource, object);
  bypassed.push(`${resource} ${namespace}/${name}`);
}

async function found(): Promise<ReadonlySet<string>> {
  const objects = (await allFindings(world.committee.reader)).flatMap((finding) => finding.objects);
  return new Set(objects.map(({ resource, namespace, name }) => `${resource} ${namespace}/${name}`));
}

interface AuditEvent {
  readonly userAgent?: string;
  readonly verb: string;
  readonly objectRef?: { readonly resource?: string; readonly namespace?: string };
}

/** By the API server's audit log; `*` stands for all namespaces. */
function listedByNode(...resources: readonly string[]): ReadonlySet<string> {
  const lists = (readAuditLog(world.playground.cluster.auditLog) as AuditEvent[])
    .filter(({ userAgent, verb }) => userAgent?.startsWith('chain-node/') && ['list', 'watch'].includes(verb))
    .filter(({ objectRef }) => resources.includes(objectRef?.resource ?? ''));
  return new Set(lists.map(({ objectRef }) => objectRef?.namespace ?? '*'));
}

test('P4: with one governed namespace, the node reads no other', { timeout: TEST_TIMEOUT_MS }, async () => {
  await untilWatching();
  await bypass('Secret', 'shop', 'first');
  await expect.poll(found, WAIT).toEqual(new Set(bypassed));
  expect(listedByNode('secrets', 'configmaps', 'pods', 'serviceaccounts')).toEqual(new Set(['shop']));
});

test(
  'P4: with 100 more, it still downloads no Secret or ConfigMap of others',
  { timeout: TEST_TIMEOUT_MS },
  async () => {
    await govern(TEAMS.slice(0, 50), TEAMS.slice(50));
    await untilWatching();
    for (const namespace of ['shop', 'team-99'])
      for (const kind of ['Secret', 'ServiceAccount'] as const) await bypass(kind, namespace, 'second');
    await deleteConfigMapFromEtcd(world.playground.cluster, 'team-0', 'old');
    bypassed.push('configmaps team-0/old');
    await expect.poll(found, WAIT).toEqual(new Set(bypassed));
    expect(listedByNode('secrets', 'configmaps')).toEqual(new Set(['shop', ...TEAMS]));
    expect(listedByNode('serviceaccounts')).toEqual(new Set(['shop', '*']));
  },
);

test('P4: a restarted node finds an object that came and went without it', { timeout: TEST_TIMEOUT_MS }, async () => {
  await world.playground.stopNode(0);
  await bypass('ConfigMap', 'team-99', 'brief');
  await deleteConfigMapFromEtcd(world.playground.cluster, 'team-99', 'brief');
  await world.playground.startNode(0);
  await expect.poll(found, WAIT).toEqual(new Set(bypassed));
});

test('P4: a wildcard covers a namespace from its first object on', { timeout: TEST_TIMEOUT_MS }, async () => {
  await govern(['team-*']);
  await untilWatching();
  for (const namespace of ['team-new', 'team-99', 'shop']) await bypass('ConfigMap', namespace, 'third');
  await deleteConfigMapFromEtcd(world.playground.cluster, 'team-new', 'third');
  await expect.poll(found, WAIT).toEqual(new Set(bypassed));
});

test(
  'P4, P6: if the governed objects do not fit, the node goes on and says what helps',
  { timeout: TEST_TIMEOUT_MS },
  async () => {
    const { playground, committee } = world;
    await govern(['large']);
    // The node must have seen the dashboards, to miss them later.
    await expect.poll(() => listedByNode('configmaps').has('large'), WAIT).toBe(true);
    await untilWatching();
    await playground.stopNode(0);
    await playground.startNode(0, { program: [...SMALL_HEAP, playground.layout.chainNode] });
    const ofMemory = async () => (await status()).problems.filter(({ kind }) => kind.startsWith('memory-'));
    const text = expect.stringMatching(/configmaps in large .* 3\dMi.* resources.limits.memory=1Gi/) as string;
    await expect.poll(ofMemory, WAIT).toEqual([{ kind: 'memory-full', severity: 'fault', text }]);

    const create = () => playground.kubectl('alice', ['create', 'configmap', 'approved', '-n', 'large']);
    await playground.waitUntilHooked();
    const proposal = proposalIn((await create()).stderr);
    await committee.approve(proposal, ['bob', 'carol']);
    expect(await create()).toMatchObject({ code: 0 });
    await committee.until(proposal, ({ changes }) => changes[0]?.persistedBy?.length === 1);
    await bypass('Secret', 'large', 'fourth');
    await expect.poll(found, WAIT).toEqual(new Set(bypassed));

    // Once the rest fits, it is compared as after an absence.
    await bypass('ConfigMap', 'large', 'meanwhile');
    for (let i = 0; i < DASHBOARDS - DASHBOARDS_THAT_FIT; i++) {
      await deleteConfigMapFromEtcd(playground.cluster, 'large', `dashboard-${i}`);
      bypassed.push(`configmaps large/dashboard-${i}`);
    }
    await expect.poll(found, WAIT).toEqual(new Set(bypassed));
    const remedy = expect.stringContaining('resources.limits.memory=1Gi') as string;
    expect(await ofMemory()).toEqual([{ kind: 'memory-filling', severity: 'warning', text: remedy }]);
  },
);
