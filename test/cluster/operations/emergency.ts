import { beforeAll, describe, expect, test } from 'vitest';
import { proposalIn } from '../harness/committee.ts';
import { world } from '../harness/governed-shop.ts';
import {
  asAdmin,
  call,
  createConfigMap,
  createNamespace,
  patchConfigMap,
  proposalOf,
  type ApiResult,
} from '../harness/objects.ts';
import { allFindings } from '../harness/findings.ts';
import { untilCurrent } from '../harness/log-of.ts';
import { putOnCall } from '../harness/on-call.ts';
import { leaseRenewal, QUORUM, until } from '../harness/outage.ts';

const NS = 'emergency';
const TIMEOUT_MS = 240_000;

const set = (colour: string, user = 'alice'): Promise<ApiResult> =>
  patchConfigMap(world.playground, user, NS, 'settings', { colour });

const PODS = `/api/v1/namespaces/${NS}/pods`;

/** A pod on a node that does not answer. */
async function createHungPod(name: string): Promise<void> {
  const spec = { nodeName: 'gone', containers: [{ name: 'c', image: 'x' }] };
  await asAdmin(world.playground, 'POST', PODS, { metadata: { name }, spec });
}

/** The API server has it reviewed once to mark the pod, and again to remove it. */
async function forceDelete(name: string): Promise<void> {
  const { playground } = world;
  const deleted = await call(playground, 'alice', `${PODS}/${name}?gracePeriodSeconds=0`, { method: 'DELETE' });
  expect(deleted).toMatchObject({ status: 200 });
  expect(await call(playground, 'alice', `${PODS}/${name}`)).toMatchObject({ status: 404 });
}

