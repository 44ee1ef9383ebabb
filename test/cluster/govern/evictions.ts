import { setTimeout as sleep } from 'node:timers/promises';
import { beforeAll, describe, expect, test, vi } from 'vitest';
import { namespacePolicy } from '../../../src/review/configuration/policies/namespace-policy.ts';
import { EVERY_WORKLOAD } from '../fixtures/every-workload.ts';
import { proposalIn } from '../harness/committee.ts';
import { openFindings } from '../harness/findings.ts';
import { untilCurrent } from '../harness/log-of.ts';
import { asAdmin, call, createNamespace, proposalOf, type ApiResult, type KubeObject } from '../harness/objects.ts';
import { outcomeOf } from './outcomes.ts';
import { govern, world } from './shared-playground.ts';

const NAMESPACE = 'evictions';
const PODS = `/api/v1/namespaces/${NAMESPACE}/pods`;
const WAIT = { timeout: 120_000, interval: 250 };
const spec = { nodeName: 'node-1', containers: [{ name: 'main', image: 'x' }] };

const eviction = (name: string, deleteOptions: object = {}): object => ({
  apiVersion: 'policy/v1',
  kind: 'Eviction',
  metadata: { name },
  deleteOptions,
});
const tryEviction = (name: string, options?: object): Promise<string> =>
  outcomeOf(['POST', `${PODS}/${name}/eviction?dryRun=All`, eviction(name, options)]);
const cordon = (unschedulable: boolean): Promise<KubeObject> =>
  asAdmin(world.playground, 'PATCH', '/api/v1/nodes/node-1', { spec: { unschedulable } });

/** As `kubectl drain` does it: again after a 429. */
async function evict(name: string, user = 'alice'): Promise<ApiResult> {
  const result = await call(world.playground, user, `${PODS}/${name}/eviction`, {
    method: 'POST',
    body: eviction(name),
  });
  return result.status === 429 ? sleep(1_000).then(() => evict(name, user)) : result;
}

/** Waits for a running Pod of this workload, other than `gone`. */
function podOf(app: string, gone?: string): Promise<string> {
  return vi.waitUntil(async () => {
    const { items } = await asAdmin(
      world.playground,
      'GET',
      `${PODS}?labelSelector=app%3D${app}&fieldSelector=status.phase%3DRunning`,
    );
    return (items as KubeObject[])
      .filter(({ metadata = {} }) => !('deletionTimestamp' in metadata))
      .map(({ metadata }) => metadata?.name)
      .find((name) => name !== gone);
  }, WAIT);
}

