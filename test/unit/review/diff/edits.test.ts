import { createHash } from 'node:crypto';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { diffOf } from '../../../../src/review/diff/body-diff.ts';
import { compare } from '../../../../src/review/diff/line-diff.ts';
import { allRows, type Row } from '../../../../src/review/diff/row.ts';
import { editsOf } from '../../../../src/review/objects/edits.ts';
import { bodyBetween } from '../../../../src/review/objects/object-change.ts';
import { hasFolds } from '../../../../src/review/objects/section.ts';
import { briefSections, fullSections } from '../../../../src/review/objects/sections.ts';
import { diffLines } from '../../../../src/review/terminal/diff.ts';
import { sectionLines } from '../../../../src/review/terminal/sections.ts';
import type { Json } from '../../../../src/types/json.ts';

const place = { group: '', resource: 'configmaps', subresource: '', namespace: 'shop', name: 'board' };
const many = <T>(count: number, one: (i: number) => T): T[] => Array.from({ length: count }, (_, i) => one(i));
const lines = many(6_000, (i) => `panel_${i} = plain`);
const edited = lines.with(10, 'EDIT').with(3_000, 'EDIT').with(5_990, 'EDIT');

const bodyOf = (old: Json, changed: Json) => bodyBetween({ data: { file: old } }, { data: { file: changed } });
const rowsOf = (old: Json, changed: Json): readonly Row[] => allRows(diffOf(bodyOf(old, changed)));
const noticesIn = (rows: readonly Row[]) => rows.flatMap((row) => (row.kind === 'notice' ? row.about : []));
const changedIn = (rows: readonly Row[]) =>
  rows.flatMap((row) => (row.kind === 'line' && row.sign !== ' ' ? row.sign + row.text : []));

describe.each([
  ['a review', briefSections],
  ['a full review', fullSections],
])('%s shows three edits, and little else', (_name, sectionsOf) => {
  const minified = (texts: readonly string[]): string => JSON.stringify(texts.map((title) => ({ title })));
  const base64 = many(6_000, (i) => createHash('sha384').update(String(i)).digest('base64'));
  const hex = many(2_000, (i) => createHash('sha256').update(String(i)).digest('hex'));
  const same = lines.map(() => 'same');
  const marked = (all: string[]): string[] => all.with(10, 'EDIT').with(1_000, 'EDIT').with(1_990, 'EDIT');
  const rules = (texts: readonly string[]): Json => [
    { name: 'all', rules: texts.map((expr, i) => ({ alert: `a${i}`, expr })) },
  ];

  test.each<[string, Json, Json]>([
    ['in a long file', lines.join('\n'), edited.join('\n')],
    ['in a file whose line ends change', lines.join('\n'), edited.join('\r\n')],
    ['in a file with mixed line ends', lines.map((one, i) => one + (i % 2 ? '\r' : '')).join('\n'), edited.join('\n')],
    ['among repeated lines', same.join('\n'), marked(same).join('\n')],
    ['in minified JSON', minified(lines), minified(edited)],
    ['in base64', base64.join(''), marked(base64).join('')],
    ['in one long word', hex.join(''), hex.map((one, i) => (i % 900 === 1 ? `${one}EDIT` : one)).join('')],
    ['in a long list', lines, edited],
    ['in a list inside a list', rules(lines), rules(edited)],
    ['in a script that is an argument', ['-c', lines.join('\n')], ['-c', edited.join('\n')]],
  ])('%s', (_where, old, changed) => {
    const sections = sectionsOf([{ place, body: bodyOf(old, changed) }], true, []);
    const shown = sections.flatMap((section) => sectionLines(section).lines);
    expect(shown.filter((line) => line.startsWith('+') && line.includes('EDIT'))).toHaveLength(3);
    expect(shown.length).toBeLessThan(80);
    expect(shown.join('').length).toBeLessThan(3_000);
    expect(noticesIn(allRows(sections.flatMap(({ rows }) => rows)))).not.toContain('gave-up');
    expect(JSON.parse(JSON.stringify(sections))).toStrictEqual(sections);
  });
});

