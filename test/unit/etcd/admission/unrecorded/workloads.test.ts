import { beforeEach, expect, test } from 'vitest';
import type { Plain } from '../../../change/reviews.ts';
import { objectOf, withMetadata, withSpec } from '../signer.ts';
import {
  claim,
  deletionOf,
  expecting,
  expectVerdicts,
  FREE,
  labels,
  needsRecord,
  NEEDS_RECORD,
  node,
  owned,
  passes,
  pathOf,
  pod,
  signer,
  startSigner,
  store,
  templateOf,
  TERMINATING,
  workload,
} from './stored-objects.ts';

beforeEach(() => startSigner());

test('a Pod needs a controller or a Node that exists, or has just been deleted', async () => {
  const set = workload('ReplicaSet');
  const mirror = owned(
    withSpec(withMetadata(pod, { annotations: { 'kubernetes.io/config.mirror': 'x' } }), { nodeName: 'n' }),
    node,
  );
  await needsRecord(pod, owned(pod, set), mirror);
  store(set, node);
  await passes(owned(pod, set), mirror);
  await needsRecord(owned(pod, withMetadata(set, { uid: 'other' })), owned(pod, node));
  signer.lost(pathOf(set), 1_000).lost(pathOf(node), 60_000);
  await passes(owned(pod, set));
  await needsRecord(mirror);
});

test('heartbeats, bindings and the scale of a ReplicaSet pass without waiting, but no change of what runs', async () => {
  const set = owned(workload('ReplicaSet'), workload('Deployment'));
  const job = objectOf('batch/v1', 'Job', 'shop/j', { spec: { template: templateOf('job:1') } });
  store(workload('Deployment'), set, pod, job);
  const honest = [
    { ...withSpec(pod, { nodeName: 'n' }), status: { phase: 'Running' } },
    withMetadata(withSpec(set, { replicas: 3 }), { generation: 2 }),
    { ...withMetadata(job, { labels }), status: { active: 1 } },
    objectOf('coordination.k8s.io/v1', 'Lease', 'shop/l'),
  ];
  for (const object of honest) expect(signer.ask(pathOf(object), object)).toEqual({ ok: true, record: null });
  await needsRecord(
    withSpec(pod, templateOf('evil').spec),
    withMetadata(pod, { labels: {} }),
    withMetadata(pod, { annotations: { any: 'x' } }),
    withMetadata(pod, { finalizers: ['example.com/hold'] }),
    withSpec(set, { template: templateOf('evil') }),
    withSpec(set, { selector: {} }),
    deletionOf(job),
  );
});

test('owners change only as selectors and deletions say', async () => {
  const [set, other] = [workload('ReplicaSet'), workload('DaemonSet', { selector: { matchLabels: { app: 'other' } } })];
  store(set, other, pod);
  await passes(owned(pod, set));
  await needsRecord(owned(pod, other), owned(pod, workload('StatefulSet')));
  store(owned(pod, other));
  await passes(pod);
  store(owned(pod, set));
  await needsRecord(pod);
  const deleted = (finalizer: string) =>
    withMetadata(set, { deletionTimestamp: '2025-10-09T09:00:00Z', finalizers: [finalizer] });
  store(deleted('foregroundDeletion'), owned(claim, set));
  await passes(deletionOf(claim));
  await needsRecord(pod, deleted('orphan'));
  await signer.admit('replicasets', deleted('foregroundDeletion'), null, { options: { propagationPolicy: 'Orphan' } });
  await expecting(/^recorded$/)(deleted('orphan'));
  store(deleted('orphan'));
  await passes(pod);
  await needsRecord(deletionOf(claim));
});

test('a Deployment may clean up a ReplicaSet that it has just scaled up', async () => {
  const set = workload('ReplicaSet', { replicas: 1 });
  store(set);
  await needsRecord(deletionOf(set));
  store(workload('Deployment'), owned(set, workload('Deployment')));
  await passes(deletionOf(set));
});