describe('an eviction in a governed namespace', { timeout: 300_000 }, () => {
  let earlier: readonly number[];

  beforeAll(async () => {
    const { playground, committee } = world;
    await createNamespace(playground, NAMESPACE);
    const metadata = { labels: { app: 'migration' }, annotations: { 'kubectl-chain.dev/runs-for': '1h' } };
    const template = { metadata, spec: { ...spec, restartPolicy: 'Never' } };
    const items = [
      ...EVERY_WORKLOAD,
      { apiVersion: 'batch/v1', kind: 'Job', metadata: { name: 'migration' }, spec: { template } },
    ];
    // On the hosts' network, the workloads would compete for one port.
    const stdin = JSON.stringify({ apiVersion: 'v1', kind: 'List', items }, (key, value: unknown) =>
      key === 'hostNetwork' ? false : value,
    );
    await playground.kubectl('alice', ['create', '-n', NAMESPACE, '--validate=false', '-f', '-'], { stdin });
    await podOf('migration');
    // Bob and Carol play two operators.
    const owner = await asAdmin(playground, 'POST', `/api/v1/namespaces/${NAMESPACE}/configmaps`, {
      metadata: { name: 'db' },
    });
    const ownerReferences = [
      { apiVersion: 'v1', kind: 'ConfigMap', name: 'db', uid: owner.metadata?.uid, controller: true },
    ];
    for (const user of ['bob', 'carol'])
      await call(playground, user, PODS, {
        method: 'POST',
        body: { metadata: { name: `of-${user}`, ownerReferences }, spec },
      });
    for (const name of ['bare', 'voted']) await asAdmin(playground, 'POST', PODS, { metadata: { name }, spec });
    await playground.kubectl(
      'alice',
      `create rolebinding edit -n ${NAMESPACE} --clusterrole=edit --user=has-edit`.split(' '),
    );
    earlier = await committee.liveProposals();
    await govern(NAMESPACE);
  }, 240_000);

  test('P6 is free if a built-in controller replaces the Pod, and no controller is refused', async () => {
    for (const app of ['rich', 'agent', 'old']) {
      const name = await podOf(app);
      expect(await evict(name)).toMatchObject({ status: 201 });
      await podOf(app, name);
    }
    expect(await evict('store-0')).toMatchObject({ status: 201 });
    expect(await evict('absent')).toMatchObject({ status: 404 });
    expect((await world.committee.liveProposals()).filter((id) => !earlier.includes(id))).toEqual([]);
  });

  test('P1 needs votes if an editor asks, also on a cordoned Node', async () => {
    await cordon(true);
    const { message } = await evict(await podOf('rich'), 'has-edit');
    await cordon(false);
    expect(message).toContain('free only for those who may cordon Nodes');
  });

  test('P1 needs votes for a Pod without a controller, says why, and passes with them', async () => {
    const refused = await evict('voted');
    expect(refused.message).toContain('the Pod has no controller');
    await world.committee.approve(proposalOf(refused), ['bob', 'carol']);
    expect(await evict('voted')).toMatchObject({ status: 201 });
  });

  test("P1 needs votes for an operator's Pod until that operator may create it again", async () => {
    expect(await tryEviction('of-bob')).toBe('votes');
    const policy = namespacePolicy(NAMESPACE, { approvals: 2 }).spec as { exclude: object[] };
    const exemption = { users: ['bob'], operations: ['CREATE'], resources: [{ group: '', resource: 'pods' }] };
    await world.committee.enforce(NAMESPACE, { ...policy, exclude: [...policy.exclude, exemption] });
    // A dry run is answered from the state that the node has.
    for (const node of world.playground.state.nodes.keys()) await untilCurrent(world.playground, node);
    expect([await tryEviction('of-bob'), await tryEviction('of-carol')]).toEqual(['free', 'votes']);
  });

  test('P1 may interrupt a Job, or override the grace period, only on a cordoned Node', async () => {
    const job = await podOf('migration');
    const outcomes = () => Promise.all([tryEviction(job), tryEviction('of-bob', { gracePeriodSeconds: 1 })]);
    expect(await outcomes()).toEqual(['votes', 'votes']);
    await cordon(true);
    expect(await outcomes()).toEqual(['free', 'free']);
    await cordon(false);
  });

  test('P4 P6 needs no chain if the Pod is replaced; any other is refused while a node answers, and found afterwards', async () => {
    const { playground, committee } = world;
    const nodes = [...playground.state.nodes.keys()];
    const first = await podOf('old');
    await Promise.all(nodes.slice(1).map((node) => playground.kill(node)));
    expect(await evict(first)).toMatchObject({ status: 201 });
    const second = await podOf('old', first);
    await expect.poll(() => tryEviction('bare'), WAIT).toBe('votes');
    expect(await evict('bare')).toMatchObject({ status: 503 });

    await playground.kill(0);
    await cordon(true);
    expect((await evict('bare', 'has-edit')).message).toContain('failed calling webhook');
    for (const name of [second, 'of-bob', 'bare']) expect(await evict(name)).toMatchObject({ status: 201 });
    await podOf('old', second);
    await cordon(false);
    expect(await outcomeOf(['DELETE', `${PODS}/of-carol`])).toContain('webhook');

    await Promise.all(nodes.map((node) => playground.startNode(node)));
    await playground.waitUntilHooked();
    const found = async () =>
      (await openFindings(committee.reader)).flatMap(({ objects }) =>
        objects.map(({ name, reason, by }) => [name, reason, by.length > 1]),
      );
    await expect.poll(found, WAIT).toEqual([['bare', 'deleted', true]]);
    const [finding] = await openFindings(committee.reader);
    const { stdout } = await playground.chain('alice', ['propose', 'ratify', `finding/${finding?.id}`, '--yes']);
    await committee.approve(proposalIn(stdout), ['alice', 'bob', 'carol'], 'EXECUTED');
    await expect.poll(found, WAIT).toEqual([]);
  });
});
