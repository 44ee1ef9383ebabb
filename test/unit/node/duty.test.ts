import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import type { OrgId, ValidatorId } from '../../../src/types/brand.ts';
import { named, pass, ReplicaSet, useFakeTime } from '../notify/replica-set.ts';

let set: ReplicaSet;

beforeEach(() => {
  useFakeTime();
  set = new ReplicaSet();
});

afterEach(() => void vi.useRealTimers());

/** Who has the duty after a while. Two never have it at once. */
async function settled(): Promise<readonly number[]> {
  await pass(8_000, () => expect(set.where('isMine').length).toBeLessThan(2));
  return set.where('isMine');
}

async function startAll(): Promise<void> {
  for (const replica of [3, 2, 1, 0]) set.start(replica);
  expect(await settled()).toEqual([0]);
}

test('the only node of an organisation always has the duty, also among other organisations', () => {
  set.validators = [named(0), { id: 'beta' as ValidatorId, org: 'beta' as OrgId }];
  set.start(0).isReady = false;
  expect(set.where('isMine')).toEqual([0]);
});

test('a replica that has not joined never has it, and the first node keeps it when the others join', async () => {
  set.validators = [named(0)];
  for (const replica of [0, 1, 2, 3]) set.start(replica);
  expect(await settled()).toEqual([0]);
  set.validators = [0, 1, 2, 3].map(named);
  await pass(8_000, () => expect(set.where('speaks')).toEqual([0]));
});

test('it moves when its replica dies, and stays when that one comes back, even before they reach each other', async () => {
  await startAll();
  set.kill(0);
  expect(await settled()).toEqual([1]);
  set.isCut = (one) => one === 0;
  set.start(0);
  expect(await settled()).toEqual([1]);
  set.isCut = (one, other) => one === 0 && other === 1;
  expect(await settled()).toEqual([1]);
  set.isCut = () => false;
  expect(await settled()).toEqual([1]);
  expect(set.where('speaks')).toEqual([1]);
});

test.each([
  ['is not ready', () => void (set.running.get(0)!.isReady = false)],
  ['is cut off', () => void (set.isCut = (one) => one === 0)],
])('a replica that %s loses it', async (_, fault) => {
  await startAll();
  fault();
  expect(await settled()).toEqual([1]);
});

test('a replica that has left the set loses it', async () => {
  await startAll();
  for (const replica of [0, 1, 2]) {
    set.kill(replica);
    await settled();
    set.start(replica).isReady = false;
  }
  expect(await settled()).toEqual([3]);
  set.validators = [named(0)];
  await pass(1_000);
  expect(set.where('speaks')).toEqual([0]);
});

test('without a quorum nobody has it, and one survivor speaks', async () => {
  await startAll();
  set.kill(0);
  set.kill(1);
  expect(await settled()).toEqual([]);
  expect(set.where('speaks')).toEqual([2]);
});

test('nobody takes over from a replica that stops before its work has ended', async () => {
  await startAll();
  const { duty } = set.running.get(0)!;
  let finish = (): void => undefined;
  void duty.holdFor(new Promise<void>((resolve) => (finish = resolve)));
  const hasStopped = vi.fn<() => void>();
  void duty.stop().then(hasStopped);
  expect(await settled()).toEqual([]);
  expect(hasStopped).not.toHaveBeenCalled();
  finish();
  expect(await settled()).toEqual([1]);
  expect(hasStopped).toHaveBeenCalled();
});
