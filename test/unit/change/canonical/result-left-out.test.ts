import { expect, test } from 'vitest';
import { lastApplierOf } from '../../../../cmd/kubectl-chain/core/prediction/applied-by.ts';
import { attestReview, bytesOf, clone, context, review, type Plain } from '../reviews.ts';

const target = { group: 'example.com', resource: 'shops', kind: 'Shop', name: 'shop' };
const shop: Plain = {
  apiVersion: 'example.com/v1',
  kind: 'Shop',
  metadata: { name: 'shop', namespace: 'prod', uid: 'u', resourceVersion: '3' },
  spec: { replicas: 3, size: 'L' },
  status: { phase: 'Ready' },
};
const update = (old: Plain, change: (object: Plain) => void, of = target) => {
  const object = clone(old);
  change(object);
  return attestReview(bytesOf(review('UPDATE', of, { object, oldObject: old })), context).attestation;
};
const small = clone(shop);
small['spec'].size = 'S';
test('without spec.replicas it is another object', () => {
  const approved = update(small, (object) => (object['spec'].size = 'L'));
  const removed = update(shop, (object) => delete object['spec'].replicas);
  expect(removed.digest.result).not.toBe(approved.digest.result);
});
test('without its status it is another object', () => {
  const approved = update(small, (object) => (object['spec'].size = 'L'));
  const removed = update(shop, (object) => delete object['status']);
  expect(removed.digest.result).not.toBe(approved.digest.result);
});
test('without the authority of its server it is another object', () => {
  const of = { group: 'apiregistration.k8s.io', resource: 'apiservices', kind: 'APIService', name: 'v1.shop' };
  const service: Plain = {
    apiVersion: 'apiregistration.k8s.io/v1',
    kind: 'APIService',
    metadata: { name: 'v1.shop', uid: 'u', resourceVersion: '3' },
    spec: { group: 'shop', version: 'v1', caBundle: 'QQ==' },
  };
  const noted = update(service, (object) => (object['metadata'].labels = { app: 'shop' }), of);
  const removed = update(service, (object) => delete object['spec'].caBundle, of);
  expect([noted.digest.result === undefined, removed.digest.result === undefined]).toEqual([false, true]);
});
test('who applied a status did not apply the object', () => {
  const old = {
    metadata: {
      managedFields: [
        { manager: 'kubectl-client-side-apply', operation: 'Update' },
        { manager: 'shop-operator', operation: 'Apply', subresource: 'status' },
      ],
    },
  };
  expect(lastApplierOf([{ old } as never]).fieldManager).toBeUndefined();
});
