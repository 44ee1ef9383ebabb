import { describe, expect, test } from 'vitest';
import { verifyBody } from '../../../../src/change/index.ts';
import { diffOf as rowsOf } from '../../../../src/review/diff/body-diff.ts';
import { foldRows, isFolded } from '../../../../src/review/diff/folds.ts';
import { allRows, type Row } from '../../../../src/review/diff/row.ts';
import { diffLines } from '../../../../src/review/terminal/diff.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import { sha256 } from '../../state-machine/test-chain.ts';
import { attested, deployment, updateRequest } from '../../cmd/chain-fixtures.ts';

function diffOf(oldObject: JsonObject | null, object: JsonObject): readonly Row[] {
  const operation = oldObject === null ? 'CREATE' : 'UPDATE';
  const { change, body } = attested({ ...(updateRequest('', '') as JsonObject), operation, object, oldObject });
  return rowsOf(verifyBody(body, change, sha256));
}

const web = deployment('v1');
const many = <T>(count: number, one: (i: number) => T): T[] => Array.from({ length: count }, (_, i) => one(i));
const lines = (count: number): string[] => many(count, (i) => `line ${i}`);
const container = { name: 'web', image: 'evil', securityContext: { privileged: true }, workingDir: '/beside' };
const withPod = (spec: JsonObject, annotations: JsonObject = {}): JsonObject => ({
  ...web,
  metadata: { ...(web['metadata'] as JsonObject), annotations },
  spec: { replicas: 2, template: { spec: { containers: [container], ...spec } } },
});
const annotated = (note: string): JsonObject => withPod({}, { note });
const textOf = (diff: readonly Row[] = []): string => diffLines(diff).join('\n');
const shown = (diff: readonly Row[]): string => textOf(foldRows([diff])[0]);

describe.each([
  ['an update', web],
  ['a creation', null],
])('P1: in %s, nothing long hides the fields beside it', (_name, old) => {
  test.each([
    ['an annotation of many lines', annotated(lines(5_000).join('\n'))],
    ['an annotation in one line', annotated('x'.repeat(200_000))],
    ['an annotation that looks like images', annotated(many(900, () => 'image: good').join('\n'))],
    ['many annotations', withPod({}, Object.fromEntries(many(900, (i) => [`a${i}`, 'x'])))],
  ])('%s', (_what, object) => {
    const diff = diffOf(old, object);
    const text = shown(diff);
    for (const word of ['evil', 'privileged: true', '/beside']) expect(text).toContain(word);
    expect(text.length).toBeLessThan(4_000);
    expect([diff, ...foldRows([diff])].map(isFolded)).toEqual([false, true]);
  });

  const padding = many(300, (i) => ({ name: `E${i}`, value: 'x' }));
  const notes = Object.fromEntries(many(300, (i) => [`a${i}`, 'x']));
  const inContainer = (fields: JsonObject): JsonObject => withPod({ containers: [{ ...container, ...fields }] }, notes);
  const ownAnnotation = { name: 'A', valueFrom: { fieldRef: { fieldPath: "metadata.annotations['z']" } } };

  test.each<[string, JsonObject]>([
    ['a late variable', inContainer({ env: [...padding, { name: 'LD_PRELOAD', value: 'needle' }] })],
    ['the end of a long argument', inContainer({ args: [`${' '.repeat(30_000)}needle`] })],
    ['a late volume', withPod({ volumes: [...padding, { name: 'z', secret: { secretName: 'needle' } }] })],
    ['the middle of a script', { ...web, data: { 'start.sh': lines(900).with(450, 'needle').join('\n') } }],
    [
      'a script that looks like annotations',
      { ...web, data: { a: `metadata:\n  annotations:\n    a: ${'x'.repeat(30_000)}needle` } },
    ],
    ['an annotation for a controller', withPod({}, { ...notes, 'eks.amazonaws.com/role-arn': 'needle' })],
    [
      'an annotation that a container reads',
      withPod({ containers: [{ ...container, env: [ownAnnotation] }] }, { ...notes, z: 'needle' }),
    ],
    [
      'an annotation of the template',
      { ...web, spec: { template: { metadata: { annotations: { ...notes, z: 'needle' } } } } },
    ],
    [
      'a default of a schema',
      { ...web, spec: { versions: [{ schema: { openAPIV3Schema: { ...notes, z: { default: 'needle' } } } }] } },
    ],
  ])('%s is shown, also in a large release', (_what, object) => {
    const others = Array<readonly Row[]>(300).fill(diffOf(web, deployment('v2')));
    expect(textOf(foldRows([diffOf(old, object), ...others])[0])).toContain('needle');
  });
});

