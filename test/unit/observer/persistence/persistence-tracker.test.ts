import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { attestRequest } from '../../../../src/change/index.ts';
import type { PendingDecision } from '../../../../src/observer/persistence/persistence-tracker.ts';
import type { LeafIndex } from '../../../../src/types/brand.ts';
import type { Json, JsonObject } from '../../../../src/types/json.ts';
import { serviceUpdate } from '../../change/reviews.ts';
import { context, FakeApi, observe } from './tracker.ts';

const startMs = 1_800_000_000_000;

function review(operation: string, resource: string, kind: string, object: JsonObject, old: JsonObject | null): Json {
  return {
    uid: 'r',
    kind: { group: '', version: 'v1', kind },
    resource: { group: '', version: 'v1', resource },
    name: 'n',
    namespace: 'd',
    operation,
    userInfo: { username: 'u', groups: [] },
    object,
    oldObject: old,
    dryRun: false,
    options: null,
  };
}

function decided(request: Json, decidedMs: number): PendingDecision {
  const { attestation, body } = attestRequest(request, context);
  return { decision: 5 as LeafIndex, attributes: attestation.attributes, isSeen: false, body, decidedMs };
}

const configMap = (more: JsonObject = {}): JsonObject => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name: 'n', namespace: 'd', uid: 'u-1', ...more },
  data: { a: '1' },
});

describe('P1: an observer never frees an approval that was used', () => {
  beforeEach(() => void vi.useFakeTimers({ now: startMs }));
  afterEach(() => void vi.useRealTimers());

  it('because an object that was created and deleted before the watch began is missing', async () => {
    const api = new FakeApi('configmaps', 'ConfigMap');
    const change = decided(review('CREATE', 'configmaps', 'ConfigMap', configMap(), null), startMs - 30_000);
    const { said, stop } = observe(api, () => [change]);
    await vi.advanceTimersByTimeAsync(80_000);
    expect(said).toEqual([]);
    stop();
  });

  it.each([
    ['has the debug container', ['debugger-bbbbb'], true],
    ['has another debug container', ['debugger-ccccc'], false],
    ['differs only in its status', [], false],
  ])('and looks whether the next version of a Pod %s', async (_what, names, persisted) => {
    const pod = (resourceVersion: string, added: readonly string[]): JsonObject => ({
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: 'n', namespace: 'd', uid: 'u-1', resourceVersion },
      spec: {
        containers: [{ name: 'server', image: 'postgres' }],
        ...(added.length > 0 && {
          ephemeralContainers: added.map((name) => ({ name, image: 'busybox', stdin: true })),
        }),
      },
      status: { message: resourceVersion },
    });
    const api = new FakeApi('pods', 'Pod');
    api.items = [pod('7', [])];
    const request = review('UPDATE', 'pods', 'Pod', pod('7', ['debugger-bbbbb']), pod('7', [])) as JsonObject;
    const change = decided({ ...request, subResource: 'ephemeralcontainers' }, startMs);
    const { said, stop } = observe(api, () => [change]);
    await vi.advanceTimersByTimeAsync(1_000);
    api.announce({ type: 'MODIFIED', object: pod('11', names) });
    await vi.advanceTimersByTimeAsync(1_000);
    expect(said).toMatchObject([{ decision: 5, persisted }]);
    stop();
  });

  it('but does free one if the object was watched since before the decision and was never created', async () => {
    const api = new FakeApi('configmaps', 'ConfigMap');
    const pending: PendingDecision[] = [];
    const { said, stop } = observe(api, () => pending);
    await vi.advanceTimersByTimeAsync(5_000);
    pending.push(decided(review('CREATE', 'configmaps', 'ConfigMap', configMap(), null), Date.now()));
    await vi.advanceTimersByTimeAsync(60_000);
    expect(said).toEqual([]);
    await vi.advanceTimersByTimeAsync(6_000);
    expect(said).toMatchObject([{ decision: 5, persisted: false }]);
    stop();
  });

  it.each([
    ['was created and deleted', 'u-1', true],
    ['was never created, which frees it once the watch has caught up', 'another', false],
  ])('because the watch of a replica lags, and the object %s', async (_title, uid, persisted) => {
    const api = new FakeApi('configmaps', 'ConfigMap');
    const pending: PendingDecision[] = [];
    const { said, stop } = observe(api, () => pending, true);
    await vi.advanceTimersByTimeAsync(5_000);
    pending.push(decided(review('CREATE', 'configmaps', 'ConfigMap', configMap(), null), Date.now()));
    api.revision = '12';
    await vi.advanceTimersByTimeAsync(80_000);
    expect(said).toEqual([]);
    api.announce({ type: 'ADDED', object: configMap({ uid, resourceVersion: '11' }) });
    api.announce({ type: 'DELETED', object: configMap({ uid, resourceVersion: '12' }) });
    await vi.advanceTimersByTimeAsync(1_000);
    expect(said).toMatchObject([{ decision: 5, persisted }]);
    stop();
  });

  it('though it learns of the decision only after the object was created and deleted', async () => {
    const api = new FakeApi('configmaps', 'ConfigMap');
    const pending: PendingDecision[] = [];
    const { said, stop } = observe(api, () => pending);
    await vi.advanceTimersByTimeAsync(5_000);
    const decidedMs = Date.now();
    api.announce({ type: 'ADDED', object: configMap({ resourceVersion: '12' }) });
    api.announce({ type: 'DELETED', object: configMap({ resourceVersion: '13' }) });
    await vi.advanceTimersByTimeAsync(10_000);
    pending.push(decided(review('CREATE', 'configmaps', 'ConfigMap', configMap(), null), decidedMs));
    await vi.advanceTimersByTimeAsync(1_000);
    expect(said).toMatchObject([{ decision: 5, persisted: true }]);
    stop();
  });

  it('because an annotation of a Secret repeats the previous value', async () => {
    const secret = (password: string, annotations: JsonObject, resourceVersion: string): JsonObject => ({
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name: 'n', namespace: 'd', uid: 'u-1', annotations, resourceVersion },
      type: 'Opaque',
      data: { password },
    });
    const before = secret('b2xkLXBhc3N3b3Jk', {}, '9');
    const after = secret('bmV3LXBhc3N3b3Jk', { note: 'was old-password' }, '9');
    const api = new FakeApi('secrets', 'Secret');
    api.items = [before];
    const pending: PendingDecision[] = [];
    const { said, stop } = observe(api, () => pending);
    await vi.advanceTimersByTimeAsync(5_000);
    pending.push(decided(review('UPDATE', 'secrets', 'Secret', after, before), Date.now()));
    api.announce({ type: 'MODIFIED', object: secret('bmV3LXBhc3N3b3Jk', { note: 'was old-password' }, '12') });
    await vi.advanceTimersByTimeAsync(2_000);
    expect(said).toMatchObject([{ decision: 5, persisted: true }]);
    stop();
  });
});

