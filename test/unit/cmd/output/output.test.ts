import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { ageOf, humanDuration } from '../../../../src/text/durations.ts';
import { jsonPath } from '../../../../cmd/kubectl-chain/core/output/json-path.ts';
import { printList, type View } from '../../../../cmd/kubectl-chain/core/output/print.ts';
import { inline } from '../../../../src/text/terminal.ts';
import { table } from '../../../../cmd/kubectl-chain/core/output/table.ts';
import type { Terminal } from '../../../../cmd/kubectl-chain/core/terminal/terminal.ts';

const [second, minute, hour, day] = [1_000, 60_000, 3_600_000, 86_400_000];

describe('an age', () => {
  test.each([
    [0, '0s'],
    [119 * second, '119s'],
    [2 * minute, '2m'],
    [5 * minute + 30 * second, '5m30s'],
    [10 * minute, '10m'],
    [179 * minute, '179m'],
    [3 * hour, '3h'],
    [3 * hour + 5 * minute, '3h5m'],
    [8 * hour + 5 * minute, '8h'],
    [47 * hour, '47h'],
    [2 * day, '2d'],
    [2 * day + 4 * hour, '2d4h'],
    [8 * day + 4 * hour, '8d'],
    [729 * day, '729d'],
    [731 * day, '2y1d'],
    [3_000 * day, '8y'],
  ])('of %d ms is printed as kubectl prints it: %s', (ms, expected) => {
    expect(humanDuration(ms)).toBe(expected);
  });

  test('slightly in the future is 0s, because clocks differ', () => {
    expect(ageOf('2026-11-24T06:00:01.500Z', Date.parse('2026-11-24T06:00:00Z'))).toBe('0s');
  });
});

describe('a table', () => {
  test('has columns three spaces apart, and no spaces at the end of a line', () => {
    expect(
      table(
        ['ID', 'STATE'],
        [
          ['1', 'OPEN'],
          ['12', ''],
        ],
        true,
      ),
    ).toBe('ID   STATE\n1    OPEN\n12   <none>\n');
  });

  test('contains no foreign text that moves the cursor or reverses a line', () => {
    expect(table(['A'], [['x\u001b[2Ky\u202e\n']], false)).toBe('x\\u{1b}[2Ky\\u{202e}\\u{a}\n');
    expect(inline('plain – ünï')).toBe('plain – ünï');
  });
});

const data = {
  kind: 'List',
  items: [
    { id: 1, name: 'a', tags: ['x', 'y'], 'odd.key': 5 },
    { id: 2, name: 'b', tags: [], nested: { id: 3 } },
  ],
};

describe('a JSONPath template', () => {
  test.each([
    ['{.kind}', 'List'],
    ['{.items[*].id}', '1 2'],
    ['{.items[0].name}-{.items[1].name}', 'a-b'],
    ['{.items[-1].name}', 'b'],
    ['{.items[0:1].name}', 'a'],
    ['{range .items[*]}{.id}{"\\t"}{.name}{"\\n"}{end}', '1\ta\n2\tb\n'],
    ['{.items[?(@.id==2)].name}', 'b'],
    ['{.items[?(@.name=="a")].id}', '1'],
    ['{.items[?(@.nested)].id}', '2'],
    ['{..id}', '1 2 3'],
    ['{.items[1]..*}', '2 b [] {"id":3} 3'],
    ["{.items[0]['odd.key']}", '5'],
    ['{.items[0].odd\\.key}', '5'],
    ['{.items[0].tags}', '["x","y"]'],
    ['{.absent.deeper}', ''],
    ['{$.kind}', 'List'],
    ['{.items[1,0].id}', '2 1'],
    ['{.items[-1, 0:1].id}', '2 1'],
    ['{.items[0:2:2].id}', '1'],
    ["{.items[0]['id','name']}", '1 a'],
    ["{.items[*]['id', 'name']}", '1 2 a b'],
    ["{.items[*]['nested.id','odd.key','a,b']}", '3 5'],
    ['{.items[?(@.name=="a,b")].id}', ''],
  ])('%s gives %j', (template, expected) => {
    expect(jsonPath(template)(data)).toBe(expected);
  });

  test.each(['{.items[0,].id}', '{.items[::0]}', '{.a', '{range .items[*]}{.id}', '{end}', '{.items[what]}', '{a b}'])(
    '%s is refused',
    (template) => {
      expect(() => jsonPath(template)).toThrow('output template');
    },
  );
});

