/** Through a tunnel, the two calls of a request come from different addresses, and on connections that no CREATE has proven. */
import { expect, test } from 'vitest';
import { allFindings } from '../harness/findings.ts';
import { createConfigMap, deleteConfigMap, patchConfigMap, type ApiResult } from '../harness/objects.ts';
import { withCompany } from '../harness/with-playground.ts';
import { startTunnel } from './tunnel.ts';

/** How long the node keeps a stranger waiting for a decision that it cannot share. */
const WAIT_MS = 500;
const NAMES = Array.from({ length: 24 }, (_, i) => `tunnel-${i}`);

// With `failClosed: all`, a write needs no votes to take the two entries.
const world = withCompany({ company: { failClosed: 'all' } }, async ({ playground }) => {
  for (const name of NAMES) expect((await createConfigMap(playground, 'alice', 'default', name)).status).toBe(201);
});

test('updates and deletions do not wait for a better caller', { timeout: 180_000 }, async () => {
  const { playground } = world;
  await startTunnel(playground);
  const kinds: Record<string, (name: string) => Promise<ApiResult>> = {
    updates: (name) => patchConfigMap(playground, 'alice', 'default', name, { key: 'new' }),
    deletions: (name) => deleteConfigMap(playground, 'alice', 'default', name),
  };
  for (const [kind, write] of Object.entries(kinds)) {
    const timesMs: number[] = [];
    const timed = async (name: string): Promise<void> => {
      const startedMs = performance.now();
      expect(await write(name)).toMatchObject({ status: 200 });
      timesMs.push(Math.round(performance.now() - startedMs));
    };
    // Three at a time, because a canary proves only the connection that was used last.
    for (let i = 0; i < NAMES.length; i += 3) await Promise.all(NAMES.slice(i, i + 3).map(timed));
    // A busy machine can delay a write as long, but not in every round.
    const waits = timesMs.filter((ms) => ms >= WAIT_MS).length;
    expect(waits, `${kind}: ${timesMs.join(' ')}`).toBeLessThan(NAMES.length / 3);
  }
  expect(await allFindings(world.committee.reader)).toEqual([]);
});
