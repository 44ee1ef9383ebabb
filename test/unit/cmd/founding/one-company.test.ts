import { expect, test } from 'vitest';
import { standardSpec } from '../../../../src/review/configuration/policies/standard-spec.ts';
import { versionHash } from '../../../../src/ledger/version-hash.ts';
import type { OrgId } from '../../../../src/types/brand.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import {
  alone,
  changeOf,
  genesisOf,
  sha256,
  signerOf,
  validatorOf,
  type TestChain,
} from '../../state-machine/test-chain.ts';
import { descriptorOf } from '../../modules/committee/set-changes.ts';

const org = 'alpha' as OrgId;

/** As `init` founds it: ann, bob and eve vote, and two of them make the vote of the company. */
function company(): TestChain {
  const policies = [{ name: 'prod-web', spec: standardSpec('prod-web', [{ name: org, votesRequired: 2 }]) }] as never;
  const genesis = genesisOf({ orgs: [org], votesRequired: 2, policies });
  const orgs = genesis.orgs.map((one) => ({
    ...one,
    members: one.members.map((member) => ({ ...member, roles: ['member' as const] })),
  }));
  return alone({ ...genesis, orgs, bindings: [] }).ready();
}

const sample = company();
const [policy] = sample.policies();
const eve = sample.genesis.orgs[0]?.members[2];
const zoe = { name: 'zoe', key: signerOf('zoe').publicKey, roles: ['member' as const] };

test.each<ConfigChange>([
  { type: 'policy-delete', name: 'prod-web', replaces: policy!.digest },
  { type: 'member-put', org, member: zoe, replaces: null },
  { type: 'member-delete', org, name: 'eve', replaces: versionHash(sha256, eve!) },
  { type: 'votes-required-put', org, from: 2, votesRequired: 1 },
  { type: 'validator-join', descriptor: descriptorOf(validatorOf('epsilon')), replaces: null },
])('in one company, $type needs a second member', (change) => {
  const chain = company();
  expect(chain.configure(org, [change])).toMatch(/^DONE/);
  for (const sequence of [1, 2]) chain.vote(org, 1, { sequence });
  expect(chain.state(1)).toBe('OPEN');
  chain.vote(org, 1, { member: 'bob' });
  chain.advance(1_000).block();
  expect(chain.state(1)).toBe('EXECUTED');
});

test('in one company, a change needs two keys, whoever its author is, and nobody can freeze a colleague', () => {
  const chain = company();
  chain.review(changeOf('v2'));
  chain.held(1, [org]).claim(org, 1);
  chain.vote(org, 1);
  expect(chain.proposal(1).state).toBe('OPEN');
  expect(
    chain.verdict({ kind: 'key-freeze', org, member: 'ann', who: 'bob', key: signerOf('ann of alpha').publicKey }),
  ).toContain('GOVERNANCE_ROLE');
  chain.vote(org, 1, { member: 'eve' });
  expect(chain.proposal(1).state).toBe('APPROVED');
});
