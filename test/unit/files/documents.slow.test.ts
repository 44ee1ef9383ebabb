import { execFileSync } from 'node:child_process';
import { describe, expect, test } from 'vitest';
import { ChainError } from '../../../src/errors/chain-error.ts';
import { documentsIn } from '../../../src/files/documents.ts';
import { decodeText } from '../../../src/files/text.ts';
import { textForms } from './forms.ts';

const read = (text: string) =>
  documentsIn('f.yaml', text, (place, problem) => new ChainError('CLI_CONFIG', { ...place, problem }));
const valuesIn = (text: string): readonly unknown[] => read(text).map(({ value }) => value);
const plain = 'a: é\nb:\n  - {c: 1}\n';
const value = { a: 'é', b: [{ c: 1 }] };

describe('a file is read like its plain text', () => {
  test.each(Object.entries(textForms))('%s', (_name, save) => {
    expect(valuesIn(decodeText(Buffer.from(save(plain))))).toEqual([value]);
  });

  test.each([
    ['comments and tabs where YAML allows them', `# x\n\n${plain.replace('a: ', 'a:\t')}\t\n# y\n`, [value]],
    ['empty documents between others', `---\n# x\n---\n${plain}---\n---\n${plain}...\n---\n`, [value, value]],
    ['JSON, indented with tabs', JSON.stringify(value, null, '\t'), [value]],
    ['carriage returns as line breaks', `# x\n${plain}`.replaceAll('\n', '\r'), [value]],
    [
      'a list, and one in it',
      JSON.stringify({ kind: 'List', items: [value, { kind: 'XList', items: [value] }] }),
      [value, value],
    ],
    ['aliases and merges', 'x: &x {a: 1}\ny: {<<: *x, b: 2}\n', [{ x: { a: 1 }, y: { a: 1, b: 2 } }]],
    ['what somebody put into quotation marks on purpose', 'a: "“x”"\n', [{ a: '“x”' }]],
    ['a sentence with quotation marks', 'a: the driver “x” and “y”\n', [{ a: 'the driver “x” and “y”' }]],
    ['nothing', '', []],
    ['comments alone', '# x\n---\n# y\n', []],
  ])('%s', (_name, text, expected) => {
    expect(valuesIn(text)).toEqual(expected);
  });
});

test.each([
  ['what is no YAML', 'a: 1\nb: [\n', 'f.yaml:3:1: '],
  ['a bracket before any document', ']]\na: 1\n', 'f.yaml:1:1: Unexpected flow-seq-end'],
  ['a bracket after a document', '[1]\n]\n', 'f.yaml:2:1: Unexpected flow-seq-end'],
  ['a missing quotation mark', 'a: 1\nb: "x\nc: 2\nd: 3\n', 'f.yaml:2:4: Missing closing "quote'],
  ['a tab that indents', 'a:\n\tb: 1\n', /f.yaml:2:1: Tabs are not allowed as indentation$/],
  ['a key that is given twice', 'a: 1\na: 2\n', 'f.yaml:2:1: Map keys must be unique'],
  ['typographic quotation marks', 'a:\n  - x\n  - “*”\n', 'f.yaml:3:5: “*” has typographic quotation marks'],
  ['one of them around several', 'a: [‘x, y’]\n', 'f.yaml:1:5: ‘x has typographic quotation marks'],
  [
    'a space that is none',
    'a:\n\u00a0\u00a0b: 1\n',
    'f.yaml:2:1: "\u00a0\u00a0b" contains the invisible character U+00A0',
  ],
  ['such a space after a key', 'a: 1\nb:\u00a0c\n', /f.yaml:2:1: .* the invisible character U\+00A0/],
  ['a code fence', '```yaml\na: 1\n```\n', 'f.yaml:1:1: '],
  ['objects that are joined without ---', '{"a": 1}\n{"a": 2}\n', 'f.yaml:2:1: '],
  [
    'UTF-16 without a mark',
    decodeText(Buffer.from(plain, 'utf16le')),
    'f.yaml:1:1: the file contains NUL bytes, as UTF-16',
  ],
  ['padding', `${plain}\0\0`, 'f.yaml:4:1: the file contains NUL bytes'],
  ['a dash for a hyphen', 'a: 1\nb:\n  – x\n', 'f.yaml:3:3: "–" (U+2013) does not start a list entry'],
  ['another code page', decodeText(Buffer.from('a: 1\nb: caf\xe9\n', 'latin1')), 'f.yaml:2:4: '],
  ['a control character', 'a: 1\nb: "x\x01y"\n', 'f.yaml:2:4: '],
])('%s is refused with file, line and cause', (_name, text, said) => {
  expect(() => read(text)).toThrow(said);
});

test('an error of a check has the position of its path, also within a list', () => {
  const [, document] = read('kind: List\nitems:\n  - a: 1\n  - spec:\n      match:\n        - users: [x]\n');
  const refuse = (path: string) => (): never => {
    throw new ChainError('GOVERNANCE_POLICY_FIELD_MISSING', { path });
  };
  for (const path of ['spec.match[0].users', '/spec/match/0/users', '/spec/match/0/users/7'])
    expect(() => document?.check(refuse(path))).toThrow(`f.yaml:6:11: the policy is missing the field ${path}`);
  expect(() => document?.check(refuse('match[0]'), ['spec'])).toThrow('f.yaml:6:11: ');
});

