import { beforeEach, describe, expect, test } from 'vitest';
import type { OwnerReference, ControllerPrecondition } from '../../../../src/change/index.ts';
import { ControllerWriteCheck } from '../../../../src/kube/controller-write-check.ts';
import type { ApiResource } from '../../../../src/kube/discovery.ts';
import type { JsonObject } from '../../../../src/types/json.ts';

const widgets: ApiResource = {
  group: 'x.io',
  version: 'v1',
  resource: 'widgets',
  kind: 'Widget',
  namespaced: false,
};
const configMaps: ApiResource = {
  group: '',
  version: 'v1',
  resource: 'configmaps',
  kind: 'ConfigMap',
  namespaced: true,
};
const ENDING = { deletionTimestamp: '2026-01-01T00:00:00Z' };

let objects: Record<string, JsonObject> = {};
let reads = 0;
let nowMs = 0;
let writeCheck: ControllerWriteCheck;

beforeEach(() => {
  [objects, reads, nowMs] = [{}, 0, 0];
  writeCheck = new ControllerWriteCheck({
    resourceOf: (apiVersion, kind) =>
      [widgets, configMaps].find((one) => one.kind === kind && apiVersion === (one.group === '' ? 'v1' : 'x.io/v1')),
    live: async ({ resource }, { namespace, name }) => {
      reads += 1;
      return objects[`${resource} ${namespace}/${name}`];
    },
    now: () => nowMs,
  });
});

const there = (name: string, metadata: JsonObject = {}, spec: JsonObject = {}): JsonObject => ({
  metadata: { name, uid: `uid of ${name}`, ...metadata },
  spec,
});
const owner = (kind: string, name: string, apiVersion = 'apps/v1'): OwnerReference => ({
  apiVersion,
  kind,
  name,
  uid: `uid of ${name}`,
});

describe('P1 the garbage collector never requests', () => {
  const deletion = (...owners: OwnerReference[]): ControllerPrecondition => ({
    kind: 'cascade',
    namespace: 'prod',
    isDeletion: true,
    owners,
  });

  test('the deletion of an object with an existing owner, even if other owners do not exist', async () => {
    objects['configmaps prod/a'] = there('a');
    expect(await writeCheck.isForged(deletion(owner('ConfigMap', 'b', 'v1'), owner('ConfigMap', 'a', 'v1')))).toBe(
      true,
    );
  });

  test('P6: but it deletes dependents of an owner that is deleted, terminating, or replaced by another with its name', async () => {
    const [gone, other, ending] = ['gone', 'other', 'ending'].map((name) => owner('ConfigMap', name, 'v1'));
    objects['configmaps prod/other'] = there('other', { uid: 'of a new one' });
    objects['configmaps prod/ending'] = there('ending', ENDING);
    expect(await writeCheck.isForged(deletion(gone!, other!, ending!))).toBe(false);
  });

  test('a cluster-scoped owner is searched in the right place', async () => {
    objects['widgets /w'] = there('w');
    expect(await writeCheck.isForged(deletion(owner('Widget', 'w', 'x.io/v1')))).toBe(true);
  });

  test('the deletion of a cluster-scoped object for an owner in a namespace; P6: but it may release it', async () => {
    const outside = { ...deletion(owner('ConfigMap', 'gone', 'v1')), namespace: '' };
    expect(await writeCheck.isForged(outside)).toBe(true);
    expect(await writeCheck.isForged({ ...outside, isDeletion: false } as ControllerPrecondition)).toBe(false);
    expect(await writeCheck.isForged({ ...deletion(owner('Widget', 'gone', 'x.io/v1')), namespace: '' })).toBe(false);
  });

  test('P6: for a kind that is not served here there is no result', async () => {
    expect(await writeCheck.isForged(deletion(owner('Gadget', 'g', 'x.io/v1')))).toBe(false);
    expect(reads).toBe(0);
  });

  test('a deleted owner is searched once for all its dependents; an existing one each time', async () => {
    const [gone, a] = [deletion(owner('ConfigMap', 'gone', 'v1')), deletion(owner('ConfigMap', 'a', 'v1'))];
    for (let i = 0; i < 3; i += 1) expect(await writeCheck.isForged(gone)).toBe(false);
    expect(reads).toBe(1);
    objects['configmaps prod/a'] = there('a');
    expect(await writeCheck.isForged(a)).toBe(true);
    delete objects['configmaps prod/a'];
    expect(await writeCheck.isForged(a)).toBe(false);
  });
});

