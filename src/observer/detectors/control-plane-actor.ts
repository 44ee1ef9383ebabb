import { usersOf, type Exclusion } from '../../change/index.ts';

/** Whether the list of exclusions names this user: then no webhook may have been called for its writes. */
export function isControlPlaneActor(exclusions: readonly Exclusion[], user: string): boolean {
  return exclusions.some(
    ({ actor }) => usersOf(actor).includes(user) || ('userPrefix' in actor && user.startsWith(actor.userPrefix)),
  );
}
