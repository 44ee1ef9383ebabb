/** Verifies tokens of ServiceAccounts with the cluster's public keys. Unlike a TokenReview, this needs no right beyond those of every ServiceAccount. */
import { createPublicKey, verify, type webcrypto } from 'node:crypto';
import { z } from 'zod';
import { ChainError } from '../errors/chain-error.ts';
import { KubeHttp } from './kube-http.ts';
import type { ClusterConfig } from './kubeconfig.ts';

const KEYS_PATH = '/openid/v1/jwks';
/** Anybody can present a token, and must not be able to flood the API server that way. */
const KEYS_VALID_MS = 10_000;
const CLOCK_SLACK_MS = 60_000;
/** All with which Kubernetes signs. */
const DIGESTS = { RS256: 'sha256', ES256: 'sha256', ES384: 'sha384', ES512: 'sha512' } as const;

const headerSchema = z.object({ alg: z.enum(['RS256', 'ES256', 'ES384', 'ES512']) });
const claimsSchema = z.object({ sub: z.string(), aud: z.array(z.string()), exp: z.number() });

function partOf<T>(schema: z.ZodType<T>, part = ''): T | undefined {
  try {
    return schema.parse(JSON.parse(Buffer.from(part, 'base64url').toString()));
  } catch {
    return undefined;
  }
}

export class AccountTokens {
  readonly #access: () => ClusterConfig;
  readonly #nowMs: () => number;
  #keys: { readonly readMs: number; readonly all: Promise<readonly webcrypto.JsonWebKey[]> } | undefined;

  constructor(access: () => ClusterConfig, nowMs: () => number) {
    this.#access = access;
    this.#nowMs = nowMs;
  }

  /** Why this is no valid token of the user for the audience; undefined if it is one. Throws CLUSTER_KUBECONFIG, CLUSTER_REQUEST. */
  async problem(token: string, user: string, audience: string): Promise<string | undefined> {
    const [first, second, signature = ''] = token.split('.');
    const [header, claims] = [partOf(headerSchema, first), partOf(claimsSchema, second)];
    if (header === undefined || claims === undefined) return 'it is not the token of a ServiceAccount';
    if (!claims.aud.includes(audience)) return `it is not for the audience ${audience}`;
    if (claims.sub !== user) return 'it belongs to another ServiceAccount';
    if (claims.exp * 1_000 + CLOCK_SLACK_MS < this.#nowMs()) return 'it has expired';
    const hasSigned = (jwk: webcrypto.JsonWebKey): boolean =>
      jwk['alg'] === header.alg &&
      verify(
        DIGESTS[header.alg],
        Buffer.from(`${first}.${second}`),
        { key: createPublicKey({ key: jwk, format: 'jwk' }), dsaEncoding: 'ieee-p1363' },
        Buffer.from(signature, 'base64url'),
      );
    return (await this.#currentKeys()).some(hasSigned) ? undefined : 'it was not signed by this cluster';
  }

  #currentKeys(): Promise<readonly webcrypto.JsonWebKey[]> {
    const readMs = this.#nowMs();
    if (this.#keys === undefined || Math.abs(readMs - this.#keys.readMs) > KEYS_VALID_MS)
      this.#keys = { readMs, all: this.#readKeys() };
    return this.#keys.all;
  }

  async #readKeys(): Promise<readonly webcrypto.JsonWebKey[]> {
    const http = new KubeHttp(this.#access);
    try {
      const found = await http.get(KEYS_PATH, { accept: '*/*' });
      if (found === undefined)
        throw new ChainError('CLUSTER_REQUEST', {
          path: KEYS_PATH,
          reason: 'the API server does not publish its keys',
        });
      return (found as unknown as { readonly keys: readonly webcrypto.JsonWebKey[] }).keys;
    } finally {
      http.close();
    }
  }
}
