/** What the two signatures of an enrolment cover: that of the member who made the link, and that of the new passkey. */
import { canonicalJson, preAuthEncoding } from '../codec/index.ts';
import type { Hash, OrgId, PublicKeyHex } from '../types/brand.ts';
import type { PasskeyLink } from '../types/passkey.ts';

export const LINK_LIFE_MS = 10 * 60_000;
export const INVITATION_LIFE_MS = 7 * 86_400_000;

export function linkBytes(chain: Hash, org: OrgId, terms: Omit<PasskeyLink, 'signature'>): Uint8Array {
  const { by, member, teams, notAfterMs } = terms;
  return preAuthEncoding(
    'application/vnd.kubectl-chain.passkey-link.v1+json',
    canonicalJson({ chain, org, by, member, teams, notAfterMs }),
  );
}

export const enrolmentBytes = (chain: Hash, org: OrgId, member: string, key: PublicKeyHex): Uint8Array =>
  preAuthEncoding('application/vnd.kubectl-chain.enrolment.v1+json', canonicalJson({ chain, org, member, key }));
