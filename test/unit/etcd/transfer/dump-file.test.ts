import { createHash } from 'node:crypto';
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import type { DumpEntry } from '../../../../src/etcd/ports.ts';
import { openDump, writeDump } from '../../../../src/etcd/transfer/dump-file.ts';

const root = mkdtempSync(join(tmpdir(), 'kubectl-chain-dump-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));
const newFolder = (): string => mkdtempSync(join(root, 'case-'));

const entry = (key: string, value: Buffer, modRevision = 5): DumpEntry => ({
  key,
  value,
  createRevision: 2,
  modRevision,
  version: 3,
});
const small = [entry('/a', Buffer.from('first')), entry('/b', Buffer.alloc(0)), entry('/é', Buffer.from([0, 10, 255]))];

async function written(entries: readonly DumpEntry[]): Promise<string> {
  const file = join(newFolder(), 'dump');
  await writeDump(file, { revision: 9, entries });
  return file;
}

test('a dump keeps every byte and revision, is private, and has the hash that sha256sum prints', async () => {
  const entries = [entry('/0', Buffer.alloc(1_500_000, 7)), ...small];
  const file = join(newFolder(), 'dump');
  const summary = await writeDump(file, { revision: 9, entries });
  const sha256 = createHash('sha256').update(readFileSync(file)).digest('hex');
  expect(summary).toEqual({ revision: 9, keys: 4, sha256 });
  expect(statSync(file).mode & 0o777).toBe(0o600);
  const dump = openDump(file, sha256);
  expect(dump).toMatchObject(summary);
  const [large, ...others] = dump.entries;
  expect(Buffer.alloc(1_500_000, 7).equals(large?.value ?? Buffer.alloc(0))).toBe(true);
  expect(others).toEqual(small);
  expect(() => openDump(file, '0'.repeat(64))).toThrow(/the organisations agreed on 0{64}/);
});

test('a source that fails leaves no file, and an existing file stays', async () => {
  const folder = newFolder();
  function* failing(): Generator<DumpEntry> {
    yield* small;
    throw new Error('connection lost');
  }
  await expect(writeDump(join(folder, 'dump'), { revision: 9, entries: failing() })).rejects.toThrow('connection lost');
  expect(readdirSync(folder)).toEqual([]);
  await expect(writeDump(await written(small), { revision: 9, entries: [] })).rejects.toThrow('already exists');
  await expect(writeDump(join(folder, 'no', 'dump'), { revision: 9, entries: [] })).rejects.toThrow(
    /cannot write .*no such file/,
  );
});

test.each<[string, (text: string) => string]>([
  ['the file is empty', () => ''],
  ['this file was not written by', () => 'SQLite format 3\0'],
  ['the end of the file is missing', (text) => text.replace(/\{"keys".*\n/, '')],
  ['the line is incomplete or corrupt', (text) => text.slice(0, 80)],
  ['the checksum does not match', (text) => text.replace('Zmlyc3Q=', 'Zmlyc3U=')],
  ['there is text after the last line', (text) => text + text],
])('a changed dump is refused: %s', async (problem, change) => {
  const file = await written(small);
  writeFileSync(file, change(readFileSync(file, 'utf8')));
  expect(() => openDump(file)).toThrow(problem);
});

test('a dump with a valid checksum cannot repeat a key, or date it after its revision', async () => {
  const twice = await written([...small, ...small]);
  expect(() => openDump(twice)).toThrow(':5: the keys are not in ascending order');
  const late = await written([entry('/a', Buffer.alloc(0), 10)]);
  expect(() => openDump(late)).toThrow(':2: the revision numbers of this key are inconsistent');
});

test('a dump that is replaced after its check is not read to its end', async () => {
  const file = await written(small);
  const dump = openDump(file);
  writeFileSync(file, readFileSync(await written(small.slice(1))));
  expect(() => [...dump.entries]).toThrow('changed while it was read');
});
