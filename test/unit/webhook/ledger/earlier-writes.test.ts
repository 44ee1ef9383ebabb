import { setImmediate } from 'node:timers/promises';
import { describe, expect, test } from 'vitest';
import type { ValidatorId } from '../../../../src/types/brand.ts';
import { awaitingEarlierWrites, serveSpooled } from '../../../../webhook/ledger/earlier-writes.ts';
import { objectKey, SpooledObjects } from '../../../../webhook/ledger/spooled-objects.ts';
import { dryRun } from '../../../../webhook/steps/dry-run.ts';
import type { ReviewState, StepContext } from '../../../../webhook/steps/step.ts';
import { V1 } from '../../modules/admission/grants/shop.ts';
import { company } from '../../modules/admission/rights/company.ts';
import { spooled as spooledRecord, written } from '../../modules/admission/spools.ts';
import { attributesOf } from '../../state-machine/test-chain.ts';
import { hookOf } from './test-ledger.ts';

const DRIFT = { image: 'drift' };

/** An exempt controller has changed `web`. Its write is allowed and stored, and gets its block only when `record` is called. */
function drifted(how: 'receipts' | 'the spool') {
  const { chain, web } = company();
  const write = web.change(V1, DRIFT, 'admin');
  const repair = web.put(DRIFT).change(DRIFT, V1);
  const spooled = new SpooledObjects();
  const receipts = Promise.withResolvers<boolean>();
  if (how === 'the spool') {
    spooled.added(write.attributes, 0);
    receipts.resolve(true);
  }
  const { ledger, decide } = hookOf(chain, { spooled, allowedAreRecorded: () => receipts.promise });
  /** Every request that waits for nothing has its answer by then. */
  const record = async (): Promise<void> => {
    await setImmediate();
    if (how === 'receipts') chain.review(write);
    else chain.run(spooledRecord(0, '', [written(write.attributes)]));
    spooled.recordedBefore(1);
    receipts.resolve(true);
  };
  const predict = async (): Promise<string | undefined> => {
    const state = { review: { change: { attestation: repair, dryRun: true } }, deadlineMs: Date.now() + 60_000 };
    return (await dryRun(state as unknown as ReviewState, { ledger } as StepContext))?.warnings?.[0];
  };
  return { chain, repair, record, decide, predict };
}

describe.for(['receipts', 'the spool'] as const)('P1 drift is repaired right after a write by %s', (how) => {
  test('a dry run says that the repair is approved', async () => {
    const { predict, record } = drifted(how);
    const [warning] = await Promise.all([predict(), record()]);
    expect(warning).toContain('is approved by proposal/1');
  });

  test('the repair is admitted, and opens no proposal', async () => {
    const { chain, repair, decide, record } = drifted(how);
    const [outcome] = await Promise.all([decide(repair), record()]);
    expect(outcome).toMatchObject({ kind: 'admitted', proposal: 1 });
    expect(chain.app.proposal(2)).toBeUndefined();
  });

  test('the repair is admitted although a proposal for the same change is open', async () => {
    const { chain, repair, decide, record } = drifted(how);
    expect(chain.review(repair).result).toMatchObject({ decision: 'REFUSED', proposal: 2 });
    const [outcome] = await Promise.all([decide(repair), record()]);
    expect(outcome).toMatchObject({ kind: 'admitted', proposal: 1 });
  });
});

describe('a request waits for the spool', () => {
  const [web, other] = [attributesOf(), attributesOf({ name: 'other' })];
  const hasEnded = (wait: Promise<void>): Promise<boolean> =>
    Promise.race([wait.then(() => true), setImmediate(false)]);

  test('only for the writes of its own object, including those of a subresource, that came before it', async () => {
    const spooled = new SpooledObjects();
    spooled.added(web, 0);
    spooled.added(other, 1);
    spooled.added({ ...web, subresource: 'scale' }, 2);
    const wait = spooled.untilRecorded(objectKey(web), 60_000);
    spooled.added(web, 3);
    spooled.recordedBefore(2);
    expect([await hasEnded(wait), await hasEnded(spooled.untilRecorded(objectKey(other), 60_000))]).toEqual([
      false,
      true,
    ]);
    spooled.recordedBefore(3);
    expect(await hasEnded(wait)).toBe(true);
  });

  test('of another replica too, and then for the block with that record', async () => {
    const [elsewhere, block] = [new SpooledObjects(), Promise.withResolvers<boolean>()];
    elsewhere.added(web, 0);
    const awaitEarlierWrites = awaitingEarlierWrites({
      allowedAreRecorded: async () => true,
      spooled: new SpooledObjects(),
      replicas: () => ['alpha-replica-1' as ValidatorId],
      network: { request: (_to, method, bytes) => serveSpooled(elsewhere, method as 'has-spooled', bytes) },
      readBarrier: () => block.promise,
    });
    const wait = awaitEarlierWrites(web, 60_000);
    expect([await hasEnded(wait), await hasEnded(awaitEarlierWrites(other, 60_000))]).toEqual([false, true]);
    elsewhere.recordedBefore(1);
    expect(await hasEnded(wait)).toBe(false);
    block.resolve(true);
    expect(await hasEnded(wait)).toBe(true);
  });

  test('only until its limit', async () => {
    const spooled = new SpooledObjects();
    spooled.added(web, 0);
    await expect(spooled.untilRecorded(objectKey(web), 1)).resolves.toBeUndefined();
  });
});
