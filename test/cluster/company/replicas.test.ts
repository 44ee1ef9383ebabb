/** One company with four replicas. Each test continues where the one before ended. */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { readNodeConfig } from '../../../src/config/config.ts';
import { initialIdentity } from '../../../src/node/own-validator.ts';
import { readGenesis } from '../../../src/operate/genesis-command.ts';
import { filesOf } from '../../../tools/playground/layout.ts';
import { getApi } from '../../../tools/playground/node-process.ts';
import type { GapJson } from '../../../cmd/kubectl-chain/installation/status/gaps.ts';
import { main } from '../../../cmd/kubectl-chain/main.ts';
import { pipedTerminal } from '../../../tools/playground/run-plugin.ts';
import { createConfigMap, getConfigMap, proposalOf } from '../harness/objects.ts';
import {
  describeWrites,
  expectInOrder,
  gapsSince,
  startWriter,
  unrecorded,
  untilHealthy,
} from '../harness/replicas.ts';
import { withCompany } from '../harness/with-playground.ts';

const WAIT = { timeout: 90_000, interval: 500 };
const LONG = { timeout: 360_000 };
const world = withCompany({ replicas: 4 }, ({ playground }) => untilHealthy(playground));

const create = (namespace: string, name: string) => createConfigMap(world.playground, 'alice', namespace, name);

async function approve(member: string, id: number): Promise<void> {
  const { code, shown } = await world.playground.chain(member, ['approve', String(id), '--yes']);
  expect(code, shown).toBe(0);
}

/** Bob runs `approve`, and this returns when it asks him. The result answers the question, and returns when the command has ended. */
async function beginApproval(id: number): Promise<() => Promise<{ code: number; shown: string }>> {
  const { env, dir } = world.playground;
  const [asked, answer] = [Promise.withResolvers<void>(), Promise.withResolvers<string>()];
  let shown = '';
  const show = (text: string): void => void (shown += text);
  const ask = (): Promise<string> => {
    asked.resolve();
    return answer.promise;
  };
  const terminal = { ...pipedTerminal({ ...env, HOME: dir }, show, show), isInteractive: true, ask };
  const ended = main(terminal, ['approve', String(id), '--context=bob', '--key=bob']);
  expect(await Promise.race([asked.promise, ended]), shown).toBeUndefined();
  return async () => {
    answer.resolve('y');
    return { code: await ended, shown };
  };
}

test(
  'P6: no write fails while the replicas restart one after the other, and waiting commands carry on',
  LONG,
  async () => {
    const { playground, committee } = world;
    const sinceMs = Date.now();
    const stdin = JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'waiting' } });
    const applying = playground.chain('alice', 'propose change -n shop -f - --apply --yes'.split(' '), {
      stdin,
      timeoutMs: LONG.timeout,
    });
    await expect.poll(async () => (await committee.proposal(1)).votes.length, WAIT).toBe(1);
    const finishApproval = await beginApproval(1);

    const writer = startWriter(world, 'upgrade');
    await writer.untilMoreStored();
    // Like a StatefulSet, this stops the next replica as soon as the one before is ready.
    for (const replica of [3, 2, 1, 0]) {
      await playground.stopNode(replica);
      await playground.startNode(replica);
    }
    await writer.untilMoreStored();
    const writes = await writer.stop();
    console.log(`rolling restart: ${describeWrites(writes)}`);
    expect(writes.failures).toEqual([]);

    for (const { code, shown } of [await finishApproval(), await applying]) expect(code, shown).toBe(0);
    expect(await getConfigMap(playground, 'shop', 'waiting')).toMatchObject({ status: 200 });
    await expect
      .poll(() => unrecorded(playground, 'ungoverned', [...writes.ungoverned, 'control']), WAIT)
      .toEqual(['control']);
    await expectInOrder(world, writes);
    expect(await gapsSince(playground, sinceMs)).toEqual([]);
  },
);

