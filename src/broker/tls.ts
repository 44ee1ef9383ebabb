import { isIP } from 'node:net';
import { join } from 'node:path';
import type { Logger } from 'pino';
import * as z from 'zod';
import { issueServerCertificate, makeAuthority } from '../pki/certificates.ts';
import { givenCertificate, type ServerCertificate } from '../service/certificate.ts';
import type { BrokerConfig } from './config.ts';
import { readData, writeData } from './data-folder.ts';

/** As for a node: the key of the authority is beside that of the server, so a shorter life would protect nothing. */
const CERTIFICATE_DAYS = 3_650;

/** The certificate of the configuration, or else one of the broker's own authority. Throws NODE_FILE_UNREADABLE, NODE_TLS_PAIR, BROKER_DATA. */
export async function serverCertificate(config: BrokerConfig, log: Logger): Promise<ServerCertificate> {
  return config.tls === undefined ? ownCertificate(config) : givenCertificate('broker', config.tls, log);
}

/** Only the authority is kept, so a new `url` needs nothing but a restart. */
async function ownCertificate({ dataDir, url, member }: BrokerConfig): Promise<ServerCertificate> {
  const file = join(dataDir, 'authority.json');
  const commonName = `${member.org} chain broker`;
  let authority = readData(file, z.strictObject({ certificatePem: z.string(), privateKeyPem: z.string() }));
  if (authority === undefined) {
    authority = await makeAuthority(`${commonName} CA`, CERTIFICATE_DAYS);
    writeData(file, authority);
  }
  // `localhost` is for `kubectl port-forward`.
  const hosts = [...new Set([new URL(url).hostname.replace(/^\[|\]$/g, ''), 'localhost'])];
  const { privateKeyPem: key, certificatePem: cert } = await issueServerCertificate(authority, {
    commonName,
    dnsNames: hosts.filter((host) => isIP(host) === 0),
    ipAddresses: hosts.filter((host) => isIP(host) !== 0),
    days: CERTIFICATE_DAYS,
  });
  const { certificatePem } = authority;
  return { pair: { key, cert }, authority: () => certificatePem, onRenewal: () => undefined };
}
