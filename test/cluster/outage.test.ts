import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, test } from 'vitest';
import { installArguments } from '../../tools/playground/hooks.ts';
import type { Playground } from '../../tools/playground/playground.ts';
import { openFindings } from './harness/findings.ts';
import {
  compareWithAuditLog,
  deploy,
  leaseRenewal,
  nodesAreReady,
  NS,
  pods,
  QUORUM,
  refusedPerson,
  settle,
  taint,
  until,
  untilAnchored,
  untilAvailable,
  untilReplaced,
} from './harness/outage.ts';
import { asAdmin, call, createConfigMap, proposalOf } from './harness/objects.ts';
import { withPlayground } from './harness/with-playground.ts';

const TIMEOUT_MS = 400_000;
const STAY_SECONDS = 6;
const ALL = [0, 1, 2, 3];
let proposal = 0;

const world = withPlayground({ controlPlane: 'full' }, async ({ playground, committee }) => {
  proposal = await deploy(playground, committee, STAY_SECONDS);
});

interface Line {
  readonly index: number;
  readonly entry: number;
  readonly name: string;
}

describe('one vote for a Deployment', () => {
  test('is enough for its ReplicaSet and pods; their records lead back to it', async () => {
    const { playground, committee } = world;
    await untilAnchored(playground);
    const audit = await playground.chain(null, [
      'audit', 'pods', '-n', NS, '--decision=recorded', '--operation=create', '-o=json',
    ]); // prettier-ignore
    expect(audit.stdout, audit.stderr).not.toBe('');
    const { items } = JSON.parse(audit.stdout) as { items: Line[] };
    expect(items.length).toBe(3);
    for (const { index, entry, name } of items) {
      const { stdout } = await playground.chain('alice', ['show', `${index}.${entry}`]);
      expect(stdout).toContain(`pods ${NS} ${name}`);
      expect(stdout).toMatch(/ReplicaSet prod-shop\/web-\S+: record \d+\.\d+, CREATE by system:\S+:deployment-controller, RECORDED/);
      expect(stdout).toMatch(new RegExp(`Deployment ${NS}/web: record \\d+, CREATE by alice \\(\\S+\\), ADMITTED, proposal/${proposal}\n`));
    }
    // Nothing else was asked for.
    expect((await committee.reader.state([`proposal/${proposal + 1}`])).values.get(`proposal/${proposal + 1}`)).toBeUndefined();
  }, TIMEOUT_MS); // prettier-ignore

  test(
    'does not allow a person to change these',
    async () => {
      const { playground } = world;
      const [pod] = await pods(playground);
      const path = `/api/v1/namespaces/${NS}/pods/${pod?.metadata.name}`;
      const body = { metadata: { labels: { by: 'hand' } } };
      const patch = { method: 'PATCH', contentType: 'application/merge-patch+json', body };
      const labelled = await call(playground, 'alice', path, patch);
      expect([labelled.status, proposalOf(labelled)]).toEqual([403, proposal + 1]);
      const removed = await call(playground, 'alice', path, { method: 'DELETE' });
      expect([removed.status, proposalOf(removed)]).toEqual([403, proposal + 2]);
      const { object } = await call(playground, 'admin', `/apis/apps/v1/namespaces/${NS}/replicasets`);
      const [set] = object['items'] as { metadata: { name: string } }[];
      const sets = `/apis/apps/v1/namespaces/${NS}/replicasets/${set?.metadata.name}`;
      expect((await call(playground, 'alice', sets, patch)).status).toBe(403);
    },
    TIMEOUT_MS,
  );
});

