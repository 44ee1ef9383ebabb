import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { summariseHeap } from '../../bench/cluster/heap-snapshot.ts';

const PARSER = join(import.meta.dirname, '../../../src/codec/json-parse.ts');
const DOCUMENTS = [
  ...Array.from({ length: 20 }, (_, length) => `{"uid":"${'u'.repeat(length)}"}`),
  '{"a key that is long enough":true}',
  '{"escaped":"a \\"quoted\\" word, and a backslash \\\\"}',
  '{"wide":"a price of twelve €"}',
  '{"exact":[12345678901234567891,0.12345678901234567890123]}',
];

test('no parsed value keeps its input in memory', () => {
  const program = `
    import { getHeapSnapshot } from 'node:v8';
    import { parseJson } from ${JSON.stringify(PARSER)};
    const inputs = ${JSON.stringify(DOCUMENTS)}.map((text) => Buffer.from(text));
    globalThis.parsed = inputs.map((bytes) => parseJson(bytes));
    globalThis.control = inputs.at(-1).toString().slice(1);
    getHeapSnapshot().pipe(process.stdout);`;
  const options = { encoding: 'utf8', maxBuffer: 2 ** 27 } as const;
  const snapshot = execFileSync(process.execPath, ['--input-type=module', '-e', program], options);
  // Only the control.
  expect(summariseHeap(snapshot).retainedInputs).toBe(1);
});
