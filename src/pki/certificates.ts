import 'reflect-metadata';
import { createHash, createPrivateKey, createPublicKey, randomBytes, webcrypto } from 'node:crypto';
import type { KeyObject } from 'node:crypto';
import { isIP } from 'node:net';
import * as x509 from '@peculiar/x509';
import { privateKeyFromSeed } from '../crypto/index.ts';
import type { PublicKeyHex } from '../types/brand.ts';
import { rawEd25519, unusable } from './read-certificate.ts';

x509.cryptoProvider.set(webcrypto);

/** Clocks of different machines differ; a certificate made now must be valid on a machine that is behind. */
const BACKDATE_MS = 24 * 3_600_000;
const DAY_MS = 24 * 3_600_000;
/** The validator set decides who is a peer, and revokes keys. The dates of a peer's certificate have no meaning, so it never expires. */
const PEER_DAYS = 100 * 365;
const SEED_BYTES = 32;
const SERVER_KEY = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' } as const;

export interface CertificatePem {
  readonly certificatePem: string;
  /** PKCS #8, unencrypted. */
  readonly privateKeyPem: string;
}

export interface PeerCertificate extends CertificatePem {
  /** The validator's tlsKey. */
  readonly publicKey: PublicKeyHex;
}

export interface ServerCertificateOptions {
  readonly dnsNames: readonly string[];
  readonly ipAddresses: readonly string[];
  readonly commonName: string;
  /** Days until the server certificate expires. Its authority is valid for as long. */
  readonly days: number;
  readonly nowMs?: number;
}

type LeafOptions = Omit<ServerCertificateOptions, 'dnsNames' | 'ipAddresses'>;

export interface ServerCertificates extends CertificatePem {
  readonly authority: CertificatePem;
  /** For a webhook's caBundle (encode it again in base64) and for clients of the API. */
  readonly caBundlePem: string;
}

/**
 * Self-signed Ed25519 certificate for the mesh; its key is the node's tlsKey.
 * @param key 32-byte seed, or PKCS #8 as DER or PEM. Throws CLUSTER_CERTIFICATE if it is no Ed25519 key.
 */
export async function makePeerCertificate(key: Uint8Array | string, nowMs = Date.now()): Promise<PeerCertificate> {
  const privateKey = readEd25519(key);
  const der = privateKey.export({ type: 'pkcs8', format: 'der' });
  const publicObject = createPublicKey(privateKey);
  const publicKey = rawEd25519(publicObject);
  const spki = publicObject.export({ type: 'spki', format: 'der' });
  const keys = {
    privateKey: await webcrypto.subtle.importKey('pkcs8', der, 'Ed25519', true, ['sign']),
    publicKey: await webcrypto.subtle.importKey('spki', spki, 'Ed25519', true, ['verify']),
  };
  const certificate = await x509.X509CertificateGenerator.createSelfSigned({
    serialNumber: serialNumber(),
    name: commonNameOf(`kubectl-chain peer ${publicKey.slice(0, 16)}`),
    keys,
    signingAlgorithm: { name: 'Ed25519' },
    ...validity(nowMs, PEER_DAYS),
    extensions: [
      new x509.BasicConstraintsExtension(false, undefined, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
      new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.serverAuth, x509.ExtendedKeyUsage.clientAuth]),
    ],
  });
  return { certificatePem: `${certificate.toString('pem')}\n`, privateKeyPem: pem(der), publicKey };
}

/** A new authority and one ECDSA P-256 server certificate of it (the API server's clients do not all speak Ed25519). */
export async function makeServerCertificates(options: ServerCertificateOptions): Promise<ServerCertificates> {
  const authority = await makeAuthority(`${options.commonName} CA`, options.days, options.nowMs);
  const server = await issueServerCertificate(authority, options);
  return { ...server, authority, caBundlePem: authority.certificatePem };
}

/** Self-signed ECDSA P-256 authority that signs certificates of servers and clients, and nothing below (path length 0). */
export async function makeAuthority(commonName: string, days: number, nowMs = Date.now()): Promise<CertificatePem> {
  const keys = await webcrypto.subtle.generateKey(SERVER_KEY, true, ['sign', 'verify']);
  const certificate = await x509.X509CertificateGenerator.createSelfSigned({
    serialNumber: serialNumber(),
    name: commonNameOf(commonName),
    keys,
    signingAlgorithm: SERVER_KEY,
    ...validity(nowMs, days),
    extensions: [
      new x509.BasicConstraintsExtension(true, 0, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign, true),
      await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
    ],
  });
  return { certificatePem: `${certificate.toString('pem')}\n`, privateKeyPem: await exportKey(keys.privateKey) };
}

