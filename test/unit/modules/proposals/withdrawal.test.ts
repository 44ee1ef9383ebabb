import { expect, test } from 'vitest';
import { versionHash } from '../../../../src/ledger/version-hash.ts';
import type { OrgId } from '../../../../src/types/brand.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import type { Brake } from '../../../../src/modules/emergency/types.ts';
import { freeze, newKey, removal, votesRequired, withRoles } from '../committee/member-keys.ts';
import { alone, sha256, type TestChain } from '../../state-machine/test-chain.ts';

const [alpha, beta] = ['alpha', 'beta'] as [OrgId, OrgId];
const IMPOSSIBLE = 'REFUSED GOVERNANCE_WITHDRAWAL_NOT_POSSIBLE';
const chainOf = (): TestChain => alone();

function brakeEnd(chain: TestChain, org: OrgId, untilMs: number): ConfigChange {
  const scope = { clusters: ['*'], match: [{}] };
  chain.run({ kind: 'brake', org, member: 'ann', nonce: 'n', ...scope, reason: 'odd images', forMs: 60_000 });
  const [brake] = JSON.parse(Buffer.from(chain.app.stateGet('brakes')!).toString()) as Brake[];
  return { type: 'brake-set', org, untilMs, replaces: versionHash(sha256, brake!) };
}

test.each<[string, string, (chain: TestChain) => ConfigChange]>([
  ['her own roles', IMPOSSIBLE, (chain) => withRoles(chain, alpha, 'ann', ['auditor'])],
  ['the roles of a colleague', 'DONE OK', (chain) => withRoles(chain, alpha, 'bob', ['auditor'])],
  ['her own removal', IMPOSSIBLE, (chain) => removal(chain, alpha, 'ann')],
  ['the removal of a colleague', 'DONE OK', (chain) => removal(chain, alpha, 'bob')],
  ["releasing her organisation's brake", IMPOSSIBLE, (chain) => brakeEnd(chain, alpha, 0)],
  ["extending her organisation's brake", 'DONE OK', (chain) => brakeEnd(chain, alpha, chain.nowMs + 120_000)],
  ['the votes that her organisation needs', IMPOSSIBLE, (chain) => votesRequired(chain, alpha, 2)],
  ['the votes that another one needs', 'DONE OK', (chain) => votesRequired(chain, beta, 2)],
])('a member withdraws her proposal about %s, which others have approved: %s', (_what, verdict, change) => {
  const chain = chainOf();
  expect(chain.configure(alpha, [change(chain)])).toBe('DONE OK');
  chain.vote('gamma', 1);
  expect(chain.withdraw(alpha, 1)).toBe(verdict);
});

test('an approval of her own organisation, or by a key that is frozen since, does not stop a withdrawal', () => {
  const chain = chainOf();
  chain.configure(alpha, [removal(chain, alpha, 'ann')]);
  chain.vote(alpha, 1, { member: 'bob' });
  chain.vote('gamma', 1);
  freeze(chain, 'gamma', 'ann');
  expect(chain.withdraw(alpha, 1)).toBe('DONE OK');
});

test('a proposal that has ended cannot be withdrawn', () => {
  const chain = chainOf();
  chain.configure(alpha, [removal(chain, beta, 'eve')]);
  for (const org of [alpha, beta, 'gamma']) chain.vote(org, 1);
  expect(chain.withdraw(alpha, 1)).toBe(IMPOSSIBLE);
});

test('only the member whose key would be replaced can end that vote, once in 30 days', () => {
  const chain = chainOf();
  const propose = (): string => chain.configure(alpha, [newKey(chain, beta, 'bob', 'next')]);
  propose();
  expect([chain.withdraw(beta, 1), chain.withdraw(beta, 1, 'bob')]).toEqual([IMPOSSIBLE, 'DONE OK']);
  chain.advance(30 * 86_400_000 - 1);
  propose();
  expect(chain.advance(1).withdraw(beta, 2, 'bob')).toBe('DONE OK');
});

test('a member cannot use up keeping its key on a vote that has ended', () => {
  const chain = chainOf();
  chain.configure(alpha, [newKey(chain, beta, 'bob', 'next')]);
  chain.withdraw(alpha, 1);
  expect(chain.withdraw(beta, 1, 'bob')).toBe(IMPOSSIBLE);
});
