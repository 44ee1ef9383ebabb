import { expect, test } from 'vitest';
import { isGovernedMutator, workloadNamespaces } from '../../../../src/change/workloads/governed-mutators.ts';
import { selectsLabels } from '../../../../src/change/workloads/label-selector.ts';
import {
  coversCreation,
  MUTATOR_GROUP,
  mutatorObject,
  mutatorsOf,
  selectsCreation,
} from '../../../../src/change/workloads/mutators.ts';
import { SINCE_VERSION } from '../../../../src/types/rules.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import { governing } from '../../governance/governed-namespace.ts';
import { context } from '../reviews.ts';
import { BY_LABEL, byNamespace, injector, INJECTORS, rulesFor } from './injectors.ts';

const read = (object: JsonObject, resource = INJECTORS.resource) => mutatorObject(resource, object, context.sha256);
const matching = (...matches: readonly JsonObject[]) => ({ name: 'm', objects: [], matches });
const rule = (more: JsonObject = {}): readonly JsonObject[] => [{ ...rulesFor('', 'pods')[0], ...more }];
const POD = { group: '', resource: 'pods', name: 'web' };

test.each<[string, boolean, JsonObject]>([
  ['no rule', true, {}],
  ['a rule for Pods', true, { resourceRules: rule() }],
  ['a rule for Pods and their subresources', true, { resourceRules: rule({ resources: ['pods/*'] }) }],
  ['a rule for this name', true, { resourceRules: rule({ resourceNames: ['web'] }) }],
  ['a rule for another name', false, { resourceRules: rule({ resourceNames: ['db'] }) }],
  ['a rule for updates', false, { resourceRules: rule({ operations: ['UPDATE'] }) }],
  ['a rule for another group', false, { resourceRules: rule({ apiGroups: ['apps'] }) }],
  ['a rule for another version', false, { resourceRules: rule({ apiVersions: ['v2'] }) }],
  ['a rule for another resource', false, { resourceRules: rule({ resources: ['secrets'] }) }],
  ['a rule for objects without a namespace', false, { resourceRules: rule({ scope: 'Cluster' }) }],
  ['an exclusion of Pods', false, { excludeResourceRules: rule() }],
  ['an exclusion of another name', true, { excludeResourceRules: rule({ resourceNames: ['db'] }) }],
])('a mutator with %s covers the creation of a Pod: %s', (_what, covers, match) => {
  expect(coversCreation(matching(match), POD)).toBe(covers);
});

test('a rule for one name may cover some Pod, and the exclusion of one name does not exclude all', () => {
  const named = rule({ resourceNames: ['db'] });
  const mutator = matching({ resourceRules: named, excludeResourceRules: named });
  expect(coversCreation(mutator, { group: '', resource: 'pods' })).toBe(true);
});

test.each<[string, boolean, JsonObject, JsonObject | undefined]>([
  ['the name of its namespace', true, byNamespace('In', 'shop'), undefined],
  ['the name of another namespace', false, byNamespace('In', 'dev'), undefined],
  ['a label of its namespace', true, BY_LABEL, { inject: 'yes' }],
  ['a label that its namespace lacks', false, BY_LABEL, {}],
  ['a label that its namespace may have', true, BY_LABEL, undefined],
  ['its own label', true, { objectSelector: { matchLabels: { app: 'web' } } }, {}],
  ['a label that it lacks', false, { objectSelector: { matchLabels: { app: 'db' } } }, {}],
  ['another resource', false, { resourceRules: rulesFor('', 'secrets') }, {}],
])('a mutator for %s selects a Pod: %s', (_what, selects, match, namespaceLabels) => {
  const creation = { ...POD, namespace: 'shop', labels: [{ app: 'web' }], namespaceLabels };
  expect(selectsCreation(matching(match), creation)).toBe(selects);
});

test.each([
  ['In', [true, false, false]],
  ['NotIn', [false, true, true]],
  ['Exists', [true, true, false]],
  ['DoesNotExist', [false, false, true]],
])('the operator %s selects a listed value, another value and a missing label: %j', (operator, selected) => {
  const selector = {
    matchExpressions: [{ key: 'app', operator, ...(operator.endsWith('In') && { values: ['web'] }) }],
  };
  expect([{ app: 'web' }, { app: 'db' }, {}].map((labels) => selectsLabels(selector, labels))).toEqual(selected);
});

test('a mutator is a webhook that has rules, or a policy with one of its bindings', () => {
  const policy = (name: string) => read({ metadata: { name }, spec: {} }, 'mutatingadmissionpolicies');
  const binding = read(
    { metadata: { name: 'binding' }, spec: { policyName: 'bound' } },
    'mutatingadmissionpolicybindings',
  );
  const objects = [read(injector()), read(injector({ rules: [] })), policy('bound'), policy('unbound'), binding];
  expect(mutatorsOf(objects).map((mutator) => mutator.objects.map(({ name }) => name))).toEqual([
    ['injector'],
    ['bound', 'binding'],
  ]);
});

test.each([
  [SINCE_VERSION.governedNamespaces - 1, []],
  [SINCE_VERSION.governedNamespaces, ['shop']],
])('under rules %i a new mutator needs approval in the namespaces %j', (appVersion, namespaces) => {
  expect(workloadNamespaces({ cluster: context.cluster, policies: [governing('shop')], appVersion })).toEqual(
    namespaces,
  );
});

test.each([
  [['CREATE', 'UPDATE'] as const, true],
  [['CREATE'] as const, false],
  [['UPDATE'] as const, false],
])('a policy for the operations %j governs a mutator: %s', (operations, isGoverned) => {
  const shop = governing('shop');
  const match = [{ resources: [{ group: MUTATOR_GROUP, resource: INJECTORS.resource }], operations }];
  const policies = [{ ...shop, spec: { ...shop.spec, match } }];
  expect(isGovernedMutator({ cluster: context.cluster, policies }, read(injector()))).toBe(isGoverned);
});
