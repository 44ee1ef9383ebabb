import { hash } from 'node:crypto';
import { nativeBackend } from '../../../src/crypto/index.ts';
import type { CryptoBackend, Signer } from '../../../src/ports/crypto.ts';
import type { PublicKeyHex } from '../../../src/types/brand.ts';

/**
 * Signatures that cannot be forged inside a run and cost almost no time: SHA-512 over a secret and the message. A node gets only its own signers; the
 * verifier knows all secrets. The real verification code uses them.
 */
export class SimKeys {
  readonly #secrets = new Map<PublicKeyHex, Buffer>();

  /** For somebody who has another's key. */
  stolen(publicKey: PublicKeyHex): (message: Uint8Array) => Uint8Array {
    const secret = this.#secrets.get(publicKey);
    if (secret === undefined) throw new Error(`nobody has the key of ${publicKey}`);
    return (message) => new Uint8Array(signed(secret, message));
  }

  /** The same name always has the same key. */
  signer(name: string): Signer {
    const secret = Buffer.from(`secret of ${name}`);
    const publicKey = hash('sha256', `public key of ${name}`) as PublicKeyHex;
    this.#secrets.set(publicKey, secret);
    return { publicKey, sign: (message) => new Uint8Array(signed(secret, message)) };
  }

  readonly backend: CryptoBackend = {
    sha256: nativeBackend.sha256,
    hmacSha256: nativeBackend.hmacSha256,
    verifyEd25519: (publicKey, message, signature) => {
      const secret = this.#secrets.get(publicKey);
      return secret !== undefined && signed(secret, message).equals(signature);
    },
    verifySshsig: () => false,
    verifyPasskey: () => false,
    verifyZip215: () => false,
    isRegistrableKey: () => true,
  };
}

function signed(secret: Buffer, message: Uint8Array): Buffer {
  return hash('sha512', Buffer.concat([secret, message]), 'buffer');
}
