/** How a review pairs and shows generated ConfigMaps and Secrets. `generated-sources.test.ts` has where the old content may come from. */
import { expect, test } from 'vitest';
import { sentenceRow } from '../../../../src/review/diff/row.ts';
import { switchesBetween } from '../../../../src/review/generated/references.ts';
import type { Replacement } from '../../../../src/review/generated/replacement.ts';
import type { ObjectChange } from '../../../../src/review/objects/object-change.ts';
import { reviewObjects } from '../../../../src/review/objects/objects-review.ts';
import { objectLines } from '../../../../src/review/terminal/objects.ts';
import type { Plain } from '../../change/reviews.ts';
import { changeOf, linesOf } from './chart.ts';

const workload = (pod: Plain): Plain => ({ spec: { template: { spec: pod } } });
const container = (fields: Plain): Plain => ({ containers: [{ name: 'web', ...fields }] });
const volume = (source: Plain, name = 'settings'): Plain => ({ volumes: [{ name, ...source }] });
const mounting = (name: string): Plain => workload(volume({ configMap: { name } }));
const reading = (...names: string[]): Plain =>
  workload(container({ envFrom: names.map((name) => ({ configMapRef: { name } })) }));
const variable = (valueFrom: Plain): Plain => container({ env: [{ name: 'LOGIN', valueFrom }] });

function replacement(
  resource: string,
  oldName: string,
  old: Plain | undefined,
  name: string,
  next: Plain,
): Replacement {
  const workloads = [changeOf('deployments', 'web', null, {}).place];
  const { place } = changeOf(resource, name, null, next);
  return { place, next: { object: next }, oldName, old: old && { object: old }, workloads, exists: false };
}

const reviewOf = (changes: ObjectChange[], ...replacements: Replacement[]): readonly string[] =>
  objectLines(reviewObjects(changes, false, [], { replacements }));

/** A release that replaces `a` with `b`. */
const released = (resource: string, old: Plain, next: Plain): readonly string[] =>
  reviewOf([changeOf(resource, 'b', null, next)], replacement(resource, 'a', old, 'b', next));

test.each<[string, string, (name: string) => Plain]>([
  ['a volume', 'configmaps', (name) => volume({ configMap: { name } })],
  ['a volume', 'secrets', (secretName) => volume({ secret: { secretName } })],
  ['a projected volume', 'configmaps', (name) => volume({ projected: { sources: [{ configMap: { name } }] } })],
  ['a projected volume', 'secrets', (name) => volume({ projected: { sources: [{ secret: { name } }] } })],
  ['envFrom', 'configmaps', (name) => container({ envFrom: [{ configMapRef: { name } }] })],
  ['envFrom', 'secrets', (name) => ({ initContainers: [{ name: 'init', envFrom: [{ secretRef: { name } }] }] })],
  ['valueFrom', 'configmaps', (name) => variable({ configMapKeyRef: { name, key: 'login' } })],
  ['valueFrom', 'secrets', (name) => variable({ secretKeyRef: { name, key: 'login' } })],
  ['imagePullSecrets', 'secrets', (name) => ({ imagePullSecrets: [{ name }, { name: 'other' }] })],
])('%s pairs %s, and the workload does not repeat the two names', (_, resource, pod) => {
  const cronJob = (name: string): Plain => ({ spec: { jobTemplate: workload(pod(name)) } });
  expect(switchesBetween(cronJob('a'), cronJob('b'))).toEqual([{ resource, from: 'a', to: 'b' }]);
  const changes = [changeOf('deployments', 'web', workload(pod('a')), workload(pod('b')))];
  const lines = reviewOf(changes, replacement(resource, 'a', {}, 'b', {}));
  expect(lines.filter((line) => /^[^!]/.test(line))).toEqual([
    `~ ${resource.slice(0, -1)} shop/b (replaces a in deployment web)`,
    '    only the name differs',
  ]);
});

test('a volume that is renamed with its object is found by its mount', () => {
  const pod = (name: string): Plain =>
    workload({
      ...volume({ configMap: { name } }, name),
      ...container({ volumeMounts: [{ name, mountPath: '/etc' }] }),
    });
  expect(switchesBetween(pod('a'), pod('b'))).toEqual([{ resource: 'configmaps', from: 'a', to: 'b' }]);
});

