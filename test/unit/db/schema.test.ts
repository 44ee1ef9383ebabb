import { expect, test } from 'vitest';
import { openDatabase, openDatabaseForReading } from '../../../src/db/index.ts';
import { buckets, reservedNumbers } from '../../../src/db/lmdb/bucket-registry.ts';
import { hashKey } from '../../../src/db/lmdb/key.ts';
import { SCHEMA, schemaOf, schemaWrite } from '../../../src/db/lmdb/schema.ts';
import { chain, hashOf, temporaryFolder } from './fixture.ts';

test('P9: a database of the first schema is read as it is, and gets the newest one only when it is opened for writing', async () => {
  const dir = temporaryFolder();
  const hash = hashOf('{}');
  const first = await openDatabase(dir, { chain });
  await first.table.write([
    schemaWrite(SCHEMA.first),
    [hashKey('body', hash), Buffer.from('{}')],
    [hashKey('bodyInfo', hash), Buffer.from('{"orgs":["beta"],"expiresMs":null}')],
  ]);
  await first.close();
  const schemas: unknown[] = [];
  for (const open of [openDatabaseForReading, openDatabase, openDatabaseForReading]) {
    const store = await open(dir, { chain });
    schemas.push(schemaOf(store.table));
    expect([Buffer.from(store.getBody(hash) ?? []).toString(), store.bodyInfo(hash)?.orgs]).toEqual(['{}', ['beta']]);
    await store.close();
  }
  expect(schemas).toEqual([SCHEMA.first, SCHEMA.compact, SCHEMA.compact]);
});

test('every bucket has its own number, in one byte, none of them reserved', () => {
  const numbers = Object.values(buckets).map((bucket) => bucket.number);
  expect(new Set([...numbers, ...reservedNumbers]).size).toBe(numbers.length + reservedNumbers.length);
  expect(numbers.every((number) => number > 0 && number < 255)).toBe(true);
});
