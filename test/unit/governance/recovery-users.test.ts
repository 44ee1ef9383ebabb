import { expect, test } from 'vitest';
import { withoutZone, zoneEntries } from '../../../src/change/index.ts';
import { coversScope } from '../../../src/governance/scope-order.ts';
import { isClosed } from '../../../src/governance/zone.ts';
import type { Operation } from '../../../src/types/change.ts';
import { zoneFor } from './random-policies.ts';

const zone = zoneFor({ namespaces: ['shop', 'kube-system'] }, {});
const withUsers = (...recoveryUsers: string[]) => ({ ...zone, recoveryUsers });

function request(operation: Operation, path: string, namespace = 'shop') {
  const [group = '', resource = '', subresource = ''] = path.split('/');
  return { operation, group, resource, subresource, namespace, name: 'web' };
}

test.each<[Operation, string, boolean, string?]>([
  ['UPDATE', 'apps/deployments', true],
  ['UPDATE', 'apps/deployments/scale', true],
  ['CREATE', '/configmaps', true],
  ['DELETE', '/pods', true],
  ['CONNECT', '/pods/exec', false],
  ['CREATE', '/pods/eviction', false],
  ['UPDATE', '/pods/ephemeralcontainers', false],
  ['CREATE', '/bindings', false],
  ['CREATE', '/serviceaccounts', false],
  ['CREATE', '/serviceaccounts/token', false],
  ['CREATE', 'rbac.authorization.k8s.io/rolebindings', false],
  ['CREATE', 'certificates.k8s.io/certificatesigningrequests', false, ''],
  ['CREATE', '/namespaces', false, ''],
  ['UPDATE', 'apps/deployments', false, 'kube-system'],
])('P6: %s of %s is open to a user in the recovery set: %s', (operation, path, isOpen, namespace) => {
  const write = request(operation, path, namespace);
  expect(isClosed(withUsers('bob'), { ...write, user: 'bob' })).toBe(!isOpen);
  expect(isClosed(withUsers('bob'), { ...write, user: 'bobby' })).toBe(true);
  expect(isClosed(withUsers('bob'), write)).toBe(true);
});

const guarded = { ...withUsers('bob'), guardsSecrets: true } as const;

test.each([
  [{ secretType: 'Opaque' }, false],
  [{ secretType: 'kubernetes.io/service-account-token' }, true],
  [{ secretType: 'helm.sh/release.v1' }, true],
  [{ name: 'sh.helm.release.v1.web.v2' }, true],
])('a Secret with %j is closed to a user who may repair: %s', (secret, closed) => {
  expect(isClosed(guarded, { ...request('CREATE', '/secrets'), ...secret, user: 'bob' })).toBe(closed);
});

test('a gate of an earlier release is still read, and does not cover one that guards Secrets', () => {
  for (const one of [guarded, withUsers('bob')])
    expect(withoutZone(zoneEntries({ name: 'a.gate' }, one)[0]).zone).toEqual(one);
  expect(coversScope({ zone: withUsers('bob') }, { zone: guarded })).toBe(false);
  expect(coversScope({ zone: guarded }, { zone: withUsers('bob') })).toBe(true);
  expect(coversScope({ zone }, { zone: guarded })).toBe(true);
});

test('P4: a gate with a user whom no vote named does not cover the voted one', () => {
  expect(coversScope({ zone: withUsers('bob', 'eve') }, { zone: withUsers('bob') })).toBe(false);
  expect(coversScope({ zone: withUsers('bob') }, { zone })).toBe(false);
  expect(coversScope({ zone }, { zone: withUsers('bob') })).toBe(true);
});

test.each(['bob@acme.example', "https://id.example#o'neil", 'a"] || true || ["\\', "r'(?s)^(?:x)$'", 'zoë\u2028'])(
  'the user %j is read back from the installed entry',
  (user) => {
    const [closed] = zoneEntries({ name: 'a.gate' }, withUsers('alice', user));
    expect(withoutZone(closed).zone).toEqual(withUsers('alice', user));
  },
);
