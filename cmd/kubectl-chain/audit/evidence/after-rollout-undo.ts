import { afterRolloutUndo, normalDifference, pathsOfChanges } from '../../../../src/change/index.ts';
import type { AcceptedStates } from '../../../../src/modules/admission/results/accepted-state.ts';
import type { ChangeAttestation } from '../../../../src/types/change.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import type { approvedObjects } from '../../../../src/review/proposal/approved-object.ts';

interface PartlyRolledBack {
  /** Paths that are still as the release set them; empty if the content of its proposal is gone. */
  readonly kept: readonly string[];
  /** Paths that are neither as before the release nor as it set them. */
  readonly unapproved: readonly string[];
}

/** Undefined unless `kubectl rollout undo` has taken back only a part of the object's last release, and the rest is still there. */
export async function partlyRolledBack(
  read: ReturnType<typeof approvedObjects>,
  { approved: [release, previous], granted }: AcceptedStates,
  { attributes, commitment }: ChangeAttestation,
  object: JsonObject,
): Promise<PartlyRolledBack | undefined> {
  if (!granted?.isRolledBack || release?.step?.rolloutUndo === undefined || previous === undefined) return undefined;
  // The review of the release has the old object too, even if that was adopted.
  const [old, released] = [await read({ ...release, object: previous.object }), await read(release)];
  if (old === undefined || released === undefined)
    return commitment.delta === release.step.rolloutUndo ? { kept: [], unapproved: [] } : undefined;
  const pathsFrom = (other: JsonObject) => pathsOfChanges(normalDifference(attributes, other, object)).paths;
  const unapproved = pathsFrom(afterRolloutUndo(attributes, old, released));
  const changed = pathsFrom(old);
  const kept = changed.filter((path) => !unapproved.includes(path));
  return kept.length === 0 ? undefined : { kept, unapproved: changed.filter((path) => unapproved.includes(path)) };
}
