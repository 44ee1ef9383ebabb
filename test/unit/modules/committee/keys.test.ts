import { describe, expect, test } from 'vitest';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/app-version.ts';
import { utf8Decode } from '../../../../src/codec/index.ts';
import { formerKeysKey } from '../../../../src/modules/committee/state-keys.ts';
import { versionHash } from '../../../../src/ledger/version-hash.ts';
import type { OrgId } from '../../../../src/types/brand.ts';
import type { MemberRole } from '../../../../src/types/chain.ts';
import type { Brake } from '../../../../src/modules/emergency/types.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { freeze, memberOf, newKey, rotate, verdict } from './member-keys.ts';
import { decide } from './set-changes.ts';
import {
  alone,
  changeOf,
  genesisOf,
  sha256,
  signerOf,
  TestChain,
  type ChainOptions,
} from '../../state-machine/test-chain.ts';
import { BRAKES_KEY } from '../../../../src/modules/emergency/state-keys.ts';

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
/** Everybody but beta, whose keys are at stake. */
const OTHERS = ['alpha', 'gamma', 'delta'];

/** As in the other tests, but eve of each organisation has this role. */
function chainWith(role: MemberRole = 'operator', options: ChainOptions = {}): TestChain {
  const genesis = genesisOf(options);
  const orgs = genesis.orgs.map((org) => ({
    ...org,
    members: org.members.map((member) => (member.name === 'eve' ? { ...member, roles: [role] } : member)),
  }));
  return new TestChain({ ...genesis, orgs }).ready();
}

/** An approved change that nobody has used yet: beta and gamma voted for it. */
function approved(chain: TestChain, content = 'v2'): number {
  const id = chain.review(changeOf(content, { user: 'ann@alpha' })).result.proposal ?? 0;
  chain.held(id);
  for (const org of ['beta', 'gamma']) expect(chain.vote(org, id)).toBe('DONE OK');
  expect(chain.state(id)).toBe('APPROVED READY');
  return id;
}

