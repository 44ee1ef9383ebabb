import { normalDifference, pathsOfChanges } from '../../change/index.ts';
import { someOf } from '../../codec/english.ts';
import { newestVersionFirst } from '../../execution/resource-version.ts';
import type { Proposal } from '../../modules/proposals/types.ts';
import type { RecordedObject } from '../records/recorded-object.ts';
import { CONFIRMED, section, type CheckedBase, type ReviewedChange } from './checked-base.ts';

/** The gate does not check the old object of such a deletion, so it is compared with the log. */
export function checkDeletion(
  { origin, openedLeaf }: { readonly origin: Proposal['origin']; readonly openedLeaf: number },
  shown: ReviewedChange,
  recorded: RecordedObject | undefined,
): CheckedBase {
  const { attributes } = shown.change;
  const { old } = shown.body.whole;
  // Its witnesses saw the old object.
  if (origin === 'refusal' && old !== null && (recorded?.record ?? -1) < openedLeaf) return CONFIRMED;
  const unconfirmed = { ...CONFIRMED, warning: 'shows content that only the proposer vouches for' };
  if (recorded?.object === undefined) return unconfirmed;
  const { record, object, isStored } = recorded;
  const differences = old === null || object === null ? [] : normalDifference(attributes, object, old);
  if ((old === null) === (object === null) && differences.length === 0) return isStored ? CONFIRMED : unconfirmed;
  const { uid, resourceVersion } = recorded.attributes;
  const isReplaced =
    isStored &&
    uid === attributes.uid &&
    resourceVersion !== '' &&
    newestVersionFirst(resourceVersion, attributes.resourceVersion) <= 0;
  const where = differences.length === 0 ? '' : ` (${someOf(pathsOfChanges(differences).paths)})`;
  const warning = `assumes an old object that does not match the result of record ${record}${where}`;
  if (object === null) return { ...unconfirmed, warning, isReplaced };
  const { rows } = section(`also approved: the change from the result of record ${record}`, shown, object, []);
  return { rows, warning, isReplaced, checkedOld: isStored ? object : null };
}
