import { expect, test } from 'vitest';
import { policyWeakenings } from '../../../../src/review/configuration/policies/policy-weakenings.ts';
import { policyMatches } from '../../../../src/governance/match.ts';
import type { PolicySpec } from '../../../../src/governance/policy.ts';
import { parsePolicySpec } from '../../../../src/governance/policy-parse.ts';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/index.ts';
import { attributesOf } from '../../state-machine/test-chain.ts';

const entry = { resources: [{ group: 'apps', resource: 'deployments/*' }], namespaces: ['prod-*'] };
const require = { approvals: 2, requiredOrgs: ['beta'], veto: ['gamma'], excludeAuthor: 'org' };
const base = { clusters: ['prod*'], match: [entry], exclude: [{ names: ['tmp-*'] }], require, binding: 'diff' };
const specOf = (more: object): PolicySpec => parsePolicySpec({ ...base, ...more }, APP_VERSION_NEWEST);

test.each([
  [{ require: { ...require, approvals: 1 } }, '2 approvals -> 1'],
  [{ require: { ...require, excludeAuthor: 'none' } }, 'the author may vote'],
  [{ require: { ...require, excludeAuthor: 'person' } }, "the author's colleagues may vote"],
  [{ require: { ...require, requiredOrgs: [] } }, 'the approval of beta is no longer required'],
  [{ require: { ...require, veto: [] } }, 'gamma loses its veto'],
  [{ mode: 'warn' }, 'the policy only warns'],
  [{ binding: 'result' }, 'weaker approval scope (binding): diff -> result'],
  [{ when: 'object.spec.replicas > 1' }, 'new condition'],
  [{ deadlines: { voting: '1500m' } }, 'longer deadline for voting: 24h -> 1500m'],
  [{ deadlines: { execution: '2h' } }, 'longer deadline for execution: 1h -> 2h'],
  [{ deadlines: { rollback: '2h' } }, 'longer deadline for rollback: 1h -> 2h'],
  [{ clusters: ['prod'] }, 'fewer clusters: [prod*] -> [prod]'],
  [{ match: [{ ...entry, namespaces: ['prod-web'] }] }, 'narrower match: namespaces [prod-*] -> [prod-web]'],
  [{ match: [{ ...entry, users: ['ann'] }] }, 'narrower match: users any -> [ann]'],
  [{ match: [{ ...entry, resources: [{ group: '*', resource: '*' }] }] }, 'narrower match: resources'],
  [{ exclude: [{ names: ['tmp*'] }] }, 'new exclusion, which needs no votes: names [tmp*]'],
])('%j weakens a policy, and the way back does not', (more, said) => {
  expect(policyWeakenings(specOf({}), specOf(more))).toEqual([expect.stringContaining(said)]);
  if (!said.endsWith('resources')) expect(policyWeakenings(specOf(more), specOf({}))).toEqual([]);
});

test('P1: whenever a change escapes the next version of a policy, the review names a weakening', () => {
  const resources = ['deployments', 'deployments/*', 'deployments/scale', '*', '*/scale', '*/*'];
  const entries = [
    ...resources.map((resource) => ({ resources: [{ group: 'apps', resource }] })),
    ...['*', 'prod-*', 'p*-web', '*-web', 'prod-web'].map((namespace) => ({ namespaces: [namespace] })),
    ...['/**', '/spec/**', '/spec/*', '/spec/replicas', '/spec'].map((path) => ({ paths: [path] })),
    ...[{ operations: ['UPDATE'] }, { users: ['c*'] }, { groups: ['system:*'] }, { names: ['web'] }],
  ];
  const specs = entries.flatMap((one) => [
    specOf({ match: [one], exclude: [] }),
    specOf({ match: [{ names: ['*'] }], exclude: [one] }),
  ]);
  const changes = ['', 'scale', 'status'].flatMap((subresource) =>
    ['prod-web', 'prod-db', 'pre-web', 'dev'].flatMap((namespace) =>
      ['/spec', '/spec/replicas', '/spec/a/b', '/data'].flatMap((path) => [
        attributesOf({ subresource, namespace, paths: [path] }),
        attributesOf({ subresource, namespace, operation: 'CREATE', user: 'ann', groups: [], name: 'api' }),
      ]),
    ),
  );
  const matched = specs.map((spec) => changes.map((change) => policyMatches(spec, change)));
  for (const [i, old] of specs.entries())
    for (const [j, next] of specs.entries()) {
      const escapes = matched[i]!.some((wasMatched, k) => wasMatched && !matched[j]![k]);
      if (escapes) expect(policyWeakenings(old, next), JSON.stringify([old, next])).not.toEqual([]);
    }
});