describe('a member whose key was stolen freezes it', () => {
  test('and what the thief signs afterwards counts for nothing, and fills no log', () => {
    const chain = chainWith();
    const id = chain.review(changeOf('v2', { user: 'ann@alpha' })).result.proposal ?? 0;
    chain.held(id);
    expect(freeze(chain, 'beta', 'ann')).toBe('DONE OK');
    expect(memberOf(chain, 'beta', 'ann').frozen).toBe(true);
    const { logSize } = chain.app.info().state;
    expect(chain.vote('beta', id)).toBe('GOVERNANCE_KEY_FROZEN');
    expect(chain.propose('beta', [changeOf('v3')])).toBe('GOVERNANCE_KEY_FROZEN');
    expect(chain.claim('beta', id)).toBe('GOVERNANCE_KEY_FROZEN');
    expect(chain.configure('beta', [newKey(chain, 'beta', 'ann', 'thief')])).toBe('GOVERNANCE_KEY_FROZEN');
    expect(rotate(chain, 'beta', 'ann', 'thief')).toBe('DROPPED');
    expect(freeze(chain, 'beta', 'ann')).toBe('GOVERNANCE_KEY_FROZEN');
    // Only the leaves of the blocks themselves.
    expect(chain.app.info().state.logSize).toBe(logSize + 6);
    expect(chain.vote('beta', id, { member: 'bob' })).toBe('DONE OK');
  });

  test('and the thief can neither exclude its organisation from votes, nor use up its numbers', () => {
    const chain = chainWith();
    const [claimed, voted] = ['v2', 'v3'].map((to) => chain.review(changeOf(to, { user: 'ci' })).result.proposal ?? 0) as [number, number]; // prettier-ignore
    chain.held(claimed);
    chain.held(voted);
    expect(chain.claim('beta', claimed)).toBe('DONE OK');
    expect(chain.vote('beta', voted, { sequence: Number.MAX_SAFE_INTEGER })).toBe('DONE OK');
    expect(freeze(chain, 'beta', 'ann')).toBe('DONE OK');
    expect(chain.proposal(claimed).claims).toEqual([]);
    expect(decide(chain, [newKey(chain, 'beta', 'ann', 'next')], OTHERS)).toBe('EXECUTED');
    for (const id of [claimed, voted])
      expect(verdict(chain, { ...chain.ballot('beta', id), sequence: 7 }, 'next')).toBe('DONE OK');
  });

  test('and an approval that needs its vote is revoked, if nobody has used it', () => {
    const chain = chainWith();
    const [used, unused, other] = [approved(chain, 'v2'), approved(chain, 'v3'), approved(chain, 'v4')];
    expect(chain.review(changeOf('v2', { user: 'ann@alpha' })).result.decision).toBe('ADMITTED');
    expect(chain.vote('delta', other)).toBe('DONE OK');
    expect(freeze(chain, 'beta', 'ann')).toBe('DONE OK');
    expect(chain.state(used)).toBe('APPROVED RESERVED');
    expect([chain.state(unused), chain.state(other)]).toEqual(['APPROVED REVOKED', 'APPROVED READY']);
    expect(chain.review(changeOf('v3', { user: 'ann@alpha' })).result.decision).toBe('REFUSED');
    expect(chain.proposal(unused).votes[0]).toMatchObject({ org: 'beta', frozen: true });
  });

  test('and an approved configuration that needs its vote is not executed after its delay', () => {
    const chain = chainWith('operator', { configPolicy: { delayMs: HOUR_MS } });
    const binding = { cluster: 'prod', user: 'x', org: 'alpha', member: null } as never;
    expect(decide(chain, [{ type: 'binding-put', binding, replaces: null }])).toBe('APPROVED');
    expect(freeze(chain, 'beta', 'ann')).toBe('DONE OK');
    expect(chain.proposal(1)).toMatchObject({ state: 'FAILED', endCode: 'GOVERNANCE_APPROVAL_IMPOSSIBLE' });
    chain.advance(2 * HOUR_MS).block();
    expect(chain.proposal(1).state).toBe('FAILED');
  });

  test('and the brake of the thief ends, but not one that a vote has extended', () => {
    const chain = chainWith();
    const brakes = () => JSON.parse(utf8Decode(chain.app.stateGet(BRAKES_KEY) as Uint8Array)) as readonly Brake[];
    for (const org of ['beta', 'gamma'] as OrgId[])
      expect(chain.verdict({ kind: 'brake', org, member: 'ann', nonce: 'n', clusters: ['*'], match: [{}], reason: 'x', forMs: HOUR_MS })).toBe('DONE OK'); // prettier-ignore
    const [, second] = brakes() as [Brake, Brake];
    // Also if it is over within an hour of its beginning.
    const untilMs = chain.nowMs + HOUR_MS / 2;
    const extended = { type: 'brake-set' as const, org: second.org, untilMs, replaces: versionHash(sha256, second) };
    expect(decide(chain, [extended], ['alpha', 'beta', 'delta'])).toBe('EXECUTED');
    for (const org of ['beta', 'gamma']) expect(freeze(chain, org, 'ann')).toBe('DONE OK');
    const left = brakes().filter((brake) => brake.untilMs > chain.nowMs);
    expect(left).toMatchObject([{ org: 'gamma', untilMs }]);
  });

  test('also if the thief replaced it first, as often as it can', () => {
    const chain = chainWith();
    for (let i = 0; i < 32; i += 1) expect(rotate(chain, 'beta', 'ann', `thief ${i}`)).toBe('DONE OK');
    expect(rotate(chain, 'beta', 'ann', 'thief 32')).toBe('REFUSED LEDGER_KEY_ROTATION');
    expect(chain.vote('beta', 1)).toBe('LEDGER_TX_KEY');
    expect(freeze(chain, 'beta', 'ann')).toBe('DONE OK');
    expect(rotate(chain, 'beta', 'ann', 'thief 33')).toBe('DROPPED');
  });

  test('but an earlier key has this power only for 30 days, only for its owner, and not after a vote for another key', () => {
    const chain = chainWith();
    rotate(chain, 'beta', 'ann', 'second');
    expect(freeze(chain, 'beta', 'bob', 'ann', 'ann of beta')).toBe('LEDGER_SIGNER_UNKNOWN');
    expect(freeze(chain, 'beta', 'bob', 'bob', 'ann of beta')).toBe('LEDGER_SIGNER_UNKNOWN');
    expect(freeze(chain, 'beta', 'ann')).toBe('DONE OK');
    expect(decide(chain, [newKey(chain, 'beta', 'ann', 'third')], OTHERS)).toBe('EXECUTED');
    expect(memberOf(chain, 'beta', 'ann')).toMatchObject({ key: signerOf('third').publicKey });
    expect(memberOf(chain, 'beta', 'ann').frozen).toBeUndefined();
    expect(freeze(chain, 'beta', 'ann')).toBe('LEDGER_SIGNER_UNKNOWN');
    expect(freeze(chain, 'beta', 'ann', 'ann', 'second')).toBe('LEDGER_SIGNER_UNKNOWN');
    rotate(chain, 'gamma', 'ann', 'of gamma');
    chain.advance(31 * DAY_MS).block();
    expect(freeze(chain, 'gamma', 'ann')).toBe('LEDGER_SIGNER_UNKNOWN');
  });

  test('and the same vote may be cast again with the next key', () => {
    const chain = chainWith();
    const id = approved(chain);
    freeze(chain, 'beta', 'ann');
    const next = chain.review(changeOf('v2', { user: 'ann@alpha' })).result.proposal ?? 0;
    expect(next).not.toBe(id);
    chain.held(next);
    decide(chain, [newKey(chain, 'beta', 'ann', 'next of ann')], OTHERS);
    expect(verdict(chain, chain.ballot('beta', next), 'next of ann')).toBe('DONE OK');
    chain.vote('gamma', next);
    expect(chain.state(next)).toBe('APPROVED READY');
  });
});

