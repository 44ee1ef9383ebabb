import { expect, test } from 'vitest';
import { plainText } from '../../../../src/text/sentence.ts';
import { outageCause, type NodeFacts } from '../../../../cmd/kubectl-chain/installation/status/outage-cause.ts';

const NOW_MS = Date.parse('2030-01-01T03:00:00Z');
const NOT_READY = { type: 'Ready', status: 'False' };

const pod = (status: object, metadata = {}) => ({ pod: { metadata, spec: { nodeName: 'm1' }, status } });
const unscheduled = (message: string) =>
  pod({ phase: 'Pending', conditions: [{ type: 'PodScheduled', status: 'False', message }] });
const container = (status: object, field = 'containerStatuses') =>
  pod({
    phase: 'Running',
    conditions: [NOT_READY],
    [field]: [{ name: 'node', image: 'chain:9', ready: false, ...status }],
  });
const crashed = (terminated: object) =>
  container({
    state: { waiting: { reason: 'CrashLoopBackOff' } },
    lastState: { terminated: { exitCode: 1, ...terminated } },
  });
const diagnosis = (facts: object): string => {
  const found = outageCause({ name: 'acme', namespace: 'chain', ...facts } as NodeFacts, NOW_MS);
  return found === undefined ? 'none' : `${plainText(found.text)} -> ${found.remedies.map(plainText).join()}`;
};

// prettier-ignore
test.each<[string, object, RegExp]>([
  ['a ready pod', pod({ phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] }), /^none$/],
  ['scaled to zero', { set: { spec: { replicas: 0 } } }, /is scaled to zero -> a cluster-admin must run: kubectl scale statefulset\/acme -n chain --replicas=1$/],
  ['an interrupted restore of replicas', { replicas: 4, set: { metadata: { annotations: { 'kubectl-chain.dev/restoring': 'true' } }, spec: { replicas: 0 } } }, /restore .* has not finished.* -> do not start the replicas.*node restore` again$/],
  ['no pod, for a member who reads only Pods', {}, /scaled to zero, deleted, or cannot create one -> a cluster-admin must run: kubectl scale/],
  ['a deleted StatefulSet', { set: null }, /does not exist -> install it again/],
  ['a refused pod', { set: { spec: { replicas: 1 } }, warning: { message: 'exceeded quota' } }, /not created its pod: exceeded quota/],
  ['a drain', unscheduled('0/1 nodes are available: 1 node(s) were unschedulable. preemption: no'), /unschedulable\. -> after a drain: kubectl uncordon/],
  ['no room', unscheduled('0/2 nodes are available: 2 Insufficient memory.'), /make room/],
  ['a volume on a machine that is gone', unscheduled("2 node(s) didn't match PersistentVolume's node affinity"), /start the machine.*node restore/],
  ['a deleted claim', unscheduled('persistentvolumeclaim "data-acme-0" not found'), /volume is lost: kubectl chain node restore/],
  ['a lost claim', { ...unscheduled(''), claim: { status: { phase: 'Lost' } } }, /has lost its volume.*node restore/],
  ['an unbound claim', unscheduled('pod has unbound immediate PersistentVolumeClaims'), /StorageClass/],
  ['a wrong image', container({ state: { waiting: { reason: 'ImagePullBackOff' } } }, 'initContainerStatuses'), /cannot pull the image chain:9.*node upgrade --image/],
  ['a missing Secret', container({ state: { waiting: { reason: 'CreateContainerConfigError', message: 'secret "x" not found' } } }), /cannot start.*secret "x"/],
  ['a crash', crashed({ message: 'first\nbad config' }), /crash loop: first bad config -> read kubectl logs acme-0 -n chain -c node --previous/],
  ['a wrong clock', crashed({ message: 'error: ... [NODE_CLOCK_AHEAD]' }), /clock is ahead .* -> correct the clock/],
  ['a full volume', crashed({ message: '{"code":"STORE_FULL"}' }), /volume is full -> expand the volume/],
  ['too little memory', crashed({ reason: 'OOMKilled' }), /out of memory.*resources\.limits\.memory/],
  ['a dead machine', container({ ready: true, state: { running: {} } }), /machine m1, which does not answer.*out-of-service/],
  ['a dead machine, after the eviction', pod({}, { deletionTimestamp: '2030-01-01T02:50:00Z' }), /machine m1, which does not answer/],
  ['a restart', pod({}, { deletionTimestamp: '2030-01-01T03:00:30Z' }), /shutting down -> wait/],
  ['an eviction by the kubelet', pod({ phase: 'Failed', reason: 'Evicted' }), /Evicted.*kubectl delete pod acme-0/],
  ['a volume that is attached elsewhere', { ...pod({ phase: 'Pending' }), warning: { reason: 'FailedAttachVolume', message: 'Multi-Attach' } }, /cannot mount a volume: Multi-Attach/],
  ['a slow start', container({ state: { running: {} } }), /is running, but is not ready/],
])('P6: status names the cause and the repair of %s', (_what, facts, expected) => {
  expect(diagnosis(facts)).toMatch(expected);
});

const waiting = (startedAt: string) =>
  container({ name: 'keys', state: { running: { startedAt } } }, 'initContainerStatuses');

// prettier-ignore
test.each<[string, object, RegExp]>([
  ['an empty volume', waiting('2030-01-01T02:50:00Z'), /^pod chain\/acme-2 has an empty volume.* -> kubectl chain node rebuild acme-2$/],
  ['an init container that has only just started', waiting('2030-01-01T02:59:58Z'), /^(?!.*rebuild)/],
  ['a lost claim', { ...unscheduled(''), claim: null }, /data-acme-2 is gone -> kubectl chain node rebuild acme-2$/],
  ['a dead machine', container({ ready: true, state: { running: {} } }), /on its disk: kubectl chain node rebuild acme-2$/],
  ['damaged data', crashed({ message: 'corrupt' }), /logs acme-2 .* kubectl chain node rebuild acme-2$/],
  ['a StatefulSet that was scaled down by hand', { set: { spec: { replicas: 2 } } }, /is scaled to 2 -> .* --replicas=4$/],
])('a replica is repaired from the others, and no data is given up: %s', (_what, facts, expected) => {
  expect(diagnosis({ ...facts, replica: 2, replicas: 4 })).toMatch(expected);
});
