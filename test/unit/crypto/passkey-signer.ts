import { hash } from 'node:crypto';
import { p256 } from '@noble/curves/nist.js';
import { encodeAssertion, passkeyFrom, type BrowserAnswer } from '../../../src/codec/passkey.ts';
import { sshsigDataOf } from '../../../src/crypto/index.ts';
import type { Signer } from '../../../src/ports/crypto.ts';
import type { PublicKeyHex } from '../../../src/types/brand.ts';

const sha256 = (data: string | Uint8Array): Buffer => hash('sha256', data, 'buffer');

interface Device {
  /** Default: present, verified, and backed up. */
  readonly flags?: number;
  /** The host for which the passkey was made. Default: that of the origin. */
  readonly host?: string;
  /** Rewrites the client data, as some devices do. */
  readonly clientData?: (usual: string) => string;
}

export interface Passkey extends Signer {
  /** 0x04 || x || y */
  readonly point: Uint8Array;
  /** What a browser returns for a challenge. */
  answer(challenge: Uint8Array): BrowserAnswer;
}

/** A passkey in software. It is deterministic, and like a real one gives half of its signatures a high s. */
export function passkeySigner(name: string, origin: string, device: Device = {}): Passkey {
  const { flags = 0x1d, host = new URL(origin).hostname, clientData: rewrite = (usual) => usual } = device;
  const secret = sha256(`passkey of ${name}`);
  const point = p256.getPublicKey(secret, false);
  const publicKey = passkeyFrom(point, host) as PublicKeyHex;
  const answer = (bytes: Uint8Array): BrowserAnswer => {
    const challenge = Buffer.from(bytes).toString('base64url');
    const clientData = Buffer.from(
      rewrite(JSON.stringify({ type: 'webauthn.get', challenge, origin, crossOrigin: false })),
    );
    const authenticatorData = Buffer.concat([sha256(host), Buffer.of(flags, 0, 0, 0, 0)]);
    const signed = Buffer.concat([authenticatorData, sha256(clientData)]);
    return { authenticatorData, clientData, signature: p256.sign(signed, secret, { lowS: false, format: 'der' }) };
  };
  const sign = (message: Uint8Array): Uint8Array =>
    encodeAssertion(publicKey, answer(sshsigDataOf(message))) as Uint8Array;
  return { publicKey, point, algorithm: 'passkey', answer, sign };
}
