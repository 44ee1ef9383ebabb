import { difference, type Change, type VerifiedBody } from '../../change/index.ts';
import type { ChangeAttributes } from '../../types/change.ts';
import type { FollowUpGrant } from '../../types/grant.ts';
import type { JsonObject } from '../../types/json.ts';
import type { Place } from '../diff/defaults.ts';
import type { Row } from '../diff/row.ts';

/** What a review says about one object. */
export interface ObjectChange {
  readonly place: Place & { readonly operation?: string } & Pick<ChangeAttributes, 'gracePeriod'>;
  /** Undefined if it cannot be read. */
  readonly body: VerifiedBody | undefined;
  /** Replaces the diff of the body: why it cannot be read, or a connection with its command line. */
  readonly diff?: readonly Row[];
  /** Of an update, if another section of the review already says the rest. */
  readonly shownChanges?: readonly Change[];
  /** Follows the name of the object. */
  readonly remark?: string;
  /** What the review adds below its changes. */
  readonly extra?: readonly Row[];
  /** Set if no policy governs the object: the user who states this change, which nobody checks. */
  readonly statedBy?: string;
  /** Set for a hook, and for a request that Helm may send after the changes. */
  readonly role?: 'hook' | FollowUpGrant;
  /** If the stated old object is not confirmed: the one that the chain knows, or null for none. Risks are found against both. */
  readonly checkedOld?: JsonObject | null;
  /** For a new object: other versions of it, which it replaces. Risks are also found against each of them. */
  readonly replaces?: readonly JsonObject[];
  readonly precedent?: Precedent | undefined;
}

/** An object that voters already know, so that only the difference to it is shown. It must not rest on the proposer's word. */
export interface Precedent {
  /** For example "as in proposal 3". Scripts would take `proposal/3` for the new proposal. */
  readonly title: string;
  /** From the known object to the proposed one. */
  readonly body: VerifiedBody;
  /** The known object is the accepted state, and nothing has removed it but its own tool. Otherwise the proposed one has the risks of a new object. */
  readonly isAccepted?: boolean;
  /** The known object is in the same review, and the approval admits both. */
  readonly isAlternative?: true;
}

/** The change between two versions of an object; null if it does not exist. The values of Secrets must already be redacted. */
export function bodyBetween(old: JsonObject | null, changed: JsonObject | null): VerifiedBody {
  const operation = old === null ? 'CREATE' : changed === null ? 'DELETE' : 'UPDATE';
  return {
    whole: { v: 1, operation, options: operation === 'DELETE' ? '{}' : '', old, new: changed },
    changes: old === null || changed === null ? [] : difference(old, changed),
  };
}

export type Action = 'create' | 'change' | 'delete' | 'access';

export function actionOf({ place, body }: ObjectChange): Action {
  const operation = body?.whole.operation ?? place.operation;
  if (operation === 'DELETE' || place.subresource === 'eviction') return 'delete';
  if (operation === 'CONNECT' || place.subresource === 'token') return 'access';
  return operation === 'CREATE' ? 'create' : 'change';
}

/** True for the changes and the hooks of a release, and false for what may follow it, such as a test or a rollback. */
export const isOfRelease = ({ role = 'hook' }: ObjectChange): boolean => role === 'hook';

export const isSamePlace = (a: Place, b: Place): boolean =>
  a.name === b.name &&
  a.resource === b.resource &&
  a.namespace === b.namespace &&
  a.group === b.group &&
  a.subresource === b.subresource;

/**
 * Charts end the name of a test with random characters. That is ignored only for Pods and Jobs: the name of another object, such as a Role or a
 * ConfigMap, decides who uses it.
 */
export function isSameHook(a: Place, b: Place): boolean {
  const withoutSuffix = (place: Place): Place => ({ ...place, name: place.name.replace(/-[a-z\d]{5,10}$/, '-*') });
  const isRun = ['/pods', 'batch/jobs'].includes(`${a.group}/${a.resource}`);
  return isRun ? isSamePlace(withoutSuffix(a), withoutSuffix(b)) : isSamePlace(a, b);
}

/** If `all` deletes an object and creates it again: for one of the two steps, the other. */
export function otherStep(all: readonly ObjectChange[], step: ObjectChange): ObjectChange | undefined {
  // Nobody checks an ungoverned creation, so it must not excuse a governed deletion.
  const isOwn = (one: ObjectChange): boolean => isOfRelease(one) && one.statedBy === step.statedBy;
  const other = { create: 'delete', delete: 'create', change: '', access: '' }[actionOf(step)];
  if (other === '' || !isOwn(step)) return undefined;
  return all.find((one) => isSamePlace(one.place, step.place) && actionOf(one) === other && isOwn(one));
}
