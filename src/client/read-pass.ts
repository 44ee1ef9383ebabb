/**
 * The credential for reading a node's API. A key of the chain signs a *pass* once: it names a temporary key that may read until a certain time. That
 * key signs a *token* for each node, which goes into the Authorization header. A token names the TLS certificate of its node, so that node cannot use
 * it at another one. Neither of them can sign a transaction, or fetch the contents of a change.
 */
import { randomUUID } from 'node:crypto';
import * as z from 'zod';
import { canonicalJson, fromBase64, fromHex, preAuthEncoding, toBase64, toHex } from '../codec/index.ts';
import { SIGNATURE_BYTES } from '../codec/sshsig.ts';
import { nativeBackend, signerFromSeed, generateSeed } from '../crypto/index.ts';
import { ChainError } from '../errors/chain-error.ts';
import type { Signer } from '../ports/crypto.ts';
import type { Hash, PublicKeyHex } from '../types/brand.ts';
import type { Credential } from './transport.ts';

export const PASS_LIFE_MS = 7 * 86_400_000;
/** A client renews its pass this long before it ends, and a node accepts one that lasts this much too long, because their clocks may differ. */
const CLOCK_SLACK_MS = 3_600_000;

const hex = z.string().regex(/^([0-9a-f]{2})+$/);
const grantSchema = z.object({ key: hex, readKey: hex, notAfterMs: z.int(), signature: z.base64() });
const tokenSchema = z.object({ grant: grantSchema, audience: hex, nonce: z.string(), signature: z.base64() });

/** The seed is the secret of the temporary key. */
export const passSchema = z.object({ grant: grantSchema, seed: z.string().regex(/^[0-9a-f]{64}$/) });
export type ReadPass = z.infer<typeof passSchema>;

const grantBytes = (chain: Hash, { key, readKey, notAfterMs }: Omit<ReadPass['grant'], 'signature'>): Uint8Array =>
  preAuthEncoding(
    'application/vnd.kubectl-chain.read-pass.v1+json',
    canonicalJson({ chain, key, readKey, notAfterMs }),
  );

const tokenBytes = (audience: string, nonce: string): Uint8Array =>
  preAuthEncoding('application/vnd.kubectl-chain.read-token.v1+json', canonicalJson({ audience, nonce }));

/** The same arguments give the same bytes to sign, which a key in ssh-agent needs. */
export function signPass(chain: Hash, signer: Signer, nowMs: number, seed = generateSeed()): ReadPass {
  const terms = { key: signer.publicKey, readKey: signerFromSeed(seed).publicKey, notAfterMs: nowMs + PASS_LIFE_MS };
  return { grant: { ...terms, signature: toBase64(signer.sign(grantBytes(chain, terms))) }, seed: toHex(seed) };
}

export const isCurrent = ({ grant }: ReadPass, nowMs: number): boolean => nowMs < grant.notAfterMs - CLOCK_SLACK_MS;

/** Returns a function that gives the token for a certificate. Each call of this one leads to other tokens, so that a node can tell commands apart. */
export function tokensOf({ grant, seed }: ReadPass): (audience: Hash) => string {
  const [signer, nonce] = [signerFromSeed(fromHex(seed)), randomUUID()];
  const tokens = new Map<Hash, string>();
  const sign = (audience: Hash): string => {
    const signature = toBase64(signer.sign(tokenBytes(audience, nonce)));
    return Buffer.from(JSON.stringify({ grant, audience, nonce, signature })).toString('base64url');
  };
  return (audience) => {
    const token = tokens.get(audience) ?? sign(audience);
    tokens.set(audience, token);
    return token;
  };
}

/** For a process that holds its key in memory, and so can renew its pass at any time. */
export function credentialOf(chain: Hash, signer: Signer): Credential {
  let pass = signPass(chain, signer, Date.now());
  let tokens = tokensOf(pass);
  return {
    tokenFor(audience) {
      if (!isCurrent(pass, Date.now())) {
        pass = signPass(chain, signer, Date.now());
        tokens = tokensOf(pass);
      }
      return tokens(audience);
    },
  };
}

/** What the signatures of a token prove. The caller must still check that this key may read. */
export interface OpenedToken {
  readonly key: PublicKeyHex;
  readonly audience: Hash;
  readonly notAfterMs: number;
}

export const refuseReader = (reason: string): ChainError => new ChainError('API_CREDENTIAL', { reason });

/** Throws API_CREDENTIAL. */
export function openToken(chain: Hash, token: string): OpenedToken {
  const opened = verified(chain, token);
  if (opened === undefined) throw refuseReader('the token is malformed, or was not signed for this chain');
  return opened;
}

function verified(chain: Hash, token: string): OpenedToken | undefined {
  try {
    const json: unknown = JSON.parse(Buffer.from(token, 'base64url').toString());
    const { grant, audience, nonce, signature } = tokenSchema.parse(json);
    const [key, granted] = [grant.key as PublicKeyHex, fromBase64(grant.signature)];
    const verifyGrant = granted.length === SIGNATURE_BYTES ? nativeBackend.verifyEd25519 : nativeBackend.verifySshsig;
    const isSigned =
      verifyGrant(key, grantBytes(chain, grant), granted) &&
      nativeBackend.verifyEd25519(grant.readKey as PublicKeyHex, tokenBytes(audience, nonce), fromBase64(signature));
    return isSigned ? { key, audience: audience as Hash, notAfterMs: grant.notAfterMs } : undefined;
  } catch {
    return undefined;
  }
}

/** Throws API_CREDENTIAL unless the token is valid now, for a node with one of these certificates. */
export function checkToken({ audience, notAfterMs }: OpenedToken, audiences: readonly Hash[], nowMs: number): void {
  if (!audiences.includes(audience)) throw refuseReader('the token is for a node with a different TLS certificate');
  if (notAfterMs < nowMs) throw refuseReader('the token has expired');
  if (notAfterMs > nowMs + PASS_LIFE_MS + CLOCK_SLACK_MS)
    throw refuseReader("the token is valid for too long; check your machine's clock");
}
