import { hash, verify } from 'node:crypto';
import { decodeAssertion, originIn, passkeyOf } from '../codec/passkey.ts';
import type { CryptoBackend } from '../ports/crypto.ts';
import { p256KeyObject, sshsigDataOf } from './sshsig.ts';

const PRESENT_AND_VERIFIED = 0x05;
/** Attested data and extensions would belong to the signed bytes. */
const MORE_DATA = 0xc0;

const sha256 = (data: Uint8Array | string): Buffer => hash('sha256', data, 'buffer');

/**
 * It compares the start of the client data and parses no JSON, as OpenSSH does. The counter is ignored, because passkeys that are shared between devices
 * leave it at 0.
 */
export const verifyPasskey: CryptoBackend['verifyPasskey'] = (publicKey, message, sshsig) => {
  const key = passkeyOf(publicKey);
  const assertion = key && decodeAssertion(key, sshsig);
  if (key === undefined || assertion === undefined || originIn(key, assertion) === undefined) return false;
  const { signature, flagsAndCounter, spelledOrigin, clientData } = assertion;
  if (((flagsAndCounter[0] ?? 0) & (PRESENT_AND_VERIFIED | MORE_DATA)) !== PRESENT_AND_VERIFIED) return false;
  const challenge = Buffer.from(sshsigDataOf(message)).toString('base64url');
  const text = Buffer.from(clientData).toString('latin1');
  if (!text.startsWith(`{"type":"webauthn.get","challenge":"${challenge}","origin":"${spelledOrigin}"`)) return false;
  if (text.includes('"crossOrigin":true')) return false;
  const signed = Buffer.concat([sha256(key.application), flagsAndCounter, sha256(clientData)]);
  const point = p256KeyObject(key.point);
  return point !== undefined && verify('sha256', signed, { key: point, dsaEncoding: 'ieee-p1363' }, signature);
};
