/** A company changes its number of replicas, and loses each of them, while a client writes. Each test continues where the one before ended. */
import { expect, test } from 'vitest';
import { Committee } from '../harness/committee.ts';
import { createConfigMap, proposalOf } from '../harness/objects.ts';
import {
  describeWrites,
  expectInOrder,
  gapsSince,
  scale,
  startWriter,
  unrecorded,
  untilHealthy,
} from '../harness/replicas.ts';
import { withCompany } from '../harness/with-playground.ts';

const WAIT = { timeout: 90_000, interval: 500 };
const LONG = { timeout: 600_000 };
const world = withCompany({ replicas: 1 }, ({ playground }) => untilHealthy(playground));

test(
  'P6: no write fails on the way from 1 to 4, 1 and 4 replicas, and an open proposal keeps its vote',
  LONG,
  async () => {
    const { playground, committee } = world;
    const sinceMs = Date.now();
    const create = () => createConfigMap(playground, 'bob', 'shop', 'open');
    const id = proposalOf(await create());
    await committee.approve(id, ['bob'], 'OPEN');

    const writer = startWriter(world, 'scale');
    for (const count of [4, 1, 4]) {
      await writer.untilMoreStored();
      await scale(world, count);
    }
    await writer.untilMoreStored();
    const writes = await writer.stop();
    console.log(`scaling: ${describeWrites(writes)}`);
    expect(writes.failures).toEqual([]);

    await committee.approve(id, ['carol']);
    expect(await create()).toMatchObject({ status: 201 });
    await expect.poll(() => unrecorded(playground, 'ungoverned', writes.ungoverned), WAIT).toEqual([]);
    await expectInOrder(world, writes);
    expect(await gapsSince(playground, sinceMs)).toEqual([]);
  },
);

test('P2: after kill -9 of each replica in turn, writes go on and the log has every governed one', LONG, async () => {
  const { playground } = world;
  // The first one knows only replica 0.
  const committee = new Committee(playground);
  try {
    const writer = startWriter({ playground, committee }, 'kill');
    for (const replica of [0, 1, 2, 3]) {
      await writer.untilMoreStored();
      await playground.kill(replica);
      await writer.untilMoreStored();
      await playground.startNode(replica);
    }
    await writer.untilMoreStored();
    const writes = await writer.stop();
    await expectInOrder(world, writes);
    await untilHealthy(playground);
    const missing = await unrecorded(playground, 'ungoverned', writes.ungoverned);
    console.log(`kill -9: ${missing.length} ungoverned writes have no record; ${describeWrites(writes)}`);
  } finally {
    committee.close();
  }
});