/** The next server certificate of an authority, for renewal while serving. It does not outlive the authority. Throws CLUSTER_CERTIFICATE on unusable names or keys. */
export async function issueServerCertificate(
  authority: CertificatePem,
  options: ServerCertificateOptions,
): Promise<CertificatePem> {
  if (options.dnsNames.length + options.ipAddresses.length === 0) throw unusable('it names no host');
  for (const address of options.ipAddresses) if (isIP(address) === 0) throw unusable(`${address} is not an IP address`);
  return issue(authority, options, [
    new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.serverAuth]),
    new x509.SubjectAlternativeNameExtension([
      ...options.dnsNames.map((value) => ({ type: 'dns' as const, value })),
      ...options.ipAddresses.map((value) => ({ type: 'ip' as const, value })),
    ]),
  ]);
}

/** It does not outlive the authority either. */
export function issueClientCertificate(authority: CertificatePem, options: LeafOptions): Promise<CertificatePem> {
  return issue(authority, options, [new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.clientAuth])]);
}

async function issue(
  authority: CertificatePem,
  options: LeafOptions,
  purpose: readonly x509.Extension[],
): Promise<CertificatePem> {
  const keys = await webcrypto.subtle.generateKey(SERVER_KEY, true, ['sign', 'verify']);
  const issuer = new x509.X509Certificate(authority.certificatePem);
  const issuerKey = createPrivateKey(authority.privateKeyPem).export({ type: 'pkcs8', format: 'der' });
  const certificate = await x509.X509CertificateGenerator.create({
    serialNumber: serialNumber(),
    subject: commonNameOf(options.commonName),
    issuer: issuer.subjectName,
    publicKey: keys.publicKey,
    signingKey: await webcrypto.subtle.importKey('pkcs8', issuerKey, SERVER_KEY, false, ['sign']),
    signingAlgorithm: SERVER_KEY,
    ...validity(options.nowMs ?? Date.now(), options.days, issuer.notAfter),
    extensions: [
      new x509.BasicConstraintsExtension(false, undefined, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
      ...purpose,
      await x509.AuthorityKeyIdentifierExtension.create(await issuer.publicKey.export()),
    ],
  });
  return { certificatePem: `${certificate.toString('pem')}\n`, privateKeyPem: await exportKey(keys.privateKey) };
}

/** Joins several authorities to one bundle without duplicates: while one replaces another, both are trusted. */
export function joinCaBundles(...bundles: readonly string[]): string {
  const seen = new Map<string, string>();
  for (const bundle of bundles) {
    for (const der of x509.PemConverter.decode(bundle)) {
      seen.set(
        createHash('sha256').update(new Uint8Array(der)).digest('hex'),
        x509.PemConverter.encode(der, 'CERTIFICATE'),
      );
    }
  }
  return [...seen.values()].join('\n') + '\n';
}

function readEd25519(key: Uint8Array | string): KeyObject {
  try {
    if (typeof key === 'string') return createPrivateKey(key);
    if (key.length === SEED_BYTES) return privateKeyFromSeed(key);
    return createPrivateKey({ key: Buffer.from(key), format: 'der', type: 'pkcs8' });
  } catch (cause) {
    throw unusable('its private key cannot be read', cause);
  }
}

/** The library would parse a plain string as an escaped one: commas and quotes would change the name. */
function commonNameOf(name: string): x509.Name {
  return new x509.Name([{ CN: [{ utf8String: name }] }]);
}

function validity(nowMs: number, days: number, latest?: Date): { notBefore: Date; notAfter: Date } {
  const endMs = Math.min(nowMs + days * DAY_MS, latest?.getTime() ?? Infinity);
  return { notBefore: new Date(nowMs - BACKDATE_MS), notAfter: new Date(endMs) };
}

/** Positive and without a leading zero octet, as DER wants it (RFC 5280, 4.1.2.2). */
function serialNumber(): string {
  const bytes = randomBytes(16);
  bytes[0] = ((bytes[0] ?? 0) & 0x3f) | 0x40;
  return bytes.toString('hex');
}

function pem(pkcs8: Buffer): string {
  return x509.PemConverter.encode(new Uint8Array(pkcs8).buffer, 'PRIVATE KEY') + '\n';
}

async function exportKey(key: webcrypto.CryptoKey): Promise<string> {
  return pem(Buffer.from(await webcrypto.subtle.exportKey('pkcs8', key)));
}
