import { expect, test } from 'vitest';
import { versionHash } from '../../../../src/ledger/version-hash.ts';
import { factsHash, factsOf } from '../../../../src/modules/findings/finding-facts.ts';
import type { FindingPayload } from '../../../../src/modules/findings/types.ts';
import { FINDING_OBJECTS_MAX } from '../../../../src/schema/limits.ts';
import type { ValidatorId } from '../../../../src/types/brand.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { CLUSTER, hashOf, sha256, type TestChain } from '../../state-machine/test-chain.ts';
import { ALPHA, decideBy, newestProposal } from '../committee/company.ts';
import { policyOn } from '../emergency/teams-on-call.ts';
import { ballots, FOUNDERS, owned, PAY, SHOP, twoTeams, whoDecides } from '../committee/two-teams.ts';
import { findingAt, findingBy, found, guardAt } from './findings.ts';

const EVERYBODY = ['pay', 'shop', 'committee'];

/** Reports finding/1 with one object in each of these namespaces, and returns its ratification. */
function ratification(
  chain: TestChain,
  namespaces: readonly string[],
  more: Partial<FindingPayload> = {},
): ConfigChange {
  const objects = namespaces.map((namespace, i) => found(`object-${i}`, { namespace }));
  const report = { subject: 'objects', objects, objectCount: objects.length, throughVersion: '90', ...more };
  expect(chain.verdict(findingBy('alpha', { finding: 'unattributed', ...report }))).toBe('DONE OK');
  const replaces = factsHash(sha256, factsOf(findingAt(chain, 1)!, [ALPHA], 1));
  return { type: 'finding-ratify', cluster: CLUSTER, finding: 1, replaces };
}

const configured = (change: (chain: TestChain) => ConfigChange) => (): TestChain => {
  const chain = twoTeams();
  expect(decideBy(chain, FOUNDERS, change(chain))).toBe('EXECUTED');
  return chain;
};

test.each<[string, readonly string[], Partial<FindingPayload>, readonly string[]]>([
  ["in a team's namespace", ['pay'], {}, ['pay']],
  ['in a namespace without a team', ['tools'], {}, EVERYBODY],
  ['in the namespaces of two teams', ['pay', 'shop'], {}, ['committee']],
  ["in a team's namespace and another", ['pay', 'tools'], {}, ['committee']],
  ['without a namespace', [''], {}, ['committee']],
  ['that lists only some of its objects', ['pay'], { objectCount: 2 }, ['committee']],
  ['whose list is full', Array<string>(FINDING_OBJECTS_MAX).fill('pay'), {}, ['committee']],
  ['without objects', [], {}, ['committee']],
  ['of another kind', ['pay'], { finding: 'impersonation' }, ['committee']],
])('who ratifies a finding %s', (_what, namespaces, more, deciders) => {
  expect(whoDecides(twoTeams, (chain) => ratification(chain, namespaces, more))).toEqual(deciders);
});

test.each<[string, object, readonly string[]]>([
  ['pay', { approvals: 1 }, ['committee']],
  ['tools', { approvals: 1 }, EVERYBODY],
  ['tools', { approvals: 1, committee: true }, ['committee']],
  ['tools', { approvers: [{ teams: ['pay'] }] }, ['committee']],
])('who ratifies a finding in %s under a further policy that requires %j', (namespace, require, deciders) => {
  const spec = { clusters: ['*'], match: [{ namespaces: [namespace] }], require };
  const governed = configured(() => ({ type: 'policy-put', name: 'further', spec, replaces: null }));
  expect(whoDecides(governed, (chain) => ratification(chain, [namespace]))).toEqual(deciders);
});

test.each([
  ['kim', ['committee']],
  ['cat', ['pay']],
])('who ratifies a finding in pay that may be a repair by %s', (name, deciders) => {
  const onCall = configured((chain) => {
    const before = chain.app.cluster(CLUSTER)!;
    const cluster = { ...before, failClosed: 'governed' as const, recoveryUsers: [`${name}@alpha`] };
    return { type: 'cluster-put', cluster, replaces: versionHash(sha256, before) };
  });
  expect(whoDecides(onCall, (chain) => ratification(chain, ['pay']))).toEqual(deciders);
});

test.each([
  ['a team', PAY, ['pay'], '5'],
  ['all voters', SHOP, ['tools'], '5'],
  ['the committee', FOUNDERS, ['pay', 'shop'], '90'],
])('only the committee accepts older versions that a finding does not list: %s', (_who, people, places, version) => {
  const chain = twoTeams();
  const hooks = [{ name: 'hook-0', hash: hashOf('entry'), client: hashOf('client') }];
  const node = 'alpha' as ValidatorId;
  chain.run({ kind: 'guard-seen', node, cluster: CLUSTER, sequence: 1, hooks, throughVersion: '5' });
  expect(decideBy(chain, people, ratification(chain, places))).toBe('EXECUTED');
  expect(guardAt(chain)?.throughVersion).toBe(version);
});

test.each<[string, string, (chain: TestChain) => ConfigChange]>([
  ['a team, once a further policy governs the object', 'shop', () => policyOn('further', 'shop')],
  ['all voters, once a team owns the namespace', 'tools', (chain) => owned(chain, 'tools', 'pay')],
])('a finding is no longer ratified by %s', (_who, namespace, meanwhile) => {
  const chain = twoTeams();
  chain.configure('alpha', [ratification(chain, [namespace])], 'sam');
  const id = newestProposal(chain);
  expect(decideBy(chain, FOUNDERS, meanwhile(chain))).toBe('EXECUTED');
  expect(ballots(chain, id, SHOP)).toEqual(['OK', 'OK']);
  expect([chain.state(id), findingAt(chain, 1)?.state]).toEqual(['FAILED', 'CONFIRMED']);
});