describe('an approval to open a Service on the nodes', () => {
  beforeEach(() => void vi.useFakeTimers({ now: startMs }));
  afterEach(() => void vi.useRealTimers());

  it.each([
    ['is used up, whatever port the server chose', true],
    ['is not by somebody else who wrote the status first', false],
  ])('%s', async (_what, persisted) => {
    const { request } = serviceUpdate(30_002) as { request: JsonObject };
    const before = request['oldObject'] as JsonObject;
    const at = (object: JsonObject, resourceVersion: string, status: JsonObject): JsonObject => ({
      ...object,
      metadata: { ...(object['metadata'] as JsonObject), resourceVersion },
      status,
    });
    const api = new FakeApi('services', 'Service');
    api.items = [at(before, '9', {})];
    const pending: PendingDecision[] = [];
    const { said, stop } = observe(api, () => pending);
    await vi.advanceTimersByTimeAsync(5_000);
    const asked = { object: at(request['object'] as JsonObject, '9', {}), oldObject: at(before, '9', {}) };
    pending.push(decided({ ...request, ...asked }, Date.now()));
    const stored = (persisted ? request['object'] : before) as JsonObject;
    api.announce({ type: 'MODIFIED', object: at(stored, '12', { loadBalancer: { ingress: [] } }) });
    await vi.advanceTimersByTimeAsync(2_000);
    expect(said).toMatchObject([{ decision: 5, persisted }]);
    stop();
  });
});

