// Before app version 12, the digest of a deletion had no grace period. So the state cannot tell whether the voters of an
// earlier proposal read a forced deletion. Those whom the approval names may still force it, and other editors may not.

import { boundDigest } from '../../../codec/change-digest.ts';
import { metaOf } from '../../../execution/active-config.ts';
import type { ReadDocuments } from '../../../execution/documents.ts';
import type { Execution } from '../../../execution/execution.ts';
import { KEY } from '../../../execution/state-keys.ts';
import type { StateKey } from '../../../types/brand.ts';
import type { AttestedChange } from '../../../types/change.ts';
import { SINCE_VERSION } from '../../../types/rules.ts';
import { heldDigest } from '../../proposals/proposals.ts';
import { approvalOf } from '../grants/holders.ts';
import { isDeployer } from '../grants/rights.ts';
import type { Request } from '../request.ts';

/** Only a chain that began with earlier rules has it. */
const EARLIER_KEY = 'earlier-deletions' as StateKey<{ readonly lastProposal: number }>;

/** Call this at the start of each block. */
export function noteUpgradeToGracePeriods(x: Execution): void {
  const before = metaOf(x.docs);
  if (x.appVersion >= SINCE_VERSION.gracePeriods && before.appVersion < SINCE_VERSION.gracePeriods)
    x.docs.put(EARLIER_KEY, { lastProposal: before.proposals });
}

/** Whether this proposal was made before the chain moved to app version 12. The genesis counts as proposal 0. */
export const precedesVersion12 = (docs: ReadDocuments, proposal: number): boolean =>
  proposal <= (docs.get(EARLIER_KEY)?.lastProposal ?? -1);

/** `ordinary`: the deletion of this request without its grace period. */
export function mayForceEarlier(request: Request, ordinary: AttestedChange): boolean {
  const { docs, change } = request;
  const held = heldDigest(docs, change.attributes.cluster, boundDigest(ordinary.digest, 'result'));
  if (held === undefined) return false;
  // The gate predicts the first block of the new rules before that block has written the document.
  const isEarlier =
    precedesVersion12(docs, held.proposal.id) ||
    (docs.get(KEY.meta)?.appVersion ?? Infinity) < SINCE_VERSION.gracePeriods;
  const approval = approvalOf(held.proposal);
  return isEarlier && approval !== undefined && isDeployer(request, approval);
}
