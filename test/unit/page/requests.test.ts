import { generateKeyPairSync } from 'node:crypto';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { ZodType } from 'zod';
import { readLink } from '../../../src/client/passkey-link.ts';
import { sshsigDataOf } from '../../../src/crypto/index.ts';
import { ChainError, isChainError } from '../../../src/errors/chain-error.ts';
import { explained, pageErrorOf } from '../../../src/page/failures.ts';
import { BODIES, newPasskey, parsed, proposalIn, signatureOf } from '../../../src/page/requests.ts';
import { LIFE_MS, Seals } from '../../../src/page/seals.ts';
import type { Hash } from '../../../src/types/brand.ts';
import { passkeySigner } from '../crypto/passkey-signer.ts';

const ORIGIN = 'https://vote.acme.example';
const SEEDED = { seed: 7, numRuns: 300 };
const sealsOf = (byte: number) => new Seals({ seed: new Uint8Array(32).fill(byte), chain: 'ab'.repeat(32) as Hash });

/** The code of the error, if there is one. Any other exception fails the test. */
function codeOf(read: () => unknown): string | undefined {
  try {
    return void read();
  } catch (error) {
    if (!isChainError(error)) throw error;
    return error.code;
  }
}

test('any body is either read or refused as a bad request', async () => {
  const field = fc.constantFrom('ticket', 'assertion', 'shown', 'choice', 'reason', 'link', 'publicKey', 'signature');
  const body = fc.oneof(fc.jsonValue(), fc.dictionary(field, fc.oneof(fc.string(), fc.object({ key: field }))));
  await fc.assert(
    fc.property(body, fc.constantFrom<ZodType>(...Object.values(BODIES)), (value, schema) => {
      expect([undefined, 'PAGE_BAD_REQUEST']).toContain(codeOf(() => parsed(schema, value)));
      expect(readLink(Buffer.from(JSON.stringify(value)).toString('base64url'))).toBeUndefined();
    }),
    SEEDED,
  );
});

test.each(['0', '07', '-1', '1e3', '7 ', '9'.repeat(16), ''])('"%s" is not the number of a proposal', (id) => {
  expect(codeOf(() => proposalIn({ id }))).toBe('PAGE_NOT_FOUND');
});

test('only a key on P-256 becomes a passkey', async () => {
  const der = { format: 'der', type: 'spki' } as const;
  const onCurve = (namedCurve: string) => generateKeyPairSync('ec', { namedCurve }).publicKey.export(der);
  expect(codeOf(() => newPasskey(onCurve('P-256'), ORIGIN))).toBeUndefined();
  for (const other of [onCurve('secp256k1'), generateKeyPairSync('ed25519').publicKey.export(der)])
    expect(codeOf(() => newPasskey(other, ORIGIN))).toBe('PAGE_KEY_TYPE');
  await fc.assert(
    fc.property(
      fc.uint8Array({ maxLength: 120 }),
      (bytes) => codeOf(() => newPasskey(bytes, ORIGIN)) === 'PAGE_KEY_TYPE',
    ),
    SEEDED,
  );
});

test('a damaged answer of a passkey never throws, and never gives another signature', async () => {
  const passkey = passkeySigner('bob', ORIGIN);
  const message = Buffer.from('a ballot');
  const answer = passkey.answer(sshsigDataOf(message));
  const valid = signatureOf(answer, passkey.publicKey, message, ORIGIN);
  expect(valid).toBeDefined();
  const part = fc.constantFrom('authenticatorData', 'clientData', 'signature');
  await fc.assert(
    fc.property(part, fc.nat(), fc.nat(3), fc.uint8Array({ maxLength: 3 }), (name, place, removed, added) => {
      const damaged = Uint8Array.from([...answer[name]].toSpliced(place % answer[name].length, removed, ...added));
      expect(signatureOf({ ...answer, [name]: damaged }, passkey.publicKey, message, ORIGIN) ?? valid).toEqual(valid);
    }),
    SEEDED,
  );
});

test('a seal opens only unchanged, as its own kind, with its own key, and before it expires', async () => {
  const seals = sealsOf(1);
  const sealed = seals.seal('login', { nonce: 'n' }, 0);
  expect(seals.open('login', sealed, LIFE_MS.login - 1)).toEqual({ nonce: 'n' });
  expect(seals.open('login', sealed, LIFE_MS.login)).toBeUndefined();
  expect(seals.open('cookie', sealed, 0)).toBeUndefined();
  expect(sealsOf(2).open('login', sealed, 0)).toBeUndefined();
  await fc.assert(
    fc.property(fc.nat(sealed.length), fc.nat(2), fc.string({ unit: 'binary', maxLength: 2 }), (at, removed, added) => {
      const changed = sealed.slice(0, at) + added + sealed.slice(at + removed);
      return changed === sealed || seals.open('login', changed, 0) === undefined;
    }),
    SEEDED,
  );
});

test('a failure names neither a node nor an exception', () => {
  const unreachable = new ChainError('CLIENT_UNREACHABLE', { endpoints: 'https://internal', reason: 'internal' });
  const errors = [unreachable, new TypeError('internal'), Object.assign(new Error('internal'), { statusCode: 413 })];
  expect(errors.map((error) => pageErrorOf(error).code)).toEqual(['PAGE_NO_NODE', 'PAGE_INTERNAL', 'PAGE_BAD_REQUEST']);
  for (const error of errors) expect(explained(pageErrorOf(error))).not.toContain('internal');
});
