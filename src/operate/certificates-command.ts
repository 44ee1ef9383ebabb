import { createPrivateKey, X509Certificate } from 'node:crypto';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import {
  issueServerCertificate,
  joinCaBundles,
  makeAuthority,
  type CertificatePem,
  type ServerCertificateOptions,
} from '../pki/certificates.ts';
import { ChainError } from '../errors/chain-error.ts';
import { replaceDurableFile } from '../files/durable-file.ts';
import { readText } from '../config/files.ts';
import { serverCertificateDays } from './keygen.ts';

const certificateSteps = ['renew', 'prepare-authority', 'switch-authority', 'retire-authority'] as const;
export type CertificateStep = (typeof certificateSteps)[number];
export type ServerPurpose = 'api' | 'webhook';

interface Done {
  /** The next step for the operator. */
  readonly hint: string;
  /** Certificates that others need. */
  readonly pem?: string;
}

/**
 * Does one step of a certificate rotation in the directory that `keygen` created. A running node loads the new files automatically.
 *
 * `renew` creates the next server certificate with the current authority. Replacing the authority takes three steps, with a pause after each, so that
 * clients always trust the certificate that the node shows: `prepare-authority` (the new authority, which the clients need first),
 * `switch-authority` (a certificate of the new authority), `retire-authority` (a bundle of the new authority only). Each step can be repeated:
 * `prepare-authority` creates no other authority until the node uses the prepared one. Throws NODE_FILE_UNREADABLE, NODE_AUTHORITY_UNUSED, CLUSTER_CERTIFICATE.
 */
export async function rotateCertificates(dir: string, purpose: ServerPurpose, step: CertificateStep): Promise<Done> {
  const file = (name: string): string => join(dir, 'tls', `${purpose}${name}`);
  const bundle = file('-ca.crt');
  const names = namesOf(read(file('.crt')));
  const next = (): CertificatePem => ({
    certificatePem: read(file('-ca-next.crt')),
    privateKeyPem: read(file('-ca-next.key')),
  });
  const isNextUsed = (): boolean =>
    new X509Certificate(read(file('.crt'))).verify(new X509Certificate(next().certificatePem).publicKey);
  switch (step) {
    case 'renew':
      await renew(file, names);
      return { hint: 'the node serves the new certificate within seconds' };
    case 'prepare-authority': {
      // Clients may trust it already, so another one must not replace it.
      const isPrepared = ['-ca-next.key', '-ca-next.crt'].every((name) => existsSync(file(name)));
      const isKept = isPrepared && isKeyOf(next().certificatePem, next().privateKeyPem) && !isNextUsed();
      if (!isKept) {
        const made = await makeAuthority(`${names.commonName} CA`, serverCertificateDays);
        replaceDurableFile(file('-ca-next.key'), made.privateKeyPem, 0o600);
        replaceDurableFile(file('-ca-next.crt'), made.certificatePem, 0o644);
      }
      const { certificatePem } = next();
      replaceDurableFile(bundle, joinCaBundles(read(bundle), certificatePem), 0o644);
      const again = isKept ? `this CA is from an earlier run (for another one, delete ${file('-ca-next.crt')}); ` : '';
      // Members replace the bundle of their nodes; the webhooks' bundle has the certificates of all nodes, and is extended.
      const [pem, first] =
        purpose === 'api'
          ? [read(bundle), 'all members must trust these certificates']
          : [certificatePem, 'install this certificate in the caBundle of the webhooks'];
      return { pem, hint: `${again}${first} before you run switch-authority` };
    }
    case 'switch-authority': {
      const authority = next();
      await serve(file, authority, names);
      replaceDurableFile(file('-ca.key'), authority.privateKeyPem, 0o600);
      return {
        hint: 'the node serves a certificate of the new CA within seconds; when all nodes do, run retire-authority',
      };
    }
    case 'retire-authority':
      // The bundle has the only copy of the old authority. While the node uses it, `renew` and the clients need it.
      if (!isNextUsed()) throw new ChainError('NODE_AUTHORITY_UNUSED', { file: file('-ca-next.crt') });
      replaceDurableFile(bundle, next().certificatePem, 0o644);
      return { hint: `${bundle} no longer contains the old CA: clients of this node can remove it too` };
  }
}

/** Renews the certificate if it does not have all these names. */
export async function nameServer(
  dir: string,
  purpose: ServerPurpose,
  names: Omit<ServerCertificateOptions, 'commonName'>,
): Promise<void> {
  const file = (name: string): string => join(dir, 'tls', `${purpose}${name}`);
  const current = new X509Certificate(read(file('.crt')));
  const hasAll =
    names.dnsNames.every((name) => current.checkHost(name) !== undefined) &&
    names.ipAddresses.every((address) => current.checkIP(address) !== undefined);
  if (!hasAll) await renew(file, { ...namesOf(read(file('.crt'))), ...names });
}

async function renew(file: (name: string) => string, names: ServerCertificateOptions): Promise<void> {
  const key = read(file('-ca.key'));
  await serve(file, { certificatePem: issuerIn(read(file('-ca.crt')), key), privateKeyPem: key }, names);
}

async function serve(
  file: (name: string) => string,
  authority: CertificatePem,
  names: ServerCertificateOptions,
): Promise<void> {
  const made = await issueServerCertificate(authority, names);
  replaceDurableFile(file('.key'), made.privateKeyPem, 0o600);
  replaceDurableFile(file('.crt'), made.certificatePem, 0o644);
}

/** The certificate in the bundle that belongs to this key. */
function issuerIn(bundle: string, privateKeyPem: string): string {
  const certificates = bundle.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [];
  const found = certificates.find((pem) => isKeyOf(pem, privateKeyPem));
  if (found === undefined)
    throw new ChainError('CLUSTER_CERTIFICATE', { detail: 'no certificate in the bundle belongs to the key file' });
  return found;
}

function isKeyOf(pem: string, privateKeyPem: string): boolean {
  return new X509Certificate(pem).checkPrivateKey(createPrivateKey(privateKeyPem));
}

/** Names in the current certificate; the next one gets the same. */
function namesOf(certificatePem: string): ServerCertificateOptions {
  const { subject, subjectAltName = '' } = new X509Certificate(certificatePem);
  const of = (prefix: string): string[] =>
    subjectAltName.split(', ').flatMap((name) => (name.startsWith(prefix) ? [name.slice(prefix.length)] : []));
  return {
    commonName: /^CN=(.*)$/m.exec(subject)?.[1] ?? 'kubectl-chain',
    dnsNames: of('DNS:'),
    ipAddresses: of('IP Address:'),
    days: serverCertificateDays,
  };
}

const read = (path: string): string => readText('file', path);