test('a ControllerRevision has the template of its owner, for good', async () => {
  const set = workload('StatefulSet');
  const revision = (image: string, more = {}) =>
    owned(
      objectOf('apps/v1', 'ControllerRevision', 'shop/r', {
        data: { spec: { template: { ...templateOf(image), $patch: 'replace' }, ...more } },
      }),
      set,
    );
  store(set);
  await passes(revision('web:1'));
  await needsRecord(revision('evil'), revision('web:1', { serviceName: 'other' }));
  store(revision('web:1'));
  await passes({ ...revision('web:1'), revision: 3 }, deletionOf(revision('web:1')));
  await needsRecord(revision('evil'));
});

test('a Job with a time to live is deleted only after it has finished', async () => {
  const job = (spec: Plain, type: string, status: string) =>
    deletionOf(objectOf('batch/v1', 'Job', 'shop/j', { spec, status: { conditions: [{ type, status }] } }));
  const expiring = { ttlSecondsAfterFinished: 60 };
  await expectVerdicts([], {
    complete: [FREE, job(expiring, 'Complete', 'True')],
    failed: [FREE, job(expiring, 'Failed', 'True')],
    'not complete': [NEEDS_RECORD, job(expiring, 'Complete', 'False')],
    suspended: [NEEDS_RECORD, job(expiring, 'Suspended', 'True')],
    'without a time to live': [NEEDS_RECORD, job({}, 'Complete', 'True')],
  });
});

test('a controller adopts or releases a Pod, and touches no other owner', async () => {
  const [set, db] = [workload('ReplicaSet'), workload('StatefulSet')];
  const stranger = { apiVersion: 'v1', kind: 'Namespace', name: 'shop', uid: 'uid-shop' };
  const shared = (object: Plain) =>
    withMetadata(object, { ownerReferences: [...(object['metadata'].ownerReferences ?? []), stranger] });
  const misnamed = withMetadata(pod, { name: 'other-0' });
  const tracked = withMetadata(owned(pod, set), { finalizers: ['batch.kubernetes.io/job-tracking'] });
  await expectVerdicts([set, db, pod], {
    'an adoption beside another owner': [FREE, shared(owned(pod, set)), shared(pod)],
    'an adoption that adds another owner': [NEEDS_RECORD, shared(owned(pod, set))],
    'an adoption that drops another owner': [NEEDS_RECORD, owned(pod, set), shared(pod)],
    'an adoption by a terminating controller': [NEEDS_RECORD, owned(pod, set), withMetadata(set, TERMINATING)],
    'a StatefulSet releases a Pod with another name': [FREE, misnamed, owned(misnamed, db)],
    'a StatefulSet releases a Pod with its name': [NEEDS_RECORD, pod, owned(pod, db)],
    'a ReplicaSet releases a Pod with another name': [NEEDS_RECORD, misnamed, owned(misnamed, set)],
    'the end of job tracking': [FREE, owned(pod, set), tracked],
  });
});

test('P1 a new object needs a controller of its own kind, and a revision copies the metadata of the template', async () => {
  const [web, db] = [workload('Deployment'), workload('StatefulSet')];
  const revision = (metadata: Plain) => {
    const data = { spec: { template: { ...templateOf('web:1'), metadata } } };
    return owned(objectOf('apps/v1', 'ControllerRevision', 'shop/r', { data }), db);
  };
  await expectVerdicts([web, db], {
    'a ReplicaSet of a Deployment': [FREE, owned(workload('ReplicaSet'), web)],
    'a Pod of a Deployment': [NEEDS_RECORD, owned(pod, web)],
    'a revision': [FREE, revision({ labels })],
    'with other labels': [NEEDS_RECORD, revision({ labels: { app: 'bank' } })],
    'with a finalizer': [NEEDS_RECORD, revision({ labels, finalizers: ['example.com/hold'] })],
  });
});
