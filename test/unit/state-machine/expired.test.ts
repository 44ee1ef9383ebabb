import { expect, test } from 'vitest';
import { APP_VERSION_NEWEST } from '../../../src/ledger/app-version.ts';
import { leading } from '../modules/admission/results/results.ts';
import { changeOf, TestChain } from './test-chain.ts';

test.each([2, APP_VERSION_NEWEST])('an expired attestation is recorded as expired under rules %i', (appVersion) => {
  const chain = new TestChain({ appVersion }).ready();
  chain.advance(60_000).block();
  const old = chain.attest(changeOf('x'), 'alpha', { notAfterMs: chain.nowMs - 1_000 });
  expect(chain.block(old).txs.map(({ result }) => result.decision)).toEqual(['EXPIRED']);
});
test('before version 3 no block holds a result, not even an expired one: an earlier program cannot read it', () => {
  const chain = new TestChain({ appVersion: 2 }).ready();
  chain.advance(60_000).block();
  const tx = chain.attest(leading({ to: 'v1' }), 'alpha', { notAfterMs: chain.nowMs - 1_000 });
  expect(chain.block(tx).txs.map(({ result }) => result.decision)).toEqual([]);
});
test('nor an expired report that a gathered body is held', () => {
  const chain = new TestChain({ appVersion: 2 }).ready();
  const id = chain.review(changeOf('x', { user: 'ann@alpha' })).result.proposal as number;
  const { details } = chain.proposal(id);
  chain.advance(60_000).block();
  const tx = chain.sign({
    kind: 'body-held',
    proposal: id,
    details,
    gathered: true,
    node: 'beta',
    notAfterMs: chain.nowMs - 1_000,
  } as never);
  expect(chain.block(tx).txs.map(({ result }) => result.decision)).toEqual([]);
});
