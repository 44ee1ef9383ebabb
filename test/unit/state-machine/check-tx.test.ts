import { expect, test } from 'vitest';
import { mempoolEntryOf } from '../../../src/state-machine/check-tx.ts';
import type { Payload } from '../../../src/types/transaction.ts';
import type { ValidatorId } from '../../../src/types/brand.ts';
import { changeOf, TestChain } from './test-chain.ts';
import { chainOf, leading } from '../modules/admission/results/results.ts';

test.each([
  ['observation', {}, 'normal', true],
  ['body-held', {}, 'reserved', true],
  ['mutation', { attestation: changeOf('v2') }, 'normal', false],
  ['notarisation', {}, 'normal', false],
  ['proposal', { config: [] }, 'normal', false],
  ['proposal', { config: [{}] }, 'reserved', false],
  ['ballot', {}, 'reserved', false],
])('the mempool learns of a %s its lane, and whether other nodes send their own', (kind, fields, lane, isOneOfMany) => {
  expect(mempoolEntryOf({ kind, notAfterMs: 9, ...fields } as Payload, 1)).toMatchObject({
    lane,
    isOneOfMany,
    notAfterMs: 9,
  });
});

const change = changeOf('v2', { namespace: 'dev' });

function hint(chain: TestChain, node: string) {
  const checked = chain.app.checkTx(chain.attest(change, node), chain.nowMs);
  if (!checked.ok) throw new Error(checked.message);
  return checked.pair;
}

test('an attestation needs a witness of its own hook, and of each hook that has none in the log', () => {
  expect(hint(new TestChain().ready(), 'alpha')).toBeNull();
  expect(hint(new TestChain({ hooks: 2 }).ready(), 'alpha')?.witnesses).toBe(2);
  const chain = new TestChain({ hooks: 3 }).ready();
  const needed = () => ['alpha', 'beta', 'gamma'].map((node) => hint(chain, node)?.witnesses);
  expect(needed()).toEqual([3, 3, 3]);
  chain.review(change, ['alpha']);
  expect(needed()).toEqual([3, 2, 2]);
  chain.review(change, ['beta']);
  expect(needed()).toEqual([2, 2, 1]);
});

test.each([
  [0, ['alpha'], 'ADMITTED'],
  [1, [], 'WAITING'],
])('%i ms after its notAfterMs, reader and execution agree on whether a witness waits', (lateMs, orgs, decision) => {
  const chain = new TestChain({ hooks: 2 }).ready();
  const notAfterMs = chain.nowMs + 5_000;
  chain.block(chain.attest(change, 'alpha', { notAfterMs }));
  chain.nowMs = notAfterMs + lateMs;
  expect(chain.app.waitingOrgs(hint(chain, 'beta')!.key, chain.nowMs)).toEqual(orgs);
  expect(chain.review(change, ['beta']).result.decision).toBe(decision);
});

test.each([
  [60_000, true],
  [60_001, false],
])('an attestation that is valid for %i ms is accepted: %s', (ms, isAccepted) => {
  const chain = new TestChain().ready().advance(1_000);
  const tx = chain.attest(change, 'alpha', { notAfterMs: chain.nowMs + ms });
  expect([chain.app.checkTx(tx, chain.nowMs).ok, chain.block(tx).txs.length === 1]).toEqual([isAccepted, isAccepted]);
});

test('a ballot is executed up to its notAfterMs', () => {
  const chain = new TestChain().ready();
  chain.review(changeOf('v2'));
  chain.held(1).advance(1_000);
  const cast = (org: string, lateMs: number) =>
    chain.run({ ...chain.ballot(org, 1), notAfterMs: chain.nowMs - lateMs })?.result.decision;
  expect([cast('beta', 0), cast('gamma', 1)]).toEqual(['DONE', 'EXPIRED']);
});

test('a tick is accepted only for something that is due', () => {
  const chain = new TestChain().ready();
  chain.review(changeOf('v2'));
  const due = chain.app.nextDue()!;
  chain.nowMs = due.dueMs;
  const tick = { kind: 'tick', node: 'alpha' as ValidatorId, height: chain.app.info().height, ...due } as const;
  const isAccepted = (more: object): boolean => chain.app.checkTx(chain.sign({ ...tick, ...more }), chain.nowMs).ok;
  expect([{}, { id: 'proposal/9' }, { dueMs: due.dueMs - 1 }].map(isAccepted)).toEqual([true, false, false]);
});

test('an attestation whose result digest does not fit its commitment is refused', () => {
  const chain = chainOf();
  const stated = leading({ to: 'v1' });
  const { result } = leading({ to: 'v2' }).digest;
  const isAccepted = (one: typeof stated): boolean => chain.app.checkTx(chain.attest(one, 'alpha'), chain.nowMs).ok;
  expect([stated, { ...stated, digest: { ...stated.digest, result: result! } }].map(isAccepted)).toEqual([true, false]);
});

test('the mempool learns which epoch a report is about', () => {
  const report = { kind: 'epoch', epoch: 7, act: 'closed', notAfterMs: 1 } as Payload;
  expect(mempoolEntryOf(report, 0).epoch).toBe(7);
});
