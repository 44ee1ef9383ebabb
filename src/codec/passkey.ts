/**
 * A passkey as OpenSSH sees it: an `sk-ecdsa` key whose application is the host name of the page, and which signs in the WebAuthn form of PROTOCOL.u2f.
 * As in sshsig.ts, each signature has one valid encoding.
 */
import type { PublicKeyHex } from '../types/brand.ts';
import { hostOfOrigin, hostOfPasskey, isPasskey } from '../types/passkey.ts';
import type { ByteReader } from './binary.ts';
import { bytesEqual, concatBytes } from './bytes.ts';
import { fromHex, toHex } from './hex.ts';
import { APPLICATION_BYTES_MAX, readSshString, readWhole, sshStrings, type SshKey } from './ssh-key.ts';
import { ecdsaValue, FIDO_BYTES, headOf, lowEcdsa } from './sshsig.ts';
import { utf8Decode } from './utf8.ts';

const KIND = { type: 'sk-ecdsa-sha2-nistp256@openssh.com', curve: 'nistp256', isFido: true } as const;
const SIGNATURE_TYPE = `webauthn-${KIND.type}`;
const POINT_BYTES = 65;
const HOST_HASH_BYTES = 32;

/** Its last label begins with a letter, because browsers make no passkeys for an IP address. */
const HOST = /^(?:[a-z0-9][a-z0-9-]*\.)*[a-z][a-z0-9-]*$/;
const isHost = (host: string): boolean => host.length <= APPLICATION_BYTES_MAX && HOST.test(host);

/** Whether a browser would write a page's origin like this, and would use passkeys there. */
export function isPageOrigin(url: string): boolean {
  const [, scheme, host = '', port = ''] = /^(https?):\/\/([^:]+)(?::([1-9]\d{0,4}))?$/.exec(url) ?? [];
  if (!isHost(host) || Number(port) > 65_535) return false;
  return scheme === 'https' ? port !== '443' : port !== '80' && `.${host}`.endsWith('.localhost');
}

/** `point` is 0x04 || x || y, the last 65 bytes of what the browser's `getPublicKey()` returns. Undefined if it or the host is malformed. */
export function passkeyFrom(point: Uint8Array, host: string): PublicKeyHex | undefined {
  if (point.length !== POINT_BYTES || point[0] !== 4 || !isHost(host)) return undefined;
  return toHex(sshStrings(KIND.type, KIND.curve, point, host)) as PublicKeyHex;
}

/** Undefined unless this is the chain's spelling of a passkey. */
export function passkeyOf(publicKey: string): SshKey | undefined {
  if (!/^(?:[0-9a-f]{2}){124,256}$/.test(publicKey) || !isPasskey(publicKey)) return undefined;
  const [blob, application] = [fromHex(publicKey), hostOfPasskey(publicKey)];
  const start = sshStrings(KIND.type, KIND.curve, '').length;
  const point = blob.subarray(start, start + POINT_BYTES);
  if (passkeyFrom(point, application) !== publicKey) return undefined;
  return { ...KIND, publicKey: publicKey as PublicKeyHex, blob, point, application };
}

/** All that varies between the signatures of one passkey. */
export interface Assertion {
  /** r || s, with the lower s. */
  readonly signature: Uint8Array;
  readonly flagsAndCounter: Uint8Array;
  /** As the client data spells it. */
  readonly spelledOrigin: string;
  readonly clientData: Uint8Array;
}

function encode(key: SshKey, { signature, flagsAndCounter, spelledOrigin, clientData }: Assertion): Uint8Array {
  const value = sshStrings(SIGNATURE_TYPE, ecdsaValue(signature));
  const noExtensions = '';
  const whole = concatBytes(value, flagsAndCounter, sshStrings(spelledOrigin, clientData, noExtensions));
  return concatBytes(headOf(key), sshStrings(whole));
}

/** Undefined unless the bytes are the one valid encoding of a signature of this passkey. */
export function decodeAssertion(key: SshKey, sshsig: Uint8Array): Assertion | undefined {
  const whole = readWhole(sshsig.subarray(headOf(key).length), readSshString);
  const assertion = whole && readWhole(whole, readAssertion);
  return assertion !== undefined && bytesEqual(encode(key, assertion), sshsig) ? assertion : undefined;
}

/** It skips the type and the extensions, which the caller compares by encoding the result again. */
function readAssertion(reader: ByteReader): Assertion | undefined {
  readSshString(reader);
  const signature = lowEcdsa(readSshString(reader));
  const flagsAndCounter = reader.bytes(FIDO_BYTES);
  const spelledOrigin = utf8Decode(readSshString(reader));
  const clientData = readSshString(reader);
  readSshString(reader);
  return signature && { signature, flagsAndCounter, spelledOrigin, clientData };
}

/** Chrome on Android has written `https:\/\/`. Undefined unless it is the origin of a page on the key's own host. */
export function originIn(key: SshKey, { spelledOrigin }: Assertion): string | undefined {
  const origin = spelledOrigin.replace(':\\/\\/', '://');
  return isPageOrigin(origin) && hostOfOrigin(origin) === key.application ? origin : undefined;
}

/** The page that asked for this signature. It says nothing about whether the signature is valid. */
export function originOf(publicKey: string, sshsig: Uint8Array): string | undefined {
  const key = passkeyOf(publicKey);
  const assertion = key && decodeAssertion(key, sshsig);
  return key && assertion && originIn(key, assertion);
}

/** The fields of an `AuthenticatorAssertionResponse`. */
export interface BrowserAnswer {
  readonly authenticatorData: Uint8Array;
  readonly clientData: Uint8Array;
  /** In DER. */
  readonly signature: Uint8Array;
}

/** The SSHSIG of what a browser has returned. Undefined if that is malformed. */
export function encodeAssertion(publicKey: string, answer: BrowserAnswer): Uint8Array | undefined {
  const { authenticatorData, clientData } = answer;
  const key = passkeyOf(publicKey);
  const scalars = readWhole(answer.signature, readDerScalars);
  const signature = scalars && lowEcdsa(scalars);
  const flagsAndCounter = authenticatorData.subarray(HOST_HASH_BYTES);
  const text = readWhole(clientData, (reader) => utf8Decode(reader.bytes(reader.left)));
  const spelledOrigin = /"origin":"([^"]*)"/.exec(text ?? '')?.[1];
  if (!key || !signature || spelledOrigin === undefined || flagsAndCounter.length !== FIDO_BYTES) return undefined;
  return encode(key, { signature, flagsAndCounter, spelledOrigin, clientData });
}

/** A sequence of two short integers, as two strings of SSH. Wrong tags need no check, because only a valid signature is of any use. */
function readDerScalars(reader: ByteReader): Uint8Array {
  const next = (): Uint8Array => reader.bytes(reader.bytes(2)[1] ?? 0);
  reader.bytes(2);
  return sshStrings(next(), next());
}
