import { hash } from 'node:crypto';
import { ed25519 } from '@noble/curves/ed25519.js';
import { p256 } from '@noble/curves/nist.js';
import { decodeSshKey, sshStrings, type SshKey } from '../../../src/codec/ssh-key.ts';
import { encodeSshsig } from '../../../src/codec/sshsig.ts';
import { sshsigDataOf } from '../../../src/crypto/index.ts';
import type { Signer } from '../../../src/ports/crypto.ts';

export const FIDO_ED25519 = 'sk-ssh-ed25519@openssh.com';
export const FIDO_P256 = 'sk-ecdsa-sha2-nistp256@openssh.com';
export const P256 = 'ecdsa-sha2-nistp256';

const sha256 = (data: string | Uint8Array): Buffer => hash('sha256', data, 'buffer');

/** Deterministic, with the secret of `signerOf(name)`. `cmd/keys/tokens.slow.test.ts` has the signatures of real OpenSSH. */
export function sshSigner(
  type: SshKey['type'],
  name: string,
  { application = 'ssh:', flags = 1 } = {},
): Signer & { readonly key: SshKey } {
  const secret = sha256(`seed of ${name}`);
  const isP256 = type.includes('nistp256');
  const point = isP256 ? ['nistp256', p256.getPublicKey(secret, false)] : [ed25519.getPublicKey(secret)];
  const key = decodeSshKey(sshStrings(type, ...point, ...(type.startsWith('sk-') ? [application] : []))) as SshKey;
  const flagsAndCounter = Uint8Array.from(key.isFido ? [flags, 0, 0, 0, 7] : []);
  return {
    key,
    publicKey: key.publicKey,
    algorithm: 'sshsig',
    sign(message) {
      const data = sshsigDataOf(message);
      const signed = key.isFido ? Buffer.concat([sha256(application), flagsAndCounter, sha256(data)]) : data;
      const signature = isP256 ? p256.sign(signed, secret, { lowS: true }) : ed25519.sign(signed, secret);
      return encodeSshsig(key, Buffer.concat([signature, flagsAndCounter]));
    },
  };
}
