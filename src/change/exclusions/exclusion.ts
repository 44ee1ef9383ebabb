import type { Operation } from '../../types/change.ts';
import type { Condition } from './exclusion-conditions.ts';
import type { ControllerPrecondition } from './controller-precondition.ts';

/**
 * The class of a change: `gate` waits for the chain's decision; `record` is recorded without a decision (the record webhook); `none` calls no webhook. The
 * list contains the last two; everything else is `gate`.
 */
export type ChangeClass = 'gate' | 'record' | 'none';

/**
 * A change that never waits for the chain's decision (P6). A name alone is never enough, because an administrator can easily impersonate it. So each
 * entry is a triple of actor, operation and resource, limited by name, namespace or a condition if the actor's work allows. `anyone` is used only if
 * the resource changes nothing that a policy could protect.
 */
export interface Exclusion {
  readonly class: Exclude<ChangeClass, 'gate'>;
  readonly actor: Actor;
  readonly operations: readonly Operation[];
  readonly group: string;
  /** `pods`, `pods/status`, or `*` for every resource without a subresource, also `*` before `/scale`. */
  readonly resources: readonly string[];
  readonly names?: readonly string[];
  readonly namePrefixes?: readonly string[];
  readonly namespaces?: readonly string[];
  /** Only the single steps of a deletecollection, whose requests have no name. */
  readonly unnamed?: true;
  readonly where?: Condition;
  /** Of an operator, whose `where` then demands such a controller. */
  readonly ownerKinds?: readonly string[];
  /** A fact that the actor has checked in the cluster before its request; an observer may find that it is false. */
  readonly precondition?: ControllerPrecondition['kind'];
  /** Only a starting API server makes this write. The entry is too wide to justify a stored object without proof of a start. */
  readonly isBootstrap?: true;
  readonly reason: string;
  /** The edition of the list that added the entry; absent: the first. */
  readonly since?: number;
}

export type Actor =
  | { readonly anyone: true }
  | { readonly user: string }
  /** One controller, with its names on different platforms. */
  | { readonly users: readonly string[]; readonly name: string }
  /** A user with this prefix who is also in the group. */
  | { readonly userPrefix: string; readonly group: string };

/** The names of the actor, if they are fixed. */
export function usersOf(actor: Actor): readonly string[] {
  if ('users' in actor) return actor.users;
  return 'user' in actor ? [actor.user] : [];
}
