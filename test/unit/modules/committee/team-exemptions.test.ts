import { expect, test } from 'vitest';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { changeOf, type TestChain } from '../../state-machine/test-chain.ts';
import { decideBy } from './company.ts';
import { FOUNDERS, PAY, SHOP, twoTeams, whoDecides } from './two-teams.ts';

const KEDA = 'system:serviceaccount:keda:operator';
const NARROW = { users: [KEDA], credentials: ['token'], namespaces: ['pay'] };
const COPIED = { ...NARROW, rights: ['objects'] };
const only = (group: string, resource: string): object => ({ ...NARROW, resources: [{ group, resource }] });
const without = (field: string): object => Object.fromEntries(Object.entries(COPIED).filter(([key]) => key !== field));

const put = (added: readonly object[], removed: readonly object[] = [], policy = 'pay'): ConfigChange => ({
  type: 'exemption-put',
  policy,
  added,
  removed,
});

test.each<[string, object]>([
  ['the objects that a controller of another namespace writes with its token', COPIED],
  ['one resource', only('apps', 'deployments/scale')],
  ['Secrets of a harmless type', { ...NARROW, secretTypes: ['kubernetes.io/tls'] }],
])('only the team can exempt %s', (_what, entry) => {
  expect(whoDecides(twoTeams, () => put([entry]))).toEqual(['pay']);
});

test.each<[string, object]>([
  ['a person', { ...without('credentials'), users: ['ian@alpha'] }],
  ['a pattern of accounts', { ...COPIED, users: ['system:serviceaccount:pay:*'] }],
  ['an account that can be impersonated', without('credentials')],
  ['an account in all namespaces', without('namespaces')],
  ['an account in another namespace too', { ...COPIED, namespaces: ['pay', 'shop'] }],
  ['everything that an account does', NARROW],
  ['the right over roles', { ...COPIED, rights: ['objects', 'roles'] }],
  ['the right over tokens', { ...COPIED, rights: ['tokens'] }],
  ['RoleBindings', only('rbac.authorization.k8s.io', 'rolebindings')],
  ['tokens', only('', 'serviceaccounts/token')],
  ['all subresources of Pods', only('', 'pods/*')],
  ['Secrets of any type', only('', 'secrets')],
  ['Secrets of types that include tokens', { ...NARROW, secretTypes: ['kubernetes.io/*'] }],
])('only the committee can exempt %s', (_what, entry) => {
  expect(whoDecides(twoTeams, () => put([COPIED, entry]))).toEqual(['committee']);
});

test('the team can take a person out of an exemption that the committee gave', () => {
  const both = { users: ['ian@alpha', 'joy@alpha'] };
  const exempted = (): TestChain => {
    const chain = twoTeams();
    decideBy(chain, FOUNDERS, put([both]));
    return chain;
  };
  expect(whoDecides(exempted, () => put([{ users: ['joy@alpha'] }], [both]))).toEqual(['pay']);
});

test('the committee decides on a proposal with exemptions for two teams', () => {
  const inShop = put([{ ...COPIED, namespaces: ['shop'] }], [], 'shop');
  expect(
    whoDecides(
      twoTeams,
      () => put([COPIED]),
      () => inShop,
    ),
  ).toEqual(['committee']);
});

test("a team's vote on exemptions closes refusals under its own policy, and no others", () => {
  const chain = twoTeams();
  const id = chain.review(changeOf('v2', { namespace: 'pay', user: KEDA })).result.proposal ?? 0;
  expect(decideBy(chain, SHOP, { ...put([], [{ users: [KEDA] }], 'shop'), delayMs: 1 } as ConfigChange)).toBe(
    'APPROVED',
  );
  chain.advance(1_000).block();
  expect([chain.state(id + 1), chain.proposal(id).state]).toEqual(['EXECUTED', 'OPEN']);
  decideBy(chain, PAY, put([COPIED]));
  expect(chain.proposal(id).state).toBe('SUPERSEDED');
});
