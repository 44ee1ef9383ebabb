import { beforeEach, test } from 'vitest';
import type { Plain } from '../../../change/reviews.ts';
import { objectOf, withMetadata, withSpec } from '../signer.ts';
import {
  deletionOf,
  expectVerdicts,
  FREE,
  needsRecord,
  NEEDS_RECORD,
  node,
  owned,
  passes,
  pod,
  startSigner,
  store,
} from './stored-objects.ts';

beforeEach(() => startSigner());

test('a Node gets only the taints of its conditions, and keeps what people gave it', async () => {
  const tainted = (key: string) => withSpec(node, { taints: [{ key, effect: 'NoExecute' }] });
  const labelled = (more: Plain) => withMetadata(node, { labels: { pool: 'a', ...more } });
  await passes(node);
  store(node);
  await passes(
    labelled({ 'topology.kubernetes.io/zone': 'z', 'csi.example.com/rack': 'r' }),
    withSpec(node, { podCIDR: '10.0.0.0/24' }),
  );
  await needsRecord(
    ...['any', 'node.kubernetes.io/unreachable', 'node.kubernetes.io/out-of-service'].map(tainted),
    labelled({ pool: 'b' }),
    labelled({ 'node-role.kubernetes.io/control-plane': '' }),
    withSpec(node, { unschedulable: true }),
    deletionOf(node),
  );
  store({ ...node, status: { conditions: [{ type: 'Ready', status: 'Unknown' }] } });
  await passes(tainted('node.kubernetes.io/unreachable'));
  store(tainted('dedicated'));
  await needsRecord(node);
});

const inState = (type: string, status: string): Plain => ({ ...node, status: { conditions: [{ type, status }] } });

test('a Node registers without an owner or a role, and gets its ranges and its provider once', async () => {
  const placed = withSpec(node, { podCIDR: '10.0.0.0/24' });
  await expectVerdicts([], {
    'with a role': [NEEDS_RECORD, withMetadata(node, { labels: { 'node-role.kubernetes.io/control-plane': '' } })],
    'with an owner': [NEEDS_RECORD, owned(node, pod)],
    'a provider after the range': [FREE, withSpec(placed, { providerID: 'cloud://a' }), placed],
    'another range': [NEEDS_RECORD, withSpec(placed, { podCIDR: '10.0.1.0/24' }), placed],
  });
});

test('only a Node that is not ready gets a taint that evicts Pods', async () => {
  const tainted = (object: Plain, name: string, effect: string) =>
    withSpec(object, { taints: [{ key: `node.kubernetes.io/${name}`, effect }] });
  const [full, silent] = [inState('DiskPressure', 'True'), { ...node, status: {} }];
  const cordoned = withSpec(node, { unschedulable: true });
  await expectVerdicts([node], {
    'a full disk stops new Pods': [FREE, tainted(full, 'disk-pressure', 'NoSchedule'), full],
    'a full disk evicts Pods': [NEEDS_RECORD, tainted(full, 'disk-pressure', 'NoExecute'), full],
    'a Node without conditions is unreachable': [FREE, tainted(silent, 'unreachable', 'NoExecute'), silent],
    'a cordon stops new Pods': [FREE, tainted(cordoned, 'unschedulable', 'NoSchedule'), cordoned],
    'a cordon evicts Pods': [NEEDS_RECORD, tainted(cordoned, 'unschedulable', 'NoExecute'), cordoned],
    'the taint of a cordon, without one': [NEEDS_RECORD, tainted(node, 'unschedulable', 'NoSchedule')],
  });
});

test('a cloud deletes its Nodes that are not ready, and a kubelet deletes its ResourceSlices', async () => {
  const inCloud = (status: string) => withSpec(inState('Ready', status), { providerID: 'cloud://a' });
  const slice = (spec: Plain) => objectOf('resource.k8s.io/v1', 'ResourceSlice', 's', { spec });
  await expectVerdicts([], {
    'not ready': [FREE, deletionOf(inCloud('False'))],
    ready: [NEEDS_RECORD, deletionOf(inCloud('True'))],
    'outside a cloud': [NEEDS_RECORD, deletionOf(inState('Ready', 'False'))],
    'the slice of one Node': [FREE, deletionOf(slice({ nodeName: 'n' }))],
    'the slice of all Nodes': [NEEDS_RECORD, deletionOf(slice({ allNodes: true }))],
  });
});
