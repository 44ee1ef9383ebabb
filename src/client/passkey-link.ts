/** The addresses of the voting page, and the code by which people compare a passkey. */
import { nativeBackend } from '../crypto/index.ts';
import { domainHash } from '../ledger/domain-hash.ts';
import { passkeyLinkSchema } from '../schema/chain.ts';
import type { PublicKeyHex } from '../types/brand.ts';
import type { PasskeyLink } from '../types/passkey.ts';

export const proposalUrl = (pageUrl: string, id: number): string => `${pageUrl}/proposals/${id}`;

/** The link is in the fragment, which reaches neither the log of an Ingress nor a chat's preview. */
export const linkUrl = (pageUrl: string, link: PasskeyLink): string =>
  `${pageUrl}/enrol#${Buffer.from(JSON.stringify(link)).toString('base64url')}`;

/** Reads the fragment of `linkUrl`, without the `#`. Undefined if it is malformed, as when a chat has cut it off. */
export function readLink(text: string): PasskeyLink | undefined {
  try {
    return passkeyLinkSchema.parse(JSON.parse(Buffer.from(text, 'base64url').toString()));
  } catch {
    return undefined;
  }
}

/** Crockford's base 32, which has no I, L or O. */
const DIGITS = '0123456789ABCDEFGHJKMNPQRSTVWXYZ';
const GROUPS = 3;

/** Such as `K7QM-2XDP-90TW`. It has a hash of its own, so it cannot be read off the fingerprint that a review prints. */
export function passkeyCode(key: PublicKeyHex): string {
  const bytes = [...domainHash(nativeBackend.sha256, 'passkey-code', key)];
  const digits = bytes.map((byte) => DIGITS.charAt(byte % DIGITS.length)).join('');
  return Array.from({ length: GROUPS }, (_, i) => digits.slice(4 * i, 4 * i + 4)).join('-');
}

const plain = (code: string): string =>
  code.toUpperCase().replace(/[\s-]/g, '').replaceAll('O', '0').replace(/[IL]/g, '1');

export const isPasskeyCode = (key: PublicKeyHex, typed: string): boolean => plain(typed) === plain(passkeyCode(key));
