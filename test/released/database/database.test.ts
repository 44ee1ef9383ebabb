// Never change a value in this file: if a test fails, the sources are wrong.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { brotliDecompressSync } from 'node:zlib';
import { expect, onTestFinished, test } from 'vitest';
import { checkDatabase, openDatabaseForReading } from '../../../src/db/index.ts';
import { HEADER_DICTIONARY } from '../../../src/db/lmdb/block-record.ts';
import { BODY_DICTIONARY } from '../../../src/db/lmdb/body-dictionary.ts';
import { buckets } from '../../../src/db/lmdb/bucket-registry.ts';
import { SPLIT_DICTIONARY } from '../../../src/db/lmdb/leaf-record.ts';
import { expand } from '../../../src/db/lmdb/phrases.ts';
import { SCHEMA, schemaOf } from '../../../src/db/lmdb/schema.ts';
import { ledgerFunctions } from '../../../src/replica/blocks/ledger-functions.ts';
import { temporaryFolder } from '../../unit/db/fixture.ts';
import { contentsOf, fingerprint } from './contents.ts';

test('P9: a database of release 885e109d, in the compact schema, is sound and reads as it did then', async () => {
  const dir = temporaryFolder();
  mkdirSync(join(dir, 'db'));
  const stored = readFileSync(join(import.meta.dirname, '885e109d.mdb.br'));
  writeFileSync(join(dir, 'db', 'data.mdb'), brotliDecompressSync(stored));
  const store = await openDatabaseForReading(dir);
  onTestFinished(() => store.close());
  expect(schemaOf(store.table)).toBe(SCHEMA.compact);
  expect([...checkDatabase(store, ledgerFunctions)]).toEqual([]);
  expect(contentsOf(store)).toEqual({
    blocks: '83 8fd8ee5fe6ede26f',
    certificates: '83 aa4319d6fa31ef71',
    leaves: '207 f9e7df891cdf0868',
    state: '327 cc979d5133f3925f',
    index: '18 cae1243628bc8516',
    orderedIndex: '124 d7ab1dd3da669975',
    bodies: '25 36320438c6415657',
    bodyInfos: '25 bd73d59d5ed13831',
    expiries: '18 5eeb9f3539074a93',
  });
});

// One database refers only to some parts of each.
test('P9: the dictionaries, phrases and bucket numbers of the compact schema are those of release 885e109d', () => {
  const numbers = Object.entries(buckets).map(([name, { number }]) => [number, name] as const);
  expect({
    dictionaries: fingerprint([SPLIT_DICTIONARY, HEADER_DICTIONARY, BODY_DICTIONARY]),
    // A later schema may add to these two.
    phrases: fingerprint(Array.from({ length: 16 }, (_, number) => expand(Buffer.of(0xf8, number)))),
    buckets: fingerprint(numbers.filter(([number]) => number <= 19).sort(([a], [b]) => a - b)),
  }).toEqual({ dictionaries: '3 d5a6085355a64c91', phrases: '16 7cfab55c56be2b8b', buckets: '19 9a433ec6e24df75e' });
});
