import { X509Certificate, type KeyObject } from 'node:crypto';
import type { PublicKeyHex } from '../types/brand.ts';
import { rawPublicKeyOf } from '../crypto/index.ts';
import { ChainError } from '../errors/chain-error.ts';

// A node only reads certificates. The library that makes them would take a tenth of its start.

/** Raw Ed25519 public key of a certificate. Throws CLUSTER_CERTIFICATE if it holds another kind of key. */
export function publicKeyHexOf(certificatePem: string): PublicKeyHex {
  return rawEd25519(parseCertificate(certificatePem).publicKey);
}

export function rawEd25519(key: KeyObject): PublicKeyHex {
  const raw = rawPublicKeyOf(key);
  if (raw === undefined) throw unusable('its key is not Ed25519');
  return raw;
}

function parseCertificate(certificatePem: string): X509Certificate {
  try {
    return new X509Certificate(certificatePem);
  } catch (cause) {
    throw unusable('it is not a PEM certificate', cause);
  }
}

/** When the first certificate of a PEM text expires, in milliseconds since 1970; Infinity without a certificate that can be read. */
export function earliestExpiryMs(pem: string): number {
  const ends = (pem.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? []).map((each) => {
    try {
      return Date.parse(new X509Certificate(each).validTo);
    } catch {
      return Infinity;
    }
  });
  return Math.min(...ends);
}

export function unusable(detail: string, cause?: unknown): ChainError<'CLUSTER_CERTIFICATE'> {
  return new ChainError('CLUSTER_CERTIFICATE', { detail }, { cause });
}
