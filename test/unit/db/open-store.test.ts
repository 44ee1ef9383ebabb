import { chmodSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { openDatabase, openDatabaseForReading } from '../../../src/db/index.ts';
import { storeFailure } from '../../../src/db/lmdb/failure.ts';
import { schemaWrite } from '../../../src/db/lmdb/schema.ts';
import { blockOf, chain, opened, temporaryFolder } from './fixture.ts';
import type { Hash } from '../../../src/types/brand.ts';

const otherChain = '0f'.repeat(32) as Hash;

describe('a data folder', () => {
  test('of another chain is refused, for writing and for reading, and does not stay locked', async () => {
    const dir = temporaryFolder();
    await (await openDatabase(dir, { chain })).close();
    const refusal = { code: 'STORE_OTHER_CHAIN', payload: { dir, expected: otherChain, found: chain } };
    await expect(openDatabase(dir, { chain: otherChain })).rejects.toMatchObject(refusal);
    await expect(openDatabaseForReading(dir, { chain: otherChain })).rejects.toMatchObject(refusal);
    await (await openDatabase(dir, { chain })).close();
    expect(readdirSync(dir)).toEqual(['db', 'flock']);
  });

  test('of a newer schema is refused', async () => {
    const dir = temporaryFolder();
    const store = await openDatabase(dir, { chain });
    await store.table.write([schemaWrite(99)]);
    await store.close();
    const refusal = { code: 'STORE_SCHEMA_NEWER', payload: { found: 99, supported: 2 } };
    await expect(openDatabase(dir, { chain })).rejects.toMatchObject(refusal);
    await expect(openDatabaseForReading(dir)).rejects.toMatchObject(refusal);
  });

  test('that does not exist is created, with its parents', async () => {
    const dir = join(temporaryFolder(), 'a', 'b');
    const store = await opened(dir);
    expect(store.created).toBe(true);
  });

  test('that is a file, or lies below one, is refused', async () => {
    const file = join(temporaryFolder(), 'file');
    writeFileSync(file, '');
    await expect(openDatabase(file, { chain })).rejects.toMatchObject({ code: 'STORE_NOT_A_FOLDER' });
    await expect(openDatabase(join(file, 'data'), { chain })).rejects.toMatchObject({ code: 'STORE_NOT_A_FOLDER' });
    await expect(openDatabaseForReading(file)).rejects.toMatchObject({ code: 'STORE_NOT_A_FOLDER' });
  });

  test('without a store is reported as missing to a reader, and stays empty', async () => {
    const dir = temporaryFolder();
    await expect(openDatabaseForReading(dir)).rejects.toMatchObject({ code: 'STORE_NOT_FOUND' });
    await expect(openDatabaseForReading(join(dir, 'none'))).rejects.toMatchObject({ code: 'STORE_NOT_FOUND' });
    expect(readdirSync(dir)).toEqual([]);
  });

  test('without write permission is refused with the path', async () => {
    const dir = temporaryFolder();
    await (await openDatabase(dir, { chain })).close();
    chmodSync(dir, 0o500);
    try {
      // root may write everywhere, so as root only the mapping of the error can be tested.
      const refused = process.getuid?.() === 0 ? permissionFailure(dir) : openDatabase(dir, { chain });
      await expect(refused).rejects.toMatchObject({ code: 'STORE_PERMISSION' });
    } finally {
      chmodSync(dir, 0o700);
    }
  });
});

describe('a second process', () => {
  test('is refused while the first one uses the folder, but may read', async () => {
    const dir = temporaryFolder();
    const store = await opened(dir);
    const refusal = { code: 'STORE_IN_USE', payload: { dir, pid: process.pid, host: hostname() } };
    await expect(openDatabase(dir, { chain })).rejects.toMatchObject(refusal);
    await store.commitBlock(blockOf(1));
    const reading = await openDatabaseForReading(dir);
    expect(reading.lastHeight()).toBe(1);
    await reading.close();
    await store.close();
    await (await openDatabase(dir, { chain })).close();
  });
});

test('failures of system and LMDB get a code that names the solution', () => {
  const codeOf = (error: unknown): string => storeFailure('/d', 'write', error).code;
  expect(codeOf(Object.assign(new Error('x'), { code: 'ENOSPC' }))).toBe('STORE_FULL');
  expect(codeOf(Object.assign(new Error('x'), { code: 27 }))).toBe('STORE_FULL');
  expect(codeOf(new Error('MDB_MAP_FULL: Environment mapsize limit reached'))).toBe('STORE_FULL');
  expect(codeOf(Object.assign(new Error('x'), { code: 'EROFS' }))).toBe('STORE_PERMISSION');
  expect(codeOf(Object.assign(new Error('x'), { code: 13 }))).toBe('STORE_PERMISSION');
  expect(codeOf(Object.assign(new Error('Input/output error'), { code: 5 }))).toBe('STORE_IO');
});

async function permissionFailure(path: string): Promise<never> {
  throw storeFailure(path, 'open', Object.assign(new Error('EACCES'), { code: 'EACCES' }));
}

test('the path of the database is a folder', async () => {
  const dir = temporaryFolder();
  mkdirSync(join(dir, 'db'));
  const store = await opened(dir);
  expect(store.created).toBe(true);
});
