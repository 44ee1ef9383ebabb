import { expect, test } from 'vitest';
import { attestRequest, mutableEntries, reachesAny, type AttestContext } from '../../../../src/change/index.ts';
import { isMutator, withResolvedSelectors } from '../../../../src/change/workloads/mutator-reach.ts';
import type { Selector } from '../../../../src/governance/policy.ts';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/app-version.ts';
import { requestOf } from '../../../../src/observer/watch/normalised-object.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import { governing } from '../../governance/governed-namespace.ts';
import { resources } from '../../governance/random-policies.ts';
import { context } from '../reviews.ts';
import { BY_LABEL, byNamespace, injector, INJECTORS, rulesFor } from './injectors.ts';

const shop = governing('shop');
const elsewhere = byNamespace('In', 'dev');

function isHarmless(before: JsonObject | null, after: JsonObject | null, appVersion = APP_VERSION_NEWEST): boolean {
  const operation = before === null ? 'CREATE' : after === null ? 'DELETE' : 'UPDATE';
  const rules: AttestContext = { ...context, appVersion, policies: [shop] };
  return (
    attestRequest(requestOf(INJECTORS, operation, after, before), rules).attestation.attributes.trait ===
    'harmless-mutator'
  );
}

test.each<[string, boolean, JsonObject]>([
  ['all Pods', false, {}],
  ['the governed namespace', false, byNamespace('In', 'dev', 'shop')],
  ['a label that the namespace may get', false, BY_LABEL],
  ['a label that a Pod may get', false, { objectSelector: BY_LABEL.namespaceSelector }],
  ['custom resources', false, { rules: rulesFor('db.example', 'dbs') }],
  ['Namespaces', false, { rules: rulesFor('', 'namespaces', 'Cluster') }],
  ['another namespace', true, elsewhere],
  ['all other namespaces', true, byNamespace('NotIn', 'shop')],
  ['Nodes', true, { rules: rulesFor('', 'nodes') }],
  ['custom resources without a namespace', true, { rules: rulesFor('db.example', '*', 'Cluster') }],
  ['nothing', true, { rules: [] }],
])('P1 creating or deleting a webhook for %s is harmless: %s', (_what, harmless, webhook) => {
  expect([isHarmless(null, injector(webhook)), isHarmless(injector(webhook), null)]).toEqual([harmless, harmless]);
});

test.each<[string, boolean, JsonObject]>([
  ['labels', true, injector({}, 20, { chart: '2' })],
  ['CA', true, injector({ clientConfig: { caBundle: 'AAAA' } })],
  ['address', false, injector({ clientConfig: { url: 'https://other.example' } })],
  ['failure policy', false, injector({ failurePolicy: 'Ignore' })],
  ['reach', false, injector(elsewhere)],
])('P1 changing the %s of a webhook for governed Pods is harmless: %s', (_what, harmless, other) => {
  expect([isHarmless(injector(), other), isHarmless(other, injector())]).toEqual([harmless, harmless]);
});

test('P9 under rules 8 no mutator is harmless', () => {
  expect(isHarmless(null, injector(elsewhere), 8)).toBe(false);
});

const cluster = (resource: string): Selector => ({ resources: resources(resource), scopes: ['Cluster'] });
const deployments = { namespaces: ['prod-*'], resources: resources('apps deployments') };

test.each<[string, boolean, Selector, readonly JsonObject[]]>([
  ['a name that fits the pattern', true, deployments, [byNamespace('In', 'prod-a')]],
  ['all names but one that fits', true, deployments, [byNamespace('NotIn', 'prod-a')]],
  ['the Pods of governed templates', true, deployments, [{ resourceRules: rulesFor('', 'pods') }]],
  ['an ungoverned kind', false, deployments, [{ resourceRules: rulesFor('db.example', 'dbs') }]],
  ['everything, bound elsewhere', false, deployments, [{}, elsewhere]],
  [
    'Nodes, where only Volumes are governed',
    false,
    cluster('persistentvolumes'),
    [{ resourceRules: rulesFor('', 'nodes') }],
  ],
  ['governed Nodes', true, cluster('nodes'), [{ resourceRules: rulesFor('', 'nodes') }]],
  ['Nodes in namespaces', false, cluster('nodes'), [{ resourceRules: rulesFor('', 'nodes', 'Namespaced') }]],
  [
    'ClusterRoles',
    false,
    { namespaces: ['shop'] },
    [{ resourceRules: rulesFor('rbac.authorization.k8s.io', 'clusterroles') }],
  ],
  [
    'a custom resource called nodes',
    true,
    { namespaces: ['shop'] },
    [{ resourceRules: rulesFor('db.example', 'nodes') }],
  ],
  ['a governed Namespace', true, { ...cluster('namespaces'), namespaces: ['shop'] }, [byNamespace('In', 'shop')]],
  ['Nodes, whatever the namespace', true, { resources: resources('nodes'), scopes: ['Cluster'] }, [elsewhere]],
])('a mutator for %s reaches a governed object: %s', (_what, reaches, entry, matches) => {
  expect(reachesAny([entry], matches)).toBe(reaches);
});

test('only policies that are enforced in this cluster count, without their entries for mutators', () => {
  const { spec } = governing('bank');
  const others = [{ spec: { ...spec, mode: 'warn' as const } }, { spec: { ...spec, clusters: ['test'] } }];
  expect(mutableEntries('prod', [shop, ...others])).toEqual([{ namespaces: ['shop'] }]);
});

test('a validating webhook is no mutator', () => {
  const validating = { ...INJECTORS, resource: 'validatingwebhookconfigurations' };
  expect([INJECTORS, validating].map(isMutator)).toEqual([true, false]);
});

test('the selector of a webhook or a policy is resolved to the namespaces that it selects now', () => {
  const namespaces = new Map<string, JsonObject>([
    ['shop', { inject: 'yes' }],
    ['dev', {}],
  ]);
  const named = byNamespace('In', 'shop');
  expect(withResolvedSelectors(injector(BY_LABEL), namespaces)).toEqual(injector(named));
  expect(withResolvedSelectors({ spec: { matchConstraints: BY_LABEL } }, namespaces)).toEqual({
    spec: { matchConstraints: { matchPolicy: 'Equivalent', objectSelector: {}, ...named } },
  });
});