describe('an approval to scale', () => {
  beforeEach(() => void vi.useFakeTimers({ now: startMs }));
  afterEach(() => void vi.useRealTimers());

  it('is not used up if somebody else wrote the status first', async () => {
    const controller = (ready: number, resourceVersion: string): JsonObject => ({
      apiVersion: 'v1',
      kind: 'ReplicationController',
      metadata: { name: 'n', namespace: 'd', uid: 'u-1', resourceVersion },
      spec: { replicas: 3 },
      status: { readyReplicas: ready },
    });
    const scale = (replicas: number): JsonObject => ({
      apiVersion: 'autoscaling/v1',
      kind: 'Scale',
      metadata: { name: 'n', namespace: 'd', uid: 'u-1', resourceVersion: '9' },
      spec: { replicas },
    });
    const api = new FakeApi('replicationcontrollers', 'ReplicationController');
    api.items = [controller(1, '9')];
    const pending: PendingDecision[] = [];
    const { said, stop } = observe(api, () => pending);
    await vi.advanceTimersByTimeAsync(5_000);
    const request = review('UPDATE', 'replicationcontrollers', 'Scale', scale(5), scale(3)) as JsonObject;
    pending.push(
      decided(
        { ...request, subResource: 'scale', kind: { group: 'autoscaling', version: 'v1', kind: 'Scale' } },
        Date.now(),
      ),
    );
    api.announce({ type: 'MODIFIED', object: controller(2, '12') });
    await vi.advanceTimersByTimeAsync(2_000);
    expect(said).toMatchObject([{ decision: 5, persisted: false }]);
    stop();
  });
});

describe('an approval to remove the last finalizer', () => {
  beforeEach(() => void vi.useFakeTimers({ now: startMs }));
  afterEach(() => void vi.useRealTimers());

  const terminating = (finalizers: string[]): JsonObject =>
    configMap({
      resourceVersion: '9',
      deletionTimestamp: '2026-01-01T00:00:00Z',
      deletionGracePeriodSeconds: 0,
      finalizers,
    });

  it.each([
    ['is used up: the object vanishes', [], true],
    ['of two is not, when the object vanishes', ['example.org/other'], false],
  ])('%s', async (_what, stopped, persisted) => {
    const before = terminating(['example.org/hold', 'example.org/other']);
    const api = new FakeApi('configmaps', 'ConfigMap');
    api.items = [before];
    const pending: PendingDecision[] = [];
    const { said, stop } = observe(api, () => pending);
    await vi.advanceTimersByTimeAsync(5_000);
    pending.push(decided(review('UPDATE', 'configmaps', 'ConfigMap', terminating(stopped), before), Date.now()));
    // The API server sends the last stored object, with the version of the deletion.
    api.announce({
      type: 'DELETED',
      object: { ...before, metadata: { ...(before['metadata'] as JsonObject), resourceVersion: '12' } },
    });
    await vi.advanceTimersByTimeAsync(2_000);
    expect(said).toMatchObject([{ decision: 5, persisted }]);
    stop();
  });
});

describe('P4: a resource counts as watched only while it is', () => {
  beforeEach(() => void vi.useFakeTimers({ now: startMs }));
  afterEach(() => void vi.useRealTimers());

  it('not before the first list, nor while a watch is interrupted', async () => {
    const api = new FakeApi('configmaps', 'ConfigMap');
    const { isComplete, stop } = observe(api, () => []);
    await vi.advanceTimersByTimeAsync(1_000);
    expect(isComplete()).toBe(true);
    api.end(new Error('cut'));
    expect(isComplete()).toBe(false);
    await vi.advanceTimersByTimeAsync(1_000);
    expect(isComplete()).toBe(true);
    stop();
  });
});

