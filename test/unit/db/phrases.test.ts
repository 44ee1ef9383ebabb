import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { abbreviate, expand } from '../../../src/db/lmdb/phrases.ts';

const INFO = Buffer.from('{"orgs":["ökö","cluster/main"],"expiresMs":1801260396198}');

test('whatever the bytes, they expand to what was abbreviated', async () => {
  const part = fc.oneof(
    fc.uint8Array({ maxLength: 4 }),
    fc
      .constantFrom('\xf8', '\xf8\x01', 'noted/', '{"keys":["noted/', '{"keys":["')
      .map((text) => Buffer.from(text, 'latin1')),
  );
  await fc.assert(
    fc.property(fc.array(part), (parts) => {
      expect(expand(abbreviate(Buffer.concat(parts)))).toEqual(Buffer.concat(parts));
    }),
  );
});

test('the phrases are fixed, and a text of an earlier release expands to itself', () => {
  expect(abbreviate(INFO).toString('latin1')).toBe('\xf8\x0d\xc3\xb6k\xc3\xb6\xf8\x0emain\xf8\x0f1801260396198}');
  expect(expand(INFO)).toEqual(INFO);
  expect(() => expand(Buffer.of(0xf8, 200))).toThrow('not in the compression dictionary');
});