/** Waits until a gap that has ended contains this whole time. */
async function expectGapAround(sinceMs: number, untilMs: number): Promise<void> {
  const isAround = ({ since, until }: GapJson): boolean => until !== null && Date.parse(since ?? '') <= sinceMs;
  await expect
    .poll(() => gapsSince(world.playground, untilMs), WAIT)
    .toSatisfy((gaps: readonly GapJson[]) => gaps.some(isAround), `a gap since ${new Date(sinceMs).toISOString()}`);
}

test.each([
  { frozen: [2, 3], forMs: 8_000 },
  { frozen: [0], forMs: 4_000 },
])('P4: it is a gap if the replicas $frozen are frozen for $forMs ms', LONG, async ({ frozen, forMs }) => {
  const { playground } = world;
  await untilHealthy(playground);
  for (const replica of frozen) playground.pause(replica);
  // A gap begins when the others read the last message of a frozen replica, which they have done once they answer.
  const running = playground.state.nodes.filter((_, replica) => !frozen.includes(replica));
  await Promise.all(running.map((node) => getApi(playground.layout, node, '/readyz', WAIT.timeout)));
  const sinceMs = Date.now();
  const write = create('default', `frozen-${forMs}`);
  await sleep(forMs);
  const untilMs = Date.now();
  for (const replica of frozen) playground.resume(replica);
  expect(await write).toMatchObject({ status: 201 });
  await expectGapAround(sinceMs, untilMs);
});

test('P1: after kill -9 of a replica, writes go on, and two members decide but one does not', LONG, async () => {
  const writer = startWriter(world, 'kill');
  await writer.untilMoreStored();
  await world.playground.kill(0);
  const killedMs = Date.now();
  await writer.untilMoreStored();
  const writes = await writer.stop();
  console.log(`kill -9: ${describeWrites(writes)}`);

  const id = proposalOf(await create('shop', 'voted'));
  await approve('alice', id);
  expect(proposalOf(await create('shop', 'voted'))).toBe(id);
  await approve('bob', id);
  expect(await create('shop', 'voted')).toMatchObject({ status: 201 });
  // The Service still sent it some calls.
  await expectGapAround(killedMs, killedMs + 1_000);
});

test('P7: a replica that has lost its volume takes part again from a copy, and signs nothing twice', LONG, async () => {
  const { playground } = world;
  const config = readNodeConfig(filesOf(playground.layout, playground.state.nodes[0]!).config);
  const emptied = initialIdentity(
    { ...config, dataDir: `${config.dataDir}.empty` },
    await readGenesis(config.genesisFile),
  );
  await expect(emptied).rejects.toMatchObject({ code: 'NODE_REPLICA_DATA' });
  const writer = startWriter(world, 'volume');
  await playground.fill(0, 1);
  await playground.startNode(0);
  // Now there is no quorum without replica 0.
  await playground.stopNode(1);
  await writer.untilMoreStored();
  const writes = await writer.stop();
  expect(writes.failures).toEqual([]);
  expect(await unrecorded(playground, 'governed', ['waiting', 'voted'])).toEqual([]);
  await expectInOrder(world, writes);
});

test('P6: with two replicas down, only ungoverned writes pass, and status says what to do', LONG, async () => {
  const { playground, committee } = world;
  await committee.approve(proposalOf(await create('shop', 'late')), ['alice', 'carol']);
  await playground.stopNode(2);
  const [governed, ungoverned, status] = await Promise.all([
    create('shop', 'late'),
    create('default', 'late'),
    playground.chain(null, ['status', '--context=alice']),
  ]);
  expect(governed.message).toContain('NO_QUORUM');
  expect(ungoverned).toMatchObject({ status: 201 });
  expect(status.code).toBe(3);
  expect(status.shown).toContain('only 2 of 4 replicas take part, and 3 are needed');
  for (const replica of [1, 2]) expect(status.shown).toContain(`replica ${replica} is down: start it again`);

  await playground.startNode(2);
  await expect.poll(() => create('shop', 'late'), WAIT).toMatchObject({ status: 201 });
  await expect.poll(() => unrecorded(playground, 'ungoverned', ['late']), WAIT).toEqual([]);
});
