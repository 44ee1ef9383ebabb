import { expect, test } from 'vitest';
import { openDatabase, openDatabaseForReading } from '../../../src/db/index.ts';
import { buckets, reservedNumbers } from '../../../src/db/lmdb/bucket-registry.ts';
import { hashKey } from '../../../src/db/lmdb/key.ts';
import { SCHEMA, schemaOf } from '../../../src/db/lmdb/schema.ts';
import { chain, hashOf, opened, temporaryFolder } from './fixture.ts';

test('P9: until it is told otherwise, a database stays readable for earlier releases', async () => {
  const dir = temporaryFolder();
  await (await openDatabase(dir, { chain })).close();
  const store = await opened(dir);
  await store.putBody(hashOf('{}'), Buffer.from('{}'));
  expect(schemaOf(store.table)).toBe(SCHEMA.first);
  expect(Buffer.from(store.table.get(hashKey('body', hashOf('{}'))) ?? []).toString()).toBe('{}');
});

test('P9: the compact schema keeps earlier releases out, and what they stored stays readable', async () => {
  const dir = temporaryFolder();
  const store = await openDatabase(dir, { chain });
  const texts = ['{}', JSON.stringify(Array.from({ length: 2_000 }, (_, i) => i))];
  for (const text of texts) await store.putBody(hashOf(text), Buffer.from(text));
  await store.useCompactSchema();
  await store.close();
  const reading = await openDatabaseForReading(dir);
  expect(schemaOf(reading.table)).toBe(SCHEMA.compact);
  expect(texts.map((text) => Buffer.from(reading.getBody(hashOf(text)) ?? []).toString())).toEqual(texts);
  await reading.close();
});

test('every bucket has its own number, in one byte, none of them reserved', () => {
  const numbers = Object.values(buckets).map((bucket) => bucket.number);
  expect(new Set([...numbers, ...reservedNumbers]).size).toBe(numbers.length + reservedNumbers.length);
  expect(numbers.every((number) => number > 0 && number < 255)).toBe(true);
});
