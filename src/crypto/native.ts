import { hash as digest, createHmac, createSecretKey, verify, type KeyObject } from 'node:crypto';
import { ed25519 } from '@noble/curves/ed25519.js';
import type { CryptoBackend, VerifyEd25519 } from '../ports/crypto.ts';
import { publicKeyBytes, publicKeyObject } from './public-key.ts';
import { isRegistrableKey } from './registrable-key.ts';
import { spellsSmallOrder } from './small-order.ts';
import { sshsigVerifier } from './sshsig.ts';
import { verifyPasskey } from './passkey.ts';

const SIGNATURE_BYTES = 64;

/** Validators, nodes and members of one chain have some hundred keys. If there are more, for example from an attacker, the oldest is dropped. */
export const KEY_CACHE_MAX = 1_024;
const keyCache = new Map<string, KeyObject>();

/** A cache, because parsing a key takes a large part of a verification. Undefined for an unusable key. */
function keyObject(publicKey: string): KeyObject | undefined {
  const cached = keyCache.get(publicKey);
  if (cached !== undefined) return cached;
  const raw = publicKeyBytes(publicKey);
  if (raw === undefined || spellsSmallOrder(raw)) return undefined;
  const key = publicKeyObject(raw);
  if (keyCache.size >= KEY_CACHE_MAX) {
    for (const oldest of keyCache.keys()) {
      keyCache.delete(oldest);
      break;
    }
  }
  keyCache.set(publicKey, key);
  return key;
}

/**
 * OpenSSL's rule with a small-order check before it. OpenSSL 3.5 refuses a small-order A or R itself, 3.0 accepts both: without the check, an
 * attacker could make a signature on which validators with different releases disagree.
 */
const verifyEd25519: VerifyEd25519 = (publicKey, message, signature) => {
  if (!(signature instanceof Uint8Array) || signature.length !== SIGNATURE_BYTES) return false;
  if (spellsSmallOrder(signature)) return false;
  try {
    const key = keyObject(publicKey);
    return key !== undefined && verify(null, message, key, signature);
  } catch {
    return false;
  }
};

/** Cofactored, and with any spelling of R. OpenSSL does not have this rule. */
const verifyZip215: VerifyEd25519 = (publicKey, message, signature) => {
  const key = publicKeyBytes(publicKey);
  if (key === undefined || signature.length !== SIGNATURE_BYTES) return false;
  return ed25519.verify(signature, message, key, { zip215: true });
};

const SHA256_BYTES = 32;
/** More than the largest leaf; a longer input gets its own array. */
const JOIN_BYTES = 128 * 1024;
const joined = Buffer.alloc(JOIN_BYTES);
/** The first bytes of `joined`, by their number: for the short inputs of trees and keys, a new view is as much garbage as the result. */
const shortViews = Array.from({ length: 256 }, (_, length) => new Uint8Array(joined.buffer, joined.byteOffset, length));
/** Bytes of UTF-8 for one UTF-16 unit, at most. */
const UNIT_BYTES_MAX = 3;

/**
 * Every node computes about thirty of these for each transaction, most of them over a few dozen bytes. One call that returns the digest as text takes
 * 0.4 us; a hash object that returns a buffer outside of the heap takes 1.0 us.
 */
function sha256(...parts: readonly (Uint8Array | string)[]): Uint8Array {
  let bytesMax = 0;
  for (const part of parts) bytesMax += typeof part === 'string' ? UNIT_BYTES_MAX * part.length : part.length;
  const whole = bytesMax <= JOIN_BYTES ? joined : Buffer.allocUnsafeSlow(bytesMax);
  let at = 0;
  for (const part of parts) {
    if (typeof part === 'string') at += whole.write(part, at);
    else {
      whole.set(part, at);
      at += part.length;
    }
  }
  // A short input always fits into `joined`.
  const input = at < shortViews.length ? shortViews[at] : undefined;
  const text = digest('sha256', input ?? new Uint8Array(whole.buffer, whole.byteOffset, at), 'binary');
  const result = new Uint8Array(SHA256_BYTES);
  for (let i = 0; i < SHA256_BYTES; i++) result[i] = text.charCodeAt(i);
  return result;
}

/** To import a key takes five times as long as to use it, and the same few keys hide the values of all changes. */
const imported = new WeakMap<Uint8Array, KeyObject>();

function hmacSha256(key: Uint8Array, message: Uint8Array): Uint8Array {
  const known = imported.get(key) ?? createSecretKey(key);
  imported.set(key, known);
  return new Uint8Array(createHmac('sha256', known).update(message).digest());
}

/** OpenSSL through node:crypto, used in production. */
export const nativeBackend: CryptoBackend = {
  sha256,
  hmacSha256,
  verifyEd25519,
  verifyZip215,
  verifySshsig: sshsigVerifier(verifyEd25519),
  verifyPasskey,
  isRegistrableKey,
};
