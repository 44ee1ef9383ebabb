import { createCipheriv, createDecipheriv, createSecretKey, hkdfSync, randomBytes, type KeyObject } from 'node:crypto';
import type { Key } from '../ports.ts';

const SALT_BYTES = 16;
const NONCE_BYTES = 12;
const TAG_BYTES = 16;
const HEAD_BYTES = SALT_BYTES + NONCE_BYTES;
export const CIPHER_OVERHEAD_BYTES = HEAD_BYTES + TAG_BYTES;
/** Far below the 2^32 values that NIST SP 800-38D allows for one key with random nonces. */
const valuesPerSalt = 2 ** 24;
const keysRemembered = 1_024;

/**
 * AES-256-GCM for values: salt | nonce | ciphertext | tag. The key is derived from K_cluster and the salt. The etcd key is the associated data, so
 * a value cannot be moved to another key. Many values share a salt, because deriving a key costs more than encrypting a heartbeat.
 */
export class ValueCipher {
  readonly #clusterKey: Uint8Array;
  readonly #keys = new Map<string, KeyObject>();
  #salt = Buffer.alloc(0);
  #count = 0;

  constructor(clusterKey: Uint8Array) {
    this.#clusterKey = clusterKey;
  }

  encrypt(key: Key, value: Uint8Array): Buffer {
    if (this.#count++ % valuesPerSalt === 0) this.#salt = randomBytes(SALT_BYTES);
    return this.#encrypt(key, value, this.#salt, randomBytes(NONCE_BYTES));
  }

  /** The same bytes on every node. The hash fixes the value at each position, so no nonce is used for two values. */
  encryptImported(key: Key, value: Uint8Array, importHash: string, position: number): Buffer {
    const nonce = Buffer.alloc(NONCE_BYTES);
    nonce.writeUInt32BE(position);
    return this.#encrypt(key, value, Buffer.from(importHash, 'hex').subarray(0, SALT_BYTES), nonce);
  }

  /** Throws unless it was encrypted for this key. */
  decrypt(key: Key, encrypted: Uint8Array): Buffer {
    const bytes = Buffer.from(encrypted.buffer, encrypted.byteOffset, encrypted.length);
    if (bytes.length < CIPHER_OVERHEAD_BYTES) throw new RangeError('too short for an encrypted value');
    const secret = this.#keyOf(bytes.subarray(0, SALT_BYTES));
    const decipher = createDecipheriv('aes-256-gcm', secret, bytes.subarray(SALT_BYTES, HEAD_BYTES));
    decipher.setAAD(Buffer.from(key, 'latin1')).setAuthTag(bytes.subarray(-TAG_BYTES));
    const value = decipher.update(bytes.subarray(HEAD_BYTES, -TAG_BYTES));
    decipher.final();
    return value;
  }

  #encrypt(key: Key, value: Uint8Array, salt: Buffer, nonce: Buffer): Buffer {
    const cipher = createCipheriv('aes-256-gcm', this.#keyOf(salt), nonce).setAAD(Buffer.from(key, 'latin1'));
    return Buffer.concat([salt, nonce, cipher.update(value), cipher.final(), cipher.getAuthTag()]);
  }

  #keyOf(salt: Buffer): KeyObject {
    const name = salt.toString('latin1');
    const known = this.#keys.get(name);
    if (known !== undefined) return known;
    if (this.#keys.size >= keysRemembered) this.#keys.clear();
    const derived = hkdfSync('sha256', this.#clusterKey, salt, 'kubectl-chain/store-value/v1', 32);
    const key = createSecretKey(Buffer.from(derived));
    this.#keys.set(name, key);
    return key;
  }
}