describe('an object that only Kubernetes has written since its record', () => {
  const storage = { accessModes: ['ReadWriteOnce'], storageClassName: '' };
  const volume = { ...storage, capacity: { storage: '1Gi' }, hostPath: { path: '/data' } };
  const claim = { ...storage, resources: { requests: { storage: '1Gi' } } };
  const view = { matchLabels: { 'rbac.authorization.k8s.io/aggregate-to-view': 'true' } };
  const objects = [
    ['pv', '/api/v1/persistentvolumes', { spec: volume }, '/spec/claimRef'],
    ['pvc', '/api/v1/namespaces/default/persistentvolumeclaims', { spec: claim }, '/spec/volumeName'],
    ['pod', '/api/v1/namespaces/default/pods', { spec: { containers: [{ name: 'a', image: 'a' }] } }, '/spec/nodeName'],
    ['clusterrole', '/apis/rbac.authorization.k8s.io/v1/clusterroles', { aggregationRule: { clusterRoleSelectors: [view] } }, '/rules'],
  ] as const; // prettier-ignore

  test('is not drift', { timeout: TIMEOUT_MS }, async () => {
    const { playground, committee } = world;
    await committee.keepValuesIn('*');
    for (const [, path, body] of objects) await asAdmin(playground, 'POST', path, { metadata: { name: 'x' }, ...body });
    for (const [type, , , written] of objects) {
      const verified = async (): Promise<string> =>
        (await playground.chain('alice', ['verify', `${type}/x`, '-n', 'default'])).stdout;
      await expect
        .poll(verified, { timeout: 60_000, interval: 500 })
        .toMatch(new RegExp(` MATCH .* wrote .*${written}`));
    }
    await asAdmin(playground, 'DELETE', '/api/v1/namespaces/default/pods/x?gracePeriodSeconds=0');
  });
});

describe('P6 the chain is down', () => {
  test('without a quorum, nodes stay ready, leases are renewed, pods are replaced, and people are refused; later all of it is in the log, once', async () => {
    const { playground } = world;
    await taint(playground);
    for (const node of QUORUM) playground.pause(node);
    try {
      const [renewed, refusal] = await Promise.all([leaseRenewal(playground), refusedPerson(playground, 'refused')]);
      expect(refusal.status).toBeGreaterThanOrEqual(400);
      // The API server itself gives up after 10 s; a busy machine gets more time.
      expect(refusal.ms).toBeLessThan(20_000);
      await untilReplaced(playground);
      await untilReplaced(playground);
      expect(await nodesAreReady(playground)).toBe(true);
      await until('a lease is renewed', async () => (await leaseRenewal(playground)) > renewed);
    } finally {
      for (const node of QUORUM) playground.resume(node);
    }
    await untilAnchored(playground);
    const { problems, spooled, records, acknowledged, lost } = await compareWithAuditLog(playground);
    expect(problems).toEqual([]);
    expect(spooled).toBeGreaterThan(10);
    expect(records).toBeGreaterThanOrEqual(acknowledged);
    expect(lost).toBe(0);
    await playground.waitUntilHooked();
    expect((await createConfigMap(playground, 'alice', NS, 'after')).status).toBe(201);
  }, TIMEOUT_MS); // prettier-ignore

  test('deletions by the control plane in the meantime are not drift', async () => {
    const { playground } = world;
    const audit = await playground.chain(null, [
      'audit', 'pods', '-n', NS, '--decision=recorded', '--operation=delete', '-o=json',
    ]); // prettier-ignore
    const { items } = JSON.parse(audit.stdout) as { items: Line[] };
    const verified = async (name: string): Promise<string> => {
      const { code, stdout } = await playground.kubectl('alice', ['chain', 'verify', `pods/${name}`, '-n', NS]);
      return `${code} ${stdout.split('\n')[1] ?? ''}`;
    };
    // The newest record may be of a pod that is only marked so far.
    const deleted = items[0]?.name ?? '';
    await until('the pod is gone', async () => (await pods(playground)).every(({ metadata }) => metadata.name !== deleted));
    expect(await verified(deleted)).toMatch(/^0 \S+ +MATCH +\d+ +deleted by \S+, as recorded$/);
    // While pods are replaced, the record of the last one may still be in a spool.
    await settle(playground);
    await untilAnchored(playground);
    const [pod] = await pods(playground);
    expect(await verified(pod?.metadata.name ?? '')).toMatch(/^(2 \S+ +BODY_UNAVAILABLE +\d+ +made by |0 \S+ +MATCH +\d+ +(being )?deleted by )/);
    await taint(playground);
  }, TIMEOUT_MS); // prettier-ignore
});

