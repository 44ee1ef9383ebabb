import { describe, expect, test } from 'vitest';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/app-version.ts';
import { toBase64 } from '../../../../src/codec/index.ts';
import type { OrgId, PublicKeyHex } from '../../../../src/types/brand.ts';
import { decideByAll, freeze, memberOf, newKey, removal, rotate, withRoles } from './member-keys.ts';
import { rotation, settled } from './set-changes.ts';
import { alone, ORGS, signerOf, type TestChain } from '../../state-machine/test-chain.ts';

const DAY_MS = 86_400_000;
const CONFLICT = 'REFUSED GOVERNANCE_CONFIG_CONFLICT';
const newChain = (appVersion = APP_VERSION_NEWEST): TestChain => alone({ appVersion }).ready();

describe('a key that its member has replaced', () => {
  test.each([
    [30 * DAY_MS - 1, 'DONE OK'],
    [30 * DAY_MS, 'LEDGER_SIGNER_UNKNOWN'],
  ])('freezes the member after %i ms: %s', (ms, verdict) => {
    const chain = newChain();
    rotate(chain, 'beta', 'bob', 'stolen');
    chain.advance(ms).block();
    expect(freeze(chain, 'beta', 'bob')).toBe(verdict);
  });

  test.each([
    [APP_VERSION_NEWEST, 150 * DAY_MS - 1, 'DONE OK'],
    [APP_VERSION_NEWEST, 150 * DAY_MS, CONFLICT],
    [7, 31 * DAY_MS, 'DONE OK'],
    [5, 29 * DAY_MS, 'DONE OK'],
    [5, 31 * DAY_MS, CONFLICT],
  ])('under version %i identifies the member in a vote after %i ms: %s', (appVersion, ms, verdict) => {
    const chain = newChain(appVersion);
    const change = removal(chain, 'beta', 'bob');
    rotate(chain, 'beta', 'bob', 'next');
    chain.advance(ms - 1).block();
    expect(chain.configure('alpha', [change])).toBe(verdict);
  });

  test.each([5, 7, APP_VERSION_NEWEST])('under version %i does not come back by a vote on roles', (appVersion) => {
    const chain = newChain(appVersion);
    const change = withRoles(chain, 'beta', 'bob', ['member', 'operator']);
    rotate(chain, 'beta', 'bob', 'next');
    expect(decideByAll(chain, [change], ORGS)).toBe(appVersion === 5 ? CONFLICT : 'EXECUTED');
    expect(memberOf(chain, 'beta', 'bob').key).toBe(signerOf('next').publicKey);
  });
});

test.each([
  [3, 'LEDGER_RULES', 'EXECUTED'],
  [4, 'DONE OK', 'APPROVED'],
])(
  'under version %i a replaced key freezes its member: %s, and a vote for another key is %s',
  (appVersion, frozen, state) => {
    const chain = newChain(appVersion);
    rotate(chain, 'beta', 'bob', 'stolen');
    expect(freeze(chain, 'beta', 'bob')).toBe(frozen);
    expect(decideByAll(chain, [newKey(chain, 'gamma', 'bob', 'next')], ORGS)).toBe(state);
  },
);

test('nobody gets a key for which anybody could sign', () => {
  const chain = newChain();
  const neutral = `01${'00'.repeat(31)}`;
  const proof = toBase64(Buffer.from(neutral + '00'.repeat(32), 'hex'));
  const tx = chain.sign({
    kind: 'member-key',
    org: 'beta' as OrgId,
    member: 'bob',
    to: neutral as PublicKeyHex,
    proof,
  });
  expect(chain.app.checkTx(tx, chain.nowMs)).toMatchObject({
    message: expect.stringContaining('not a valid public key'),
  });
});

test.each([
  ['beta', 'bob', 'REFUSED GOVERNANCE_BALLOT_RECUSED'],
  ['beta', 'ann', 'DONE OK'],
  ['gamma', 'bob', 'DONE OK'],
])('%s/%s rejects that beta/bob loses a role: %s', (org, member, verdict) => {
  const chain = newChain();
  chain.configure('alpha', [withRoles(chain, 'beta', 'bob', ['auditor'])]);
  expect(chain.vote(org, 1, { member, choice: 'reject' })).toBe(verdict);
});

describe('a member keeps the key that a vote would replace', () => {
  test('also if a colleague has proposed that', () => {
    const chain = newChain();
    chain.configure('beta', [newKey(chain, 'beta', 'bob', 'next')]);
    expect([chain.withdraw('beta', 1, 'bob'), chain.state(1)]).toEqual(['DONE OK', 'WITHDRAWN']);
  });

  test('also after withdrawing its own proposal for another key', () => {
    const chain = newChain();
    chain.configure('beta', [newKey(chain, 'beta', 'bob', 'next')], 'bob');
    chain.withdraw('beta', 1, 'bob');
    chain.configure('alpha', [newKey(chain, 'beta', 'bob', 'other')]);
    expect(chain.withdraw('beta', 2, 'bob')).toBe('DONE OK');
  });

  test.each([
    ['beta', 'ann'],
    ['gamma', 'bob'],
  ])('but %s/%s cannot do that in its place', (org, member) => {
    const chain = newChain();
    chain.configure('alpha', [newKey(chain, 'beta', 'bob', 'next')]);
    expect([chain.withdraw(org, 1, member), chain.state(1)]).toEqual([expect.stringMatching(/^REFUSED/), 'OPEN']);
  });

  test.each([
    [30 * DAY_MS - 1, 'OPEN'],
    [30 * DAY_MS, 'WITHDRAWN'],
  ])('and tries that again after %i ms: the vote is %s', (ms, state) => {
    const chain = newChain();
    const propose = (): string => chain.configure('alpha', [newKey(chain, 'beta', 'bob', 'next')]);
    propose();
    chain.withdraw('beta', 1, 'bob');
    const againMs = chain.nowMs + ms;
    chain.advance(ms - 1_000);
    propose();
    chain.nowMs = againMs;
    chain.withdraw('beta', 2, 'bob');
    expect(chain.state(2)).toBe(state);
  });

  test('also if its own proposal is approved already', () => {
    const chain = newChain();
    chain.configure('beta', [newKey(chain, 'beta', 'bob', 'next')], 'bob');
    for (const org of ['alpha', 'gamma', 'delta']) chain.vote(org, 1);
    expect([chain.state(1), chain.withdraw('beta', 1, 'bob'), chain.state(1)]).toEqual([
      'APPROVED',
      'DONE OK',
      'FAILED',
    ]);
  });
});

test('a node that has replaced eight keys may replace another exactly 30 days after the first', () => {
  const chain = newChain();
  const firstMs = chain.advance(1_000).nowMs;
  const replace = (next: string): string => chain.verdict(rotation(chain, 'delta', 'tls', next));
  for (let i = 0; i < 8; i += 1) {
    replace(`tls ${i}`);
    settled(chain);
  }
  chain.nowMs = firstMs + 30 * DAY_MS - 1;
  expect([replace('ninth'), replace('ninth')]).toEqual(['LEDGER_ROTATION_LIMIT', 'DONE OK']);
});
