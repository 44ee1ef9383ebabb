import { describe, expect, test } from 'vitest';
import { plainText } from '../../../../src/text/sentence.ts';
import { observerRole, observersGroup } from '../../../../src/review/cluster/observer-rbac.ts';
import type { Facts } from '../../../../src/review/who-can/facts.ts';
import { whoCanChange } from '../../../../src/review/who-can/search.ts';
import { bypassLines } from '../../../../src/review/who-can/summary.ts';
import { confirmedEntries, hookEntryName } from '../../../../src/change/index.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import { governing } from '../../governance/governed-namespace.ts';
import { FACTS, rbacOf, rule } from './facts.ts';
import { nodePolicy, tried } from './network-policies.ts';

const PATH = `/admit/${'s'.repeat(22)}`;
const ADMISSION = 'admissionregistration.k8s.io';
const CONFIGURATIONS = 'validatingwebhookconfigurations';
const POLICY = nodePolicy([{ ipBlock: { cidr: '192.0.2.0/28' } }]);
const NODE = 'ServiceAccount chain:acme';
const OBSERVERS = `Group ${observersGroup}`;

const entry = (path = PATH, hook = 'acme', failurePolicy = 'Fail'): JsonObject => ({
  name: hookEntryName(hook),
  failurePolicy,
  clientConfig: { service: { namespace: 'chain', name: 'hook', path } },
});
const pair = (path?: string, hook?: string) => confirmedEntries(entry(path, hook));

const RULES = {
  'User getter': [rule('get', ADMISSION, CONFIGURATIONS, 'kubectl-chain')],
  'User watcher': [rule('watch', ADMISSION, '*')],
  'User other-names': [rule('get', ADMISSION, CONFIGURATIONS, 'other'), rule('get', '', 'secrets', 'other')],
  'User secret-reader': [rule('get', '', 'secrets', 'kubectl-chain-hook-acme')],
  'User proxy-user': [rule('create', '', 'services/proxy')],
  [NODE]: [rule('list', ADMISSION, '*')],
  [OBSERVERS]: [rule('list', ADMISSION, '*')],
};

const factsOf = (webhooks: readonly JsonObject[], more: Partial<Facts> = {}, rules = {}): Facts => ({
  ...FACTS,
  rules: { ...FACTS.rules, policies: [governing('shop')] },
  rbac: rbacOf({ ...RULES, ...rules }, { [NODE]: observerRole, [OBSERVERS]: observerRole, 'User spy': observerRole }),
  gate: { metadata: { name: 'kubectl-chain' }, webhooks },
  chainNamespace: 'chain',
  ...more,
});
const rows = (facts: Facts) => whoCanChange(facts, 'shop').filter(({ way }) => way === 'forged-request');
const subjects = (...args: Parameters<typeof factsOf>) => rows(factsOf(...args)).map(({ subject }) => subject);
const rowOf = (facts: Facts, subject: string) => whoCanChange(facts, 'shop').find((row) => row.subject === subject);

describe('a single entry that fails closed', () => {
  test('lets anybody forge who reaches the port, until `install` has updated it', () => {
    const remedy = 'run kubectl chain install';
    expect(rows(factsOf([entry()]))).toMatchObject([
      { subject: 'Network *', remedy },
      { subject: 'User proxy-user', remedy },
    ]);
  });

  test('is closed to the network only by a NetworkPolicy that has been tried', () => {
    expect(subjects([entry()], { networkPolicies: [POLICY] })).toContain('Network *');
    expect(subjects([entry()], { networkPolicies: [tried(POLICY)] })).toEqual(['User proxy-user']);
  });

  test('shows its secret also beside a pair', () => {
    expect(subjects([...pair(), entry(PATH, 'beta')])).toContain('Network *');
  });
});

test('nobody can forge a request with mutual TLS', () => {
  expect(subjects([entry('/admit')])).toEqual([]);
});

describe('if no error shows the secret', () => {
  const READERS = ['User getter', 'User secret-reader', 'User watcher'];

  test.each([
    ['a pair', pair()],
    ['a pair with a record entry', [...pair(), entry(PATH.replace('admit', 'record'), 'record', 'Ignore')]],
    ['an entry that fails open', [entry(PATH, 'acme', 'Ignore')]],
  ])('%s lists its readers, but not the node', (_what, entries) => {
    const remedy = 'revoke the permission, then run kubectl chain install --new-secret';
    expect(rows(factsOf(entries))).toMatchObject(READERS.map((subject) => ({ subject, remedy })));
  });

  test("the webhook's Secret is not enough once the path has a key", () => {
    expect(subjects(pair(`${PATH}.${'k'.repeat(22)}`))).toEqual(['User getter', 'User watcher']);
  });

  test("a stranger with the observers' role is listed, and so are the nodes of several webhooks", () => {
    expect(subjects(pair(), {}, { 'User spy': RULES[NODE] })).toContain('User spy');
    expect(rowOf(factsOf([...pair(), ...pair(PATH, 'beta')]), NODE)?.remedy).toMatch(/mutual TLS/);
  });

  test("a restricted port keeps readers out, unless they can use the API server's proxy", () => {
    const both = { 'User both': [...RULES['User getter'], ...RULES['User proxy-user']] };
    const facts = factsOf(pair(), { networkPolicies: [tried(POLICY)] }, both);
    expect(rowOf(facts, 'User getter')?.how).toMatch(/port is restricted/);
    expect(rowOf(facts, 'User both')?.how).toMatch(/forge records/);
  });

  test('whoever can act as a reader or as the node is listed, but does not get around the votes', () => {
    const facts = factsOf(
      pair(),
      {},
      {
        'User minter': [rule('create', '', 'serviceaccounts/token', 'acme')],
        'User auditor': [
          rule('impersonate:user-info', 'authentication.k8s.io', 'users', 'getter'),
          rule('impersonate-on:user-info:get', ADMISSION, CONFIGURATIONS),
        ],
      },
    );
    expect(rowOf(facts, 'User minter')?.how).toBe('request a token of chain:acme, and forge records');
    expect(rowOf(facts, 'User auditor')?.how).toBe('impersonate getter, and forge records');
    expect(bypassLines(facts, ['shop']).map(plainText).join()).toMatch(/lets Group system:masters get around/);
  });

  test('being a reader does not hide a longer way around the votes', () => {
    const rules = {
      'User root': [rule('delete', ADMISSION, CONFIGURATIONS)],
      'User eve': [...RULES['User getter'], rule('impersonate', '', 'users', 'root')],
    };
    expect(rowOf(factsOf(pair(), {}, rules), 'User eve')).toMatchObject({
      way: 'impersonation',
      otherWays: ['forged-request'],
    });
  });
});