test('P1: a changed rule in a long list keeps its other fields', () => {
  const role = (verb: string): JsonObject => ({
    ...web,
    rules: many(100, (i) => ({ resources: [`r${i}`], verbs: ['get', 'list', 'watch', i === 50 ? verb : 'patch'] })),
  });
  expect(shown(diffOf(role('patch'), role('impersonate')))).toContain('r50');
});

test('a short review is not folded, and neither is a small change among long ones', () => {
  const small = diffOf(web, annotated('x'.repeat(1_000)));
  expect(foldRows([small])).toEqual([small]);
  const diffs = foldRows([diffOf(web, annotated(lines(500).join('\n').repeat(9))), small]);
  expect(diffs[1]).toEqual(small);
  expect(diffs.map(isFolded)).toEqual([true, false]);
  const release = many(300, (i) => diffOf(web, deployment(`v${i + 2}`)));
  expect(foldRows(release)).toEqual(release);
});

test('P1: a long annotation gets nothing else folded', () => {
  const env = many(70, (i) => ({ name: `E${i}`, value: 'x' }));
  const object = withPod({ containers: [{ ...container, env }] }, { note: lines(90).join('\n') });
  const text = shown(diffOf(null, object));
  expect(text.match(/folded/g)).toHaveLength(1);
  expect(text).toContain('name: E69');
});

test('a fold counts its lines and names its fields', () => {
  const diff = diffOf(null, withPod({}, Object.fromEntries(many(300, (i) => [`a${100 + i}`, 'x']))));
  expect(shown(diff)).toContain('a109: x\n~     290 lines folded: a110, a111, a112, a113, a114 and 285 more\n');
});

test('an edit in the middle of a long text or a long line is shown', () => {
  const edited = lines(900).with(0, 'first').with(450, 'middle').with(899, 'last');
  expect(shown(diffOf(annotated(lines(900).join('\n')), annotated(edited.join('\n'))))).toContain(
    '- line 450\n+ middle\n',
  );
  const [before, after] = ['old', 'new'].map((word) => annotated(`${'x'.repeat(30_000)}${word}${'y'.repeat(30_000)}`));
  expect(shown(diffOf(before!, after!))).toMatch(/xoldy.*\n.*xnewy/);
});

test('a text that looks like very deep YAML is folded like any other', () => {
  expect(shown(diffOf(annotated('a\nb'), annotated(`a\n${'- '.repeat(100_000)}`))).length).toBeLessThan(1_000);
});

describe('the defaults of a workload', () => {
  const place = { group: 'apps', resource: 'deployments', subresource: '', namespace: 'prod-web', name: 'web' };
  const defaults = { dnsPolicy: 'ClusterFirst', schedulerName: 'default-scheduler', securityContext: {} };
  const brief = (diff: readonly Row[], where = place): string => textOf(foldRows([diff], [where])[0]);

  test('are folded', () => {
    const diff = diffOf(null, withPod(defaults));
    expect(brief(diff)).not.toMatch(/dnsPolicy|schedulerName|securityContext: \{|kind:/);
    expect(brief(diff)).toContain('privileged: true');
    expect(allRows(foldRows([diff], [place]).flat()).at(-1)).toEqual({ kind: 'fold', reason: 'defaults', count: 8 });
  });

  test.each<[string, JsonObject, JsonObject?]>([
    ['schedulerName: mine', { schedulerName: 'mine' }],
    ['runAsUser: 0', { securityContext: { runAsUser: 0 } }],
    ['serviceAccountName: default', { serviceAccountName: 'default' }],
    ['imagePullPolicy: Always', { containers: [{ image: 'web', imagePullPolicy: 'Always' }] }],
    ['- resources: {}', { containers: [{ image: 'web' }, { resources: {}, stdin: true }] }],
    ['later: {}', { later: {} }],
    ['dnsPolicy: ClusterFirst', { nodeSelector: { dnsPolicy: 'ClusterFirst' } }],
    ['dnsPolicy: ClusterFirst', {}, { note: 'spec:\n  template:\n    spec:\n      dnsPolicy: ClusterFirst' }],
  ])('P1: hide no other field or value: %s', (line, spec, annotations) => {
    expect(brief(diffOf(null, withPod({ ...defaults, ...spec }, annotations)))).toContain(line);
  });

  test('P1: are shown as a change, in a custom resource, and so is a name that the title does not have', () => {
    const changed = diffOf(withPod({ dnsPolicy: 'None', schedulerName: 'mine' }), withPod(defaults));
    expect(brief(changed)).toBe(textOf(changed));
    const created = diffOf(null, withPod(defaults));
    expect(brief(created, { ...place, group: 'shop.example' })).toBe(textOf(created));
    expect(brief(created, { ...place, namespace: 'other' })).toContain('namespace: prod-web');
  });
});
