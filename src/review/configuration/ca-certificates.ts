import { createHash, X509Certificate } from 'node:crypto';

const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----/g;

/** The certificates in a PEM text, as `openssl x509` names them, and what `sha256sum` prints for the whole file. */
export function authoritiesIn(pem: Buffer): unknown {
  if (pem.length === 0) return 'none';
  const certificates = (pem.toString('latin1').match(CERTIFICATE) ?? []).map((text) => {
    try {
      const { subject, validToDate, fingerprint256 } = new X509Certificate(text);
      return { name: subject.replaceAll('\n', ', '), validUntil: validToDate.toISOString(), fingerprint256 };
    } catch {
      return 'not a valid certificate';
    }
  });
  return { certificates, fileSha256: createHash('sha256').update(pem).digest('hex') };
}
