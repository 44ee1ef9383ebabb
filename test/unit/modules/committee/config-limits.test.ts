import { expect, test } from 'vitest';
import { CLUSTERS_MAX, MEMBERS_MAX, TEAMS_MAX } from '../../../../src/schema/limits.ts';
import { POLICIES_MAX } from '../../../../src/governance/policy.ts';
import { versionHash } from '../../../../src/ledger/version-hash.ts';
import type { ClusterId, OrgId } from '../../../../src/types/brand.ts';
import type { UserBinding, ClusterRecord, Genesis } from '../../../../src/types/chain.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { utf8Decode } from '../../../../src/codec/index.ts';
import { signDescriptor } from '../../../../src/ledger/descriptor.ts';
import {
  alone,
  changeOf,
  CLUSTER,
  genesisOf,
  hashOf,
  sha256,
  signerOf,
  validatorOf,
} from '../../state-machine/test-chain.ts';
import { decideByAll } from './member-keys.ts';
import { team } from './teams.ts';

const alpha = 'alpha' as OrgId;
const INVALID = 'REFUSED GOVERNANCE_CONFIG_INVALID';
const names = (count: number): string[] => Array.from({ length: count }, (_, i) => `n${i}`);

/** The verdicts on a proposal for the last entry that fits, and on one for two entries. */
function verdicts(genesis: Genesis, entry: (name: string) => ConfigChange): readonly string[] {
  const chain = alone(genesis);
  return [['last'], ['last', 'more']].map((added) => chain.configure(alpha, added.map(entry)));
}

const genesis = genesisOf();
const cluster = (name: string): ClusterRecord => ({ ...genesis.clusters[0]!, name: name as ClusterId });
const binding = (user: string): UserBinding => ({ cluster: CLUSTER, user, org: alpha, member: null });

test(`a chain has at most ${POLICIES_MAX} policies`, () => {
  const { spec } = genesis.policies[0]!;
  const policies = names(POLICIES_MAX - 1).map((name) => ({ name, spec }));
  expect(verdicts({ ...genesis, policies }, (name) => ({ type: 'policy-put', name, spec, replaces: null }))).toEqual([
    'DONE OK',
    'REFUSED GOVERNANCE_TOO_MANY_POLICIES',
  ]);
});

test('no block of rules 11 contains a proposal that names 65 policies, because earlier nodes could not read it', () => {
  const policies = names(65).map(hashOf);
  const propose = (appVersion: number): string =>
    alone({ appVersion })
      .ready()
      .propose(alpha, [changeOf('v2')], { policies });
  expect([propose(11), propose(12)]).toEqual(['LEDGER_RULES', 'REFUSED GOVERNANCE_POLICY_NOT_IN_FORCE']);
});

test(`a chain has at most ${CLUSTERS_MAX} clusters`, () => {
  const clusters = [CLUSTER, ...names(CLUSTERS_MAX - 2)].map(cluster);
  expect(
    verdicts({ ...genesis, clusters }, (name) => ({ type: 'cluster-put', cluster: cluster(name), replaces: null })),
  ).toEqual(['DONE OK', INVALID]);
});

test(`an organisation has at most ${MEMBERS_MAX} members`, () => {
  const member = (name: string) => ({ name, key: signerOf(`${name} of alpha`).publicKey, roles: ['member'] as const });
  const members = ['ann', ...names(MEMBERS_MAX - 2)].map(member);
  const orgs = genesis.orgs.map((org) => (org.name === alpha ? { ...org, members } : org));
  expect(
    verdicts({ ...genesis, orgs }, (name) => ({
      type: 'member-put',
      org: alpha,
      member: member(name),
      replaces: null,
    })),
  ).toEqual(['DONE OK', INVALID]);
});

test(`a chain has at most ${TEAMS_MAX} teams, which can still change`, () => {
  const chain = alone({ orgs: [alpha], policies: [] });
  const put = (...teams: readonly string[]): string =>
    decideByAll(
      chain,
      teams.map((name) => team(chain, name, 'alpha/ann')),
      [alpha],
    );
  for (let first = 0; first < TEAMS_MAX; first += 16)
    expect(put(...names(TEAMS_MAX).slice(first, first + 16))).toBe('EXECUTED');
  expect(put('more')).toBe(INVALID);
  expect(decideByAll(chain, [team(chain, 'n0', 'alpha/bob')], [alpha])).toBe('EXECUTED');
});

test('no user is bound to a member who does not exist', () => {
  const stranger = { ...binding('zoe@alpha'), member: 'zoe' };
  expect(alone(genesis).configure(alpha, [{ type: 'binding-put', binding: stranger, replaces: null }])).toBe(INVALID);
});

test('no two hooks of a cluster have one name', () => {
  const hooks = ['alpha', 'beta'].map((org) => ({ name: 'east', orgs: [org as OrgId] }));
  expect(
    alone(genesis).configure(alpha, [{ type: 'cluster-put', cluster: { ...cluster('depot'), hooks }, replaces: null }]),
  ).toBe(INVALID);
});

test('receipts cannot be turned off again, while other parameters can change', () => {
  const params = { ...genesis.params, receipts: true } as const;
  const chain = alone({ ...genesis, params });
  const put = (next: Genesis['params']): string =>
    chain.configure(alpha, [{ type: 'params-put', params: next, replaces: versionHash(sha256, params) }]);
  expect([put(genesis.params), put({ ...params, blockTxsMax: 500 })]).toEqual([INVALID, 'DONE OK']);
});

test('an organisation cannot join with two members of one name', () => {
  const validator = validatorOf('epsilon');
  const members = ['one', 'other'].map((key) => ({
    name: 'ann',
    key: signerOf(key).publicKey,
    roles: ['member'] as const,
  }));
  const content = { org: validator.org, validator, votesRequired: 1, members, apiCa: '', webhookCa: '' };
  const signers = ['vote', 'tx', 'tls', 'checkpoint'].map((purpose) => signerOf(`epsilon ${purpose}`));
  const descriptor = utf8Decode(signDescriptor(content, signers, sha256));
  expect(alone(genesis).configure(alpha, [{ type: 'validator-join', descriptor, replaces: null }])).toBe(INVALID);
});
