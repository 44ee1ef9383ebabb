import type { OperatorWrites } from '../../types/chain.ts';
import { celTest } from './cel-test.ts';
import { allOf, controlledBy, type Condition } from './exclusion-conditions.ts';
import type { Exclusion } from './exclusion.ts';
import { at, jsonEqual } from '../json.ts';

/**
 * An UPDATE with a new owner can mean deletion, because the garbage collector deletes objects whose owner does not exist. Controllers may release an
 * object (`sameMetadataExcept`); operators may not change owners at all.
 */
const keepsOwners: Condition = {
  cel: `(request.operation != 'UPDATE' || (has(object.metadata.ownerReferences) == has(oldObject.metadata.ownerReferences) && (!has(object.metadata.ownerReferences) || object.metadata.ownerReferences == oldObject.metadata.ownerReferences)))`,
  alternatives: [
    [
      celTest(
        'same-owners',
        `request.operation != 'UPDATE' || object.metadata.?ownerReferences == oldObject.metadata.?ownerReferences`,
      ),
    ],
  ],
  holds: ({ operation, object, oldObject }) => {
    const [after, before] = [object, oldObject].map((one) => at(one ?? undefined, 'metadata', 'ownerReferences'));
    return operation !== 'UPDATE' || (after === undefined ? before === undefined : jsonEqual(after, before));
  },
};

const HAS_UID = `has(request.userInfo.uid)`;
export const hasToken: Condition = {
  cel: HAS_UID,
  alternatives: [[celTest('user-uid', HAS_UID)]],
  holds: ({ hasUserUid }) => hasUserUid === true,
};

/** The writes that the committee exempted for an operator. Like those of the control plane, they are recorded without a decision. */
export function operatorExclusion({ user, credential, ...writes }: OperatorWrites): Exclusion {
  const owned = writes.ownerKinds === undefined ? keepsOwners : allOf(keepsOwners, controlledBy(...writes.ownerKinds));
  return { class: 'record', actor: { user }, ...writes, where: credential ? allOf(owned, hasToken) : owned };
}

/**
 * The exclusions that explain a stored change whatever its content. Roles add none: a stored change does not show its
 * user, so the built-in entries explain theirs, with all checks, such as the bounds of an autoscaler.
 */
export const unlimitedExclusions = (operators: readonly OperatorWrites[]): readonly Exclusion[] =>
  operators.filter(({ role }) => role === undefined).map(operatorExclusion);
