import { expect, test } from 'vitest';
import { changeTitle, titledChange } from '../../../src/codec/change-title.ts';

const WEB = {
  operation: 'UPDATE',
  group: 'apps',
  resource: 'deployments',
  subresource: '',
  namespace: 'shop',
  name: 'web',
};

test.each([
  {},
  { subresource: 'scale' },
  { group: '', resource: 'nodes', namespace: '' },
  { group: 'rbac.authorization.k8s.io', resource: 'roles', name: 'read all (+2)' },
  { operation: 'CREATE', name: '' },
])('a stored title decodes to its change: %j', (fields) => {
  const change = { ...WEB, ...fields };
  expect(titledChange(changeTitle(change))).toEqual(change);
});

test('any other title of a proposer names no change', () => {
  expect(titledChange('FIX the shop')).toBeUndefined();
});

test('a made-up subresource cannot move a change to another namespace', () => {
  expect(titledChange(changeTitle({ ...WEB, subresource: 'x other/y' }))).toBeUndefined();
});