describe('limits', { timeout: 120_000 }, () => {
  const lines = (count: number, line: (i: number) => string): string =>
    Array.from({ length: count }, (_, i) => `${line(i)}\n`).join('');
  const nested = (depth: number): string => `${'['.repeat(depth)}1${']'.repeat(depth)}`;
  const doubling = (item: (alias: string) => string): string =>
    `a0: &a0 {x: 1}\n${lines(40, (i) => `a${i + 1}: &a${i + 1} ${item(`*a${i}`)}`)}`;

  test.each([
    ['257 levels', nested(257), 'nested deeper than the limit of 256 levels'],
    ['100,000 levels', nested(100_000), 'f.yaml:1:259: it is nested deeper than the limit of 256 levels'],
    ['levels by hyphens', `${'- '.repeat(100_000)}x`, 'limit of 256 levels'],
    ['levels by indentation', lines(1_000, (i) => `${' '.repeat(i)}a:`), 'limit of 256 levels'],
    ['levels by aliases', `a0: &a0 x\n${lines(300, (i) => `a${i + 1}: &a${i + 1} [*a${i}]`)}`, 'limit of 256 levels'],
    ['an alias bomb', doubling((alias) => `[${alias}, ${alias}]`), 'YAML aliases expand to more than the limit'],
    ['a bomb of merges', doubling((alias) => `{<<: [${alias}, ${alias}]}`), 'YAML aliases expand to more than'],
    ['aliases of a long text', `- &a ${'x'.repeat(100_000)}\n${'- *a\n'.repeat(90)}`, 'values or 8 MiB'],
    ['an alias of itself', 'a: &a [*a]\n', 'f.yaml:1:8: the alias *a is inside its own anchor'],
    ['a pattern without quotes', 'a: [*-prod]\n', 'f.yaml:1:5: *-prod is a YAML alias without an anchor'],
    ['a merge of a text', 'a: {<<: x}\n', 'f.yaml:1:1: Merge sources must be maps'],
    ['a template', 'a: {{ .Values.a }}\n', 'f.yaml:1:5: a key must be text'],
    ['a key as number and as text', '1: a\n"1": b\n', 'f.yaml:2:1: Map keys must be unique: "1" is repeated'],
    ['9 MiB', `a: ${'x'.repeat(9 * 1024 * 1024)}`, 'larger than the limit of 8 MiB'],
    ['too many tokens', '#\n'.repeat(200_001), 'more than the limit of 400000 YAML tokens'],
    ['too many documents', '---\n'.repeat(20_001), 'more than the limit of 20000 documents'],
  ])('%s: refused by name', (_name, text, said) => {
    expect(() => read(text)).toThrow(said);
  });

  test.each([
    [
      'one quoted string of 8 MB is refused by name',
      `'a: "' + 'x'.repeat(8e6) + '"'`,
      'a quoted string is longer than the limit of 3 MiB',
    ],
    [
      'so is one with escapes',
      `'a: "' + 'line\\\\n'.repeat(1.3e6) + '"'`,
      'a quoted string is longer than the limit of 3 MiB',
    ],
    ['four quoted strings of 2 MB are read', `('- "' + 'x'.repeat(2e6) + '"\\n').repeat(4)`, '1 document'],
  ])('within 300 MB of memory, %s', (_name, text, expected) => {
    const script = `
      import { documentsIn } from '${new URL('../../../src/files/documents.ts', import.meta.url).href}';
      try { console.log(documentsIn('f', ${text}, (_, problem) => new Error(problem)).length + ' document'); }
      catch (error) { console.log(error.message); }
      console.log(process.memoryUsage.rss());`;
    const [outcome, bytes] = execFileSync(process.execPath, ['--input-type=module', '-e', script], {
      encoding: 'utf8',
    }).split('\n');
    expect(outcome).toContain(expected);
    expect(Number(bytes)).toBeLessThan(300e6);
  });

  test('P9: a quoted string counts by its value, and quotes in other scalars stay', () => {
    expect(valuesIn(`"${'\\u00e9'.repeat(600_000)}"`)).toEqual(['é'.repeat(600_000)]);
    expect(valuesIn('- "it\'s"\n- ""\n- {"a":"b"}\n--- |-\n"c"')).toEqual([["it's", '', { a: 'b' }], '"c"']);
  });

  test('256 levels, many keys and many aliases are read', () => {
    expect(valuesIn(nested(256))).toEqual([JSON.parse(nested(256))]);
    const [found] = valuesIn(`first: &a [1]\n${lines(20_000, (i) => `key${i}: *a`)}`);
    expect(found).toMatchObject({ key0: [1], key19999: [1] });
  });

  test('an alias means the last anchor of its name before it', () => {
    expect(valuesIn('[&a 1, *a, &a [&a 2, *a], *a]')).toEqual([[1, 1, [2, 2], 2]]);
  });
});
