import { test } from 'vitest';
import type { Plain } from '../../../change/reviews.ts';
import { objectOf, withMetadata, withSpec } from '../signer.ts';
import {
  deletionOf,
  expectVerdicts,
  FREE,
  labels,
  NEEDS_RECORD,
  owned,
  startSigner,
  templateOf,
  TERMINATING,
  workload,
} from './stored-objects.ts';

const map = objectOf('v1', 'ConfigMap', 'shop/a');
const web = workload('Deployment');
const otherImage = { template: templateOf('evil') };

test('P1 an autoscaler explains other replicas within its bounds, and no other change', async () => {
  await startSigner();
  const autoscaler = objectOf('autoscaling/v2', 'HorizontalPodAutoscaler', 'shop/h', {
    spec: { minReplicas: 2, maxReplicas: 4, scaleTargetRef: { kind: 'Deployment', name: 'web' } },
  });
  const scaled = (replicas: number) => withSpec(web, { replicas });
  const aimedAt = (kind: string, name: string) => withSpec(autoscaler, { scaleTargetRef: { kind, name } });
  // prettier-ignore
  await expectVerdicts([scaled(3), autoscaler], {
    'the minimum': [FREE, scaled(2)],
    'the maximum, with a new status': [FREE, { ...scaled(4), status: { replicas: 3 } }],
    'below the minimum': [NEEDS_RECORD, scaled(1)],
    'above the maximum': [NEEDS_RECORD, scaled(5)],
    'another image': [NEEDS_RECORD, withSpec(scaled(3), otherImage)],
    'other replicas and another image': [NEEDS_RECORD, withSpec(scaled(4), otherImage)],
    'other replicas and a label': [NEEDS_RECORD, withMetadata(scaled(4), { labels })],
    'the autoscaler of another name': [NEEDS_RECORD, scaled(4), aimedAt('Deployment', 'other')],
    'the autoscaler of another kind': [NEEDS_RECORD, scaled(4), aimedAt('StatefulSet', 'web')],
    'up from zero': [NEEDS_RECORD, scaled(2), scaled(0)],
    'up from zero, if that is the minimum': [FREE, scaled(2), scaled(0), withSpec(autoscaler, { minReplicas: 0 })],
  });
});

test('P1 the exemption of an operator frees only its own operations and subresources', async () => {
  const operator = { user: 'system:serviceaccount:ops:operator', reason: 'why' };
  await startSigner({
    operators: [
      { ...operator, operations: ['CREATE', 'DELETE'], group: '', resources: ['configmaps'], names: ['a'] },
      { ...operator, operations: ['UPDATE'], group: 'apps', resources: ['deployments/scale'] },
      { ...operator, operations: ['UPDATE'], group: 'apps', resources: ['daemonsets'] },
      { ...operator, operations: ['DELETE'], group: '', resources: ['secrets'], ownerKinds: ['Deployment'] },
    ],
  });
  const secret = objectOf('v1', 'Secret', 'shop/a');
  await expectVerdicts([web, workload('DaemonSet'), workload('StatefulSet')], {
    'a creation': [FREE, map],
    'a deletion': [FREE, deletionOf(map)],
    'an update': [FREE, workload('DaemonSet', otherImage)],
    'another name': [NEEDS_RECORD, withMetadata(map, { name: 'b' })],
    'another operation': [NEEDS_RECORD, { ...map, data: { a: 'b' } }, map],
    'a scaling': [FREE, withSpec(web, { replicas: 9 })],
    'a scaling with another image': [NEEDS_RECORD, withSpec(web, { replicas: 9, ...otherImage })],
    'a scaling of another resource': [NEEDS_RECORD, workload('StatefulSet', { replicas: 9 })],
    'an object with the named kind of owner': [FREE, deletionOf(owned(secret, web))],
    'an object without an owner': [NEEDS_RECORD, deletionOf(secret)],
  });
});

test('a custom resource follows its CRD into a new storage version, and into deletion', async () => {
  await startSigner();
  const definition = objectOf('apiextensions.k8s.io/v1beta1', 'CustomResourceDefinition', 'widgets.example.com', {
    spec: {
      group: 'example.com',
      scope: 'Namespaced',
      names: { plural: 'widgets', kind: 'Widget' },
      versions: [{ name: 'v1' }, { name: 'v2', storage: true }],
      conversion: { strategy: 'Webhook' },
    },
  });
  const widget = (version: string, spec: Plain) => objectOf(`example.com/${version}`, 'Widget', 'shop/w', { spec });
  const [old, moved] = [widget('v1', { size: 1 }), widget('v2', { width: 1 })];
  await expectVerdicts([definition, old], {
    'the move': [FREE, moved],
    'the move with a new label': [NEEDS_RECORD, withMetadata(moved, { labels })],
    'other content, if no webhook converts it': [NEEDS_RECORD, moved, withSpec(definition, { conversion: {} })],
    'other content in the old version': [NEEDS_RECORD, widget('v1', { size: 2 })],
    'a deletion': [NEEDS_RECORD, deletionOf(old)],
    'a deletion with the CRD': [FREE, deletionOf(old), withMetadata(definition, TERMINATING)],
  });
});

test('an object loses only owners that are gone, unless it is terminating itself', async () => {
  await startSigner();
  const reference = (name: string) => ({ apiVersion: 'apps/v1', kind: 'Deployment', name, uid: `uid-${name}` });
  const of = (...names: string[]) => withMetadata(map, { ownerReferences: names.map(reference) });
  const leaving = (object: Plain) => withMetadata(object, { ...TERMINATING, finalizers: ['orphan'] });
  await expectVerdicts([web, of('web', 'gone')], {
    'the owner that is gone': [FREE, of('web')],
    'the owner that exists': [NEEDS_RECORD, of('gone')],
    'the last owner, which did not orphan it': [NEEDS_RECORD, map, of('gone')],
    'one owner for another': [NEEDS_RECORD, of('web', 'new')],
    'no owner, but their order': [NEEDS_RECORD, of('gone', 'web')],
    'any owner of a terminating object': [FREE, leaving(map), leaving(of('web'))],
    'a deletion while one owner exists': [NEEDS_RECORD, deletionOf(of('web', 'gone'))],
    'a deletion after the last owner': [FREE, deletionOf(of('gone'))],
  });
});
