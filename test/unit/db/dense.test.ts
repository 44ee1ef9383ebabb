import { hash } from 'node:crypto';
import * as fc from 'fast-check';
import { expect, onTestFinished, test } from 'vitest';
import { checkDatabase, Table, type NodeDatabase, type TableWrite } from '../../../src/db/index.ts';
import { buckets } from '../../../src/db/lmdb/bucket-registry.ts';
import { digestsIn, joinDigests, splitDigests } from '../../../src/db/lmdb/digests.ts';
import { numberKey } from '../../../src/db/lmdb/key.ts';
import { SCHEMA, schemaWrite } from '../../../src/db/lmdb/schema.ts';
import { ledgerFunctions } from '../../../src/replica/blocks/ledger-functions.ts';
import { hashOf, opened, temporaryFolder } from './fixture.ts';
import { RealChain } from './real-chain.ts';

const NAMES = ['leaf', 'node'] as const;
const NUMBER_MAX = 300;
const number = fc.integer({ min: 0, max: NUMBER_MAX });
const write = fc
  .tuple(fc.constantFrom(...NAMES), number, fc.constantFrom(null, 0, 30, 700, 700, 2_001), fc.nat(255))
  .map(([name, at, length, byte]): TableWrite => [
    numberKey(name, at),
    length === null ? null : Buffer.alloc(length, byte),
  ]);
const batch = fc.array(write, { maxLength: 150, size: 'max' });
const hex = (bytes: Uint8Array | undefined): string | undefined => bytes && Buffer.from(bytes).toString('hex');

function table(isDense: boolean): Table {
  const made = Table.open(temporaryFolder(), { readOnly: false, isDense });
  onTestFinished(() => made.close());
  return made;
}

function seen(of: Table, low: number, high: number): unknown {
  return NAMES.map((name) => {
    const range = { from: numberKey(name, low), to: numberKey(name, high) };
    const all = { from: Buffer.of(buckets[name].number), to: Buffer.of(buckets[name].number + 1) };
    return [
      [...of.entries(all)].map((entry) => entry.map(hex)).join(),
      [range, all].flatMap((one) =>
        [false, true].map((reverse) =>
          of
            .keys({ ...one, reverse, limit: 40 })
            .map(hex)
            .join(),
        ),
      ),
      Array.from({ length: NUMBER_MAX }, (_, at) => [
        of.has(numberKey(name, at)),
        hex(of.get(numberKey(name, at))),
      ]).join(),
    ];
  });
}

test('rows in runs, beside those from before the schema, read like plain rows after any writes', async () => {
  const steps = fc.array(fc.tuple(batch, number, number), { minLength: 4, maxLength: 6 });
  const property = fc.property(batch, steps, async (earlier, later) => {
    const [plain, dense] = [table(false), table(true)];
    await Promise.all([plain, dense].map((one) => one.write([...earlier, schemaWrite(SCHEMA.compact)])));
    for (const [writes, a, b] of later) {
      await Promise.all([plain, dense].map((one) => one.write(writes)));
      expect(seen(dense, Math.min(a, b), Math.max(a, b))).toEqual(seen(plain, Math.min(a, b), Math.max(a, b)));
    }
  });
  await fc.assert(property, { seed: 53, numRuns: 10, endOnFailure: true });
});

test('any bytes come back from their digests and the rest', async () => {
  const digest = fc.nat(400).map((n) => hashOf(`${n}`));
  const signature = fc.nat(3).map((n) => hash('sha512', `${n}`, 'base64'));
  const piece = fc.oneof(
    digest,
    signature,
    fc.uuid(),
    fc.constantFrom('"', '/', 'A', '\xfb', '\xfe', '\xff', '\0', '=='),
  );
  const bytes = fc
    .array(fc.tuple(fc.constantFrom('', '"', '"'), piece), { maxLength: 1_200, size: 'max' })
    .map((pieces) => Buffer.from(pieces.flat().join(''), 'latin1'));
  const same = (text: Buffer): Buffer => text;
  const property = fc.property(
    bytes,
    fc.option(bytes.map(digestsIn), { nil: undefined, freq: 2 }),
    (original, known) => {
      expect(hex(joinDigests(splitDigests(original, same, known), same, known))).toBe(hex(original));
    },
  );
  await fc.assert(property, { seed: 53, numRuns: 30 });
});

async function chainOf(blocks: number): Promise<NodeDatabase> {
  const store = await opened(temporaryFolder());
  const chain = new RealChain(store);
  for (let height = 1; height <= blocks; height++) await chain.commit(1);
  return store;
}

test('fsck names a damaged run and what is lost with it, and nothing is written over it', async () => {
  const store = await chainOf(3);
  const key = Buffer.concat([Buffer.of(buckets.run.number), numberKey('certificate', 1)]);
  await store.table.write([[key, store.table.get(key)?.subarray(0, -1) ?? null]]);
  const problems = [...checkDatabase(store, ledgerFunctions)].map(({ code, where }) => `${code} ${where}`);
  expect(problems).toEqual(['CERTIFICATE_MISSING height 3', 'RUN_UNDECODABLE run 03000000000001']);
  const next = store.table.write([[numberKey('certificate', 4), Buffer.of(1)]]);
  await expect(next).rejects.toMatchObject({ code: 'STORE_DAMAGED' });
});
