import { expect, test } from 'vitest';
import { breakGlassKey } from '../../../../src/modules/emergency/state-keys.ts';
import type { BreakGlass } from '../../../../src/modules/emergency/types.ts';
import type { OrgId, ValidatorId } from '../../../../src/types/brand.ts';
import { alone, CLUSTER, genesisOf, signerOf } from '../../state-machine/test-chain.ts';
import { leading, SPEC } from '../admission/results/results.ts';
import { stored } from '../metering/metered-chain.ts';

const ann = { org: 'alpha' as OrgId, member: 'ann' };

function withBreakGlass(uses: number, hasStore = true) {
  const genesis = genesisOf({ hooks: 2, policies: [{ name: 'production', spec: SPEC }] });
  const orgs = genesis.orgs.map((org) => ({
    ...org,
    members: org.members.map((one) => ({ ...one, roles: ['member', 'emergency'] as const })),
  }));
  const chain = alone({ ...genesis, orgs, ...(hasStore && { store: { cluster: CLUSTER } }) }).ready();
  const match = [{ resources: [{ group: 'apps', resource: 'deployments' }] }];
  const open = { cluster: CLUSTER, match, incident: 'INC-7', forMs: 3_600_000, uses };
  chain.run({ kind: 'breakglass', ...ann, nonce: 'open', open });
  return {
    chain,
    glass: () => stored<BreakGlass>(chain, breakGlassKey(ann.org)),
    use: (): number => {
      const { leaf, result } = chain.review(leading({ to: 'fix' }), ['alpha', 'beta']);
      expect(result.code).toBe('GOVERNANCE_BREAK_GLASS');
      return leaf;
    },
    refund: (record: number): boolean =>
      chain.verdict({ kind: 'breakglass-refund', node: 'beta' as ValidatorId, owner: ann.org, record }) === 'DONE OK',
  };
}

test('a use with two reviews comes back once, and its records stay for the ratification', () => {
  const { glass, use, refund } = withBreakGlass(3);
  const [first, second] = [use(), use()];
  expect([refund(first - 1), refund(second), refund(first)]).toEqual([false, true, false]);
  expect(glass()?.open).toMatchObject({ usesLeft: 3, uses: [first, second] });
  use();
  expect(glass()?.open?.usesLeft).toBe(2);
});

test('the refund of the last use opens the break-glass again, and ends its ratification', () => {
  const { chain, glass, use, refund } = withBreakGlass(1);
  const first = use();
  expect(refund(first)).toBe(true);
  expect([glass(), chain.state(1)]).toMatchObject([{ open: { usesLeft: 1 }, unratified: [] }, 'SUPERSEDED']);
  expect(chain.app.nextDue()?.id).toBe('breakglass/alpha');
  const second = use();
  expect(glass()).toMatchObject({ open: null, unratified: [{ proposal: 2, uses: [first, second] }] });
});

test('P1 false refunds never admit more changes than a break-glass can have', () => {
  const { use, refund } = withBreakGlass(48);
  expect([refund(use()), refund(use()), refund(use())]).toEqual([true, true, false]);
});

test.each<[string, number, (chain: ReturnType<typeof alone>) => unknown]>([
  ['it was closed', 2, (chain) => chain.run({ kind: 'breakglass', ...ann, nonce: 'close', open: null })],
  [
    'the key was frozen',
    1,
    (chain) => chain.run({ kind: 'key-freeze', ...ann, who: 'ann', key: signerOf('ann of alpha').publicKey }),
  ],
  ['a vote', 1, (chain) => chain.vote('beta', 1)],
  ['a minute', 1, (chain) => (chain.nowMs += 61_000)],
])('P1 no refund opens a break-glass after %s', (_, uses, act) => {
  const { chain, glass, use, refund } = withBreakGlass(uses);
  const record = use();
  act(chain);
  expect([refund(record), glass()?.open]).toEqual([false, null]);
});

test('a cluster in etcd has no refunds', () => {
  const { use, refund } = withBreakGlass(3, false);
  expect(refund(use())).toBe(false);
});
