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
const diagnosis = (facts: object): readonly string[] => {
  const found = outageCause({ name: 'acme', namespace: 'chain', ...facts } as NodeFacts, NOW_MS);
  return found === undefined
    ? ['none', 'none']
    : [found.kind, `${plainText(found.text)} -> ${found.remedies.map(plainText).join()}`];
};

// prettier-ignore
test.each<[string, object, string, RegExp]>([
  ['a ready pod', pod({ phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] }), 'none', /^none$/],
  ['scaled to zero', { set: { spec: { replicas: 0 } } }, 'scaled-down', /is scaled to zero -> a cluster-admin must run: kubectl scale statefulset\/acme -n chain --replicas=1$/],
  ['an interrupted restore of replicas', { replicas: 4, set: { metadata: { annotations: { 'kubectl-chain.dev/restoring': 'true' } }, spec: { replicas: 0 } } }, 'restore-unfinished', /restore .* has not finished.* -> do not start the replicas.*node restore` again$/],
  ['no pod, for a member who reads only Pods', {}, 'no-pod', /scaled to zero, deleted, or cannot create one -> a cluster-admin must run: kubectl scale/],
  ['a deleted StatefulSet', { set: null }, 'no-statefulset', /does not exist -> install it again/],
  ['a refused pod', { set: { spec: { replicas: 1 } }, warning: { message: 'exceeded quota' } }, 'pod-refused', /not created its pod: exceeded quota/],
  ['a drain', unscheduled('0/1 nodes are available: 1 node(s) were unschedulable. preemption: no'), 'unschedulable', /unschedulable\. -> after a drain: kubectl uncordon/],
  ['no machine of its own', unscheduled("3 node(s) didn't match pod anti-affinity rules"), 'unschedulable', /add a machine.*separateMachines=false/],
  ['no room', unscheduled('0/2 nodes are available: 2 Insufficient memory.'), 'unschedulable', /make room/],
  ['a volume on a machine that is gone', unscheduled("2 node(s) didn't match PersistentVolume's node affinity"), 'unschedulable', /start the machine.*node restore/],
  ['a deleted claim', unscheduled('persistentvolumeclaim "data-acme-0" not found'), 'unschedulable', /volume is lost: kubectl chain node restore/],
  ['a lost claim', { ...unscheduled(''), claim: { status: { phase: 'Lost' } } }, 'volume-lost', /has lost its volume.*node restore/],
  ['an unbound claim', unscheduled('pod has unbound immediate PersistentVolumeClaims'), 'unschedulable', /StorageClass/],
  ['a wrong image', container({ state: { waiting: { reason: 'ImagePullBackOff' } } }, 'initContainerStatuses'), 'image-unavailable', /cannot pull the image chain:9.*node upgrade --image/],
  ['a missing Secret', container({ state: { waiting: { reason: 'CreateContainerConfigError', message: 'secret "x" not found' } } }), 'cannot-start', /cannot start.*secret "x"/],
  ['a crash', crashed({ message: 'first\nbad config' }), 'crash-loop', /crash loop: first bad config -> read kubectl logs acme-0 -n chain -c node --previous/],
  ['a wrong clock', crashed({ message: 'error: ... [NODE_CLOCK_AHEAD]' }), 'clock-ahead', /clock is ahead .* -> correct the clock/],
  ['a full volume', crashed({ message: '{"code":"STORE_FULL"}' }), 'volume-full', /volume is full -> expand the volume/],
  ['too little memory', crashed({ reason: 'OOMKilled' }), 'out-of-memory', /out of memory.*resources\.limits\.memory/],
  ['a dead machine', container({ ready: true, state: { running: {} } }), 'machine-down', /machine m1, which does not answer.*out-of-service/],
  ['a dead machine, after the eviction', pod({}, { deletionTimestamp: '2030-01-01T02:50:00Z' }), 'machine-down', /machine m1, which does not answer/],
  ['a restart', pod({}, { deletionTimestamp: '2030-01-01T03:00:30Z' }), 'stopping', /shutting down -> wait/],
  ['an eviction by the kubelet', pod({ phase: 'Failed', reason: 'Evicted' }), 'evicted', /Evicted.*kubectl delete pod acme-0/],
  ['a volume that is attached elsewhere', { ...pod({ phase: 'Pending' }), warning: { reason: 'FailedAttachVolume', message: 'Multi-Attach' } }, 'mount-failed', /cannot mount a volume: Multi-Attach/],
  ['a slow start', container({ state: { running: {} } }), 'not-ready', /is running, but is not ready/],
])('P6: status names the cause and the repair of %s', (_what, facts, kind, expected) => {
  expect(diagnosis(facts)).toEqual([kind, expect.stringMatching(expected)]);
});

const waiting = (startedAt: string) =>
  container({ name: 'keys', state: { running: { startedAt } } }, 'initContainerStatuses');

// prettier-ignore
test.each<[string, object, string, RegExp]>([
  ['an empty volume', waiting('2030-01-01T02:50:00Z'), 'volume-empty', /^pod chain\/acme-2 has an empty volume.* -> kubectl chain node rebuild acme-2$/],
  ['an init container that has only just started', waiting('2030-01-01T02:59:58Z'), 'not-ready', /^(?!.*rebuild)/],
  ['a lost claim', { ...unscheduled(''), claim: null }, 'volume-lost', /data-acme-2 is gone -> kubectl chain node rebuild acme-2$/],
  ['a dead machine', container({ ready: true, state: { running: {} } }), 'machine-down', /on its disk: kubectl chain node rebuild acme-2$/],
  ['damaged data', crashed({ message: 'corrupt' }), 'crash-loop', /logs acme-2 .* kubectl chain node rebuild acme-2$/],
  ['a StatefulSet that was scaled down by hand', { set: { spec: { replicas: 2 } } }, 'scaled-down', /is scaled to 2 -> .* --replicas=4$/],
])('a replica is repaired from the others, and no data is given up: %s', (_what, facts, kind, expected) => {
  expect(diagnosis({ ...facts, replica: 2, replicas: 4 })).toEqual([kind, expect.stringMatching(expected)]);
});
