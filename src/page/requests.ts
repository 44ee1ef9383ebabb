/** Reads what a browser sends. Anybody may have written it. */
import { createPublicKey } from 'node:crypto';
import * as z from 'zod';
import { encodeAssertion, originOf, passkeyFrom, type BrowserAnswer } from '../codec/passkey.ts';
import { nativeBackend, sshsigDataOf } from '../crypto/index.ts';
import { ChainError } from '../errors/chain-error.ts';
import type { PublicKeyHex } from '../types/brand.ts';
import { hostOfOrigin } from '../types/passkey.ts';

const bytes = z
  .base64url()
  .max(4_096)
  .transform((text) => new Uint8Array(Buffer.from(text, 'base64url')));
const assertion = z.object({ authenticatorData: bytes, clientData: bytes, signature: bytes });
const link = z.string();

export const BODIES = {
  login: z.object({ ticket: z.string(), assertion: assertion.extend({ userHandle: bytes }) }),
  challenge: z.object({ shown: z.string(), choice: z.enum(['approve', 'reject']), reason: z.string().default('') }),
  ballot: z.object({ ticket: z.string(), assertion }),
  link: z.object({ link }),
  trial: z.object({ link, publicKey: bytes }),
  enrol: z.object({ link, publicKey: bytes, assertion }),
} as const;

/** Throws PAGE_BAD_REQUEST. */
export function parsed<T>(schema: z.ZodType<T>, body: unknown): T {
  const { data } = schema.safeParse(body);
  if (data === undefined) throw new ChainError('PAGE_BAD_REQUEST', {});
  return data;
}

/** The number in `/proposals/:id`. Throws PAGE_NOT_FOUND. */
export function proposalIn(params: unknown): number {
  const { id } = params as { readonly id: string };
  if (!/^[1-9]\d{0,14}$/.test(id)) throw new ChainError('PAGE_NOT_FOUND', {});
  return Number(id);
}

/** `spki` is what `getPublicKey()` returns in a browser. Throws PAGE_KEY_TYPE. */
export function newPasskey(spki: Uint8Array, url: string): PublicKeyHex {
  try {
    const jwk = createPublicKey({ key: Buffer.from(spki), format: 'der', type: 'spki' }).export({ format: 'jwk' });
    if (jwk.crv !== 'P-256') throw new Error('the key is not on the curve P-256');
    const coordinates = [jwk.x, jwk.y].map((text = '') => Buffer.from(text, 'base64url'));
    return passkeyFrom(Buffer.concat([Buffer.of(4), ...coordinates]), hostOfOrigin(url)) as PublicKeyHex;
  } catch (cause) {
    throw new ChainError('PAGE_KEY_TYPE', {}, { cause });
  }
}

/** What a browser must pass to a passkey, so that it signs this message. */
export const challengeOf = (message: Uint8Array): string => Buffer.from(sshsigDataOf(message)).toString('base64url');

/** The signature in the form of the chain. Undefined unless this passkey signed this message at this URL. */
export function signatureOf(
  answer: BrowserAnswer,
  passkey: PublicKeyHex,
  message: Uint8Array,
  url: string,
): Uint8Array | undefined {
  const signature = encodeAssertion(passkey, answer);
  const isValid = signature && nativeBackend.verifyPasskey(passkey, message, signature);
  return isValid && originOf(passkey, signature) === url ? signature : undefined;
}