const PROGRAMS = ['etcd', 'kube-apiserver', 'kube-controller-manager', 'kube-scheduler', 'kwok'] as const;

async function killEverything({ cluster, kill }: Playground): Promise<void> {
  for (const name of PROGRAMS.toReversed()) await cluster.kill(name);
  for (const node of ALL) await kill(node);
}

async function startControlPlane({ cluster }: Playground): Promise<void> {
  await Promise.all([cluster.start('etcd'), cluster.start('kube-apiserver')]);
  for (const name of PROGRAMS.slice(2)) await cluster.start(name);
}

async function startChain({ startNode, waitUntilReady }: Playground): Promise<void> {
  for (const node of ALL) await startNode(node, { isReady: false });
  await Promise.all(ALL.map((node) => waitUntilReady(node)));
}

describe('P6 cold start of the whole cluster, which needs the chain', () => {
  test.each<readonly [string, (playground: Playground) => Promise<void>]>([
    [
      'the nodes of the chain last: the control plane does its work without them',
      async (playground) => {
        await startControlPlane(playground);
        await until('the nodes are ready', () => nodesAreReady(playground));
        await untilReplaced(playground);
        expect((await refusedPerson(playground, 'early')).status).toBeGreaterThanOrEqual(400);
        await startChain(playground);
      },
    ],
    [
      'the nodes of the chain first, with no API server to observe',
      async (playground) => {
        await startChain(playground);
        await startControlPlane(playground);
      },
    ],
  ])('%s', async (order, start) => {
    const { playground } = world;
    await killEverything(playground);
    await start(playground);
    await playground.waitUntilHooked();
    await until('the nodes are ready', () => nodesAreReady(playground));
    await untilAvailable(playground);
    const name = `after-${order.toLowerCase().replaceAll(/\W+/g, '-')}-start`;
    await until('a person is admitted again', async () => {
      const { status } = await createConfigMap(playground, 'alice', NS, name);
      return status === 201 || status === 409;
    });
    await untilAnchored(playground);
    expect((await compareWithAuditLog(playground)).problems).toEqual([]);
  }, TIMEOUT_MS); // prettier-ignore
});

describe('P6 the profile strict', () => {
  test('without a node nothing is replaced, no node fails, and later the cluster continues', async () => {
    const { playground, committee } = world;
    const strict = [...installArguments(playground.layout, playground.state), '--profile', 'strict'];
    const { code, stderr } = await playground.kubectl('admin', strict);
    expect(code, stderr).toBe(0);
    await playground.waitUntilHooked();
    await taint(playground);
    await untilReplaced(playground);
    await settle(playground);
    await taint(playground);
    // Every running node accepts the control plane's writes into its spool, with or without a quorum.
    for (const node of ALL) playground.pause(node);
    try {
      const refusal = await refusedPerson(playground, 'refused-strictly');
      expect(refusal.status).toBeGreaterThanOrEqual(400);
      const uids = async () => (await pods(playground)).map(({ metadata }) => metadata.uid);
      const before = await uids();
      await sleep(2_000 * STAY_SECONDS);
      expect((await uids()).filter((uid) => !before.includes(uid))).toEqual([]);
      expect(await nodesAreReady(playground)).toBe(true);
    } finally {
      for (const node of ALL) playground.resume(node);
    }
    await playground.waitUntilHooked();
    await taint(playground, 'again');
    await untilReplaced(playground);
    // The entry covers more requests than the chain expects, and not fewer, so there is no finding.
    expect((await openFindings(committee.reader)).map(({ detail }) => detail)).toEqual([]);
  }, TIMEOUT_MS); // prettier-ignore
});
