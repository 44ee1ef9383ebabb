import { expect, test } from 'vitest';
import { namespacePolicy } from '../../../src/review/configuration/policies/namespace-policy.ts';
import { verifyBody } from '../../../src/change/index.ts';
import { EVICTION } from '../../../src/governance/free-writes.ts';
import { policyMatches } from '../../../src/governance/match.ts';
import { parsePolicySpec } from '../../../src/governance/policy-parse.ts';
import type { Policy, PolicySpec } from '../../../src/governance/policy.ts';
import { isClosed, requiredScope } from '../../../src/governance/zone.ts';
import { APP_VERSION_NEWEST } from '../../../src/ledger/app-version.ts';
import { governedBy } from '../../../src/observer/governed-resources.ts';
import { attestReview, bytesOf, context, review, secret, secretUpdate, sha256 } from '../change/reviews.ts';
import { change } from './policy-fixtures.ts';
import { matching, resources, zonedCluster } from './random-policies.ts';
import { storedPolicy } from './stored-policy.ts';

const shop = parsePolicySpec(namespacePolicy('shop', { approvals: 2 }).spec, APP_VERSION_NEWEST);
/** It frees the eviction of every Pod that is replaced, and later ones only a drain. */
const shopOfRules8 = parsePolicySpec(storedPolicy('shop', { approvals: 2 }, 8).spec, APP_VERSION_NEWEST);
const eviction = { ...change, ...EVICTION, namespace: 'shop' };
const attested = (request: object, appVersion = APP_VERSION_NEWEST) =>
  attestReview(bytesOf(request), { ...context, cluster: change.cluster, appVersion });
const retyped = (from: string, to: string) => secretUpdate({ ...secret({}), type: from }, { ...secret({}), type: to });

test('P9 earlier rules know neither the fields nor the attributes', () => {
  for (const entry of [{ secretTypes: ['a'] }, { scopes: ['Cluster'] }] as const)
    expect(() => parsePolicySpec(matching(entry), 7)).toThrow(Object.keys(entry).join());
  expect(() => parsePolicySpec({ ...matching({}), exclude: [{ traits: ['replaced-pod'] }] }, 7)).toThrow('traits');
  expect(attested(retyped('a', 'a'), 7).attestation.attributes).not.toHaveProperty('secretType');
});

test('P1 a Secret without one attested type is matched by every type, and excluded by none', () => {
  const ofA = { secretTypes: ['a'] };
  const matches = (request: object) =>
    [matching(ofA), { ...matching({}), exclude: [ofA] }].map((spec) =>
      policyMatches(spec, attested(request).attestation.attributes),
    );
  expect(matches(retyped('a', 'a'))).toEqual([true, false]);
  expect(matches(retyped('b', 'b'))).toEqual([false, true]);
  expect(matches(retyped('a', 'b'))).toEqual([true, true]);
  expect(matches(retyped('b'.repeat(254), 'b'.repeat(254)))).toEqual([true, true]);
  expect(policyMatches(matching(ofA), change)).toBe(false);
});

test.each([{ secretType: 'b' }, { trait: 'replaced-pod' }] as const)(
  'P4 a body refutes the false attribute %j',
  (lie) => {
    const { attestation, body } = attested(retyped('a', 'a'));
    verifyBody(body, attestation, sha256);
    expect(() =>
      verifyBody(body, { ...attestation, attributes: { ...attestation.attributes, ...lie } }, sha256),
    ).toThrow('traits');
  },
);

test.each([
  ['v1beta1.external.metrics.k8s.io', false],
  ['v1.apps', true],
])('a policy for a namespace reaches the APIService %s: %s', (name, isReached) => {
  const target = { group: 'apiregistration.k8s.io', resource: 'apiservices', kind: 'APIService', namespace: '', name };
  const { attributes } = attested(review('DELETE', target, { oldObject: { metadata: { name } } })).attestation;
  expect([shop, matching({})].map((spec) => policyMatches(spec, attributes))).toEqual([isReached, true]);
});

test('P1 an eviction is free only if both the policy and the webhooks name the trait', () => {
  const replaced = { ...eviction, trait: 'replaced-pod' } as const;
  const drain = { ...eviction, trait: 'drain' } as const;
  expect([eviction, replaced, drain].map((one) => policyMatches(shop, one))).toEqual([true, true, false]);
  expect([eviction, replaced].map((one) => policyMatches(shopOfRules8, one))).toEqual([true, false]);
  expect(policyMatches({ ...shop, exclude: [{ resources: resources('pods/eviction') }] }, replaced)).toBe(true);
});

test('P1 evictions leave the closed zone only if every policy frees them for anybody', () => {
  const zoneOf = (...specs: readonly PolicySpec[]) =>
    requiredScope(
      zonedCluster,
      specs.map((spec) => ({ spec })),
    ).zone;
  expect(isClosed(zoneOf(shopOfRules8), eviction)).toBe(false);
  expect(isClosed(zoneOf(shopOfRules8), { ...eviction, subresource: '' })).toBe(true);
  expect(isClosed(zoneOf(shopOfRules8, matching({ operations: ['DELETE'] })), eviction)).toBe(true);
  for (const limit of [{ users: ['a'] }, { names: ['a*'] }, { namespaces: ['dev'] }])
    expect(isClosed(zoneOf({ ...shop, exclude: [{ traits: ['replaced-pod'], ...limit }] }), eviction)).toBe(true);
});

test.each([
  ['', 'secrets', true, ['shop']],
  ['', 'namespaces', false, ['shop']],
  ['apiextensions.k8s.io', 'customresourcedefinitions', false, ['shop']],
  ['', 'nodes', false, []],
  ['', 'events', true, []],
  ['admissionregistration.k8s.io', 'mutatingadmissionpolicies', false, ['*']],
])('for a governed namespace, observers hold %s/%s only where they must', (group, resource, namespaced, expected) => {
  const governedIn = governedBy(() => ({
    policies: [{ spec: shop } as Policy],
    cluster: change.cluster,
    hasOpenZone: true,
  }))();
  expect(governedIn({ group, resource, namespaced, version: 'v1', kind: '' })).toEqual(expected);
});