test.each([
  ['both are renamed', reading('a', 'b'), reading('c', 'd'), ['a c', 'b d']],
  ['another entry is inserted', reading('app-1'), reading('new-1', 'app-2'), ['app-1 app-2']],
  ['two entries could be meant', reading('app-1'), reading('app-2', 'app-3'), []],
  ['the entries are only reordered', reading('a', 'b'), reading('b', 'a'), []],
  ['a similar name is used in another place', reading('app-1'), mounting('app-2'), []],
  ['a Secret takes the place of a ConfigMap', mounting('a'), workload(volume({ secret: { secretName: 'b' } })), []],
])('the pairs if %s', (_, old, changed, expected) => {
  expect(switchesBetween(old, changed).map(({ from, to }) => `${from} ${to}`)).toEqual(expected);
});

test('P1 the pair has the same edits as an object that keeps its name, and the deletion stays a risk', () => {
  const routes = Array.from({ length: 60 }, (_, i) => `route ${i}`).join('\n');
  const old = { metadata: { labels: { team: 'a' } }, data: { conf: `${routes}\nldap\n${routes}`, gone: '1' } };
  const next = {
    metadata: { annotations: { note: 'n' } },
    data: { conf: `${routes}\nnone\n${routes}` },
    immutable: true,
  };
  const changes = [changeOf('configmaps', 'b', null, next), changeOf('configmaps', 'a', old, null)];
  expect(reviewOf(changes, replacement('configmaps', 'a', old, 'b', next))).toEqual([
    '! deletes        configmap shop/a',
    '',
    '~ configmap shop/b (replaces a in deployment web)',
    ...linesOf(changeOf('configmaps', 'a', old, next)).slice(1),
  ]);
});

test('P1 no hidden value counts as unchanged, even if the proposer states the old digest', () => {
  const digest = `hmac-sha256:${'0'.repeat(64)}`;
  const old = {
    type: 'Opaque',
    metadata: { annotations: { a: digest, b: digest } },
    data: { kept: digest, gone: digest },
  };
  const next = {
    type: 'other',
    metadata: { annotations: { a: digest, b: 'clear' } },
    data: { kept: digest, new: digest },
  };
  expect(released('secrets', old, next).filter((line) => line.startsWith(' '))).toEqual([
    '    annotation b: "(hidden)" -> clear',
    '    type: Opaque -> other',
    '    removed: data.gone',
    '    may have changed (hidden values of two Secrets cannot be compared): data.kept, annotation a',
    '    added: data.new',
  ]);
});

test('P1 an object that replaces two is compared with each, and is shown whole if one of them is unknown', () => {
  const next = { data: { login: 'none', port: '80' } };
  const changes = [changeOf('configmaps', 'c', null, next)];
  const first = replacement('configmaps', 'a', { data: { login: 'ldap', port: '80' } }, 'c', next);
  const second = (old?: Plain) => replacement('configmaps', 'b', old, 'c', next);
  const both = reviewOf(changes, first, second({ data: { login: 'none' } })).join('\n');
  expect(both).toMatch(/^~ .*replaces a.*\n.*ldap -> none\n~ .*replaces b.*\n.*port: \(none\) -> "80"$/);
  expect(reviewOf(changes, first, second())).toEqual(expect.arrayContaining([...linesOf(...changes)]));
});

test.each<[string, Plain, Plain]>([
  [
    'another field beside the name changes',
    reading('a'),
    workload(container({ envFrom: [{ prefix: 'LD_', configMapRef: { name: 'b' } }] })),
  ],
  [
    'a reference to the old object is left',
    workload({ ...volume({ configMap: { name: 'a' } }), ...variable({ configMapKeyRef: { name: 'a' } }) }),
    workload({ ...volume({ configMap: { name: 'b' } }), ...variable({ configMapKeyRef: { name: 'a' } }) }),
  ],
])('P1 the edit of the workload stays if %s', (_, old, changed) => {
  const change = changeOf('deployments', 'web', old, changed);
  expect(reviewOf([change], replacement('configmaps', 'a', {}, 'b', {})).slice(0, -2)).toEqual(linesOf(change));
});

test('P1 what a review adds about the new object stays below its edits', () => {
  const creation = {
    ...changeOf('configmaps', 'b', null, {}),
    remark: 'overtaken',
    extra: [sentenceRow('this brings it back')],
  };
  expect(reviewOf([creation], replacement('configmaps', 'a', {}, 'b', {}))).toEqual([
    '~ configmap shop/b (overtaken, replaces a in deployment web)',
    '    only the name differs',
    '    this brings it back',
  ]);
});
