import { allOf, counted } from '../../codec/english.ts';
import { named, say, type Text } from '../../text/sentence.ts';
import { isRbac } from '../accounts/role-states.ts';
import { actionOf, type ObjectChange } from './object-change.ts';

/** So few objects are shown, because they bury nothing. */
const SHOWN_MAX = 4;

/**
 * The new roles, bindings and CRDs that no vote governs, if there are many. The risks say what the roles amount to. They also name a CRD that
 * brings a webhook.
 */
export function foldedObjects(changes: readonly ObjectChange[]): ReadonlySet<ObjectChange> {
  const folded = changes.filter(
    (one) =>
      one.statedBy !== undefined &&
      one.body !== undefined &&
      actionOf(one) === 'create' &&
      (isRbac(one.place) || one.place.group === 'apiextensions.k8s.io'),
  );
  return new Set(folded.length > SHOWN_MAX ? folded : []);
}

/** The last line of the risks. */
export function foldedText(folded: ReadonlySet<ObjectChange>): Text | undefined {
  const [first] = folded;
  if (first === undefined) return undefined;
  const roles = [...folded].filter(({ place }) => isRbac(place)).length;
  const kinds = folded.size - roles;
  const counts = [
    kinds > 0 && counted(kinds, 'CRD'),
    roles > 0 && counted(roles, 'role or binding', 'roles and bindings'),
  ].filter((count) => count !== false);
  return say`${allOf(counts)}, ungoverned and listed by ${named(first.statedBy ?? '')} (--full lists them)`;
}
