import { beforeEach, expect, test } from 'vitest';
import { excuseOf } from '../../../../src/observer/mutators/excuse.ts';
import { MutatorHistory } from '../../../../src/observer/mutators/history.ts';
import type { NodeDatabase } from '../../../../src/db/index.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import { opened, temporaryFolder } from '../../db/fixture.ts';

const rule = { apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] };
const creationTimestamp = '2026-01-01T00:00:00Z';
const nowMs = Date.parse(creationTimestamp);
const web = { name: 'web', image: 'web:1' };
const owner = { spec: { template: { metadata: { labels: { app: 'web' } }, spec: { containers: [web] } } } };
const [EXCUSED, UNEXCUSED] = [[true], [false]];

let local: NodeDatabase['local'];
let history: MutatorHistory;

beforeEach(async () => {
  ({ local } = await opened(temporaryFolder()));
  history = new MutatorHistory(local);
});

/** The policy of `shop` begins at version 10. */
function saw(resource: string, name: string, version: number, content: JsonObject): void {
  const metadata = { name, uid: name, resourceVersion: String(version), creationTimestamp };
  history.saw(resource, { metadata, ...content }, version < 10 ? [] : ['shop'], nowMs);
}

const webhook = (name: string, version: number, more: JsonObject = {}): void =>
  saw('mutatingwebhookconfigurations', name, version, { webhooks: [{ rules: [rule], clientConfig: {}, ...more }] });

/** Whether a Pod with a sidecar, made at version 50, is excused; then the suspects. */
function judged({ image = 'web:1', namespace = 'shop', isNew = true } = {}): readonly unknown[] {
  const spec = {
    containers: [
      { ...web, image },
      { name: 'proxy', image: 'proxy:1' },
    ],
  };
  const object = { kind: 'Pod', metadata: { creationTimestamp, labels: { app: 'web', inject: 'yes' } }, spec };
  const name = { group: '', resource: 'pods', namespace, name: 'web-1' };
  const mutated = { name, object, owners: [owner], version: { resourceVersion: 50n, isNew } };
  const { isExcused, suspects } = excuseOf(history, mutated, { 'kubernetes.io/metadata.name': namespace });
  return [isExcused, ...suspects.map((suspect) => suspect.name)];
}

test('an injector that is older than the policy excuses, also after a restart and with a new caBundle', () => {
  webhook('mesh', 5);
  history = new MutatorHistory(local);
  webhook('mesh', 20, { clientConfig: { caBundle: 'bmV3' } });
  expect(judged()).toEqual(EXCUSED);
});

test('P4 a changed one excuses nothing until it is restored', () => {
  webhook('mesh', 5);
  webhook('mesh', 20, { clientConfig: { url: 'https://other.example' } });
  expect(judged()).toEqual([false, 'mesh']);
  webhook('mesh', 30);
  expect(judged()).toEqual(EXCUSED);
});

test('P4 a later one excuses only outside of the governed namespaces, until it is approved', () => {
  webhook('mesh', 20);
  expect([judged(), judged({ namespace: 'dev' })]).toEqual([[false, 'mesh'], EXCUSED]);
  history.approve(history.present[0]!.hash);
  expect(judged()).toEqual(EXCUSED);
});

test.each<[string, JsonObject]>([
  ['other namespaces', { namespaceSelector: { matchExpressions: [{ key: 'mesh', operator: 'Exists' }] } }],
  ['a label that the template does not have', { objectSelector: { matchLabels: { inject: 'yes' } } }],
  ['updates', { rules: [{ ...rule, operations: ['UPDATE'] }] }],
  ['evictions', { rules: [{ ...rule, resources: ['pods/eviction'] }] }],
  ['nothing', { rules: [] }],
])('P4 an adopted one for %s is no excuse', (_what, more) => {
  webhook('mesh', 5, more);
  expect(judged()).toEqual(UNEXCUSED);
});

test('the namespace of an older Pod may have lost the label of its injector', () => {
  webhook('mesh', 5, { namespaceSelector: { matchLabels: { mesh: 'on' } } });
  expect(judged({ isNew: false })).toEqual(EXCUSED);
});

test.each([
  { since: 20, until: 60, image: 'web:1', result: [false, 'swap'] },
  { since: 20, until: 40, image: 'other:1', result: [false, 'swap'] },
  { since: 20, until: 40, image: 'web:1', result: EXCUSED },
  { since: 55, until: 60, image: 'other:1', result: EXCUSED },
])('P4 beside an adopted injector, an unapproved one from $since to $until and $image: $result', (row) => {
  webhook('mesh', 5);
  webhook('swap', row.since);
  history.ended('swap', String(row.until), nowMs);
  expect(judged(row)).toEqual(row.result);
});

test('P4 an adopted policy needs an accepted binding', () => {
  saw('mutatingadmissionpolicies', 'policy', 5, { spec: { matchConstraints: { resourceRules: [rule] } } });
  expect(judged()).toEqual(UNEXCUSED);
  saw('mutatingadmissionpolicybindings', 'binding', 20, { spec: { policyName: 'policy' } });
  expect(judged()).toEqual([false, 'binding']);
});
