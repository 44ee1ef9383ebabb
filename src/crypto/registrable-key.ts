import { ed25519 } from '@noble/curves/ed25519.js';
import { sshKeyOf } from '../codec/ssh-key.ts';
import { p256KeyObject } from './sshsig.ts';

/**
 * Whether a key may be registered. An Ed25519 key must be the canonical encoding (RFC 8032 section 5.1.3) of a point of the prime-order subgroup that is not the
 * identity. With other keys one signature could fit many messages (small order), one key could have several names (non-canonical), or verifiers could
 * disagree (torsion). OpenSSL has no such check, so both backends use this one. (None of the 20 non-canonical spellings of large-order points is
 * torsion-free, so the canonical decoding below is only a second protection.)
 */
export function isRegistrableKey(publicKey: string): boolean {
  const key = sshKeyOf(publicKey);
  if (key === undefined) return false;
  if (key.curve === 'nistp256') return p256KeyObject(key.point) !== undefined;
  try {
    const point = ed25519.Point.fromBytes(key.point, false);
    return !point.isSmallOrder() && point.isTorsionFree();
  } catch {
    return false;
  }
}
