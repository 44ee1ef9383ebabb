import { describe, expect, test } from 'vitest';
import {
  builtInOperator,
  hookEntryProblems,
  isInstallable,
  RECORD_HOOK,
  webhookConfiguration,
  withoutOperators,
} from '../../../../src/change/index.ts';
import type { OperatorWrites } from '../../../../src/types/chain.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import { exclusionsOf, readReview, type Hook } from '../../../../webhook/review/read-review.ts';
import { orOperators, SYNTAXES } from '../../../../src/change/gate/match-conditions.ts';
import { bytesOf, configMapUpdate, context, type Plain } from '../reviews.ts';

const cni: OperatorWrites = { user: 'cni', operations: ['UPDATE'], group: '', resources: ['configmaps'], reason: 'r' };
const csi: OperatorWrites = { ...cni, user: 'csi', operations: ['CREATE'], namespaces: ['storage'] };
const cloud: OperatorWrites = { ...cni, user: 'cloud', resources: ['nodes', 'services/status'] };

describe('a write that the committee exempted for an operator', () => {
  const classIn = (hook: Hook, change: (request: Plain) => void = () => undefined): string => {
    const built = configMapUpdate({ a: '1' }, { a: '2' });
    built['request'].userInfo = { username: 'cni', groups: [] };
    change(built['request']);
    const outcome = readReview(bytesOf(built), { hook, exclusions: exclusionsOf(hook, {}, [cni]), attest: context });
    return outcome.ok ? outcome.review.class : String(outcome.error);
  };

  test('is recorded by the record hook, and still decided if an older configuration sends it to the gate (P2)', () => {
    expect(classIn('record')).toBe('record');
    expect(classIn('gate')).toBe('gate');
  });

  test('the same is true for writes that a later edition of the built-in list exempts for the control plane (P9)', () => {
    const asksForPod = (request: Plain): void => {
      const { name, namespace } = request;
      const object = { kind: 'PodCertificateRequest', metadata: { name, namespace }, spec: { nodeName: 'n1' } };
      const resource = { group: 'certificates.k8s.io', version: 'v1', resource: 'podcertificaterequests' };
      const userInfo = { username: 'system:node:n1', groups: ['system:nodes'] };
      Object.assign(request, { operation: 'CREATE', resource, userInfo, object, oldObject: null });
    };
    expect([classIn('record', asksForPod), classIn('gate', asksForPod)]).toEqual(['record', 'gate']);
  });

  test.each<[string, (request: Plain) => void]>([
    ['another user', (request) => (request['userInfo'].username = 'cni2')],
    ['another operation', (request) => Object.assign(request, { operation: 'CREATE', oldObject: null })],
    ['another resource', (request) => (request['resource'].resource = 'endpoints')],
    ['another subresource', (request) => (request['subResource'] = 'status')],
    [
      'another owner, which may be a deletion',
      (request) => (request['object'].metadata.ownerReferences = [{ kind: 'ConfigMap', name: 'gone', uid: 'u' }]),
    ],
  ])('is for the gate with %s (P1)', (_what, change) => {
    expect(classIn('record', change)).toBe('gate');
  });
});

describe("a hook's entry", () => {
  const address = { url: 'https://east.example/admit', caBundle: 'AAAA' };
  const entriesWith = (...operators: OperatorWrites[]): readonly JsonObject[] => {
    const options = { name: 'x', hooks: [{ name: 'east', ...address }], record: { name: 'record', ...address } };
    return (webhookConfiguration({ ...options, exclusions: { operators } }) as { webhooks: readonly JsonObject[] })
      .webhooks;
  };
  const hooks = [
    ['gate', 0, 'east'],
    ['record hook', 1, RECORD_HOOK],
  ] as const;

  test.each(hooks)('of the %s is the expected one for all exemptions, in any order', (_what, i) => {
    const [bare, entry] = [entriesWith()[i]!, entriesWith(csi, cloud, cni)[i]!];
    expect(entry).toEqual(entriesWith(cni, csi, cloud)[i]);
    expect(withoutOperators(entry, [cni, cloud, csi])).toEqual({ entry: bare, operators: [cni, cloud, csi] });
    expect(withoutOperators(bare, [cni])).toEqual({ entry: bare, operators: [] });
  });

  test.each(hooks)('of the %s may be older, and then has fewer exemptions', (_what, i) => {
    const { entry, operators } = withoutOperators(entriesWith(cni)[i]!, [cni, csi]);
    expect([entry, operators]).toEqual([entriesWith()[i], [cni]]);
  });

  test.each(hooks)('of the %s with more exemptions than voted is different (P4)', (_what, i, hook) => {
    for (const voted of [[], [cni], [csi], [{ ...cni, namespaces: ['a'] }, csi]]) {
      const { entry } = withoutOperators(entriesWith(cni, csi)[i]!, voted);
      expect(entry).not.toEqual(entriesWith()[i]);
      expect(hookEntryProblems(entry, hook, undefined)).toEqual(['matchConditions']);
    }
  });

  test('stays within the conditions that the API server accepts, for any number of operators', () => {
    const many = Array.from({ length: 64 }, (_, i) => ({ ...cni, user: `operator-${i}` }));
    expect(entriesWith(...many)[0]!['matchConditions']).toHaveLength(
      1 + (entriesWith()[0]!['matchConditions'] as unknown[]).length,
    );
  });
});

test('too many operators for an expression of the API server are detected before a vote', () => {
  const many = Array.from({ length: 64 }, (_, i) => ({ ...cni, user: `system:serviceaccount:storage:operator-${i}`, namespaces: ['a-namespace-with-a-long-name'] }));
  expect([isInstallable(many.slice(0, 40)), isInstallable(many)]).toEqual([true, false]);
}); // prettier-ignore

test('an actor of the control plane is not an operator: its permissions are built in', () => {
  const controller = 'system:serviceaccount:kube-system:deployment-controller';
  expect(builtInOperator([cni, { ...cni, user: controller }])).toBe(controller);
  expect(builtInOperator([cni, csi])).toBeUndefined();
  // A cloud may write more with a name that it shares with the controller manager.
  expect(builtInOperator([{ ...cni, user: 'system:serviceaccount:kube-system:node-controller' }])).toBeUndefined();
});

test("an entry that excludes something more after an operator's exemption is not taken for a voted one", () => {
  for (const syntax of SYNTAXES) {
    const expression = `false${orOperators(syntax, [cni])} || true`;
    const entry = { matchConditions: [{ name: 'others', expression }] };
    expect(withoutOperators(entry, [cni])).toEqual({ entry, operators: [] });
  }
});
