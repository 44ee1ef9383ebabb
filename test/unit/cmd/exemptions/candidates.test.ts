import { expect, test } from 'vitest';
import { candidatesIn, type Candidate } from '../../../../src/review/controllers/candidates.ts';
import { byRbacAlone, standInsOf } from '../../../../src/review/who-can/stand-ins.ts';
import { account, siteOf, type Granted } from './sites.ts';

const candidates = (grant: Partial<Granted>): readonly Candidate[] =>
  candidatesIn(siteOf([{ user: account('manager'), rules: [':pods'], ...grant }]), 'shop');

test.each<[Partial<Granted>, Candidate['sort']]>([
  [{}, 'controller'],
  [{ namespace: 'shop' }, 'controller'],
  [{ user: 'eks:network-policy' }, 'controller'],
  [{ rules: ['db.example:*'] }, 'controller'],
  [{ rules: [':pods/status:patch', '*:*:get'] }, 'reporter'],
  [{ user: account('argocd-controller') }, 'deployer'],
  [{ rules: ['*:*'] }, 'unlimited'],
  [{ role: 'edit' }, 'unlimited'],
  [{ user: 'aksel@example.com' }, 'person'],
])('a grant with %j shows a candidate of the sort %s', (grant, sort) => {
  expect(candidates(grant)).toMatchObject([{ sort }]);
});

test.each<Partial<Granted>>([
  { namespace: 'dev' },
  { user: 'system:kube-scheduler' },
  { role: 'kubectl-chain-observer' },
  { rules: ['*:*:get,list,watch'] },
  { rules: [':events', 'coordination.k8s.io:leases', 'apps:deployments/finalizers'] },
  { rules: [':nodes', 'net.example:ippools,ippools/status'] },
  { rules: ['apiextensions.k8s.io:customresourcedefinitions'], namespace: 'shop' },
])('a grant with %j shows no candidate', (grant) => {
  expect(candidates(grant)).toEqual([]);
});

test.each([
  [':secrets', []],
  [':pods/exec:get', ['connections']],
  [':serviceaccounts/token', ['tokens']],
  ['rbac.authorization.k8s.io:roles', ['roles']],
  ['apiextensions.k8s.io:customresourcedefinitions', ['definitions']],
])('the rule %s suggests the further rights %j', (rule, extras) => {
  expect(candidates({ rules: [rule] })).toMatchObject([{ extras }]);
});

test('only rights in the namespace of an account, and for its name, let others act as it', () => {
  const { rbac } = siteOf([
    { user: 'minter', namespace: 'ops', rules: [':serviceaccounts/token:create:keda'] },
    { user: 'other-name', namespace: 'ops', rules: [':serviceaccounts/token:create:other'] },
    { user: 'elsewhere', namespace: 'dev', rules: ['*:*'] },
    { user: 'patcher', namespace: 'ops', rules: ['apps:deployments:patch'] },
    { user: 'shell', namespace: 'ops', rules: [':*/exec:create'] },
    { user: 'editor', namespace: 'ops', rules: [':serviceaccounts:impersonate'] },
  ]);
  const ways = (needs: 'name' | 'uid'): object =>
    Object.fromEntries(
      standInsOf(byRbacAlone(rbac), account('keda'), needs).map(({ way, subjects }) => [way, subjects.toSorted()]),
    );
  expect(ways('uid')).toEqual({ tokens: ['User minter'], Pods: ['User patcher', 'User shell'] });
  expect(ways('name')).toEqual({ ...ways('uid'), impersonation: ['User editor'] });
});