describe('P1 the approval of an eviction, which names no uid,', () => {
  beforeEach(() => void vi.useFakeTimers({ now: startMs }));
  afterEach(() => void vi.useRealTimers());

  const pod = (uid: string, resourceVersion: string, more: JsonObject = {}): JsonObject => ({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'n', namespace: 'd', uid, resourceVersion, ...more },
    spec: {},
  });
  const going = { deletionTimestamp: '2026-01-01T00:00:00Z' };
  const evict = (deleteOptions: JsonObject = {}): PendingDecision => {
    const object = {
      apiVersion: 'policy/v1',
      kind: 'Eviction',
      metadata: { name: 'n', namespace: 'd' },
      deleteOptions,
    };
    const request = review('CREATE', 'pods', 'Eviction', object, null) as JsonObject;
    return decided({ ...request, subResource: 'eviction' }, Date.now());
  };
  const followed = async (...items: JsonObject[]) => {
    const api = new FakeApi('pods', 'Pod');
    api.items = items;
    const pending: PendingDecision[] = [];
    const observer = observe(api, () => pending);
    await vi.advanceTimersByTimeAsync(5_000);
    return { api, pending, ...observer };
  };

  it('is free if the same pod still exists and is not terminating, but not before it is too late for every API server', async () => {
    const { api, pending, said, stop } = await followed(pod('u-1', '9'));
    pending.push(evict());
    // The API server marks a pod before it deletes it, and may fail in between.
    api.announce({ type: 'MODIFIED', object: pod('u-1', '12') });
    await vi.advanceTimersByTimeAsync(64_000);
    expect(said).toEqual([]);
    await vi.advanceTimersByTimeAsync(2_000);
    expect(said).toEqual([{ decision: 5, persisted: false, uid: 'u-1', resourceVersion: '' }]);
    stop();
  });

  it.each([
    ['is going', { type: 'MODIFIED', object: pod('u-1', '12', going) }, undefined],
    ['is gone', { type: 'DELETED', object: pod('u-1', '12') }, undefined],
    ['is another one by now', { type: 'DELETED', object: pod('u-1', '12') }, pod('u-2', '13')],
  ])('is used up when it %s', async (_what, event, next) => {
    const { api, pending, said, stop } = await followed(pod('u-1', '9'));
    pending.push(evict());
    // This node learns of the decision after all events.
    api.announce(event);
    if (next !== undefined) api.announce({ type: 'ADDED', object: next });
    await vi.advanceTimersByTimeAsync(1_000);
    expect(said).toEqual([{ decision: 5, persisted: true, uid: 'u-1', resourceVersion: '12' }]);
    stop();
  });

  it('is used up when the pod is gone, although it was created just before the decision', async () => {
    const { api, pending, said, stop } = await followed();
    api.announce({ type: 'ADDED', object: pod('u-1', '9') });
    await vi.advanceTimersByTimeAsync(100);
    pending.push(evict());
    api.announce({ type: 'DELETED', object: pod('u-1', '12') });
    await vi.advanceTimersByTimeAsync(1_000);
    expect(said).toEqual([{ decision: 5, persisted: true, uid: 'u-1', resourceVersion: '12' }]);
    stop();
  });

  it('is used up if the pod was replaced during a gap in the watch', async () => {
    const { api, pending, said, stop } = await followed(pod('u-1', '9'));
    pending.push(evict());
    api.items = [pod('u-2', '10')];
    api.announce({ type: 'ERROR', object: { message: 'too old' } });
    await vi.advanceTimersByTimeAsync(2_000);
    expect(said).toMatchObject([{ decision: 5, persisted: true, uid: 'u-1' }]);
    stop();
  });

  it('is not freed by a later pod, whatever happened to the earlier one', async () => {
    const { api, pending, said, stop } = await followed();
    pending.push(evict());
    api.announce({ type: 'ADDED', object: pod('u-2', '12') });
    await vi.advanceTimersByTimeAsync(80_000);
    expect(said).toEqual([]);
    stop();
  });

  it('is only for the pod that its precondition names', async () => {
    const { api, pending, said, stop } = await followed(pod('u-1', '9'));
    pending.push(evict({ preconditions: { uid: 'u-0' } }));
    api.announce({ type: 'MODIFIED', object: pod('u-1', '12', going) });
    await vi.advanceTimersByTimeAsync(80_000);
    expect(said).toEqual([]);
    stop();
  });
});

describe('a large release', () => {
  beforeEach(() => void vi.useFakeTimers({ now: startMs }));
  afterEach(() => void vi.useRealTimers());

  it('is reported in batches after its first changes, and completely', async () => {
    const api = new FakeApi('configmaps', 'ConfigMap');
    const admitted: PendingDecision[] = [];
    const isReported = (one: PendingDecision): boolean => said.some(({ decision }) => decision === one.decision);
    const { said, reports, stop } = observe(api, () => admitted.filter((one) => !isReported(one)));
    await vi.advanceTimersByTimeAsync(1_000);
    for (let i = 0; i < 200; i += 1) {
      const names = { name: `n-${i}`, uid: `u-${i}` };
      const request = review('CREATE', 'configmaps', 'ConfigMap', configMap(names), null) as JsonObject;
      const create = decided({ ...request, name: names.name }, Date.now());
      admitted.push({ ...create, decision: i as LeafIndex });
      api.announce({ type: 'ADDED', object: configMap({ ...names, resourceVersion: String(11 + i) }) });
      await vi.advanceTimersByTimeAsync(50);
      if (i < 20) expect(said).toHaveLength(i + 1);
    }
    await vi.advanceTimersByTimeAsync(1_500);
    expect(said.map(({ decision, persisted }) => [decision, persisted])).toEqual(admitted.map((_, i) => [i, true]));
    // Twenty at once, and one for each second.
    expect(reports()).toBeLessThanOrEqual(20 + 12);
    stop();
  });
});