describe('a list', () => {
  const view: View<{ id: number; name: string }> = {
    kind: 'Thing',
    name: ({ id }) => `thing/${id}`,
    columns: [
      { header: 'ID', cell: ({ id }) => String(id) },
      { header: 'NAME', cell: ({ name }) => name, isWide: true },
    ],
  };
  const things = [
    { id: 10, name: 'b' },
    { id: 9, name: 'c' },
  ];
  const printed = async (options: object, items = things, isStdoutTerminal = false): Promise<string> => {
    let text = '';
    const terminal = {
      stdout: (part: string) => (text += part),
      stderr: (part: string) => (text += `! ${part}`),
      nowMs: () => 0,
      isStdoutTerminal,
    };
    await printList(terminal as unknown as Terminal, options, view, items);
    return text;
  };

  test.each([
    [{}, 'ID\n10\n9\n'],
    [{ output: 'wide', headers: false }, '10   b\n9    c\n'],
    [{ output: 'name' }, 'thing/10\nthing/9\n'],
    [{ output: 'name', sortBy: '.id' }, 'thing/9\nthing/10\n'],
    [{ output: 'name', sortBy: '{.name}' }, 'thing/10\nthing/9\n'],
    [{ output: 'custom-columns=N:.name,I:.id' }, 'N   I\nb   10\nc   9\n'],
    [{ output: 'jsonpath={.items[*].id}' }, '10 9'],
  ])('with %j is printed', async (options, expected) => {
    expect(await printed(options)).toBe(expected);
  });

  test('is a versioned list in JSON and YAML', async () => {
    const document = JSON.parse(await printed({ output: 'json' })) as object;
    expect(document).toEqual({
      apiVersion: 'kubectl-chain.dev/v1alpha1',
      kind: 'ThingList',
      items: things.map((thing) => ({ apiVersion: 'kubectl-chain.dev/v1alpha1', kind: 'Thing', ...thing })),
    });
    expect(await printed({ output: 'yaml' })).toContain('kind: ThingList\n');
  });

  test('has text of others as escapes that JSON, YAML 1.2 and YAML 1.1 read back', async () => {
    const odd = '\u001b\u007f\u0085\u009b\u00a0\u2028\u202e\ufeff\uffff\u{e0041}\t\r\n\\"\' #:-=é😀';
    const words = ['no', 'on', '1_000', '1:30', '2026-01-01', '<<', '---', 'some words to fold '.repeat(5)];
    const texts = fc.array(fc.constantFrom(...Array.from(odd), ...words)).map((parts) => parts.join(''));
    const check = async (name: string): Promise<void> => {
      const items = [{ id: 1, name, [name]: name }];
      const [json, yaml] = [await printed({ output: 'json' }, items), await printed({ output: 'yaml' }, items)];
      const inner = await printed({ output: 'jsonpath={.items}' }, items);
      expect(json + yaml + inner).toMatch(/^[\n -~é😀]*$/u);
      const read = [JSON.parse(json), { items: JSON.parse(inner) }, parse(yaml), parse(yaml, { version: '1.1' })];
      for (const document of read) expect(document).toMatchObject({ items });
    };
    for (const name of [odd, ...words]) await check(name);
    await fc.assert(fc.property(texts, check), { seed: 1, numRuns: 300 });
  });

  test('with a template has exact text for a script, and escapes for a terminal', async () => {
    const [options, items] = [{ output: 'jsonpath={.items[0].name}{"\\t"}' }, [{ id: 1, name: 'a\u009b\u202e' }]];
    expect(await printed(options, items)).toBe('a\u009b\u202e\t');
    expect(await printed(options, items, true)).toBe('a\\u{9b}\\u{202e}\t');
  });

  test('without entries is reported on stderr, and is an empty list for scripts', async () => {
    expect(await printed({}, [])).toBe('! No resources found\n');
    expect(JSON.parse(await printed({ output: 'json' }, []))).toMatchObject({ items: [] });
  });

  test('in an unknown format is refused', async () => {
    await expect(printed({ output: 'xml' })).rejects.toMatchObject({ code: 'CLI_USAGE' });
  });
});
