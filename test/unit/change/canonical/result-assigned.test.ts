import { describe, expect, test } from 'vitest';
import type { Commitments } from '../../../../src/types/change.ts';
import { attestReview, bytesOf, clone, context, podCreate, review, serviceCreate, type Plain } from '../reviews.ts';

const resultOf = (sent: Plain): Commitments['result'] =>
  attestReview(bytesOf(sent), context).attestation.commitment.result;

/** The stored object, sent again with a change. `since`: what controllers wrote after its creation. */
function updateOf(created: Plain, change: (object: Plain) => void, since: (object: Plain) => void): Plain {
  const { resource, kind, name, namespace = '', object } = created['request'];
  const stored = clone(object);
  Object.assign(stored.metadata, { resourceVersion: '12', generation: 2 });
  since(stored);
  const changed = clone(stored);
  change(changed);
  return review('UPDATE', { ...resource, kind: kind.kind, name, namespace }, { object: changed, oldObject: stored });
}
const asItIs = (): void => undefined;

const volume: Plain = {
  kind: 'PersistentVolume',
  apiVersion: 'v1',
  metadata: { name: 'orders', uid: 'pv', labels: { tier: 'db' }, finalizers: ['kubernetes.io/pv-protection'] },
  spec: {
    capacity: { storage: '1Gi' },
    accessModes: ['ReadWriteOnce'],
    nfs: { server: 'nfs.example', path: '/orders' },
    claimRef: { kind: 'PersistentVolumeClaim', namespace: 'prod', name: 'orders', uid: 'pvc' },
    persistentVolumeReclaimPolicy: 'Retain',
  },
};
const volumeCreate = review('CREATE', { resource: 'persistentvolumes', kind: 'PersistentVolume', name: 'orders', namespace: '' }, { object: volume }); // prettier-ignore

const claimCreate = review(
  'CREATE',
  { resource: 'persistentvolumeclaims', kind: 'PersistentVolumeClaim', name: 'orders' },
  {
    object: {
      kind: 'PersistentVolumeClaim',
      apiVersion: 'v1',
      metadata: { name: 'orders', namespace: 'prod', uid: 'pvc', finalizers: ['kubernetes.io/pvc-protection'] },
      spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } }, storageClassName: 'gp2' },
      status: { phase: 'Pending' },
    },
  },
);

describe('another object has another result', () => {
  test('a volume that is taken away from its claim, so that anybody may claim it', () => {
    const relabelled = updateOf(volumeCreate, (pv) => (pv['metadata'].labels.tier = 'data'), asItIs);
    const released = updateOf(
      volumeCreate,
      (pv) => delete pv['spec'].claimRef,
      (pv) => (pv['metadata'].labels.tier = 'data'),
    );
    expect(resultOf(relabelled)).toMatch(/^[0-9a-f]{64}$/);
    expect(resultOf(released)).not.toBe(resultOf(relabelled));
  });
});

describe('the same object has the same result', () => {
  test('a Pod that is updated, with the name of its token volume', () => {
    const pod = podCreate('xbcdx');
    expect(resultOf(updateOf(pod, asItIs, asItIs))).toBe(resultOf(pod));
  });

  test('a Service with the finalizer of its load balancer', () => {
    const service = serviceCreate('10.0.0.7', 30_001);
    service['request'].object.spec.type = 'LoadBalancer';
    const since = (object: Plain): void => {
      object['metadata'].finalizers = ['service.kubernetes.io/load-balancer-cleanup'];
    };
    expect(resultOf(updateOf(service, asItIs, since))).toBe(resultOf(service));
  });

  test('a claim that is bound to a migrated volume', () => {
    const since = (object: Plain): void => {
      object['spec'].volumeName = 'pvc-1';
      object['metadata'].annotations = {
        'pv.kubernetes.io/bind-completed': 'yes',
        'pv.kubernetes.io/migrated-to': 'ebs.csi.aws.com',
      };
    };
    expect(resultOf(updateOf(claimCreate, asItIs, since))).toBe(resultOf(claimCreate));
  });

  test('but not a Service that is taken from its load balancer', () => {
    const held = (object: Plain): void => {
      object['metadata'].finalizers = ['service.kubernetes.io/load-balancer-cleanup'];
    };
    const release = (object: Plain): void => {
      delete object['metadata'].finalizers;
    };
    expect(resultOf(updateOf(serviceCreate('10.0.0.7', 30_001), release, held))).toBeUndefined();
  });
});
