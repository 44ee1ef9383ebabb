import { beforeEach, expect, test } from 'vitest';
import { ApiServerStarts, type StartVerdict } from '../../../../src/observer/drift/api-server-starts.ts';
import type { FoundAt } from '../../../../src/observer/drift/tracked-object.ts';

const HOUR_MS = 3_600_000;
let nowMs: number;
let answers: { identity: string; revision: bigint | undefined; hasPeers: boolean };
let stored: string | undefined;
let isReported: boolean;
let starts: ApiServerStarts;

const open = (): ApiServerStarts =>
  new ApiServerStarts({
    server: {
      identity: async () => answers.identity,
      revisionOnceReady: async () => answers.revision,
      hasPeers: async () => answers.hasPeers,
    },
    local: { text: () => stored, save: (_name, text) => void (stored = text as string) },
    isReported: () => isReported,
    now: () => nowMs,
  });

const writeAt = (at: bigint): FoundAt => ({ at, seenMs: nowMs, object: { uid: 'role' } }) as FoundAt;

async function after(ms: number, write: FoundAt, changed: Partial<typeof answers> = {}): Promise<StartVerdict> {
  starts.verdict(write);
  nowMs += ms;
  answers = { ...answers, ...changed };
  await starts.poll();
  return starts.verdict(write);
}

beforeEach(async () => {
  [nowMs, stored, isReported] = [0, undefined, false];
  answers = { identity: 'first', revision: 10n, hasPeers: false };
  starts = open();
  await starts.poll();
});

test('a start explains the writes until the API server is ready, however long that takes, and no later one', async () => {
  const write = writeAt(15n);
  expect(await after(HOUR_MS, write, { identity: 'second', revision: undefined })).toBe('pending');
  expect(await after(1, write, { revision: 20n })).toBe('explained');
  expect(await after(20_000, writeAt(21n), { revision: 30n })).toBe('unexplained');
});

test('P4 a write without a start is found, and a later start does not take that back', async () => {
  const write = writeAt(15n);
  expect(await after(19_999, write)).toBe('pending');
  expect(await after(1, write)).toBe('unexplained');
  expect(await after(1, write, { identity: 'second', revision: 20n })).toBe('unexplained');
  [isReported, starts] = [true, open()];
  expect(await after(1, write)).toBe('unexplained');
});

test('P4 with several API servers a write waits a day for the rollout, so a forged Lease only delays its finding', async () => {
  const write = writeAt(15n);
  expect(await after(23 * HOUR_MS, write, { hasPeers: true })).toBe('pending');
  expect(await after(HOUR_MS, write)).toBe('unexplained');
});

test('P4 neither a restart of the observer nor the return to a known API server is a start', async () => {
  await after(1, writeAt(15n), { identity: 'second', revision: 20n });
  starts = open();
  expect(starts.verdict(writeAt(15n))).toBe('explained');
  expect(await after(20_000, writeAt(25n), { identity: 'first', revision: 30n })).toBe('unexplained');
});

test('P4 taking the start time away from the observer is no start', async () => {
  const write = writeAt(15n);
  await after(1, write, { identity: 'v1.36.3', revision: 20n });
  expect(await after(20_000, write)).toBe('unexplained');
});
