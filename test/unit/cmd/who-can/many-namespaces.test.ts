import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { Rbac, userOf } from '../../../../src/review/cluster/rbac.ts';
import { holeLines } from '../../../../src/review/coverage/hole-lines.ts';
import { holesIn } from '../../../../src/review/coverage/holes.ts';
import { ANY, enforcer, EVERYBODY, requestOf, type Rules } from '../../../../src/review/coverage/requests.ts';
import { Abilities, permissionFor, POD_CONTROL } from '../../../../src/review/who-can/abilities.ts';
import type { Facts } from '../../../../src/review/who-can/facts.ts';
import { whoCanChange } from '../../../../src/review/who-can/search.ts';
import { summaryLines } from '../../../../src/review/who-can/summary.ts';
import { governing } from '../../governance/governed-namespace.ts';
import { anyRbac, anyRules, NAMESPACES } from './companies.ts';
import { FACTS, rbacOf, rule } from './facts.ts';

const factsOf = (rules: Rules, rbac: Rbac, namespaces: readonly string[]): Facts => ({
  ...FACTS,
  rules: { ...rules },
  rbac,
  namespaces: new Map(namespaces.map((name) => [name, undefined])),
});

test('a namespace has the same holes and ways, whichever others were asked about before', async () => {
  await fc.assert(
    fc.property(anyRules, anyRbac, fc.constantFrom(...NAMESPACES), (rules, lists, asked) => {
      const answer = (facts: Facts, name: string) => [holesIn(facts.rules, name), whoCanChange(facts, name)];
      const used = factsOf(rules, new Rbac(lists), NAMESPACES);
      for (const other of NAMESPACES) if (other !== asked) answer(used, other);
      expect(answer(used, asked)).toEqual(answer(factsOf(rules, new Rbac(lists), NAMESPACES), asked));
    }),
    { numRuns: 15 },
  );
});

test('a subject needs votes exactly if the matcher says so about that very subject', async () => {
  const subjects = ['User ann', 'User bob', 'User eve', 'Group ops', 'ServiceAccount team-1:robot'];
  const rbac = rbacOf(Object.fromEntries(subjects.map((subject) => [subject, [rule('*', '*', '*')]])));
  await fc.assert(
    fc.property(anyRules, fc.constantFrom(...NAMESPACES), (rules, namespace) => {
      const free = POD_CONTROL.flatMap((probe) =>
        rbac.holders([permissionFor(probe)], namespace).filter((subject) => {
          const sender = { user: userOf(subject) ?? ANY, groups: [EVERYBODY, subject.replace('Group ', '')] };
          const requests = [probe, { ...probe, ...sender, credential: 'token' } as const];
          return requests.some((one) => enforcer(rules, requestOf(rules, namespace, one)) === undefined);
        }),
      );
      expect(new Abilities({ rbac, rules }).who(POD_CONTROL, namespace)).toEqual([...new Set(free)]);
    }),
  );
});

test('each of two administrators is listed as a stand-in of the other', () => {
  const everything = [rule('delete', '', 'nodes'), rule('impersonate', '', 'users', 'ann', 'bob')];
  const rbac = rbacOf({ 'User ann': everything, 'User bob': everything });
  const rows = whoCanChange({ ...FACTS, rbac }, 'shop').filter(({ subject }) => /ann|bob/.test(subject));
  expect(rows.map(({ otherWays }) => otherWays)).toEqual([['impersonation'], ['impersonation']]);
});

test('a privileged Pod counts in another namespace than the one that is asked about', () => {
  const facts = factsOf(FACTS.rules, rbacOf({ 'User ann': [rule('create', 'batch', 'cronjobs')] }), ['a', 'b', 'c']);
  const rules = { ...facts.rules, policies: [governing('c')] };
  const ann = whoCanChange({ ...facts, rules }, 'c').find(({ subject }) => subject === 'User ann');
  expect(ann?.how).toBe('run a privileged Pod in a');
  const waysIn = (names: readonly string[]) =>
    whoCanChange(factsOf(FACTS.rules, facts.rbac, names), 'a').find(({ subject }) => subject === 'User ann')?.otherWays;
  expect([waysIn(['a']), waysIn(['a', 'b'])]).toEqual([['token'], ['privileged-pod', 'token']]);
});

/** How often the summary and the holes of all namespaces read a policy, and a rule of RBAC. */
function reads(namespaces: number, administrators: number): { policies: number; rbac: number } {
  const counts = { policies: 0, rbac: 0 };
  const names = Array.from({ length: namespaces }, (_, i) => `team-${i}`);
  const policies = names
    .map((name) => governing(name))
    .map(({ name, spec }) => ({
      name,
      get spec() {
        counts.policies += 1;
        return spec;
      },
    }));
  const everything = {
    ...rule('*', '*', '*'),
    get verbs() {
      counts.rbac += 1;
      return ['*'];
    },
  };
  const subjects = Array.from({ length: administrators }, (_, i) => ({ kind: 'User', name: `dev${i}` }));
  const metadata = { name: 'administrators' };
  const rbac = new Rbac({
    clusterroles: [{ metadata, rules: [everything] }],
    clusterrolebindings: [{ metadata, roleRef: { kind: 'ClusterRole', ...metadata }, subjects }],
  });
  const facts = factsOf({ ...FACTS.rules, policies }, rbac, [...names, 'free']);
  summaryLines(facts, names);
  holeLines(facts.rules, names);
  return counts;
}

test('with ten times the namespaces and ten times the administrators, the work does not multiply', () => {
  const [few, many] = [reads(5, 10), reads(50, 100)];
  expect(many.policies).toBeLessThan(4 * few.policies);
  expect(many.rbac).toBeLessThan(10 * few.rbac);
});
