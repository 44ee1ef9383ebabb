import { createPublicKey, hash, verify, type KeyObject } from 'node:crypto';
import { sshKeyOf } from '../codec/ssh-key.ts';
import { decodeSshsig, lacksUserPresence, SIGNATURE_BYTES, sshsigSignedData } from '../codec/sshsig.ts';
import type { CryptoBackend, VerifyEd25519 } from '../ports/crypto.ts';
import { publicKeyHex } from './public-key.ts';

/** DER of SubjectPublicKeyInfo for P-256 up to the uncompressed point (RFC 5480). */
const P256_SPKI_PREFIX = Buffer.from('3059301306072a8648ce3d020106082a8648ce3d030107034200', 'hex');

/** Undefined unless the coordinates are reduced and on the curve. P-256 has no cofactor, so every such point is a sound key. */
export function p256KeyObject(point: Uint8Array): KeyObject | undefined {
  try {
    return createPublicKey({ key: Buffer.concat([P256_SPKI_PREFIX, point]), format: 'der', type: 'spki' });
  } catch {
    return undefined;
  }
}

/** What an agent must sign for the SSHSIG of a message. */
export const sshsigDataOf = (message: Uint8Array): Uint8Array => sshsigSignedData(hash('sha512', message, 'buffer'));

const sha256 = (data: Uint8Array | string): Buffer => hash('sha256', data, 'buffer');

export function sshsigVerifier(verifyEd25519: VerifyEd25519): CryptoBackend['verifySshsig'] {
  return (publicKey, message, sshsig) => {
    const key = sshKeyOf(publicKey);
    const bare = key && decodeSshsig(key, sshsig);
    if (key === undefined || bare === undefined || lacksUserPresence(key, bare)) return false;
    const [signature, flagsAndCounter] = [bare.subarray(0, SIGNATURE_BYTES), bare.subarray(SIGNATURE_BYTES)];
    const data = sshsigDataOf(message);
    // PROTOCOL.u2f. The counter is not compared with earlier ones: transactions may reach a block in any order.
    const signed = key.isFido ? Buffer.concat([sha256(key.application), flagsAndCounter, sha256(data)]) : data;
    if (key.curve === 'ed25519') return verifyEd25519(publicKeyHex(key.point), signed, signature);
    const point = p256KeyObject(key.point);
    return point !== undefined && verify('sha256', signed, { key: point, dsaEncoding: 'ieee-p1363' }, signature);
  };
}
