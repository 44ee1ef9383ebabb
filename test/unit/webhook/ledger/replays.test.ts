import { expect, test, vi } from 'vitest';
import type { AdmissionOutcome } from '../../../../src/ports/admission-ledger.ts';
import { Replays } from '../../../../webhook/ledger/replays.ts';
import { changeOf, hashOf } from '../../state-machine/test-chain.ts';

const RECORDED: AdmissionOutcome = { kind: 'admitted', height: 1, leaf: 1, proposal: null, tx: hashOf('tx') };
const review = (admissionUid: string, content = 'v1') => ({ ...changeOf(content), admissionUid });

/** How often a review is decided if it comes at these times. */
async function decisions(outcome: AdmissionOutcome, timesMs: readonly number[]): Promise<number> {
  const replays = new Replays();
  let count = 0;
  for (const nowMs of timesMs)
    await replays.decide(review('uid'), nowMs, () => {
      count += 1;
      return Promise.resolve(outcome);
    });
  return count;
}

test('a review that is sent again within 70 seconds is decided once', async () => {
  expect([await decisions(RECORDED, [0, 70_000]), await decisions(RECORDED, [0, 70_001])]).toEqual([1, 2]);
});

test('a review that could not be decided may be tried again at once', async () => {
  expect(await decisions({ kind: 'unavailable', code: 'NO_QUORUM' }, [0, 1])).toBe(2);
});

test('another review with a known uid does not get its outcome', async () => {
  const replays = new Replays();
  const decide = () => Promise.resolve(RECORDED);
  await replays.decide(review('uid'), 0, decide);
  expect(await replays.decide(review('uid', 'v2'), 1, decide)).toMatchObject({ code: 'ADMISSION_UID_REUSED' });
});

test('the oldest of 20,000 reviews is forgotten, so that memory is bounded', async () => {
  const replays = new Replays();
  const tiny = (admissionUid: string) => ({ admissionUid }) as ReturnType<typeof review>;
  const decide = vi.fn<() => Promise<AdmissionOutcome>>(() => Promise.resolve(RECORDED));
  const kept = Promise.resolve(RECORDED);
  for (let i = 0; i < 20_000; i++) void replays.decide(tiny(`uid-${i}`), 0, () => kept);
  await replays.decide(tiny('uid-0'), 0, decide);
  expect(decide).toHaveBeenCalledOnce();
});

test('a review that is sent again gets the answer of the first', async () => {
  const replays = new Replays();
  await replays.decide(review('uid'), 0, () => Promise.resolve(RECORDED));
  expect(await replays.decide(review('uid'), 1, () => Promise.reject(new Error('decided again')))).toBe(RECORDED);
});

test('a review for which the node was too busy may be tried again at once', async () => {
  expect(await decisions({ kind: 'overloaded', code: 'MEMPOOL_FULL' }, [0, 1])).toBe(2);
});
