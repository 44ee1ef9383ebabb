import { isObservedOnly } from '../../change/index.ts';
import type { ChangeAttributes } from '../../types/change.ts';
import type { Attempt, ChangeUse, Proposal } from '../proposals/types.ts';
import { isNamedDeployer, type Asked } from './grants/deployers.ts';

// Any editor can send an approved request so that it is admitted and never stored. That must not block its deployer.

/** Anybody but a named deployer. A proposal without a list of grants names none, so all its users are alike. */
export function isBystander(request: Asked, { grants, deployerMember }: Proposal): boolean {
  // Observers attest these kinds after the write.
  if (grants === undefined || isObservedOnly(request.change.attributes.group)) return false;
  return !isNamedDeployer(request, { ...grants, ...(deployerMember && { deployerMember }) });
}

/**
 * Whether this request takes over a bystander's reservation. Of two updates or deletions of one version, the API server
 * stores at most one. Of two CREATEs of one name, it stores both only if the object is deleted in between.
 */
export function takesOver(request: Asked, proposal: Proposal, use: ChangeUse): boolean {
  const { state, bystander, reservedUid, persistedBy } = use;
  const { operation, uid, resourceVersion } = request.change.attributes;
  if (state !== 'RESERVED' || bystander === undefined || bystander.generatedName || persistedBy.length > 0)
    return false;
  const isSameBase = bystander.resourceVersion === resourceVersion && (operation === 'CREATE' || uid === reservedUid);
  return isSameBase && !isBystander(request, proposal);
}

/** What the reservation for this request keeps about bystanders. After a deployer's request, nothing is taken over. */
export function bystanderTrace(
  before: ChangeUse | undefined,
  { resourceVersion, subresource, generatedName }: ChangeAttributes,
  isByBystander: boolean,
): Pick<ChangeUse, 'bystander' | 'displaced'> {
  if (before !== undefined && before.bystander === undefined)
    return before.displaced ? { displaced: before.displaced } : {};
  if (isByBystander) return { bystander: { resourceVersion, subresource, generatedName } };
  if (before === undefined) return {};
  const { decision, leaseMs, reservedUid, persistedBy, notPersistedBy } = before;
  return { displaced: { decision, leaseMs, reservedUid, persistedBy, notPersistedBy } };
}

/** Whether a request for an object proves that the bystander's CREATE was stored: only then does its uid exist. */
export const provesCreation = ({ bystander, reservedUid }: ChangeUse, { uid }: ChangeAttributes): boolean =>
  bystander?.resourceVersion === '' && bystander.subresource === '' && reservedUid === uid;

/** The requests of a reservation that observers report on. */
export const attemptsOf = (use: ChangeUse): readonly Attempt[] => (use.displaced ? [use, use.displaced] : [use]);