test('a member cannot escape its removal by another key', () => {
  const chain = chainWith();
  const replaces = versionHash(sha256, memberOf(chain, 'beta', 'ann'));
  expect(rotate(chain, 'beta', 'ann', 'next')).toBe('DONE OK');
  const remove: ConfigChange = { type: 'member-delete', org: 'beta' as OrgId, name: 'ann', replaces };
  expect(decide(chain, [remove], OTHERS)).toBe('EXECUTED');
  expect(memberOf(chain, 'beta', 'ann')).toBeUndefined();
});

test('a member may have any name', () => {
  const genesis = genesisOf();
  const [first, ...orgs] = genesis.orgs;
  const members = first!.members.map((member) => (member.name === 'ann' ? { ...member, name: 'Jörg / 1' } : member));
  const bindings = genesis.bindings.filter(({ org }) => org !== 'alpha');
  const chain = new TestChain({ ...genesis, bindings, orgs: [{ ...first!, members }, ...orgs] }).ready();
  expect(rotate(chain, 'alpha', 'Jörg / 1', 'next')).toBe('DONE OK');
});

describe('an operator freezes the key of a colleague', () => {
  test('but nobody else does, and not in another organisation', () => {
    const chain = chainWith();
    expect(freeze(chain, 'beta', 'ann', 'bob')).toBe('REFUSED GOVERNANCE_ROLE');
    const foreign = { kind: 'key-freeze' as const, org: 'beta' as OrgId, member: 'eve', who: 'ann', key: signerOf('eve of alpha').publicKey }; // prettier-ignore
    expect(verdict(chain, foreign, 'eve of alpha')).toBe('LEDGER_SIGNER_UNKNOWN');
    expect(freeze(chain, 'beta', 'nobody', 'eve')).toBe('REFUSED LEDGER_SIGNER_UNKNOWN');
    expect(freeze(chain, 'beta', 'ann', 'eve')).toBe('DONE OK');
    expect(freeze(chain, 'beta', 'ann', 'eve')).toBe('REFUSED GOVERNANCE_KEY_FROZEN');
  });

  test('and the last voters of an organisation get new keys, also if all must agree', () => {
    const chain = chainWith('operator', { configPolicy: { rule: 'all' } });
    for (const who of ['ann', 'bob']) expect(freeze(chain, 'beta', who, 'eve')).toBe('DONE OK');
    const lift = newKey(chain, 'beta', 'ann', 'next of ann');
    const binding = { cluster: 'prod', user: 'x', org: 'alpha', member: null } as never;
    const more = [lift, { type: 'binding-put', binding, replaces: null }] as const;
    expect(decide(chain, more, OTHERS)).toBe('OPEN');
    expect(decide(chain, [lift], OTHERS)).toBe('EXECUTED');
  });

  test('unless one of two organisations alone could then vote for the keys of both', () => {
    const chain = chainWith('operator', { orgs: ['alpha', 'beta'], policies: [] });
    expect(freeze(chain, 'beta', 'ann')).toBe('DONE OK');
    expect(freeze(chain, 'beta', 'bob')).toBe('REFUSED GOVERNANCE_LAST_VOTERS');
  });

  test('unless too few organisations could vote for new keys then', () => {
    const chain = chainWith();
    for (const org of ['alpha', 'beta'])
      for (const who of ['ann', 'bob']) expect(freeze(chain, org, who, 'eve')).toBe('DONE OK');
    expect(freeze(chain, 'gamma', 'ann')).toBe('DONE OK');
    expect(freeze(chain, 'gamma', 'bob')).toBe('REFUSED GOVERNANCE_LAST_VOTERS');
    expect(decide(chain, [newKey(chain, 'beta', 'ann', 'next')], [])).toBe('GOVERNANCE_KEY_FROZEN');
    expect(chain.configure('gamma', [newKey(chain, 'beta', 'ann', 'next')], 'bob')).toBe('DONE OK');
    chain.vote('gamma', 1, { member: 'bob' });
    expect(chain.proposal(1).state).toBe('OPEN');
    chain.vote('delta', 1);
    expect(chain.proposal(1).state).toBe('EXECUTED');
  });
});