describe('P1 no controller adopts', () => {
  const adoption = (labels: Record<string, string> | null, of: OwnerReference, name = 'x'): ControllerPrecondition => ({
    kind: 'adoption',
    namespace: 'prod',
    owners: [of],
    name,
    labels,
  });
  const selecting = (selector: JsonObject, metadata: JsonObject = {}): JsonObject =>
    there('web', metadata, { selector });
  const set = owner('ReplicaSet', 'web');

  test('an object that names a missing owner, a different one, or a kind that adopts nothing', async () => {
    const labels = { app: 'web' };
    expect(await writeCheck.isForged(adoption(labels, set))).toBe(true);
    objects['replicasets prod/web'] = selecting({ matchLabels: labels });
    expect(await writeCheck.isForged(adoption(labels, set))).toBe(false);
    expect(await writeCheck.isForged(adoption(labels, { ...set, uid: 'another' }))).toBe(true);
    expect(await writeCheck.isForged(adoption(labels, { ...set, apiVersion: 'apps/v0' }))).toBe(true);
    objects['replicasets prod/web'] = selecting({ matchLabels: labels }, ENDING);
    expect(await writeCheck.isForged(adoption(labels, set))).toBe(true);
  });

  test.each<[string, JsonObject, boolean]>([
    ['its labels', { matchLabels: { app: 'web' } }, false],
    ['other labels', { matchLabels: { app: 'web', tier: 'b' } }, true],
    ['nothing', {}, false],
    ['one of some values', { matchExpressions: [{ key: 'app', operator: 'In', values: ['web', 'api'] }] }, false],
    ['none of these', { matchExpressions: [{ key: 'app', operator: 'In', values: ['api'] }] }, true],
    ['all but these', { matchExpressions: [{ key: 'app', operator: 'NotIn', values: ['web'] }] }, true],
    ['all but others', { matchExpressions: [{ key: 'tier', operator: 'NotIn', values: ['b'] }] }, false],
    ['a label that it has', { matchExpressions: [{ key: 'app', operator: 'Exists' }] }, false],
    ['a label that it has not', { matchExpressions: [{ key: 'tier', operator: 'Exists' }] }, true],
    ['the lack of a label that it has', { matchExpressions: [{ key: 'app', operator: 'DoesNotExist' }] }, true],
    ['its labels, as a ReplicationController does', { app: 'web' }, false],
    ['other labels, as a ReplicationController does', { app: 'api' }, true],
  ])('an owner selects %s', async (_what, selector, isForged) => {
    objects['replicasets prod/web'] = selecting(selector);
    expect(await writeCheck.isForged(adoption({ app: 'web' }, set))).toBe(isForged);
  });

  test('a claim with another owner than the StatefulSet that it was made for, or the pod that uses it', async () => {
    const db = owner('StatefulSet', 'db');
    objects['statefulsets prod/db'] = there('db', {}, { selector: { matchLabels: {} }, volumeClaimTemplates: [{ metadata: { name: 'data' } }] });
    expect(await writeCheck.isForged(adoption(null, db, 'data-db-12'))).toBe(false);
    for (const name of ['data-db', 'data-db-x', 'logs-db-1', 'data-other-1']) expect(await writeCheck.isForged(adoption(null, db, name))).toBe(true);
    const pod = owner('Pod', 'db-3', 'v1');
    // The StatefulSet was scaled down, and the pod may already be terminating.
    objects['pods prod/db-3'] = there('db-3', ENDING, { volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data-db-3' } }] });
    expect(await writeCheck.isForged(adoption(null, pod, 'data-db-3'))).toBe(false);
    expect(await writeCheck.isForged(adoption(null, pod, 'data-db-4'))).toBe(true);
    // Everybody may create a pod that uses a claim, and delete the claim.
    const volumes = ['data-db-3', 'all-mine'].map((claimName) => ({ name: claimName, persistentVolumeClaim: { claimName } }));
    objects['pods prod/mine'] = there('mine', {}, { volumes });
    for (const name of ['data-db-3', 'all-mine']) expect(await writeCheck.isForged(adoption(null, owner('Pod', 'mine', 'v1'), name))).toBe(true);
  }); // prettier-ignore
});

test('P1 a namespace is emptied only while it is terminating; P6 then there is no request for each object', async () => {
  const emptying: ControllerPrecondition = { kind: 'namespace-deletion', namespace: 'prod' };
  objects['namespaces /prod'] = there('prod');
  expect(await writeCheck.isForged(emptying)).toBe(true);
  objects['namespaces /prod'] = there('prod', ENDING);
  for (let i = 0; i < 3; i += 1) expect(await writeCheck.isForged(emptying)).toBe(false);
  expect(reads).toBe(2);
  objects['namespaces /prod'] = there('prod', { uid: 'of a new one' });
  nowMs += 1_001;
  expect(await writeCheck.isForged(emptying)).toBe(true);
});
