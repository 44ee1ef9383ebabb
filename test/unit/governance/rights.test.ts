import { expect, test } from 'vitest';
import { verifyBody } from '../../../src/change/index.ts';
import { groupedSpec } from '../../../src/governance/exemptions.ts';
import { policyMatches } from '../../../src/governance/match.ts';
import { parseExemptions, parsePolicySpec } from '../../../src/governance/policy-parse.ts';
import type { Selector } from '../../../src/governance/policy.ts';
import { HELM_RELEASE, RBAC_GROUP, RIGHTS, TOKEN_SECRET, type Right } from '../../../src/governance/rights.ts';
import { APP_VERSION_NEWEST } from '../../../src/ledger/app-version.ts';
import type { ChangeAttributes } from '../../../src/types/change.ts';
import { attestReview, bytesOf, context, review } from '../change/reviews.ts';
import { shopExcluding } from './governed-namespace.ts';
import { change, fullSpec } from './policy-fixtures.ts';
import { resources } from './random-policies.ts';

const users = [change.user];
const isExempt = (entry: Selector, write: Partial<ChangeAttributes>): boolean =>
  !policyMatches(shopExcluding([{ users, ...entry }]), { ...change, namespace: 'shop', ...write });

const pod = { group: '', resource: 'pods' };
const secret = { group: '', resource: 'secrets' };
const crd = {
  group: 'apiextensions.k8s.io',
  resource: 'customresourcedefinitions',
  namespace: '',
  name: 'dbs.db.example',
};
const caBundle = '/spec/conversion/webhook/clientConfig/caBundle';

test.each<[string, readonly Right[], Partial<ChangeAttributes>]>([
  ['a Deployment', ['objects'], {}],
  ['a plain Secret', ['objects'], { ...secret, secretType: 'Opaque' }],
  ['the CA of a CRD', ['objects'], { ...crd, paths: [caBundle] }],
  ['a command in a Pod', ['connections'], { ...pod, operation: 'CONNECT', subresource: 'exec' }],
  ['an ephemeral container', ['connections'], { ...pod, subresource: 'ephemeralcontainers' }],
  ['a token', ['tokens'], { operation: 'CREATE', group: '', resource: 'serviceaccounts', subresource: 'token' }],
  ['a token Secret', ['tokens'], { ...secret, secretType: TOKEN_SECRET }],
  ['a RoleBinding', ['roles'], { group: RBAC_GROUP, resource: 'rolebindings' }],
  ['more than the CA of a CRD', ['definitions'], { ...crd, paths: [caBundle, '/spec/versions'] }],
  ['the deletion of a CRD', ['definitions'], { ...crd, operation: 'DELETE', paths: [] }],
  ['a Secret of unknown type', [], secret],
  ["a Secret of Helm's type", [], { ...secret, secretType: HELM_RELEASE }],
  ["a Secret with Helm's name", [], { ...secret, secretType: 'Opaque', name: 'sh.helm.release.v1.web.v1' }],
  ['another user', [], { user: 'ann' }],
])('P1 %s is exempted by the rights %j', (_what, rights, write) => {
  expect(RIGHTS.filter((right) => isExempt({ rights: [right] }, write))).toEqual(rights);
});

const owner = (uid: string) => ({ apiVersion: 'v1', kind: 'ConfigMap', name: 'parent', uid });
const patching: Selector = { operations: ['UPDATE'], rights: ['objects'] };

function ownerChange(before: readonly object[], after: readonly object[], appVersion = APP_VERSION_NEWEST) {
  const [oldObject, object] = [before, after].map((ownerReferences) => ({
    apiVersion: 'v1',
    kind: 'Secret',
    type: 'Opaque',
    metadata: { name: 'db', namespace: 'shop', uid: 'u', resourceVersion: '1', ownerReferences },
  }));
  const target = { resource: 'secrets', kind: 'Secret', namespace: 'shop', name: 'db' };
  const sent = review('UPDATE', target, { oldObject, object, userInfo: { username: change.user, groups: [] } });
  const { attestation, body } = attestReview(bytesOf(sent), { ...context, cluster: change.cluster, appVersion });
  verifyBody(body, attestation, context.sha256);
  return attestation.attributes;
}

test.each([
  ['adds an owner', [], [owner('false')]],
  ['leaves only a false owner', [owner('true'), owner('false')], [owner('false')]],
])('P1 an update that %s needs an exemption for DELETE too', (_what, before, after) => {
  const attributes = ownerChange(before, after);
  expect(isExempt(patching, attributes)).toBe(false);
  expect(isExempt({ ...patching, operations: ['UPDATE', 'DELETE'] }, attributes)).toBe(true);
});

test('an entry with rights may remove the last owner', () => {
  expect(isExempt(patching, ownerChange([owner('true')], []))).toBe(true);
});

test('P9 under rules 9, an entry with rights lets an update adopt an object', () => {
  const adoption = ownerChange([], [owner('false')], 9);
  expect([isExempt(patching, adoption), isExempt({ operations: ['UPDATE'] }, adoption)]).toEqual([true, false]);
});

test.each<[Selector, Partial<ChangeAttributes>, boolean]>([
  [{ credentials: ['token'] }, { credential: 'token' }, true],
  [{ credentials: ['token'] }, {}, false],
  [{ credentials: ['token'] }, { credential: 'token', user: 'ann' }, false],
  [{}, { credential: 'token' }, true],
  [{}, {}, true],
])('P1 the entry %j exempts %j: %s', (entry, write, exempt) => {
  expect(isExempt(entry, write)).toBe(exempt);
});

test.each<Selector>([
  { rights: ['objects'] },
  { credentials: ['token'] },
  { traits: ['status-report'] },
  { traits: ['harmless-mutator'] },
])('P9 %j needs rules 9, and stands only in exclude', (fields) => {
  const [added, field] = [[{ users, ...fields }], Object.keys(fields).join()];
  expect(parseExemptions({ added, removed: [] }, 9).added).toEqual(added);
  expect(() => parseExemptions({ added, removed: [] }, 8)).toThrow(field);
  expect(() => shopExcluding(added, 8)).toThrow(field);
  expect(() => parsePolicySpec({ ...fullSpec, match: added }, APP_VERSION_NEWEST)).toThrow(field);
});

test.each<[object, string]>([
  [{ rights: ['objects'] }, 'users'],
  [{ credentials: ['token'], groups: ['dev'] }, 'users'],
  [{ users, rights: [] }, 'rights'],
  [{ users, rights: ['all'] }, 'rights'],
  [{ users, credentials: ['password'] }, 'credentials'],
  [{ users, resources: [{ group: '', resource: ['pods'] }] }, 'resources'],
  [{ users, rights: ['objects'], resources: [{ group: '', resource: [] }] }, 'resources'],
  [{ users, rights: ['objects'], resources: [null] }, 'resources'],
])('the entry %j is refused for its %s', (entry, field) => {
  expect(() => parsePolicySpec({ ...fullSpec, exclude: [entry] }, APP_VERSION_NEWEST)).toThrow(field);
});

test('the short form of a policy is read as the same policy', () => {
  const entry = { users, resources: resources('pods', 'services', 'apps deployments', 'secrets') };
  const spec = shopExcluding([entry, { ...entry, rights: ['objects'] }]);
  expect(JSON.stringify(groupedSpec(spec))).toContain('["pods","services"]');
  expect(parsePolicySpec(groupedSpec(spec), APP_VERSION_NEWEST)).toEqual(spec);
});