describe('a vote for another key', () => {
  test('does not register a key that a thief may have', () => {
    const chain = chainWith();
    rotate(chain, 'beta', 'ann', 'thief');
    freeze(chain, 'beta', 'ann');
    for (const key of ['thief', 'ann of beta'])
      expect(chain.configure('alpha', [newKey(chain, 'beta', 'ann', key)])).toBe('REFUSED GOVERNANCE_CONFIG_INVALID');
  });

  test('for a lost one needs two thirds, and takes effect a day later', () => {
    const chain = chainWith('operator', { orgs: ['a', 'b', 'c', 'd', 'e', 'f', 'g'] });
    expect(chain.configure('a', [newKey(chain, 'b', 'ann', 'next')])).toBe('DONE OK');
    for (const org of ['a', 'c', 'd', 'e']) chain.vote(org, 1);
    expect(chain.proposal(1).state).toBe('OPEN');
    chain.vote('f', 1);
    expect(chain.proposal(1).state).toBe('APPROVED');
    chain.advance(DAY_MS - 1_000).block();
    expect(memberOf(chain, 'b', 'ann').key).toBe(signerOf('ann of b').publicKey);
    chain.advance(2_000).block();
    expect(memberOf(chain, 'b', 'ann').key).toBe(signerOf('next').publicKey);
  });

  test('ends if its owner still has the key, but only once, because a thief could do this too', () => {
    const chain = chainWith();
    expect(decide(chain, [newKey(chain, 'beta', 'ann', 'next')], OTHERS)).toBe('APPROVED');
    expect(chain.withdraw('gamma', 1)).toBe('REFUSED GOVERNANCE_WITHDRAWAL_NOT_POSSIBLE');
    expect(chain.withdraw('beta', 1)).toBe('DONE OK');
    expect(chain.proposal(1)).toMatchObject({ state: 'FAILED', endCode: 'GOVERNANCE_WITHDRAWN' });
    chain.advance(DAY_MS).block();
    expect(memberOf(chain, 'beta', 'ann').key).toBe(signerOf('ann of beta').publicKey);
    expect(decide(chain, [newKey(chain, 'beta', 'ann', 'next')], OTHERS)).toBe('APPROVED');
    expect(chain.withdraw('beta', 2)).toBe('REFUSED GOVERNANCE_WITHDRAWAL_NOT_POSSIBLE');
    // Nor does the thief escape with a new key.
    expect(rotate(chain, 'beta', 'ann', 'thief')).toBe('DONE OK');
    chain.advance(DAY_MS + 1_000).block();
    expect(chain.proposal(2).state).toBe('EXECUTED');
    expect(memberOf(chain, 'beta', 'ann').key).toBe(signerOf('next').publicKey);
  });

  test.each([
    [6, 'REFUSED GOVERNANCE_CONFIG_CONFLICT'],
    [APP_VERSION_NEWEST, 'DONE OK'],
  ])('that was prepared before a freeze is, under rules %i, %s', (appVersion, answer) => {
    const chain = chainWith('operator', { appVersion });
    const early = newKey(chain, 'beta', 'ann', 'next');
    freeze(chain, 'beta', 'ann', 'eve');
    expect(chain.configure('alpha', [early])).toBe(answer);
  });

  test('after a freeze is the usual one, at once, and the frozen key cannot end it', () => {
    const chain = chainWith('operator', { configPolicy: { delayMs: HOUR_MS } });
    freeze(chain, 'beta', 'ann', 'eve');
    expect(decide(chain, [newKey(chain, 'beta', 'ann', 'next')], OTHERS)).toBe('APPROVED');
    expect(chain.withdraw('beta', chain.app.liveProposals().at(-1)?.id ?? 0)).toBe('GOVERNANCE_KEY_FROZEN');
    chain.advance(HOUR_MS + 1_000).block();
    expect(memberOf(chain, 'beta', 'ann')).toEqual({ name: 'ann', roles: ['member'], key: signerOf('next').publicKey });
  });
});

test('under older rules nothing of this exists, and votes for keys are as they were', () => {
  const chain = alone({ appVersion: 3 }).ready();
  expect(freeze(chain, 'beta', 'ann')).toBe('LEDGER_RULES');
  expect(rotate(chain, 'beta', 'ann', 'second')).toBe('DONE OK');
  expect(chain.app.stateGet(formerKeysKey('beta', 'ann'))).toBeUndefined();
  expect(decide(chain, [newKey(chain, 'beta', 'ann', 'next')], OTHERS)).toBe('EXECUTED');
  const replaces = versionHash(sha256, memberOf(chain, 'beta', 'ann'));
  expect(decide(chain, [{ type: 'member-delete', org: 'beta' as OrgId, name: 'ann', replaces }], OTHERS)).toBe(
    'EXECUTED',
  );
});
