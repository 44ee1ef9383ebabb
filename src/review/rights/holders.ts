/** What reviews and `who-can` need to print the answer of `holdersOf`. */
import { userBindingKey } from '../../execution/state-keys.ts';
import { matchesAnyGlob } from '../../governance/pattern.ts';
import { holdersOf } from '../../modules/admission/grants/holders.ts';
import type { Holder, Scene, Who } from '../../modules/admission/holder.ts';
import type { OrgId } from '../../types/brand.ts';
import type { GrantName } from '../../types/grant.ts';

/** Users may be patterns. */
export type Name = { readonly user: string } | { readonly group: string };

/** Empty unless the holder has a name. If policies name it in different ways, the list is that of the one with exact users. */
export function namesOf({ user, entries = [] }: Who): readonly Name[] {
  if (user !== undefined) return [{ user }];
  const { users, groups = [] } = entries[0]?.[0] ?? {};
  const exact = entries
    .find((all) => all.every((entry) => entry.users?.every((one) => !one.includes('*'))))
    ?.flatMap((entry) => entry.users ?? [])
    .filter((one) => matchesAnyGlob(users ?? ['*'], one));
  return (exact ?? users)?.map((one) => ({ user: one })) ?? groups.map((group) => ({ group }));
}

/** Also for a proposal without a list of grants, and for one that is bound to its caller, such as an exec. */
export const firstUsersOf = (scene: Scene, name: GrantName, caller: string | undefined): readonly Holder[] =>
  caller === undefined
    ? holdersOf({ ...scene, approval: scene.approval ?? { deployer: '' } }, name)
    : [{ why: 'applier', user: caller, credential: 'any', period: 'window', untilMs: Infinity }];

export const companyOf = ({ docs, sha256, attributes }: Scene, user: string | undefined): OrgId | undefined =>
  user === undefined ? undefined : docs.get(userBindingKey(sha256, attributes.cluster, user))?.org;
