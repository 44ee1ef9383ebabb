import { usersOf, type Actor, type ChangeClass, type Exclusion } from './exclusion.ts';
import { preconditionFor, type ControllerPrecondition } from './controller-precondition.ts';
import type { DecodedAdmissionReview } from '../review.ts';

/** How the webhooks treat an admission request. If `none` and `record` entries both cover it, no webhook is called, because the record webhook's conditions exclude it. */
export function classOf(review: DecodedAdmissionReview, exclusions: readonly Exclusion[]): ChangeClass {
  const covering = exclusions.filter((exclusion) => covers(exclusion, review));
  if (covering.length === 0) return 'gate';
  return covering.every((exclusion) => exclusion.class === 'record') ? 'record' : 'none';
}

/** What must be true in the cluster if the admission request really comes from the actor that it names; undefined if there is no such condition. */
export function preconditionOf(
  review: DecodedAdmissionReview,
  exclusions: readonly Exclusion[],
): ControllerPrecondition | undefined {
  const covering = exclusions.filter((exclusion) => covers(exclusion, review));
  const [precondition] = covering.map((exclusion) => exclusion.precondition);
  return precondition === undefined || covering.some((exclusion) => exclusion.precondition === undefined)
    ? undefined
    : preconditionFor(precondition, review);
}

/** The first entry that covers the admission request; undefined means that it is for the gate. */
export function excludedBy(review: DecodedAdmissionReview, exclusions: readonly Exclusion[]): Exclusion | undefined {
  return exclusions.find((exclusion) => covers(exclusion, review));
}

/** The user, and the type of the resource. */
export type UserAndResource = Pick<DecodedAdmissionReview, 'user' | 'groups' | 'group' | 'resource' | 'subresource'>;

/** Whether the entry covers any change of such a resource by this user. */
export function mayCover({ actor, group, resources }: Exclusion, asked: UserAndResource): boolean {
  return (
    isActor(actor, asked) &&
    (group === '*' || group === asked.group) &&
    resources.some((pattern) => isResource(pattern, asked))
  );
}

function covers(exclusion: Exclusion, review: DecodedAdmissionReview): boolean {
  const { names, namePrefixes, namespaces, unnamed, where } = exclusion;
  return (
    mayCover(exclusion, review) &&
    exclusion.operations.includes(review.operation) &&
    ((names === undefined && namePrefixes === undefined) ||
      (!review.unnamed &&
        ((names ?? []).includes(review.name) ||
          (namePrefixes ?? []).some((prefix) => review.name.startsWith(prefix))))) &&
    (namespaces === undefined || namespaces.includes(review.namespace)) &&
    (unnamed === undefined || (review.unnamed && review.namespace !== '' && review.resource !== 'namespaces')) &&
    (where === undefined || where.holds(review))
  );
}

function isActor(actor: Actor, review: Pick<UserAndResource, 'user' | 'groups'>): boolean {
  if ('anyone' in actor) return true;
  if ('userPrefix' in actor) return review.user.startsWith(actor.userPrefix) && review.groups.includes(actor.group);
  return usersOf(actor).includes(review.user);
}

function isResource(pattern: string, review: UserAndResource): boolean {
  if (pattern === '*') return review.subresource === '';
  if (pattern.startsWith('*/')) return review.subresource === pattern.slice(2);
  return pattern === (review.subresource === '' ? review.resource : `${review.resource}/${review.subresource}`);
}
