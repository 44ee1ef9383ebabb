import { expect, test } from 'vitest';
import { signBytes } from '../../../src/consensus/sign-bytes.ts';
import { readSignedVote } from '../../../src/ledger/signed-vote.ts';
import type { Height, Round } from '../../../src/types/brand.ts';
import { toBase64 } from '../../../src/codec/index.ts';
import type { Hash, ValidatorId } from '../../../src/types/brand.ts';
import { alone, hashOf, signerOf } from '../state-machine/test-chain.ts';

const bytes = signBytes(hashOf('chain'), {
  type: 'precommit',
  height: 7 as Height,
  round: 1 as Round,
  blockId: hashOf('block'),
});

test('evidence reads what consensus signs', () => {
  expect(readSignedVote(bytes)).toMatchObject({ chain: hashOf('chain'), type: 3, height: 7, round: 1 });
});

test.each([
  ['domain', 0, 0x4b],
  ['version', 24, 2],
  ['algorithm', 25, 2],
  ['type', 26, 0],
  ['type', 26, 4],
])('bytes with another %s are no vote, so they accuse nobody', (_field, at, value) => {
  expect(readSignedVote(bytes.with(at, value))).toBeUndefined();
});

test.each([
  [1, 'DONE OK'],
  [2, 'LEDGER_EVIDENCE'],
])('a vote for a block at height 1 and one for nil at height %i: %s', (otherHeight, verdict) => {
  const chain = alone().ready();
  chain.block();
  const signed = (height: number, blockId: Hash | null) => {
    const vote = signBytes(chain.app.genesisHash, {
      type: 'precommit',
      height: height as Height,
      round: 0 as Round,
      blockId,
    });
    return { bytes: toBase64(vote), signature: toBase64(signerOf('delta vote').sign(vote)) };
  };
  const [node, validator] = ['alpha', 'delta'] as [ValidatorId, ValidatorId];
  expect(
    chain.verdict({
      kind: 'evidence',
      node,
      validator,
      first: signed(1, hashOf('block')),
      second: signed(otherHeight, null),
    }),
  ).toBe(verdict);
});
