import { describe, expect, test } from 'vitest';
import { versionHash } from '../../../../src/ledger/version-hash.ts';
import type { OrgId } from '../../../../src/types/brand.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { descriptorOf, ids, of, rotation, settled } from './set-changes.ts';
import { alone, CLUSTER, genesisOf, sha256, validatorOf, type TestChain } from '../../state-machine/test-chain.ts';

const INVALID = 'REFUSED GOVERNANCE_CONFIG_INVALID';
const OTHERS = ['alpha', 'beta', 'gamma'] as OrgId[];
const delta = 'delta' as OrgId;

/** Nothing names delta, unless it is among these. */
function newChain({ hook = OTHERS, observers = OTHERS } = {}): TestChain {
  const genesis = genesisOf();
  const clusters = [{ ...genesis.clusters[0]!, hooks: [{ name: 'hook', orgs: hook }], observers }];
  return alone({ ...genesis, clusters, bindings: [] }).ready();
}

const proposeRemoval = (chain: TestChain): string =>
  chain.configure('alpha', [{ type: 'validator-remove', org: delta, replaces: versionHash(sha256, of(chain, delta)) }]);

describe('an organisation that is to be removed', () => {
  test.each(['hook', 'observers'])('must first leave the %s of every cluster', (part) => {
    expect(proposeRemoval(newChain({ [part]: [...OTHERS, delta] }))).toBe(INVALID);
  });

  test('stays if one of the three others has not taken part in the last 216 blocks', () => {
    const chain = newChain();
    chain.silent = 'gamma';
    while (chain.blocks.length < 214) chain.block();
    expect([proposeRemoval(chain), proposeRemoval(chain)]).toEqual(['DONE OK', 'REFUSED GOVERNANCE_SET_CHANGE']);
  });

  test('has no vote on that', () => {
    const chain = newChain();
    expect([proposeRemoval(chain), chain.vote(delta, 1, { choice: 'reject' })]).toEqual([
      'DONE OK',
      'REFUSED GOVERNANCE_BALLOT_EXCLUDED',
    ]);
  });

  test('cannot make the vote fail by replacing a key just before its end', () => {
    const chain = newChain();
    proposeRemoval(chain);
    chain.run(rotation(chain, delta, 'tls'));
    for (const org of ['alpha', 'beta']) chain.vote(org, 1);
    expect(chain.state(1)).toBe('APPROVED');
    settled(chain).advance(1_000).block();
    expect([chain.state(1), ids(chain)]).toEqual(['EXECUTED', OTHERS]);
  });
});

test('a chain admits no more than 23 organisations, with those that have not joined yet', () => {
  const chain = alone({ orgs: ['alpha', ...Array.from({ length: 21 }, (_, i) => `org-${i}`)] });
  const joining = (name: string): ConfigChange => ({
    type: 'validator-join',
    descriptor: descriptorOf(validatorOf(name)),
    replaces: null,
  });
  expect([['last'], ['last', 'more']].map((names) => chain.configure('alpha', names.map(joining)))).toEqual([
    'DONE OK',
    INVALID,
  ]);
});

test('a cluster has at most 10,000 bindings', () => {
  const binding = (user: string) => ({ cluster: CLUSTER, user, org: delta, member: null });
  const chain = alone({ ...genesisOf(), bindings: Array.from({ length: 9_999 }, (_, i) => binding(`u${i}`)) });
  const put = (user: string): ConfigChange => ({ type: 'binding-put', binding: binding(user), replaces: null });
  expect([['last'], ['last', 'more']].map((users) => chain.configure('alpha', users.map(put)))).toEqual([
    'DONE OK',
    INVALID,
  ]);
});
