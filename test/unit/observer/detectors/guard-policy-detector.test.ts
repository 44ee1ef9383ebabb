import { readFileSync } from 'node:fs';
import { beforeEach, describe, expect, test } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { guardManifests } from '../../../../src/change/index.ts';
import { GuardPolicyDetector } from '../../../../src/observer/detectors/guard-policy-detector.ts';
import type { Informer } from '../../../../src/kube/informer.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import type { OrgId } from '../../../../src/types/brand.ts';
import type { Finding, FindingReport } from '../../../../src/modules/findings/types.ts';
import type { JsonObject } from '../../../../src/types/json.ts';

const org = 'alpha' as OrgId;
const installed = guardManifests() as unknown as [JsonObject, JsonObject];
const policySpec = installed[0]['spec'] as JsonObject;
const bindingSpec = installed[1]['spec'] as JsonObject;

/** The state of the cluster, of the chain, and of the node's memory. */
let policy: JsonObject | undefined;
let binding: JsonObject | undefined;
let latest: Finding | undefined;
let expected = '';
beforeEach(() => {
  [policy, binding] = installed;
  [latest, expected] = [undefined, ''];
});

const watch = (object: () => JsonObject | undefined): Informer =>
  ({
    isSynced: true,
    get objects() {
      const other = { metadata: { name: 'somebody-else' }, spec: {} };
      return [other, object() ?? []].flat();
    },
  }) as unknown as Informer;

const detector = () =>
  new GuardPolicyDetector({
    policies: watch(() => policy),
    bindings: watch(() => binding),
    org,
    latest: () => latest,
    expected: () => expected,
    expect: (hash) => (expected = hash),
    sha256: nativeBackend.sha256,
  });

describe('the guard of the webhook configuration (P4)', () => {
  test.each<[string, () => void]>([
    ['no longer refuses', () => (binding = { ...installed[1], spec: { ...bindingSpec, validationActions: ['Audit'] } })],
    ['is bound to some objects only', () => (binding = { ...installed[1], spec: { ...bindingSpec, matchResources: { objectSelector: { matchLabels: { a: 'b' } } } } })],
    ['is bound to another policy', () => (binding = { ...installed[1], spec: { ...bindingSpec, policyName: 'somebody-else' } })],
    ['lets everything pass', () => (policy = { ...installed[0], spec: { ...policySpec, validations: [{ expression: 'true' }] } })],
    ['fails open', () => (policy = { ...installed[0], spec: { ...policySpec, failurePolicy: 'Ignore' } })],
  ])('that was edited so that it %s is found, and repaired when it is restored', (_how, edit) => {
    const guard = detector();
    expect(guard.problems()).toEqual([]);
    edit();
    expect(guard.problems()).toMatchObject([{ kind: 'guard', subject: 'policy', value: expect.stringMatching(/^[0-9a-f]{64}$/) as string, detail: expect.stringContaining('is not the one that was seen first') as string }]);
    [policy, binding] = installed;
    expect(guard.problems()).toEqual([]);
    expect(guard.isSettled()).toBe(true);
  }); // prettier-ignore

  test.each<[string, () => void]>([
    ['policy', () => (policy = undefined)],
    ['binding', () => (binding = undefined)],
  ])('whose %s is deleted is found', (_what, remove) => {
    const guard = detector();
    guard.problems();
    remove();
    expect(guard.problems()).toMatchObject([{ value: '', detail: expect.stringContaining('is gone') as string }]);
  });

  test('P9 of release 0.2 may be replaced by the current one, but not by a weaker one', () => {
    const released = readFileSync(new URL('../../../cluster/fixtures/guard-0.2.yaml', import.meta.url), 'utf8');
    [policy, binding] = parseAllDocuments(released).map((document) => document.toJS() as JsonObject);
    const guard = detector();
    guard.problems();
    [policy, binding] = installed;
    expect(guard.problems()).toEqual([]);
    policy = { ...installed[0], spec: { ...policySpec, failurePolicy: 'Ignore' } };
    expect(guard.problems()).toHaveLength(1);
  });

  test('that only got another label counts as unchanged', () => {
    const guard = detector();
    guard.problems();
    policy = { ...installed[0], metadata: { ...(installed[0]['metadata'] as JsonObject), labels: {}, generation: 2 } };
    expect(guard.problems()).toEqual([]);
  });

  test('that was edited while the node was down is found after its start', () => {
    detector().problems();
    binding = { ...installed[1], spec: { ...bindingSpec, validationActions: ['Warn'] } };
    expect(detector().problems()).toHaveLength(1);
  });

  test('that a vote accepted in its changed form is expected from then on, and nothing else', () => {
    const guard = detector();
    guard.problems();
    binding = { ...installed[1], spec: { ...bindingSpec, validationActions: ['Warn'] } };
    const { value = '' } = guard.problems()[0] ?? {};
    const said = (seen: string) => ({ state: 'RATIFIED', reports: [{ org, value: seen } as FindingReport] }) as unknown as Finding; // prettier-ignore
    latest = said('of something else');
    expect(guard.problems()).toHaveLength(1);
    latest = said(value);
    expect(guard.problems()).toEqual([]);
    binding = installed[1];
    expect(guard.problems()).toHaveLength(1);
  });

  test('that this observer never saw is not its finding, and it reports no repair', () => {
    [policy, binding] = [undefined, undefined];
    const guard = detector();
    expect(guard.problems()).toEqual([]);
    expect(guard.isSettled()).toBe(false);
  });
});
