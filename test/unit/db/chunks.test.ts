import { createHash, hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { NodeDatabase, TableWrite } from '../../../src/db/index.ts';
import { BODY_DICTIONARY } from '../../../src/db/lmdb/body-dictionary.ts';
import { encodePieces } from '../../../src/db/lmdb/body-record.ts';
import { buckets, type BucketName } from '../../../src/db/lmdb/bucket-registry.ts';
import { chunkProblems } from '../../../src/db/lmdb/chunk-check.ts';
import { hashKey, numberKey } from '../../../src/db/lmdb/key.ts';
import { hashOf, opened, temporaryFolder } from './fixture.ts';

/** Text that does not compress. */
const noise = (seed: string, length: number): string =>
  createHash('shake128', { outputLength: (length * 3) / 4 })
    .update(seed)
    .digest('base64');

const BUNDLE = { bundle: noise('bundle', 100_000) };

function update(version: number, data: object = BUNDLE, oldData = data): string {
  const object = (of: object, at: number) => ({ data: of, metadata: { annotations: { at: `${at}` } } });
  const change = { new: object(data, version), old: object(oldData, version - 1), operation: 'UPDATE' };
  return JSON.stringify({ change, salts: hashOf(`salt ${version}`) });
}

let lastExpiryMs = 0;
const put = (store: NodeDatabase, text: string): Promise<void> =>
  store.putBody(hashOf(text), Buffer.from(text), { orgs: [], expiresMs: (lastExpiryMs += 1) });
const isWhole = (store: NodeDatabase, text: string): boolean =>
  Buffer.from(text).equals(store.getBody(hashOf(text)) ?? Buffer.of(0));
const valuesOf = ({ table }: NodeDatabase, ...names: BucketName[]): Buffer[] =>
  names.flatMap((name) => {
    const { number } = buckets[name];
    return [...table.entries({ from: Buffer.of(number), to: Buffer.of(number + 1) })].map(([, value]) =>
      Buffer.from(value),
    );
  });
const storedBytes = (store: NodeDatabase): number =>
  Buffer.concat(valuesOf(store, 'body', 'bodyExpiry', 'chunk', 'chunkUse', 'chunkId')).length;

test('the dictionary of stored bodies never changes', () => {
  expect(hash('sha256', BODY_DICTIONARY)).toMatchInlineSnapshot(
    `"be39dd6a70ab0d116ab83a812ed4ed5c7c070b549f37b9f5ab64bbaf76135bc9"`,
  );
});

test.each([
  ['nothing', ''],
  ['a few bytes', '{}'],
  ['text that begins like a packed body', '\u0001text'],
  ['one chunk, many times', 'a'.repeat(100_000)],
  ['other alphabets', update(1, { text: `${noise('x', 5_000)}äö€😀`.repeat(3) })],
  ['more than is packed', 'a'.repeat(4 * 1024 * 1024 + 1)],
])('a body of %s is read as it was written', async (_what, text) => {
  const store = await opened(temporaryFolder());
  await put(store, text);
  expect(isWhole(store, text)).toBe(true);
  expect([...chunkProblems(store.table)]).toEqual([]);
});

test.each([
  ['an annotation', BUNDLE, 600],
  [
    'an insertion into the data',
    { bundle: `${BUNDLE.bundle.slice(0, 50_000)}new${BUNDLE.bundle.slice(50_000)}` },
    8_000,
  ],
])('%s of a large object stores only what has changed', async (_what, data, bytesMax) => {
  const store = await opened(temporaryFolder());
  await put(store, update(1));
  const before = storedBytes(store);
  await put(store, update(2, data, BUNDLE));
  expect(storedBytes(store) - before).toBeLessThan(bytesMax);
  expect([update(1), update(2, data, BUNDLE)].map((text) => isWhole(store, text))).toEqual([true, true]);
});

test('a chunk stays for the last body that has it, also if writes share a transaction or repeat', async () => {
  const store = await opened(temporaryFolder());
  const other = update(4, { other: noise('other', 20_000) });
  const texts = [update(1), update(2), update(3), other];
  await Promise.all([...texts, ...texts].map((text) => put(store, text)));
  await Promise.all([update(1), update(2), update(2)].map((text) => store.deleteBody(hashOf(text))));
  expect(texts.map((text) => isWhole(store, text))).toEqual([false, false, true, true]);
  expect([...chunkProblems(store.table)]).toEqual([]);
  await Promise.all(texts.map((text) => store.deleteBody(hashOf(text))));
  expect(storedBytes(store)).toBe(0);
});

test('an erasure leaves no byte that only the erased bodies had, and all that others have', async () => {
  const dir = temporaryFolder();
  const store = await opened(dir);
  await put(store, update(1));
  const kept = valuesOf(store, 'body', 'bodyExpiry', 'chunk', 'chunkUse');
  const erased = [2, 3].map((version) => update(version, { ...BUNDLE, personal: noise('personal', 20_000) }));
  for (const text of erased) await put(store, text);
  // The ends: a row of counts ends with the hash of its chunk.
  const end = (value: Buffer): string => value.toString('latin1', value.length - 32);
  const theirs = new Set(valuesOf(store, 'body', 'bodyExpiry', 'chunk', 'chunkUse').map(end)).difference(
    new Set(kept.map(end)),
  );
  const inFile = (): number => {
    const file = readFileSync(join(dir, 'db', 'data.mdb'), 'latin1');
    return [...theirs].filter((part) => file.includes(part)).length;
  };
  expect(inFile()).toBeGreaterThan(10);
  await store.eraseBodies(erased.map(hashOf));
  expect([inFile(), isWhole(store, update(1)), [...chunkProblems(store.table)]]).toEqual([0, true, []]);
});

test('a damaged chunk spoils no later body, which repairs it', async () => {
  const store = await opened(temporaryFolder());
  await put(store, update(1));
  await store.table.write([[numberKey('chunk', 3), Buffer.from('damaged')]]);
  expect(store.getBody(hashOf(update(1)))).toBeUndefined();
  await put(store, update(2));
  expect([isWhole(store, update(1)), isWhole(store, update(2))]).toEqual([true, true]);
});

test('a body that is stored again after damage is counted once', async () => {
  const store = await opened(temporaryFolder());
  await put(store, update(1));
  await store.table.write([[numberKey('chunk', 3), null]]);
  await put(store, update(1));
  expect([isWhole(store, update(1)), [...chunkProblems(store.table)]]).toEqual([true, []]);
});

test.each<[string, TableWrite]>([
  ['its bytes are missing or damaged', [numberKey('chunk', 3), null]],
  ['its reference count is missing, but it has 2 references', [numberKey('chunkUse', 3), null]],
  [
    'its reference count is 1, but it has 2 references',
    [numberKey('chunkUse', 3), Buffer.concat([Buffer.of(0, 0, 0, 0, 0, 1), Buffer.alloc(32)])],
  ],
  ['no chunk has this hash', [hashKey('chunkId', hashOf('other')), Buffer.of(0, 0, 0, 0, 0, 3)]],
])('fsck says of a chunk: %s', async (detail, damage) => {
  const store = await opened(temporaryFolder());
  await Promise.all([put(store, update(1)), put(store, update(2))]);
  await store.table.write([damage]);
  expect([...chunkProblems(store.table)].map((problem) => problem.detail)).toContain(detail);
});

test.each([
  ['cannot be decoded', Buffer.of(0xff, 0xfe, 0xff)],
  ['names a chunk of another body', encodePieces([1])],
])('a body whose list of pieces %s releases its own chunks, and no others', async (_what, record) => {
  const store = await opened(temporaryFolder());
  const damaged = update(2, { personal: noise('personal', 20_000) });
  await put(store, update(1));
  await store.putBody(hashOf(damaged), Buffer.from(damaged), { orgs: [], expiresMs: null });
  await store.table.write([[hashKey('body', hashOf(damaged)), record]]);
  await Promise.all([put(store, update(3)), store.eraseBodies([hashOf(damaged)])]);
  expect([isWhole(store, update(1)), [...chunkProblems(store.table)]]).toEqual([true, []]);
  await Promise.all([update(1), update(3)].map((text) => store.deleteBody(hashOf(text))));
  expect(storedBytes(store)).toBe(0);
});
