import { expect, test } from 'vitest';
import { command, say } from '../../../src/text/sentence.ts';
import { columnsOf, hanging, labelled, quotedRows, rows } from '../../../src/text/terminal.ts';

test.each([
  ['Größe für Öl', ['Größe für', 'Öl']],
  ['изменение цен', ['изменение', 'цен']],
  ['価格を変更します', ['価格を変更', 'します']],
])('%s is wrapped by the columns that its characters take', (line, wrapped) => {
  expect(rows('', line, '', { columns: 10 })).toEqual(wrapped);
});

test('a long sentence is wrapped, but never inside a command', () => {
  const line = `kubectl chain node set 'from=[{cidr: 10.0.0.0/8, a: b}]' --volume-size 50Gi`;
  for (let count = 0; count < 30; count += 1) {
    const lines = hanging('! ', say`${'word '.repeat(count)}${command(line)}, or see the manual`);
    expect(lines.join('\n')).toContain(`${line},`);
    expect(lines.filter(({ length }) => length > 100)).toEqual([]);
  }
});

test('a long digest stays whole, but a long word with characters that look like spaces is broken', () => {
  const image = `registry.example/a/long/path/to/web@sha256:${'0'.repeat(64)}`;
  expect(rows('', `runs ${image} now`)).toEqual(['runs', `  ${image}`, '  now']);
  expect(rows('', `${'x'.repeat(100)}Votes:\u28002\u2800of\u28002`)[1]).toBe('  Votes:\u28002\u2800of\u28002');
});

test('every row of quoted prose has the mark and fits 80 columns', () => {
  const lines = quotedRows(`${'x'.repeat(76)}! fake\n\n \n\n  ${'価'.repeat(50)}\r`);
  expect(lines.slice(0, 3)).toEqual([`  | ${'x'.repeat(75)}`, '  | x! fake', '  |']);
  expect(lines.filter((line) => !line.startsWith('  |') || columnsOf(line) > 79)).toEqual([]);
  expect(lines.at(-1)).toMatch(/価\\u\{d\}$/);
});

test('labels form a column, and a label without texts is left out', () => {
  expect(labelled([['Node', 'up', 'ready'], ['Long and empty'], ['価格', 'low']])).toEqual([
    'Node  up',
    '      ready',
    '価格  low',
  ]);
});

test('a quotation stays in one row if it fits', () => {
  expect(rows('', say`carol wrote ${'"not in here"'}`, '', { columns: 20 })).toEqual(['carol wrote', '"not in here"']);
  expect(rows('', '"not in here"', '', { columns: 10 })).toEqual(['"not in', 'here"']);
});
