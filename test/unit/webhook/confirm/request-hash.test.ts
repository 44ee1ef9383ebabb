import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { RequestHash } from '../../../../webhook/confirm/request-hash.ts';

const review = (uid: string, rest: string): Buffer =>
  Buffer.from(`{"kind":"AdmissionReview","apiVersion":"admission.k8s.io/v1","request":{"uid":"${uid}",${rest}}}`);

function hashed(bytes: Buffer, cuts: readonly number[] = [], route = '/confirm') {
  const hash = new RequestHash(route);
  const ends = [...cuts.map((cut) => cut % (bytes.length + 1)).toSorted((a, b) => a - b), bytes.length];
  for (const [i, end] of ends.entries()) hash.update(bytes.subarray(ends[i - 1] ?? 0, end));
  return hash.end();
}

const rests = fc.string({ unit: 'grapheme', maxLength: 2_000, size: 'max' });
const cuts = fc.array(fc.nat());

test('two calls have the same hash if only their uids differ, however their bytes arrive', async () => {
  await fc.assert(
    fc.property(rests, fc.uuid(), fc.uuid(), cuts, (rest, first, second, where) => {
      expect(hashed(review(second, rest), where)).toEqual({ ...hashed(review(first, rest)), uid: second });
    }),
  );
});

test('any other difference changes the hash', async () => {
  await fc.assert(
    fc.property(rests, rests, cuts, (one, other, where) => {
      fc.pre(one !== other);
      expect(hashed(review('a', one), where)?.hash).not.toBe(hashed(review('a', other), where)?.hash);
    }),
  );
});

test('a field of a newer API server may have a value for each call, but the object may not', async () => {
  const [one, other] = await fc.sample(fc.uuid(), { numRuns: 2 });
  const withField = (uid = '', call = '', entry = 'a') =>
    hashed(
      review(
        'a',
        `"object":{"a":1,"options":"${uid}"},"options":null,"call":"${call} ${entry}.gate.kubectl-chain.dev"`,
      ),
    )?.hash;
  expect(withField(one, other, 'a.confirm')).toBe(withField(one, one));
  expect(withField(other, one)).not.toBe(withField(one, one));
  expect(withField(one, 'a word')).not.toBe(withField(one, one));
});

test('a decision of the record webhook cannot confirm a call of the gate', () => {
  expect(hashed(review('a', ''), [], '/confirm/record')?.hash).not.toBe(hashed(review('a', ''))?.hash);
});

test('bytes without a uid near their start have no hash', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 2_000 }), cuts, (bytes, where) => {
      expect(hashed(Buffer.from(bytes), where)).toBeUndefined();
    }),
  );
  expect(hashed(Buffer.concat([Buffer.alloc(600, ' '), review('a', '')]))).toBeUndefined();
});
