/** What test/cluster/who-can cannot ask an API server cheaply: groups, connections and uids. */
import { expect, test } from 'vitest';
import { groupImpersonators, impersonators, userImpersonators } from '../../../../src/review/who-can/impersonation.ts';
import { rbacOf, rule } from './facts.ts';

const AS_BOB = rule('impersonate:user-info', 'authentication.k8s.io', 'users', 'bob');
const WRITE = rule('impersonate-on:user-info:patch', 'apps', 'deployments');
const ACCOUNTS = 'Group system:serviceaccounts:tools';
const PORTAL = 'ServiceAccount tools:portal';

test.each<[string, Parameters<typeof rbacOf>[0], readonly string[]]>([
  ['the name comes from its namespace', { [ACCOUNTS]: [AS_BOB], [PORTAL]: [WRITE], 'ServiceAccount dev:ci': [WRITE] }, [PORTAL]],
  ['everybody has the request', { 'User ann': [AS_BOB], 'Group system:authenticated': [WRITE] }, ['User ann']],
  ['all accounts have the request', { [ACCOUNTS]: [AS_BOB], 'Group system:serviceaccounts': [WRITE] }, [ACCOUNTS]],
  ['a user may be in the group', { 'Group support': [AS_BOB], 'User ann': [WRITE] }, ['Group support']],
  ['two users have one half each', { 'User eve': [AS_BOB], 'User ann': [WRITE] }, []],
  ['an account cannot be in the group', { [PORTAL]: [AS_BOB], 'Group support': [WRITE] }, []],
  ['another group has both halves', { 'User ann': [AS_BOB], 'Group support': [AS_BOB, WRITE] }, ['Group support']],
  ['some group has all verbs', { 'User ann': [AS_BOB], 'Group dev': [rule('*', 'apps', 'deployments')] }, []],
])('if the halves are in different bindings and %s', (_what, rules, expected) => {
  expect(userImpersonators(rbacOf(rules), 'bob')).toEqual(expected);
  expect(impersonators(rbacOf(rules))).toEqual(expected);
}); // prettier-ignore

test.each([
  ['get', '', 'pods/exec', true],
  ['get', '*', '*', true],
  ['list', '*', '*', false],
  ['get', '', 'pods/log', false],
  ['create', 'authorization.k8s.io', 'selfsubjectaccessreviews', false],
  ['deletecollection', '', 'pods', true],
])('%s in the group "%s" on %s can change something: %s', (verb, group, resource, isListed) => {
  const rbac = rbacOf({ 'User ann': [AS_BOB, rule(`impersonate-on:user-info:${verb}`, group, resource)] });
  expect(impersonators(rbac)).toEqual(isListed ? ['User ann'] : []);
});

test('constrained impersonation gives any group but system:masters', () => {
  const rbac = rbacOf({
    'User ann': [AS_BOB, WRITE, rule('impersonate:user-info', 'authentication.k8s.io', 'groups')],
  });
  expect(groupImpersonators(rbac, 'admins')).toEqual(['User ann']);
  expect(groupImpersonators(rbac, 'system:masters')).toEqual([]);
});

test('constrained impersonation gives a ServiceAccount no uid, and a user has no associated Node', () => {
  const constrained = (mode: string, resource: string) => [
    rule(`impersonate:${mode}`, 'authentication.k8s.io', resource),
    rule(`impersonate-on:${mode}:create`, '', 'pods'),
  ];
  const uids = rule('impersonate', 'authentication.k8s.io', 'uids');
  const rbac = rbacOf({
    'User ann': [...constrained('serviceaccount', 'serviceaccounts'), uids],
    'User eve': constrained('associated-node', 'nodes'),
  });
  expect(impersonators(rbac)).toEqual(['User ann']);
  expect(userImpersonators(rbac, 'system:serviceaccount:ops:keda', { needs: 'uid' })).toEqual([]);
});
