import type { Policy } from '../../../governance/policy.ts';
import type { ReadDocuments } from '../../../execution/documents.ts';
import type { Execution } from '../../../execution/execution.ts';
import { putExpiring } from '../../../execution/expiry.ts';
import type { Sha256 } from '../../../ports/crypto.ts';
import type { AttestedChange, ObjectPlace } from '../../../types/change.ts';
import type { Proposal } from '../../proposals/types.ts';
import { rolledBackKey } from '../state-keys.ts';
import { historyOf, isFormOf, validResultsOf, type ApprovedResult, type ValidResults } from './history.ts';
import { reviewedChanges, type ObjectState } from './reviewed-base.ts';
import { rollbackEndMs } from './rollback-time.ts';
import { isMet } from './valid-result.ts';
import { absentAt, witnessedAt } from './witnessed.ts';

/** The adopted content of an object, until a vote or break-glass changes the object. */
export function baselineOf(docs: ReadDocuments, sha256: Sha256, object: ObjectPlace): ApprovedResult | undefined {
  const [lasting] = validResultsOf(historyOf(docs, sha256, object)).approved;
  return lasting?.adopted && lasting;
}

/** Whether a release deletes an object that is as adopted. A proposal that only deletes is no release: what it removes stays away. */
export function prunesBaseline(
  docs: ReadDocuments,
  { approved }: ValidResults,
  { attributes, commitment }: AttestedChange,
  { id, changeCount }: Proposal,
): boolean {
  const current = approved.find((one) => isFormOf(one, commitment.base)) ?? approved[0];
  if (attributes.operation !== 'DELETE' || current?.adopted === undefined) return false;
  // A CREATE has no review, and only the review of an UPDATE has a difference.
  const reviewed = reviewedChanges(docs, id);
  return (
    reviewed.length < changeCount ||
    reviewed.some(({ object }) =>
      witnessedAt(docs, object).reviews.some(({ proposal, delta }) => proposal === id && delta !== undefined),
    )
  );
}

/** Call this when a change is admitted because it leads to a baseline. */
export function noteRollback(x: Execution, results: ValidResults, change: AttestedChange): void {
  const [release] = results.approved;
  if (release === undefined || release.adopted !== undefined) return;
  putExpiring(x, rolledBackKey(release.proposal), { untilMs: rollbackEndMs(x.docs, results, change) });
}

/**
 * The approval whose new object this change deletes, if its release has gone back to a baseline: Helm then removes what the release added. Claims and
 * cluster-scoped objects stay, because their deletion can destroy data.
 */
export function undoneCreation(
  docs: ReadDocuments,
  { results: { approved, untilMs }, witnessed }: ObjectState,
  { attributes, commitment }: AttestedChange,
  matched: readonly Policy[],
  timeMs: number,
): ApprovedResult | undefined {
  const [added, previous] = approved;
  const { operation, namespace, resource } = attributes;
  if (operation !== 'DELETE' || namespace === '' || ['namespaces', 'persistentvolumeclaims'].includes(resource))
    return undefined;
  if (added?.created === undefined || previous !== undefined || timeMs > untilMs) return undefined;
  const isAsAdded = commitment.base === added.object && absentAt(witnessed, attributes) >= added.created;
  const isUndone = isAsAdded && docs.get(rolledBackKey(added.proposal)) !== undefined;
  return isUndone && matched.every((policy) => isMet(policy, added.requirements)) ? added : undefined;
}
