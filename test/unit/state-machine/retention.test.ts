import { describe, expect, test } from 'vitest';
import { ChainError } from '../../../src/errors/chain-error.ts';
import { reviewPageKey } from '../../../src/modules/proposals/state-keys.ts';
import { isRefusal } from '../../../src/execution/refusal.ts';
import { hashOfReviews } from '../../../src/modules/proposals/review-hashes.ts';
import type { OrgId, ValidatorId } from '../../../src/types/brand.ts';
import { alone, changeOf, CLUSTER, hashOf, sha256, START_MS, type TestChain } from './test-chain.ts';

describe('a minute after its end, a transaction', () => {
  function signed(): readonly [TestChain, Uint8Array, number] {
    const chain = alone().ready();
    chain.review(changeOf('v2'));
    const notAfterMs = chain.nowMs + 8_000;
    return [chain, chain.sign({ ...chain.ballot('beta', 1), notAfterMs }), notAfterMs + 60_000];
  }

  test.each([
    [0, ['EXPIRED']],
    [1, []],
  ])('that comes %i ms later is recorded as %j', (ms, decisions) => {
    const [chain, tx, lastMs] = signed();
    chain.nowMs = lastMs + ms;
    expect(chain.block(tx).txs.map(({ result }) => result.decision)).toEqual(decisions);
  });

  test('that is in the log already is not recorded again', () => {
    const [chain, tx, lastMs] = signed();
    chain.block(tx);
    chain.nowMs = lastMs;
    expect(chain.block(tx).txs).toEqual([]);
  });
});

describe('a page of reviews', () => {
  const reviews = [{ change: 0, object: hashOf('web'), base: hashOf('v1'), result: hashOf('v2') }];
  const send = (chain: TestChain): string =>
    chain.verdict({ kind: 'reviews', org: 'alpha' as OrgId, member: 'ann', nonce: `n${chain.nowMs}`, reviews });

  function isKeptInNextBlock(chain: TestChain): boolean {
    chain.block();
    return chain.app.stateGet(reviewPageKey(hashOfReviews(sha256, reviews))) !== undefined;
  }

  test('is kept for exactly ten minutes, each time that it is sent', () => {
    const chain = alone().ready();
    for (let i = 0; i < 3; i += 1) {
      send(chain.advance(1_000));
      expect([isKeptInNextBlock(chain.advance(600_000)), isKeptInNextBlock(chain)]).toEqual([true, false]);
    }
  });

  test('that is sent again is kept for ten minutes from then', () => {
    const chain = alone().ready();
    for (let i = 0; i < 2; i += 1) send(chain.advance(1_000));
    expect([isKeptInNextBlock(chain.advance(600_000)), isKeptInNextBlock(chain)]).toEqual([true, false]);
  });
});

test('one block removes about 1,000 documents of ended proposals, and the next one the rest', () => {
  const chain = alone().ready();
  for (const [i, length] of [499, 499, 1].entries()) {
    const digests = Array.from({ length }, (_, n) => hashOf(`${i} ${n}`));
    chain.propose('alpha', [changeOf('v2')], { digests, targets: null });
    chain.withdraw('alpha', i + 1);
  }
  chain.advance(chain.app.params().proposalRetentionMs + 1_000);
  const left = (): readonly number[] => (chain.block(), [1, 2, 3].filter((id) => chain.app.proposal(id) !== undefined));
  expect([left(), left()]).toEqual([[3], []]);
});

test('a node may send its next summary of refusals after 59 minutes, because its clock may be fast', () => {
  const chain = alone().ready();
  chain.review(changeOf('v2'));
  const summary = (sinceMs: number): string =>
    chain.verdict({
      kind: 'refusals',
      node: 'alpha' as ValidatorId,
      cluster: CLUSTER,
      sinceMs,
      untilMs: sinceMs + 1,
      proposals: [{ proposal: 1, count: 1 }],
      others: 0,
    });
  summary(START_MS);
  chain.advance(3_540_000 - 1);
  expect([summary(START_MS + 1), summary(START_MS + 1)]).toEqual(['LEDGER_REFUSALS', 'DONE OK']);
});

test.each([
  ['GOVERNANCE_ROLE', true],
  ['LEDGER_STATE_VALUE', true],
  ['GOVERNANCE_TRANSITION', true],
  ['STORE_DAMAGED', false],
  ['STORE_IO', false],
] as const)(
  '%s is the same on every node, so it refuses a transaction and does not stop the node: %s',
  (code, isSame) => {
    expect(isRefusal(new ChainError(code, {} as never))).toBe(isSame);
  },
);
