/** The shapes of client data come from public samples and from the source of password managers. The host, the key and the challenge are ours. */
import { expect, test } from 'vitest';
import { nativeBackend } from '../../../src/crypto/index.ts';
import { passkeySigner } from './passkey-signer.ts';

const PAGE = 'https://vote.acme.example';
const MESSAGE = Buffer.from('a ballot');
const [TYPE, CHALLENGE, ORIGIN] = ['"type":"webauthn.get"', '"challenge":"CHALLENGE"', `"origin":"${PAGE}"`];
const ESCAPED = ORIGIN.replaceAll('/', '\\/');
const SAME_ORIGIN = '"crossOrigin":false';
const [ON_DEVICE, MAY_BE_SYNCED, SYNCED] = [0x05, 0x0d, 0x1d];

function isAccepted(fields: readonly string[], flags = SYNCED): boolean {
  const clientData = (usual: string): string =>
    `{${fields.join(',')}}`.replace('CHALLENGE', (JSON.parse(usual) as { challenge: string }).challenge);
  const passkey = passkeySigner('bob', PAGE, { flags, clientData });
  const signature = passkey.sign(MESSAGE) as Uint8Array | undefined;
  return signature !== undefined && nativeBackend.verifyPasskey(passkey.publicKey, MESSAGE, signature);
}

test.each([
  ['Safari on iOS and macOS', [TYPE, CHALLENGE, ORIGIN]],
  ['Chrome, Windows Hello, security keys, Bitwarden and 1Password', [TYPE, CHALLENGE, ORIGIN, SAME_ORIGIN]],
  [
    'Chrome when it adds a field',
    [
      TYPE,
      CHALLENGE,
      ORIGIN,
      SAME_ORIGIN,
      `"other_keys_can_be_added_here":"${'a warning '.repeat(8)}https://x.example/"`,
    ],
  ],
  ['Chrome on Android', [TYPE, CHALLENGE, ESCAPED, '"androidPackageName":"com.android.chrome"']],
  ['Firefox on Android', [TYPE, CHALLENGE, ESCAPED, '"androidPackageName":"org.mozilla.firefox"']],
  ['a browser that names a token binding', [TYPE, CHALLENGE, ORIGIN, '"tokenBinding":null']],
])('accepts the client data of %s, whether or not the passkey is synced', (_device, fields) => {
  expect([ON_DEVICE, MAY_BE_SYNCED, SYNCED].map((flags) => isAccepted(fields, flags))).toEqual([true, true, true]);
});

test.each([
  ['older versions of Firefox', [CHALLENGE, '"clientExtensions":{}', '"hashAlgorithm":"SHA-256"', ORIGIN, TYPE]],
  ['programs that sort the fields', [CHALLENGE, ORIGIN, TYPE]],
  ['an early iPad with a security key', [TYPE, ESCAPED, CHALLENGE]],
  ['programs that indent it', [TYPE, CHALLENGE, ORIGIN].map((field) => `\r\n\t${field.replace(':', ' : ')}`)],
])('refuses the client data of %s, which ssh-keygen could not verify', (_device, fields) => {
  expect(isAccepted(fields)).toBe(false);
});
