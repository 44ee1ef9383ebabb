import * as fc from 'fast-check';
import { p256 } from '@noble/curves/nist.js';
import { expect, test } from 'vitest';
import { isPasskeyCode, linkUrl, passkeyCode, readLink } from '../../../src/client/passkey-link.ts';
import { concatBytes, utf8Encode } from '../../../src/codec/index.ts';
import { decodeAssertion, encodeAssertion, isPageOrigin, passkeyOf } from '../../../src/codec/passkey.ts';
import { sshKeyOf, type SshKey } from '../../../src/codec/ssh-key.ts';
import { nativeBackend, sshsigDataOf } from '../../../src/crypto/index.ts';
import { isPasskey } from '../../../src/types/passkey.ts';
import { passkeySigner } from './passkey-signer.ts';
import { FIDO_ED25519, FIDO_P256, P256, sshSigner } from './ssh-signer.ts';

const { verifyPasskey, verifySshsig } = nativeBackend;
const ORIGIN = 'https://vote.example';
const message = utf8Encode('a ballot');
const phone = passkeySigner('ann', ORIGIN);

test('every signature has one encoding, whether the device gave it a high s or a low one', () => {
  const messages = Array.from({ length: 16 }, (_, i) => utf8Encode(`ballot ${i}`));
  const isHigh = (one: Uint8Array): boolean =>
    p256.Signature.fromBytes(phone.answer(sshsigDataOf(one)).signature, 'der').hasHighS();
  expect(new Set(messages.map(isHigh))).toEqual(new Set([true, false]));
  expect(messages.filter((one) => !verifyPasskey(phone.publicKey, one, phone.sign(one)))).toEqual([]);
});

test('no byte of a signature can be changed, added or dropped', () => {
  const valid = phone.sign(message);
  const changed = [...valid.keys()].map((at) => valid.map((byte, i) => (i === at ? byte ^ (1 << (at % 8)) : byte)));
  const all = [...changed, valid.subarray(0, -1), concatBytes(valid, Uint8Array.of(0))];
  expect(all.filter((one) => verifyPasskey(phone.publicKey, message, one))).toEqual([]);
  expect(verifyPasskey(phone.publicKey, utf8Encode('another ballot'), valid)).toBe(false);
});

test.each<[string, Parameters<typeof passkeySigner>[2]]>([
  ['did not verify its user', { flags: 0x01 }],
  ['was not touched', { flags: 0x04 }],
  ['states extensions', { flags: 0x85 }],
  ['was asked by a frame', { clientData: (usual) => usual.replace('false', 'true') }],
  ['was asked by a subdomain', { clientData: (usual) => usual.replace('//', '//evil.') }],
  ['was being created', { clientData: (usual) => usual.replace('.get', '.create') }],
])('a passkey that %s has not signed', (_name, device) => {
  expect(verifyPasskey(phone.publicKey, message, passkeySigner('ann', ORIGIN, device).sign(message))).toBe(false);
});

test('a passkey is no terminal key, and no terminal key is a passkey', () => {
  expect([isPasskey(phone.publicKey), sshKeyOf(phone.publicKey)]).toEqual([true, undefined]);
  expect(verifySshsig(phone.publicKey, message, phone.sign(message))).toBe(false);
  const application = `ssh:${'x'.repeat(120)}`;
  const keys = ([FIDO_ED25519, FIDO_P256, P256] as const).map(
    (type) => sshSigner(type, 'ann', { application }).publicKey,
  );
  expect(keys.filter((key) => isPasskey(key) || passkeyOf(key) !== undefined)).toEqual([]);
});

test('the address of a page is spelled as a browser spells an origin that can have passkeys', () => {
  const good = ['https://vote.example', 'https://vote.example:8443', 'http://localhost:81', 'http://vote.localhost'];
  const spelling = ['https://vote.example/', 'https://Vote.example', 'https://vote.example:443', 'vote.example'];
  const unusable = ['http://vote.example', 'http://notlocalhost', 'https://10.0.0.1', 'https://a:99999'];
  expect([...good, ...spelling, ...unusable].filter(isPageOrigin)).toEqual(good);
});

test('no bytes make a reader throw', async () => {
  const key = passkeyOf(phone.publicKey) as SshKey;
  const [valid, answer] = [phone.sign(message), phone.answer(message)];
  const parts = fc.constantFrom('authenticatorData', 'clientData', 'signature');
  await fc.assert(
    fc.property(fc.uint8Array(), fc.nat(valid.length - 1), parts, (bytes, at, part) => {
      const cut = concatBytes(valid.subarray(0, at), bytes);
      expect(decodeAssertion(key, cut) === undefined || cut.length === valid.length).toBe(true);
      const encoded = encodeAssertion(phone.publicKey, { ...answer, [part]: bytes }) ?? bytes;
      expect(verifyPasskey(phone.publicKey, message, encoded)).toBe(false);
      expect(readLink(Buffer.from(bytes).toString('base64url'))).toBeUndefined();
    }),
    { seed: 1, numRuns: 300 },
  );
});

test('a link survives its URL, and a code survives being read aloud', () => {
  const link = { by: 'ann', member: 'dörte', teams: ['pay'], notAfterMs: 1, signature: 'A'.repeat(88) };
  expect(readLink(new URL(linkUrl(ORIGIN, link)).hash.slice(1))).toEqual(link);
  const code = passkeyCode(phone.publicKey);
  expect(isPasskeyCode(phone.publicKey, ` ${code.toLowerCase().replaceAll('-', ' ').replaceAll('0', 'o')}`)).toBe(true);
  expect(isPasskeyCode(passkeySigner('eve', ORIGIN).publicKey, code)).toBe(false);
});
