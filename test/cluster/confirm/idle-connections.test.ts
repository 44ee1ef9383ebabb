/** The API server keeps idle connections for 90 s, whatever probes say. A replica that freezes cannot close its own, and each fails one write. */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { mutationsOn } from '../harness/log-of.ts';
import { createConfigMap } from '../harness/objects.ts';
import { untilHealthy } from '../harness/replicas.ts';
import { withCompany } from '../harness/with-playground.ts';
import { startTunnel } from './tunnel.ts';

/** As many as the API server keeps connections for one entry. */
const BURST = 25;
/** The node's limit for spare connections, and some more. */
const QUIET_MS = 8_000;
/** Until the probe of the playground's Service has timed out. */
const UNREADY_MS = 6_000;

// With `failClosed: all`, a write needs no votes to take the two entries.
const world = withCompany({ replicas: 4, company: { failClosed: 'all' } }, ({ playground }) =>
  untilHealthy(playground),
);

/** Returns the reasons of the writes that failed. */
async function burst(prefix: string): Promise<readonly string[]> {
  const writes = Array.from({ length: BURST }, (_, i) =>
    createConfigMap(world.playground, 'alice', 'default', `${prefix}-${i}`),
  );
  return (await Promise.all(writes)).filter(({ status }) => status !== 201).map(({ message }) => message);
}

test('P6: the idle connections to a frozen replica fail at most two writes', { timeout: 180_000 }, async () => {
  const { playground } = world;
  expect(await burst('before')).toEqual([]);
  await sleep(QUIET_MS);
  playground.pause(3);
  onTestFinished(() => playground.resume(3));
  await sleep(UNREADY_MS);
  const failures = await burst('after');
  console.log(`${failures.length} of ${BURST} writes failed`);
  // Each of the two entries keeps the connection that it used last.
  expect(failures.length, failures.join('\n')).toBeLessThanOrEqual(2);
});

async function repeatedCalls(): Promise<number> {
  const { text } = await world.playground.cluster.request('/metrics');
  const counts = text.matchAll(/^rest_client_request_retries_total\{.*POST.*\} (\d+)$/gm);
  return counts.reduce((sum, [, count]) => sum + Number(count), 0);
}

test(
  'P8: a write that meets the closing of its connection is stored, and recorded once',
  { timeout: 180_000 },
  async () => {
    const { playground } = world;
    await untilHealthy(playground);
    const tunnel = await startTunnel(playground);
    expect(await burst('opening')).toEqual([]);
    const before = await repeatedCalls();
    const deliver = tunnel.delayAnswers();
    await sleep(QUIET_MS);
    const crossing = burst('crossing');
    await sleep(1_000);
    deliver();
    expect(await crossing).toEqual([]);
    expect(await repeatedCalls()).toBeGreaterThan(before);
    const recorded = async (): Promise<number> => {
      const names = (await mutationsOn(playground, 0, 'default')).map(
        ({ payload }) => payload.attestation.attributes.name,
      );
      return names.filter((name) => name.startsWith('crossing')).length;
    };
    await expect.poll(recorded, { timeout: 30_000, interval: 1_000 }).toBe(BURST);
  },
);
