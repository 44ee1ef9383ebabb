import { hash, timingSafeEqual } from 'node:crypto';
import type { TLSSocket } from 'node:tls';
import type { Refusal } from '../metrics.ts';
import type { PathKeys } from '../options.ts';

export interface CallerRule {
  /** The name that the client certificate must have, which the client CA of the TLS context issued; undefined: no certificate is needed. */
  readonly commonName: string | undefined;
  readonly pathSecret: string | undefined;
  readonly pathKeys?: Pick<PathKeys, 'accepts'> | undefined;
  readonly refusesLoopback?: boolean | undefined;
}

const LOOPBACK = /^(?:(?:::ffff:)?127\.|::1$)/;

/**
 * Why this caller is refused, or undefined. TLS has already verified the certificate chain and its purpose; this function
 * checks which clients of the authority are allowed. All configured parts must match.
 */
export function refuseCaller(socket: TLSSocket, pathSecret: string, rule: CallerRule): Refusal | undefined {
  if (rule.refusesLoopback === true && LOOPBACK.test(socket.localAddress ?? '')) return 'loopback';
  if (rule.pathSecret !== undefined && !isAccepted(pathSecret, rule)) return 'wrong-path';
  if (rule.pathSecret === undefined && pathSecret !== '') return 'wrong-path';
  if (rule.commonName === undefined) return undefined;
  const caller = callerOf(socket);
  if (caller === undefined) return 'no-certificate';
  if (!socket.authorized || caller.commonName !== rule.commonName) return 'wrong-certificate';
  return undefined;
}

/** The key in the secret segment of a path; empty if it has none. Undefined unless the segment begins with the secret from the node's file. */
export function keyIn(segment: string, { pathSecret }: CallerRule): string | undefined {
  const [, secret = '', key = ''] = /^([^.]*)(?:\.(.+))?$/.exec(segment) ?? [];
  return pathSecret !== undefined && sameSecret(secret, pathSecret) ? key : undefined;
}

function isAccepted(segment: string, rule: CallerRule): boolean {
  const key = keyIn(segment, rule);
  return key !== undefined && (rule.pathKeys?.accepts(key) ?? key === '');
}

/** True if the certificate alone proves that the caller is the API server. */
export function isTrusted(socket: TLSSocket, { commonName }: CallerRule): boolean {
  return commonName !== undefined && socket.authorized && callerOf(socket)?.commonName === commonName;
}

interface Caller {
  /** A list, which equals no rule, if the subject has several. */
  readonly commonName: string | readonly string[] | undefined;
}

const callers = new WeakMap<TLSSocket, Caller>();

/**
 * Undefined without a certificate. With TLS 1.3 the certificate is the same for the whole connection, which carries thousands of requests. Reading it
 * twice for each request took 0.13 ms.
 */
function callerOf(socket: TLSSocket): Caller | undefined {
  const known = callers.get(socket);
  if (known !== undefined) return known;
  const certificate = socket.getPeerCertificate();
  // Node.js returns an empty object if there is no certificate.
  if (certificate === null || Object.keys(certificate).length === 0) return undefined;
  const caller: Caller = { commonName: certificate.subject?.CN };
  callers.set(socket, caller);
  return caller;
}

/** Compares hashes, so that neither the time nor the length reveals anything. */
function sameSecret(given: string, wanted: string): boolean {
  const digest = (text: string): Buffer => hash('sha256', text, 'buffer');
  return timingSafeEqual(digest(given), digest(wanted));
}
