/**
 * The public keys of members. The chain has an Ed25519 key as its 32 bytes, and a key of any other type in OpenSSH's wire encoding (RFC 5656
 * section 3.1, PROTOCOL.u2f). So each key has one spelling, and the id of the others is their OpenSSH fingerprint.
 */
import { isChainError } from '../errors/chain-error.ts';
import type { PublicKeyHex } from '../types/brand.ts';
import { toBase64 } from './base64.ts';
import { ByteReader, ByteWriter } from './binary.ts';
import { fromHex, toHex } from './hex.ts';
import { utf8Decode, utf8Encode } from './utf8.ts';

export const SSH_KEY_TYPES = [
  { type: 'ssh-ed25519', curve: 'ed25519', isFido: false },
  { type: 'ecdsa-sha2-nistp256', curve: 'nistp256', isFido: false },
  { type: 'sk-ssh-ed25519@openssh.com', curve: 'ed25519', isFido: true },
  { type: 'sk-ecdsa-sha2-nistp256@openssh.com', curve: 'nistp256', isFido: true },
] as const;

export type SshKey = (typeof SSH_KEY_TYPES)[number] & {
  /** As the chain has it. */
  readonly publicKey: PublicKeyHex;
  /** The wire encoding, which a `.pub` file has in base64. */
  readonly blob: Uint8Array;
  /** 32 bytes of Ed25519, or 0x04 || x || y. Not checked to be on the curve. */
  readonly point: Uint8Array;
  /** The relying party of a FIDO key; otherwise empty. */
  readonly application: string;
};

const ED25519_KEY_DIGITS = 64;
/** ssh-keygen requires the prefix. It keeps out the credentials of web sites, for which a browser would ask the token. */
const APPLICATION = /^ssh:\P{Cc}*$/u;
export const APPLICATION_BYTES_MAX = 128;

/** Each part as a `string` of RFC 4251 section 5. */
export function sshStrings(...parts: readonly (Uint8Array | string)[]): Uint8Array {
  const writer = new ByteWriter();
  for (const part of parts) writer.lengthPrefixed(typeof part === 'string' ? utf8Encode(part) : part, Infinity);
  return writer.finish();
}

export const readSshString = (reader: ByteReader): Uint8Array => reader.lengthPrefixed(reader.left);

/** Undefined unless `read` accepts the bytes, and consumes all of them. */
export function readWhole<T>(bytes: Uint8Array, read: (reader: ByteReader) => T | undefined): T | undefined {
  try {
    const reader = new ByteReader(bytes);
    const value = read(reader);
    return reader.left === 0 ? value : undefined;
  } catch (error) {
    if (!isChainError(error)) throw error;
    return undefined;
  }
}

/** Undefined for a malformed key, and for one of another type. */
export function decodeSshKey(blob: Uint8Array): SshKey | undefined {
  return readWhole(blob, (reader) => {
    const name = utf8Decode(readSshString(reader));
    const kind = SSH_KEY_TYPES.find(({ type }) => type === name);
    if (kind === undefined) return undefined;
    if (kind.curve === 'nistp256' && utf8Decode(readSshString(reader)) !== kind.curve) return undefined;
    const point = readSshString(reader);
    const isPoint = kind.curve === 'ed25519' ? point.length === 32 : point.length === 65 && point[0] === 4;
    const application = kind.isFido ? utf8Decode(reader.lengthPrefixed(APPLICATION_BYTES_MAX)) : '';
    if (!isPoint || (kind.isFido && !APPLICATION.test(application))) return undefined;
    const publicKey = toHex(kind.type === 'ssh-ed25519' ? point : blob) as PublicKeyHex;
    return { ...kind, publicKey, blob, point, application };
  });
}

/** Undefined unless this is the chain's spelling of a key. */
export function sshKeyOf(publicKey: string): SshKey | undefined {
  if (!/^(?:[0-9a-f]{2}){32,256}$/.test(publicKey)) return undefined;
  const bytes = fromHex(publicKey);
  const key = decodeSshKey(needsSshsig(publicKey) ? bytes : sshStrings('ssh-ed25519', bytes));
  return key?.publicKey === publicKey ? key : undefined;
}

/** True for FIDO and P-256 keys. An Ed25519 key can sign with and without SSHSIG. */
export const needsSshsig = (publicKey: string): boolean => publicKey.length > ED25519_KEY_DIGITS;

/** Equal for keys with the same secret under another type or application, and for a P-256 point and its negation. */
export function keyMaterialOf(publicKey: string): string {
  const key = needsSshsig(publicKey) ? sshKeyOf(publicKey) : undefined;
  if (key === undefined) return publicKey;
  return key.curve === 'ed25519' ? toHex(key.point) : `${key.curve} ${toHex(key.point.subarray(1, 33))}`;
}

/** As in a `.pub` file, without a comment. */
export const sshKeyText = ({ type, blob }: SshKey): string => `${type} ${toBase64(blob)}`;
