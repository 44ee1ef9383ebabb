import { beforeAll, describe, expect, test } from 'vitest';
import { asAdmin, proposalOf } from '../harness/objects.ts';
import { world } from './shared-playground.ts';
import {
  createLimited,
  DRAINED_POD,
  evict,
  govern,
  QUOTA_NS,
  RACED_NS,
  removeQuota,
  RESULT_NS,
  runPod,
  stopApply,
  stopChange,
  stopEviction,
  stopResult,
} from './stopped-changes.ts';

/** Observers wait 65 s before they report "was not stored". */
const TIMEOUT_MS = 150_000;

describe('P1 observers report a change that was stopped after its admission', { timeout: TIMEOUT_MS }, () => {
  beforeAll(govern);

  test('an eviction that a budget forbids keeps its approval, for this pod only', async () => {
    const { playground, committee } = world;
    const { id, drain } = await stopEviction();
    const evicted = committee.until(id, ({ changes }) => changes[0]?.state === 'EXECUTED', TIMEOUT_MS);
    // There is no kubelet that finishes the deletion, and no controller that creates the next pod.
    const { code, stderr } = await Promise.race([
      drain,
      evicted.then(() => asAdmin(playground, 'DELETE', DRAINED_POD, { gracePeriodSeconds: 0 })).then(() => drain),
    ]);
    expect([code, stderr]).toEqual([0, expect.stringContaining('will retry after 5s') as string]);
    expect(stderr).toContain(`proposal/${id} is APPROVED`);

    await runPod();
    const next = await evict();
    expect([next.status, next.message]).toEqual([403, expect.stringContaining('denied the request')]);
    expect(proposalOf(next)).not.toBe(id);
  });

  test('a change refused after its admission frees its approval', async () => {
    const { committee } = world;
    const { id } = await stopChange();
    const freed = await committee.until(id, ({ changes }) => changes[0]?.state === 'READY', TIMEOUT_MS);
    expect(freed).toMatchObject({ reserved: [], executed: 0, uncertain: 0 });
    await removeQuota(QUOTA_NS);
    expect((await createLimited(QUOTA_NS)).status).toBe(201);
    await committee.until(id, ({ changes }) => changes[0]?.state === 'EXECUTED');
  });

  test('verify passes over the apply that lost to a write without a record', async () => {
    await stopApply();
    const verify = ['verify', 'configmap/raced', `--namespace=${RACED_NS}`, '-o=jsonpath={.outcome}'];
    const outcome = async (): Promise<string> => (await world.playground.chain('bob', verify)).stdout.trim();
    await expect.poll(outcome, { timeout: TIMEOUT_MS, interval: 3_000 }).toBe('MATCH');
  });

  test('the audit shows the change that the quota stopped as not persisted', async () => {
    await stopResult();
    // The request that was approved earlier and is admitted again has no reservation, and is reported nevertheless.
    const audit = [
      'audit',
      'configmap/limited',
      `--namespace=${RESULT_NS}`,
      '--persisted=no',
      '-o=jsonpath={.items[*].decision}',
    ];
    const unstored = async (): Promise<string> => {
      const { code, stdout, stderr } = await world.playground.chain(null, [...audit, '--context=bob']);
      expect(code, stderr).toBe(0);
      return stdout;
    };
    await expect.poll(unstored, { timeout: TIMEOUT_MS, interval: 3_000 }).toContain('ADMITTED');
    await removeQuota(RESULT_NS);
    expect((await createLimited(RESULT_NS)).status).toBe(201);
  });
});
