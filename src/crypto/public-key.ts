import { createHash, createPublicKey, type KeyObject } from 'node:crypto';
import { sshKeyOf } from '../codec/ssh-key.ts';
import type { KeyId, PublicKeyHex } from '../types/brand.ts';
import { ChainError } from '../errors/chain-error.ts';
import { passkeyOf } from '../codec/passkey.ts';

const RAW_BYTES = 32;
const HEX = /^[0-9a-f]{64}$/;
/** DER of SubjectPublicKeyInfo for Ed25519 up to the raw key (RFC 8410 section 4). */
const SPKI_PREFIX = Buffer.from('302a300506032b6570032100', 'hex');

/** The raw 32 bytes, or undefined for anything but 64 lowercase hexadecimal digits. */
export function publicKeyBytes(publicKey: string): Uint8Array | undefined {
  if (typeof publicKey !== 'string' || !HEX.test(publicKey)) return undefined;
  return new Uint8Array(Buffer.from(publicKey, 'hex'));
}

/** Hexadecimal form of 32 raw bytes. Does not check that they are a point; see isRegistrableKey. */
export function publicKeyHex(raw: Uint8Array): PublicKeyHex {
  const hex = Buffer.from(raw).toString('hex');
  if (raw.length !== RAW_BYTES) throw new ChainError('CRYPTO_PUBLIC_KEY', { key: hex.slice(0, 100) });
  return hex as PublicKeyHex;
}

/** The key object of 32 raw bytes. */
export function publicKeyObject(raw: Uint8Array): KeyObject {
  return createPublicKey({ key: Buffer.concat([SPKI_PREFIX, raw]), format: 'der', type: 'spki' });
}

/** The raw key of a public key object; undefined unless it is Ed25519. */
export function rawPublicKeyOf(key: KeyObject): PublicKeyHex | undefined {
  if (key.asymmetricKeyType !== 'ed25519') return undefined;
  return publicKeyHex(key.export({ format: 'der', type: 'spki' }).subarray(SPKI_PREFIX.length));
}

/** The `keyid` of a DSSE signature: SHA-256 of the bytes of the public key. CRYPTO_PUBLIC_KEY if it is malformed. */
export function keyIdOf(publicKey: PublicKeyHex): KeyId {
  const raw = publicKeyBytes(publicKey) ?? (sshKeyOf(publicKey) ?? passkeyOf(publicKey))?.blob;
  if (raw === undefined) throw new ChainError('CRYPTO_PUBLIC_KEY', { key: String(publicKey).slice(0, 100) });
  return createHash('sha256').update(raw).digest('hex') as KeyId;
}
