import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, expect, onTestFinished, test } from 'vitest';
import { fileLastSeen, type LastSeen } from '../../../src/client/last-seen.ts';
import { hashOf } from '../state-machine/test-chain.ts';

let file: string;
let warnings: string[];
const open = () => fileLastSeen(file, (message) => warnings.push(message));
const head = (height: number): LastSeen => ({
  height,
  blockId: hashOf(`block ${height}`),
  logSize: height * 3,
  logRoot: hashOf(`log ${height}`),
});

beforeEach(() => {
  const folder = mkdtempSync(join(tmpdir(), 'kubectl-chain-seen-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  file = join(folder, 'last-seen', 'chain.json');
  warnings = [];
});

test('P3: of two simultaneous commands, the one that ends last does not restore the older head', () => {
  const [slow, quick] = [open(), open()];
  quick.put(head(10));
  slow.put(head(9));
  expect(open().get()).toEqual(head(10));
  open().put(head(12));
  expect(open().get()).toEqual(head(12));
  expect(readdirSync(join(file, '..'))).toEqual(['chain.json.12']);
  expect(warnings).toEqual([]);
});

test('P9: knows the head that an earlier release saw', () => {
  open().put(head(2));
  writeFileSync(file, JSON.stringify(head(5)));
  expect(open().get()).toEqual(head(5));
  open().put(head(6));
  expect(open().get()).toEqual(head(6));
});

test('a damaged file is reported, and the command continues', () => {
  open().put(head(3));
  writeFileSync(`${file}.4`, '{"height":');
  expect(open().get()).toBeNull();
  expect(warnings.join()).toMatch(/cannot read \S*chain\.json\.4: /);
});

test('a file without the size of the log is not taken for a head', () => {
  open().put(head(3));
  writeFileSync(file, '{"height":9}');
  expect(open().get()).toEqual(head(3));
});
