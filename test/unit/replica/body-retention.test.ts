import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { pino } from 'pino';
import { expect, onTestFinished, test, vi } from 'vitest';
import { upgradeMark } from '../../../src/ledger/app-version.ts';
import { BodyRetention } from '../../../src/replica/body-retention.ts';
import type { Hash } from '../../../src/types/brand.ts';
import { decide } from '../modules/committee/set-changes.ts';
import { sha256, TestChain } from '../state-machine/test-chain.ts';
import { hashOf, opened, temporaryFolder } from '../db/fixture.ts';

const text = 'a name and an address';

async function node(dropExpired = (_max: number) => Promise.resolve(0)) {
  const dir = temporaryFolder();
  const [store, chain] = [await opened(dir), new TestChain().ready()];
  await store.putBody(hashOf(text), Buffer.from(text));
  const erasures: Promise<void>[] = [];
  const retention = new BodyRetention({
    app: chain.app,
    bodies: { dropExpired },
    store: { eraseBodies: (hashes) => (erasures[erasures.length] = store.eraseBodies(hashes)) },
    sha256,
    log: pino({ level: 'silent' }),
  });
  onTestFinished(() => retention.stop());
  const erase = (body: Hash): string => decide(chain, [{ type: 'tombstone', body, replaces: null }]);
  return { file: join(dir, 'db', 'data.mdb'), retention, erase, done: () => Promise.all(erasures) };
}

test('a node that starts removes from its file what was erased while it was down', async () => {
  const { file, retention, erase, done } = await node();
  expect(erase(hashOf(text))).toBe('EXECUTED');
  retention.start();
  await done();
  expect(readFileSync(file).includes(text)).toBe(false);
});

test('an erasure whose block the node never executed is done within a minute', async () => {
  const { file, retention, erase, done } = await node();
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
  onTestFinished(() => void vi.useRealTimers());
  retention.start();
  erase(hashOf(text));
  vi.advanceTimersByTime(60_000);
  await done();
  expect(readFileSync(file).includes(text)).toBe(false);
});

test('an upgrade does not rewrite the store', async () => {
  const { file, retention, erase, done } = await node();
  const before = statSync(file).ino;
  expect(erase(upgradeMark(sha256, 7))).toBe('EXECUTED');
  retention.start();
  await done();
  expect(statSync(file).ino).toBe(before);
});

test('expiry keeps up with more than one batch in a minute', async () => {
  let expired = 1_050;
  const { retention } = await node((max) => {
    const dropped = Math.min(max, expired);
    expired -= dropped;
    return Promise.resolve(dropped);
  });
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
  onTestFinished(() => void vi.useRealTimers());
  retention.start();
  await vi.advanceTimersByTimeAsync(60_000);
  expect(expired).toBe(0);
});
