import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/app-version.ts';
import { versionHash } from '../../../../src/ledger/version-hash.ts';
import type { OrgId } from '../../../../src/types/brand.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { decideByAll, freeze, memberOf, newKey, removal, rotate, verdict, withRoles } from './member-keys.ts';
import { team } from './teams.ts';
import {
  alone,
  CLUSTER,
  ORGS,
  sha256,
  signerOf,
  type ChainOptions,
  type TestChain,
} from '../../state-machine/test-chain.ts';

const DAY_MS = 86_400_000;
const delta = 'delta' as OrgId;
const chainWith = (options: ChainOptions = {}): TestChain => alone(options);

function demotion(chain: TestChain): ConfigChange {
  const before = memberOf(chain, 'delta', 'bob');
  return {
    type: 'member-put',
    org: delta,
    member: { ...before, roles: ['auditor'] },
    replaces: versionHash(sha256, before),
  };
}

const MOVES = ['rotate', 'freeze', 'withdraw', 'reject', 'abstain', 'compete', 'wait'] as const;

test('P1 a member that is demoted or removed neither escapes nor delays the vote, whatever it does and when', async () => {
  const moves = fc.array(fc.constantFrom(...MOVES), { maxLength: 2 });
  const rounds = fc.array(moves, { minLength: 4, maxLength: 4 });
  await fc.assert(
    fc.property(fc.boolean(), rounds, (isRemoval, [first = [], ...later]) => {
      const delayMs = 15 * DAY_MS;
      const chain = chainWith({ configPolicy: { delayMs, votingMs: 90 * DAY_MS } });
      chain.configure('alpha', [isRemoval ? removal(chain, 'delta', 'bob') : demotion(chain)]);
      let key = 'bob of delta';
      let sequence = 0;
      const play = (move: (typeof MOVES)[number]): unknown => {
        const me = { org: delta, member: 'bob' };
        sequence += 1;
        if (move === 'freeze') return freeze(chain, 'delta', 'bob', 'bob', key);
        if (move === 'withdraw') return verdict(chain, { kind: 'withdrawal', ...me, proposal: 1 }, key);
        if (move === 'compete') return chain.configure('delta', [newKey(chain, 'delta', 'bob', 'another')], 'bob');
        // Longer than a replaced key keeps its power.
        if (move === 'wait') return chain.state(1) === 'OPEN' && chain.advance(14 * DAY_MS).block();
        if (move !== 'rotate') return verdict(chain, chain.ballot('delta', 1, { ...me, choice: move, sequence }), key);
        return rotate(chain, 'delta', 'bob', `key ${sequence}`) === 'DONE OK' && (key = `key ${sequence}`);
      };
      first.forEach(play);
      // The vote of its own organisation is needed.
      for (const [i, org] of ['delta', 'alpha', 'beta'].entries()) {
        chain.vote(org, 1);
        later[i]?.forEach(play);
      }
      const before = memberOf(chain, 'delta', 'bob');
      chain.advance(delayMs).block();
      expect(chain.state(1)).toBe('EXECUTED');
      expect(memberOf(chain, 'delta', 'bob')).toEqual(isRemoval ? undefined : { ...before, roles: ['auditor'] });
    }),
    { numRuns: 40, examples: [[false, [['rotate', 'wait'], ['wait', 'wait'], ['rotate', 'reject'], ['freeze']]]] },
  ); // prettier-ignore
});

describe('a vote about a member', () => {
  const approve = (chain: TestChain): void => ['alpha', 'beta', 'gamma'].forEach((org) => chain.vote(org, 1));

  test('on its roles does not wait like one for a lost key, after a rotation; on version 5 it does', () => {
    for (const [appVersion, state] of [[APP_VERSION_NEWEST, 'EXECUTED'], [5, 'APPROVED']] as const) {
      const chain = chainWith({ appVersion });
      chain.configure('alpha', [demotion(chain)]);
      rotate(chain, 'delta', 'bob', 'next');
      approve(chain);
      expect([chain.state(1), memberOf(chain, 'delta', 'bob').key]).toEqual([state, signerOf('next').publicKey]);
    }
  }); // prettier-ignore

  test('for another key survives a rotation and a freeze', () => {
    const chain = chainWith();
    chain.configure('alpha', [newKey(chain, 'delta', 'bob', 'new')]);
    rotate(chain, 'delta', 'bob', 'thief');
    freeze(chain, 'delta', 'bob');
    approve(chain);
    expect(memberOf(chain, 'delta', 'bob')).toEqual({ name: 'bob', key: signerOf('new').publicKey, roles: ['member'] });
  });

  test('never thaws a frozen key', () => {
    const chain = chainWith();
    const member = memberOf(chain, 'delta', 'bob');
    freeze(chain, 'delta', 'bob');
    const put = { type: 'member-put', org: delta, member } as const;
    const frozen = versionHash(sha256, memberOf(chain, 'delta', 'bob'));
    expect(chain.configure('alpha', [{ ...put, replaces: frozen }])).toBe('REFUSED GOVERNANCE_CONFIG_INVALID');
    chain.configure('alpha', [{ ...put, replaces: versionHash(sha256, member) }]);
    approve(chain);
    expect([chain.state(1), memberOf(chain, 'delta', 'bob').frozen]).toEqual(['EXECUTED', true]);
  });

  test('that it has proposed itself cannot be withdrawn once others have approved', () => {
    const chain = chainWith();
    for (const _ of [1, 2]) chain.configure('delta', [demotion(chain)], 'bob');
    chain.vote('alpha', 1);
    expect(chain.withdraw('delta', 1, 'bob')).toBe('REFUSED GOVERNANCE_WITHDRAWAL_NOT_POSSIBLE');
    expect(chain.withdraw('delta', 2, 'bob')).toBe('DONE OK');
  });

  test('silences it on no other change', () => {
    const chain = chainWith();
    const deletion = { type: 'policy-delete', name: 'production', replaces: chain.policies()[0]!.digest } as const;
    chain.configure('alpha', [demotion(chain), deletion]);
    expect(chain.vote('delta', 1, { member: 'bob', choice: 'reject' })).toBe('DONE OK');
  });
});

