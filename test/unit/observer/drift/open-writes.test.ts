import { expect, test } from 'vitest';
import { possiblePolicy } from '../../../../src/governance/possible-policy.ts';
import { requiredScope } from '../../../../src/governance/zone.ts';
import { ungovernedOpenWrites } from '../../../../src/observer/drift/open-writes.ts';
import type { ClusterRecord } from '../../../../src/types/chain.ts';
import { alone, attributesOf, CLUSTER } from '../../state-machine/test-chain.ts';

function rulesOf(selector: object, ...exclude: readonly object[]) {
  const spec = { clusters: ['*'], match: [selector], exclude, require: { approvals: 2 } };
  const { app } = alone({ policies: [{ name: 'one', spec }] }).ready();
  return { record: app.cluster(CLUSTER) as ClusterRecord, policies: () => app.policies() };
}

const everywhere = { namespaces: ['*'] };
const write = attributesOf({ namespace: 'kube-system' });

test.each<[string, boolean, object, object[]]>([
  ['of another namespace', true, { namespaces: ['shop'] }, []],
  ['of another operation', true, { operations: ['CREATE'] }, []],
  ['that excludes the namespace', true, everywhere, [{ namespaces: ['kube-system'] }]],
  ['with a wildcard', false, everywhere, []],
  ['for some users', false, { ...everywhere, users: ['mallory'] }, []],
  ['for some paths', false, { ...everywhere, paths: ['/data/**'] }, []],
  ['that excludes some paths', false, everywhere, [{ operations: ['UPDATE'], paths: ['/spec/**'] }]],
])('P4 under a policy %s, an update in the open zone may lack a record: %s', (_policy, expected, selector, exclude) => {
  const { record, policies } = rulesOf(selector, ...exclude);
  const { zone } = requiredScope({ ...record, failClosed: 'governed' }, policies());
  expect(ungovernedOpenWrites(CLUSTER, () => zone, policies)(write)).toBe(expected);
  expect(ungovernedOpenWrites(CLUSTER, () => undefined, policies)(write)).toBe(false);
});

test('P4 an audit event tells the user, but not always the name', () => {
  const { policies } = rulesOf({ names: ['web-*'] }, { users: ['driver'] });
  const policyFor = (user: string, name: string) =>
    possiblePolicy(policies(), { ...write, name }, { user, groups: [] })?.name;
  expect([policyFor('ann', ''), policyFor('ann', 'db'), policyFor('driver', '')]).toEqual([
    'one',
    undefined,
    undefined,
  ]);
});