test.each([
  ['a\nb\n', 'a\r\nb\r\n', ['line-ends'], []],
  ['a\r\nb', 'a\nb', ['line-ends'], []],
  ['a\r\nb\r\n', 'a\r\nc\r\n', ['line-ends'], ['-b', '+c']],
  ['a\nb\nc\n', 'a\nb\r\nc\n', [], ['-b', '+b\r']],
  ['a\nb\nc\n', 'a\r\nb\nc\r\n', ['line-ends'], ['-b\r', '+b']],
  ['a\nb\n', 'a\nb', ['final-newline'], []],
  ['a', 'a\n', ['final-newline'], []],
  ['a\n', 'a\n\n', [], ['+']],
])('P1 the line ends of %j and %j are compared', (old, changed, notices, edits) => {
  const rows = rowsOf(old, changed);
  expect([noticesIn(rows), changedIn(rows)]).toEqual([notices, edits]);
});

test('P1 two different edits of a short text never have the same diff', () => {
  const textsOf = (length: number): string[] =>
    length === 0 ? [''] : ['', ...textsOf(length - 1).flatMap((text) => ['a', '\r', '\n'].map((one) => one + text))];
  const texts = textsOf(4);
  for (const old of textsOf(3)) {
    const diffs = texts.map((changed) => diffLines(diffOf(bodyOf(old, changed))).join('\n'));
    expect(
      texts.filter((_, i) => diffs.indexOf(diffs[i] as string) !== i),
      JSON.stringify(old),
    ).toEqual([]);
  }
});

test('P1 a block that moves is shown whole, because it may run only in its new place', () => {
  const [block, rest] = [lines.slice(0, 50), [...lines.slice(50, 400), 'exit 0']];
  const rows = rowsOf([...rest, ...block].join('\n'), [...block, ...rest].join('\n'));
  expect(changedIn(rows)).toEqual([...block.map((line) => `+${line}`), ...block.map((line) => `-${line}`)]);
});

test('P1 a resource that is added to a long rule is shown with the verbs of that rule', () => {
  const rule = (resources: readonly string[]): Json => [{ resources, verbs: ['get', 'list', 'escalate'] }];
  const resources = lines.slice(0, 80);
  expect(diffLines(diffOf(bodyOf(rule(resources), rule(['roles', ...resources]))))).toContain('    - escalate');
});

test('a diff says so if it gives up, and then shows all lines that may differ', () => {
  const bits = (seed: string) =>
    many(20_000, (i) =>
      String(
        createHash('md5')
          .update(seed + i)
          .digest()[0]! % 2,
      ),
    );
  expect(noticesIn(rowsOf(bits('a').join('\n'), bits('b').join('\n')))).toEqual(['gave-up']);
  expect(noticesIn(rowsOf(lines.join('\n'), lines.join('x\n')))).toEqual([]);
});

test('P1 a comparison contains both sequences, whatever its limit', async () => {
  const items = fc.array(fc.nat(7).map(String), { maxLength: 12 });
  await fc.assert(
    fc.property(items, items, fc.nat(8), (old, changed, limit) => {
      const { runs } = compare(old, changed, limit);
      const without = (sign: string) => runs.flatMap((run) => (run.sign === sign ? [] : run.items));
      expect([without('+'), without('-')]).toEqual([old, changed]);
    }),
    { numRuns: 1_000 },
  );
});

test.each(['~20 shirts folded', '@@ /spec/replicas', 'a\n~ 20 lines folded'])('the value %j is no fold', (value) => {
  for (const body of [bodyOf('old', value), bodyBetween(null, { data: { file: value } })])
    expect(briefSections([{ place, body }], true, []).map(hasFolds)).toEqual([false]);
});

test('each edit has a topic, an effect and its short values', () => {
  const pod = (image: string, labels: Json, more = {}) => ({
    metadata: { labels },
    spec: { containers: [{ name: 'web', image, ...more }] },
  });
  const body = bodyBetween(pod('a:1', { chart: 'a' }, { tty: true }), pod('a:2', { chart: 'b', team: 'shop' }));
  expect(editsOf({ ...place, resource: 'pods' }, body)).toMatchObject([
    { topic: 'version', effect: 'changed', field: 'label chart', old: 'a', new: 'b' },
    { topic: 'metadata', effect: 'added', field: 'label team', new: 'shop' },
    { topic: 'image', effect: 'changed', field: 'container web, image', old: 'a:1', new: 'a:2' },
    { topic: 'content', effect: 'removed', field: 'container web, tty', old: 'true' },
  ]);
});
