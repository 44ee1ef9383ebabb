import { expect, test } from 'vitest';
import { Rbac } from '../../../../src/review/cluster/rbac.ts';
import { whoCanChange, type Answer } from '../../../../src/review/who-can/search.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import { deployerEntry } from '../../../../src/review/configuration/policies/namespace-policy.ts';
import { shopExcluding } from '../../governance/governed-namespace.ts';
import { FACTS } from './facts.ts';

const on = (verb: string, resource: string) => (name: string) => ({
  apiGroups: [''],
  verbs: [verb],
  resources: [resource],
  resourceNames: [name],
});
const tokenOf = on('create', 'serviceaccounts/token');
const impersonate = on('impersonate', 'serviceaccounts');
const readSecret = on('get', 'secrets');
const GATE = { apiGroups: ['*'], verbs: ['delete'], resources: ['validatingwebhookconfigurations'] };
const NODES = { apiGroups: [''], verbs: ['delete'], resources: ['nodes'] };

/** For accounts of the namespace ops, by name. Rules with names hold there, the others in the whole cluster. */
function search(accounts: Readonly<Record<string, readonly JsonObject[]>>): Record<string, Answer> {
  const grants = Object.entries(accounts).flatMap(([name, rules]) =>
    rules.map((rule, i) => {
      const metadata = { name: `${name}-${i}` };
      const binding = {
        metadata: { ...metadata, namespace: 'resourceNames' in rule ? 'ops' : '' },
        roleRef: { kind: 'ClusterRole', ...metadata },
        subjects: [{ kind: 'ServiceAccount', namespace: 'ops', name }],
      };
      return { role: { metadata, rules: [rule] }, binding };
    }),
  );
  const rbac = new Rbac({
    clusterroles: grants.map(({ role }) => role),
    rolebindings: grants.map(({ binding }) => binding),
  });
  const prefix = 'ServiceAccount ops:';
  const answers = whoCanChange({ ...FACTS, rbac }, 'shop').filter(({ subject }) => subject.startsWith(prefix));
  return Object.fromEntries(answers.map((answer) => [answer.subject.slice(prefix.length), answer]));
}

test('each link of a chain of stand-ins is listed with its next step', () => {
  expect(
    search({ c: [tokenOf('b')], b: [impersonate('a')], a: [readSecret('root-token')], root: [GATE] }),
  ).toMatchObject({
    root: { how: 'remove the gate' },
    a: { how: 'read a token of ops:root from a Secret' },
    b: { how: 'impersonate ops:a' },
    c: { how: 'request a token of ops:b' },
  });
});

test('impersonation does not nest, but reaches a longer way of the same subject', () => {
  const nested = { root: [GATE], a: [impersonate('root')], b: [impersonate('a')], c: [tokenOf('root')] };
  expect(search(nested)).not.toHaveProperty('b');
  expect(search({ ...nested, a: [...nested.a, tokenOf('c')] })).toHaveProperty('b.how', 'impersonate ops:a');
});

test('the shortest way is shown, and of equally short ones the most dangerous', () => {
  const found = search({
    root: [NODES, GATE],
    direct: [tokenOf('root'), NODES],
    a: [tokenOf('root')],
    near: [impersonate('a'), tokenOf('a'), tokenOf('root')],
  });
  expect(found).toMatchObject({
    root: { way: 'gate', otherWays: ['nodes'] },
    direct: { way: 'nodes', otherWays: ['token'] },
    near: { how: 'request a token of ops:root', otherWays: ['impersonation'] },
  });
});

test('a cycle is listed only if it leads somewhere', () => {
  const cycle = { a: [tokenOf('a'), tokenOf('b')], b: [tokenOf('c')], c: [tokenOf('a')] };
  expect(search(cycle)).toEqual({});
  expect(Object.keys(search({ ...cycle, c: [...cycle.c, GATE] }))).toEqual(['c', 'a', 'b']);
});

test.each([
  ['User dana', shopExcluding([], 8)],
  ['User ann', shopExcluding([deployerEntry('shop', 'ann')])],
])('%s can steer Helm: an editor under rules 8, then only a deployer', (subject, spec) => {
  const metadata = { name: 'editor', namespace: 'shop' };
  const rbac = new Rbac({
    roles: [{ metadata, rules: [{ apiGroups: [''], verbs: ['create'], resources: ['secrets'] }] }],
    rolebindings: [{ metadata, roleRef: { kind: 'Role', name: 'editor' }, subjects: [{ kind: 'User', name: 'dana' }] }],
  });
  const answers = whoCanChange(
    { ...FACTS, rbac, rules: { ...FACTS.rules, policies: [{ name: 'shop', spec }] } },
    'shop',
  );
  expect(answers.filter((one) => one.subject.startsWith('User '))).toMatchObject([
    { subject, way: 'helm-release', otherWays: [] },
  ]);
});

test('system:masters is listed without a binding, and its remedy is not to revoke one', () => {
  const masters = whoCanChange(FACTS, 'shop').find(({ subject }) => subject === 'Group system:masters');
  expect(masters).toMatchObject({ way: 'gate', remedy: 'lock its credentials away' });
});
