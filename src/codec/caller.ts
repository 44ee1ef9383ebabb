import { toHex } from './hex.ts';
import { canonicalText } from './json-canonical.ts';
import type { Sha256 } from '../ports/crypto.ts';
import type { Hash } from '../types/brand.ts';
import type { ChangeAttributes } from '../types/change.ts';

const DOMAIN = 'kubectl-chain/caller/v1\0';

/** The user of a request whose effect goes to its sender, and not into the cluster: a connection or a token. Otherwise undefined. */
export function callerOf({ operation, group, resource, subresource, user }: ChangeAttributes): string | undefined {
  const isToken = group === '' && resource === 'serviceaccounts' && subresource === 'token';
  return operation === 'CONNECT' || isToken ? user : undefined;
}

/** The name of a digest in the state. Each caller has its own, so that nobody joins, blocks or uses the proposal of another. */
export function scopedDigest(sha256: Sha256, digest: Hash, caller: string | undefined): Hash {
  return caller === undefined ? digest : (toHex(sha256(DOMAIN, canonicalText([digest, caller]))) as Hash);
}