test.each<[string, (chain: TestChain) => ConfigChange]>([
  ['the removal of a colleague', (chain) => removal(chain, 'delta', 'ann')],
  ['the removal of a namesake', (chain) => removal(chain, 'beta', 'bob')],
  ['fewer roles for a colleague', (chain) => withRoles(chain, 'delta', 'ann', ['auditor'])],
  ['fewer roles for a namesake', (chain) => withRoles(chain, 'beta', 'bob', ['auditor'])],
  ['another role for itself', (chain) => withRoles(chain, 'delta', 'bob', ['member', 'operator'])],
])('a member may reject %s', (_what, change) => {
  const chain = chainWith();
  chain.configure('alpha', [change(chain)]);
  expect(chain.vote('delta', 1, { member: 'bob', choice: 'reject' })).toBe('DONE OK');
  expect(chain.proposal(1).votes).toMatchObject([{ org: 'delta', member: 'bob', choice: 'reject' }]);
});

test.each([
  [8, 'GOVERNANCE_BALLOT_OWN'],
  [APP_VERSION_NEWEST, 'GOVERNANCE_BALLOT_RECUSED'],
])('under rules %i, a member cannot reject its own removal: %s', (appVersion, code) => {
  const chain = chainWith({ appVersion });
  chain.configure('alpha', [removal(chain, 'delta', 'bob')]);
  expect(chain.vote('delta', 1, { member: 'bob', choice: 'reject' })).toContain(code);
});

describe('under rules 8, delta/bob rejects', () => {
  const unbinding = (): ConfigChange => {
    const binding = { cluster: CLUSTER, user: 'ann@delta', org: delta, member: 'ann' };
    return { type: 'binding-delete', cluster: CLUSTER, user: binding.user, replaces: versionHash(sha256, binding) };
  };
  /** Bob gets another key, and an auditor gets the one that he has now. */
  const passingKeyTo = (chain: TestChain, org: string, name: string): readonly ConfigChange[] => {
    const before = memberOf(chain, org, name);
    const member = { name, key: memberOf(chain, 'delta', 'bob').key, roles: ['auditor'] as const };
    const put = { type: 'member-put', org: org as OrgId, member, replaces: versionHash(sha256, before) } as const;
    return [newKey(chain, 'delta', 'bob', 'next'), put];
  };
  const OWN = 'REFUSED GOVERNANCE_BALLOT_OWN';

  test.each<[string, string, (chain: TestChain) => readonly ConfigChange[]]>([
    ['the loss of his role', OWN, (chain) => [demotion(chain)]],
    ['the loss of his role, after the removal of a user mapping', OWN, (chain) => [unbinding(), demotion(chain)]],
    ['the removal of a user mapping', 'DONE OK', () => [unbinding()]],
    ['an auditor who gets his key', 'DONE OK', (chain) => passingKeyTo(chain, 'delta', 'eve')],
    ['a namesake who gets his key', 'DONE OK', (chain) => passingKeyTo(chain, 'beta', 'bob')],
    ['the removal of a colleague', 'DONE OK', (chain) => [removal(chain, 'delta', 'ann')]],
    ['the removal of a namesake', 'DONE OK', (chain) => [removal(chain, 'beta', 'bob')]],
  ])('%s: %s', (_what, outcome, config) => {
    const chain = chainWith({ appVersion: 8 });
    expect(chain.configure('alpha', config(chain))).toBe('DONE OK');
    expect(chain.vote('delta', 1, { member: 'bob', choice: 'reject' })).toBe(outcome);
  });
});

test.each([
  [6, 'DONE OK'],
  [7, 'REFUSED GOVERNANCE_BALLOT_OWN'],
])('under rules %i, a member rejects the loss of its role: %s', (appVersion, outcome) => {
  const chain = chainWith({ appVersion });
  chain.configure('alpha', [demotion(chain)]);
  expect(chain.vote('delta', 1, { member: 'bob', choice: 'reject' })).toBe(outcome);
});

test.each([
  ['who is removed from it', 'beta', 'REFUSED GOVERNANCE_BALLOT_OWN'],
  ['who stays in it', 'gamma', 'DONE OK'],
  ['who was never in it', 'delta', 'DONE OK'],
])('a smaller team is rejected by a member %s', (_who, org, outcome) => {
  const chain = chainWith();
  decideByAll(chain, [team(chain, 'database', 'beta/bob', 'gamma/bob')], ORGS);
  chain.configure('alpha', [team(chain, 'database', 'gamma/bob')]);
  expect(chain.vote(org, 2, { member: 'bob', choice: 'reject' })).toBe(outcome);
});