describe('in an emergency', () => {
  beforeAll(async () => {
    const { playground, committee } = world;
    await createNamespace(playground, NS, 'admin');
    await committee.enforce('emergency', {
      clusters: ['*'],
      match: [{ operations: ['CREATE', 'UPDATE', 'DELETE'], namespaces: [NS] }],
      exclude: [{ users: ['admin'] }],
      require: { approvals: 2, requiredOrgs: [], veto: [], excludeAuthor: 'org' },
      binding: 'result',
      deadlines: { voting: '24h', execution: '1h' },
    });
  });

  test(
    'one organisation stops approved changes as soon as its brake is in the log, and only these',
    { timeout: TIMEOUT_MS },
    async () => {
      const { playground, committee } = world;
      await createConfigMap(playground, 'admin', NS, 'settings', { data: { colour: 'red' } });
      await committee.approve(proposalOf(await set('blue')), ['bob', 'carol']);
      expect(await set('blue')).toMatchObject({ status: 200 });
      expect(await set('red', 'admin')).toMatchObject({ status: 200 });

      const lease = await leaseRenewal(playground);
      const engaged = await playground.chain('dave', ['brake', '-n', NS, '--reason=odd colours', '--yes']);
      expect(engaged).toMatchObject({ code: 0, stdout: 'brake/delta engaged\n' });
      expect(await set('blue')).toMatchObject({
        status: 403,
        message: expect.stringMatching(/is stopped: delta has stopped .*odd colours \(GOVERNANCE_BRAKE\)/s) as string,
      });
      const { stderr } = await playground.chain(null, ['status']);
      expect(stderr).toMatch(/^BRAKE: delta\/dave pulled the brake for "odd colours/);

      // What needs votes still gets them, other namespaces and the API server itself go on.
      const next = proposalOf(await set('green'));
      await committee.approve(next, ['bob', 'carol']);
      expect(await set('green')).toMatchObject({ status: 403 });
      expect(await createConfigMap(playground, 'alice', 'default', 'free')).toMatchObject({ status: 201 });
      await until('a lease is renewed', async () => (await leaseRenewal(playground)) > lease);

      const released = await playground.chain('alice', ['propose', 'brake', '--release=delta', '--yes']);
      const id = Number(/proposal\/(\d+)/.exec(released.stdout)?.[1]);
      await committee.approve(id, ['alice', 'bob', 'carol'], 'EXECUTED');
      expect(await set('green')).toMatchObject({ status: 200 });
    },
  );

  test(
    'the person who opened break-glass makes one change without votes, and the others vote on it',
    { timeout: TIMEOUT_MS },
    async () => {
      const { playground, committee } = world;
      await putOnCall(world.committee);

      const overtaken = proposalOf(await set('pink', 'dave'));
      const refused = await set('yellow');
      expect(refused).toMatchObject({ status: 403 });
      const open = ['breakglass', 'open', 'configmap/settings', '-n', NS, '--incident=INC-7', '--uses=1', '--yes'];
      expect(await playground.chain('alice', open)).toMatchObject({ code: 0 });
      expect(await set('yellow', 'mallory')).toMatchObject({ status: 403 });
      expect(await createConfigMap(playground, 'alice', NS, 'other')).toMatchObject({ status: 403 });
      expect(await set('yellow')).toMatchObject({ status: 200 });
      expect(await set('orange')).toMatchObject({ status: 403 });
      await committee.until(overtaken, ({ state }) => state === 'SUPERSEDED');

      const { stderr } = await playground.chain(null, ['status']);
      const [, record, id] = /INC-7, records (\d+)\).*kubectl chain approve (\d+)/.exec(stderr) ?? [];
      await committee.approve(Number(id), ['bob', 'carol'], 'EXECUTED');
      // Accepted or not, the state before can be proposed from the record.
      const undone = await playground.chain('bob', ['propose', 'change', `--undo=${record}`, '--yes', '--context=bob']);
      expect(undone).toMatchObject({ code: 0, stderr: expect.stringContaining('yellow') as string });
      await committee.approve(proposalIn(undone.stdout), ['alice', 'carol']);
      expect(await set('green')).toMatchObject({ status: 200 });
    },
  );

  test('a forced deletion is one use, and the others vote on all its records', { timeout: TIMEOUT_MS }, async () => {
    const { playground, committee } = world;
    await putOnCall(world.committee);
    await createHungPod('hung');
    const open = ['breakglass', 'open', 'pod', '-n', NS, '--incident=INC-8', '--uses=1', '--yes'];
    expect(await playground.chain('alice', open)).toMatchObject({ code: 0 });
    await forceDelete('hung');
    const { stderr } = await playground.chain(null, ['status']);
    const [, records = '', id] = /INC-8, records ([\d, ]+)\).*kubectl chain approve (\d+)/.exec(stderr) ?? [];
    expect(records.split(', ').length).toBeGreaterThan(1);
    await committee.approve(Number(id), ['bob', 'carol'], 'EXECUTED');
  });

  interface Line {
    readonly index: number;
    readonly code: string;
    readonly witnesses: readonly { readonly org: string }[];
  }

  test(
    'with one node left in the group of each hook, a ticket admits one change, which is later in the log once',
    { timeout: TIMEOUT_MS },
    async () => {
      const { playground, committee } = world;
      await createConfigMap(playground, 'admin', NS, 'settings');
      await putOnCall(world.committee);
      await createHungPod('stuck');
      const tickets = ['breakglass', 'tickets', 'configmap/settings', 'pod', '-n', NS, '--count=3', '--yes'];
      const issued = proposalIn((await playground.chain('alice', tickets)).stdout);
      await committee.approve(issued, ['alice', 'bob', 'carol'], 'EXECUTED');
      const withoutVotes = async (): Promise<readonly Line[]> => {
        const { stdout } = await playground.chain(null, ['audit', 'configmap/settings', '-n', NS, '-o=json']);
        return (JSON.parse(stdout) as { items: Line[] }).items.filter(({ code }) => code === 'GOVERNANCE_BREAK_GLASS');
      };
      const before = await withoutVotes();

      // Without a quorum, a node knows only the tickets in the blocks that it has.
      for (const node of playground.state.nodes.keys())
        if (!QUORUM.includes(node)) await untilCurrent(playground, node);
      for (const node of QUORUM) await playground.kill(node);
      const use = ['breakglass', 'use', '-n', NS, '--yes', '--context=alice'];
      await until('the nodes that are left answer', async () => {
        const ready = await playground.chain('alice', use);
        return ready.stdout === `ticket/${issued}.1 ready\n`;
      });
      expect(await set('white', 'mallory')).toMatchObject({ status: 503 });
      expect(await createConfigMap(playground, 'alice', NS, 'another')).toMatchObject({
        status: 403,
        message: expect.stringContaining('it does not cover this change') as string,
      });
      const startedMs = performance.now();
      expect(await set('white')).toMatchObject({ status: 200 });
      expect(performance.now() - startedMs).toBeLessThan(8_000);
      expect(await set('black')).toMatchObject({ status: 503 });
      expect((await playground.chain('alice', use)).stdout).toBe(`ticket/${issued}.3 ready\n`);
      await forceDelete('stuck');

      for (const node of QUORUM) await playground.startNode(node);
      const waiting = new RegExp(`"ticket ${issued}.1", records \\d+\\).*kubectl chain approve (\\d+)`);
      let vote = 0;
      await until('the others are asked', async () => {
        vote = Number(waiting.exec((await playground.chain(null, ['status'])).stderr)?.[1] ?? 0);
        return vote > 0;
      });
      await until('both nodes have recorded it', async () => (await withoutVotes()).length > before.length);
      const [record, ...others] = (await withoutVotes()).filter(
        ({ index }) => !before.some((one) => one.index === index),
      );
      expect(others).toEqual([]);
      expect(record?.witnesses.map(({ org }) => org).toSorted()).toEqual(['alpha', 'delta']);
      await committee.approve(vote, ['bob', 'carol'], 'EXECUTED');

      // Observers compare the versions of an object in order, so they have seen the change of the ticket before this one.
      await playground.waitUntilHooked();
      const next = proposalOf(await set('grey'));
      await committee.approve(next, ['bob', 'carol']);
      expect(await set('grey')).toMatchObject({ status: 200 });
      await committee.until(next, ({ executed }) => executed === 1);
      expect((await allFindings(committee.reader)).filter(({ kind }) => kind === 'unattributed')).toEqual([]);
    },
  );
});
