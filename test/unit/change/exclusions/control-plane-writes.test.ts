import { describe, expect, test } from 'vitest';
import {
  classOf,
  clusterOperators,
  CONTROLLER_ACCOUNTS,
  decodeReview,
  EXCLUSIONS,
  hookEntryHash,
  hookEntryProblems,
  isAsVoted,
  isHookEntry,
  reachOf,
  RECORD_HOOK,
  webhookConfiguration,
} from '../../../../src/change/index.ts';
import type { OperatorWrites } from '../../../../src/types/chain.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import { bytesOf, clone, review, sha256, type Plain } from '../reviews.ts';

const controller = (name: string): string => `system:serviceaccount:kube-system:${name}`;

function classFor(username: string, operation: string, target: Parameters<typeof review>[1], objects: Plain): string {
  return classOf(decodeReview(bytesOf(review(operation, target, { userInfo: { username }, ...objects }))), EXCLUSIONS);
}

test.each([
  ['kube-system', 'none'],
  ['other', 'gate'],
])('P1 the built-in binding for the account kube-dns of the namespace %s is for: %s', (namespace, expected) => {
  const name = 'system:kube-dns';
  const object = {
    metadata: { name },
    roleRef: { name },
    subjects: [{ kind: 'ServiceAccount', name: 'kube-dns', namespace }],
  };
  const target = {
    group: 'rbac.authorization.k8s.io',
    resource: 'clusterrolebindings',
    kind: 'ClusterRoleBinding',
    namespace: '',
    name,
  };
  expect(classFor('system:apiserver', 'CREATE', target, { object })).toBe(expected);
});

test.each([
  ['configmaps', 'prod', 'record'],
  ['persistentvolumes', '', 'gate'],
  ['namespaces', 'prod', 'gate'],
])('P1 the deletion of all %s in "%s" by the namespace controller is for: %s', (resource, namespace, expected) => {
  const oldObject = { metadata: { name: 'prod' } };
  expect(
    classFor(controller('namespace-controller'), 'DELETE', { resource, kind: 'Any', namespace }, { oldObject }),
  ).toBe(expected);
});

describe('P1 an UPDATE in the name of a controller is for the gate', () => {
  const claim = { resource: 'persistentvolumeclaims', kind: 'PersistentVolumeClaim', name: 'data' };

  test('if it swaps a finalizer of somebody else', () => {
    const [oldObject, object] = ['a/b', 'c/d'].map((name) => ({ metadata: { finalizers: [name] } }));
    expect(classFor(controller('pvc-protection-controller'), 'UPDATE', claim, { oldObject, object })).toBe('gate');
  });

  test.each([
    [{}, { spec: {} }],
    [{ spec: {} }, {}],
  ])('if a spec is missing: %j, %j', (before, after) => {
    const objects = { oldObject: { metadata: {}, ...before }, object: { metadata: {}, ...after } };
    expect(classFor(controller('persistent-volume-binder'), 'UPDATE', claim, objects)).toBe('gate');
  });

  test('if the garbage collector has no finalizer on an object that is being deleted', () => {
    const object = { metadata: { deletionTimestamp: 'noon' } };
    expect(classFor(controller('generic-garbage-collector'), 'UPDATE', claim, { oldObject: object, object })).toBe(
      'gate',
    );
  });
});

test('a kubelet may set any label of its node', () => {
  const target = { resource: 'nodes', kind: 'Node', sub: 'status', namespace: '', name: 'n1' };
  const userInfo = { username: 'system:node:n1', groups: ['system:nodes'] };
  const sent = review('UPDATE', target, {
    userInfo,
    oldObject: { metadata: {} },
    object: { metadata: { labels: { zone: 'east' } } },
  });
  expect(classOf(decodeReview(bytesOf(sent)), EXCLUSIONS)).toBe('none');
});

test('the status of a claim is recorded, unlike the heartbeat of a pod', () => {
  const objects = { oldObject: { metadata: {} }, object: { metadata: {} } };
  const statusOf = (name: string, resource: string): string =>
    classFor(controller(name), 'UPDATE', { resource, kind: 'Any', sub: 'status', name: 'one' }, objects);
  expect([statusOf('expand-controller', 'persistentvolumeclaims'), statusOf('node-controller', 'pods')]).toEqual([
    'record',
    'none',
  ]);
});

test('a cloud controller that runs as a Pod is not taken for somebody who poses as the control plane', () => {
  expect(
    ['job-controller', 'cloud-controller-manager'].map((name) => CONTROLLER_ACCOUNTS.has(controller(name))),
  ).toEqual([true, false]);
});

test.each(['binding', 'eviction', 'token'])(
  'a policy for the subresource %s can only apply to a CREATE',
  (subresource) => {
    expect(
      (['CREATE', 'UPDATE'] as const).map((operation) => reachOf('', `pods/${subresource}`, operation).kind),
    ).toEqual(['asked', 'never']);
  },
);

describe('P4 an installed entry', () => {
  const address = { url: 'https://east.example/admit', caBundle: 'AAAA' };
  const entries = (...operators: OperatorWrites[]): readonly JsonObject[] => {
    const options = {
      name: 'x',
      hooks: [{ name: 'east', ...address }],
      record: { name: 'record', ...address },
      exclusions: { operators },
    };
    return (webhookConfiguration(options) as unknown as { webhooks: JsonObject[] }).webhooks;
  };

  test('is not as voted if it exempts a former operator in place of the present one', () => {
    const former: OperatorWrites = {
      user: 'cni',
      operations: ['UPDATE'],
      group: '',
      resources: ['configmaps'],
      reason: 'r',
    };
    const present = { ...former, user: 'csi' };
    const operators = clusterOperators([present], [former]);
    expect([present, former].map((one) => isAsVoted(entries(one)[0]!, operators))).toEqual([true, false]);
  });

  test('of the record hook passes for that of another edition only with its built-in conditions', () => {
    const entryOf = (edition: number): JsonObject =>
      (
        webhookConfiguration({
          name: 'x',
          hooks: [],
          record: { name: 'record', ...address },
          exclusions: { edition },
        }) as unknown as { webhooks: [JsonObject] }
      ).webhooks[0];
    const hash = hookEntryHash(entryOf(1), sha256);
    const altered = clone<Plain>(entryOf(2));
    const last = altered['matchConditions'].at(-1) as { expression: string };
    last.expression = `!${last.expression.slice(1)}`;
    expect([entryOf(2), altered].map((entry) => isHookEntry(entry, RECORD_HOOK, hash, sha256))).toEqual([true, false]);
  });

  test('of the record hook may fail closed, but have no other failure policy', () => {
    const problems = (failurePolicy: string) =>
      hookEntryProblems({ ...entries()[1], failurePolicy }, RECORD_HOOK, undefined);
    expect([problems('Fail'), problems('Later')]).toEqual([[], ['failurePolicy']]);
  });
});
