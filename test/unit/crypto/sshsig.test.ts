import { p256 } from '@noble/curves/nist.js';
import { describe, expect, test } from 'vitest';
import { bytesEqual, concatBytes, fromHex, toHex, utf8Encode } from '../../../src/codec/index.ts';
import { decodeSshKey, keyMaterialOf, SSH_KEY_TYPES, sshKeyOf, sshStrings } from '../../../src/codec/ssh-key.ts';
import { bareSignatureOf, decodeSshsig, encodeSshsig } from '../../../src/codec/sshsig.ts';
import { nativeBackend } from '../../../src/crypto/index.ts';
import { SSHSIG_BYTES_MAX } from '../../../src/schema/limits.ts';
import type { PublicKeyHex } from '../../../src/types/brand.ts';
import { SEED } from '../../seed.ts';
import { mutate, Random } from '../codec/mutation.ts';
import { FIDO_ED25519, FIDO_P256, P256, sshSigner } from './ssh-signer.ts';

const { verifySshsig } = nativeBackend;
const message = utf8Encode('a ballot');
const telling = Uint8Array.of(0, 1, 4, 32, 33, 64, 65, 0x7f, 0x80, 0xff);

describe.each(SSH_KEY_TYPES)('$type', ({ type }) => {
  const signer = sshSigner(type, 'ann');
  const valid = signer.sign(message);

  test('a signature is valid for one message, and one type of its key', () => {
    const fitting = SSH_KEY_TYPES.filter((other) =>
      verifySshsig(sshSigner(other.type, 'ann').publicKey, message, valid),
    );
    expect(fitting).toMatchObject([{ type }]);
    expect(verifySshsig(signer.publicKey, utf8Encode('a claim'), valid)).toBe(false);
  });

  test('no changed signature is valid, and none makes the verifier throw', () => {
    const random = new Random(SEED);
    const changed = [
      ...Array.from(valid, (byte, at) => valid.with(at, byte ^ 4)),
      ...Array.from({ length: 2_000 }, () => mutate(random, valid, telling)),
    ];
    expect(changed.filter((one) => !bytesEqual(one, valid) && verifySshsig(signer.publicKey, message, one))).toEqual(
      [],
    );
  });

  test('every key that the parser accepts is in its one encoding', () => {
    const random = new Random(SEED);
    const blobs = Array.from({ length: 2_000 }, () => mutate(random, signer.key.blob, telling));
    for (const key of blobs.flatMap((blob) => decodeSshKey(blob) ?? [])) {
      const parts = [key.type, key.curve === 'nistp256' ? key.curve : '', key.point, key.application];
      expect(toHex(sshStrings(...parts.filter((part) => part !== '')))).toBe(toHex(key.blob));
    }
  });
});

test('the higher s of ECDSA is refused in an SSHSIG, and lowered in the answer of an agent', () => {
  const signer = sshSigner(P256, 'ann');
  const low = decodeSshsig(signer.key, signer.sign(message))!;
  const [r, s] = [
    low.subarray(0, 32),
    fromHex((p256.Point.Fn.ORDER - BigInt(`0x${toHex(low.subarray(32))}`)).toString(16)),
  ];
  expect(verifySshsig(signer.publicKey, message, encodeSshsig(signer.key, concatBytes(r, s)))).toBe(false);
  expect(bareSignatureOf(signer.key, sshStrings(P256, sshStrings(r, s)))).toEqual(low);
});

test('short scalars are written without padding, and the longest signature fits its limit', () => {
  const { key } = sshSigner(P256, 'ann');
  const bare = new Uint8Array(64).with(31, 0x80).with(63, 1);
  expect(toHex(encodeSshsig(key, bare))).toMatch(/0000000200800000000101$/);
  expect(decodeSshsig(key, encodeSshsig(key, bare))).toEqual(bare);
  const longest = sshSigner(FIDO_P256, 'ann', { application: 'ssh:'.padEnd(128, 'x') }).key;
  expect(encodeSshsig(longest, new Uint8Array(69).fill(1).with(0, 0x80))).toHaveLength(SSHSIG_BYTES_MAX);
});

test.each([FIDO_ED25519, FIDO_P256] as const)('%s must state user presence, with or without a PIN', (type) => {
  const signers = [0, 4, 1, 5].map((flags) => sshSigner(type, 'ann', { flags }));
  expect(signers.map((one) => verifySshsig(one.publicKey, message, one.sign(message)))).toEqual([
    false,
    false,
    true,
    true,
  ]);
});

const edwards = sshSigner('ssh-ed25519', 'ann').key.point;
const point = p256.Point.BASE.double();

test.each([
  ['a second spelling of Ed25519', ['ssh-ed25519', edwards]],
  ['a point of small order', [FIDO_ED25519, new Uint8Array(32).with(0, 1), 'ssh:']],
  ['the credential of a web site', [FIDO_ED25519, edwards, 'example.com']],
  ['an application with a control character', [FIDO_ED25519, edwards, 'ssh:\0']],
  ['a long application', [FIDO_ED25519, edwards, 'ssh:'.padEnd(129, 'x')]],
  ['a compressed point', [P256, 'nistp256', point.toBytes(true)]],
  ['a hybrid point', [P256, 'nistp256', point.toBytes(false).with(0, 7)]],
  ['a point off the curve', [P256, 'nistp256', point.toBytes(false).with(64, 0)]],
  ['another curve', [P256, 'nistp384', point.toBytes(false)]],
])('%s cannot be registered', (_what, parts) => {
  expect(nativeBackend.isRegistrableKey(toHex(sshStrings(...parts)) as PublicKeyHex)).toBe(false);
});

test('a point and its negation are the same key material, and upper case is no key', () => {
  const keys = [point, point.negate(), point.double()].map((one) =>
    toHex(sshStrings(P256, 'nistp256', one.toBytes(false))),
  );
  const materials = keys.map(keyMaterialOf);
  expect(materials.map((one) => materials.indexOf(one))).toEqual([0, 0, 2]);
  expect(sshKeyOf(keys[0]!.toUpperCase())).toBeUndefined();
});
