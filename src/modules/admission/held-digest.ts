import { callerOf, scopedDigest } from '../../codec/caller.ts';
import type { ReadDocuments } from '../../execution/documents.ts';
import { KEY } from '../../execution/state-keys.ts';
import type { Sha256 } from '../../ports/crypto.ts';
import type { Hash } from '../../types/brand.ts';
import type { ChangeAttributes } from '../../types/change.ts';
import { SINCE_VERSION } from '../../types/rules.ts';
import { heldDigest } from '../proposals/proposals.ts';

export type HeldDigest = NonNullable<ReturnType<typeof heldDigest>>;

/** The live proposal for the digest of a request, unless it is for the connection or token of another user. */
export function heldFor(
  docs: ReadDocuments,
  sha256: Sha256,
  attributes: ChangeAttributes,
  digest: Hash,
): HeldDigest | undefined {
  const caller = callerOf(attributes);
  const held = heldDigest(docs, attributes.cluster, scopedDigest(sha256, digest, caller));
  if (held !== undefined || caller === undefined) return held;
  const unscoped = heldDigest(docs, attributes.cluster, digest);
  // Every state has this document. Only a client lacks it, until it has fetched the keys that were read here and asks again.
  const meta = docs.get(KEY.meta);
  if (meta === undefined || meta.appVersion < SINCE_VERSION.boundCallers) return unscoped;
  // A proposal from before the upgrade has no `caller`, but its review named the refused user.
  return unscoped?.proposal.origin === 'refusal' && unscoped.proposal.requester.user === caller ? unscoped : undefined;
}
