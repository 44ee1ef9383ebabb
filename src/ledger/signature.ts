import type { CryptoBackend } from '../ports/crypto.ts';
import type { SignatureAlgorithm } from '../types/payload-base.ts';

export type SignatureCrypto = Pick<CryptoBackend, 'sha256' | 'verifyEd25519' | 'verifySshsig' | 'verifyPasskey'>;

export function verifierOf(crypto: SignatureCrypto, algorithm: SignatureAlgorithm): CryptoBackend['verifySshsig'] {
  if (algorithm === 'passkey') return crypto.verifyPasskey;
  return algorithm === 'sshsig' ? crypto.verifySshsig : crypto.verifyEd25519;
}
