/** Whether the user of a request is among the holders of a right. */
import { controllerOf, hasLeft, type Ruled } from '../../../execution/users.ts';
import { isUser } from '../../../governance/accounts.ts';
import { actorFits } from '../../../governance/match.ts';
import type { ChangeAttributes } from '../../../types/change.ts';
import type { GrantName } from '../../../types/grant.ts';
import type { Request } from '../request.ts';
import type { AcceptedStates } from '../results/accepted-state.ts';
import { controllers, holdersOf, namedDeployers } from './holders.ts';
import type { Approval, Scene, Who } from '../holder.ts';
import type { Rollout } from './rollout.ts';

export type Asked = Omit<Request, 'binding' | 'timeMs'>;

const sceneOf = (request: Asked, approval: Approval | undefined, more?: Partial<Scene>): Scene => ({
  ...request,
  attributes: request.change.attributes,
  approval,
  stage: 'waiting',
  ...more,
});

/** `rollout`: that of the grant's proposal, while the state has it. */
export const holds = (
  request: Request,
  results: AcceptedStates,
  rollout: Rollout | undefined,
  name: GrantName,
  stage: Scene['stage'] = 'stored',
): boolean =>
  holdersOf(sceneOf(request, rollout, { rollout, results, stage }), name).some(
    (one) => request.timeMs <= one.untilMs && isHolder(request, one),
  );

/** For the grants whose time no rollout keeps. */
export const isHolderOf = (request: Asked, approval: Approval, name: 'apply' | 'helm-storage'): boolean =>
  holdersOf(sceneOf(request, approval), name).some((one) => isHolder(request, one));

/** `results`: the controllers of this object count too. */
export function isDeployer(request: Asked, approval: Approval, results?: AcceptedStates): boolean {
  const scene = sceneOf(request, approval, results && { results });
  return [...namedDeployers(scene), ...controllers(scene)].some((one) => isHolder(request, one));
}

const isHolder = (request: Asked, who: Who): boolean => fitsHolder(request, request.change.attributes, who);

export function fitsHolder(
  { docs, sha256 }: Ruled,
  attributes: ChangeAttributes,
  { why, user, credential, entries }: Who,
): boolean {
  if (why === 'first-controller') return false;
  if (why === 'any-controller') return controllerOf(docs, sha256, attributes) !== undefined;
  if (user !== undefined && user !== attributes.user) return false;
  if (credential !== undefined) return credential === 'any' || credential === (attributes.credential ?? null);
  if (entries === undefined) return user === undefined || isUser(user, attributes);
  return (
    entries.every((all) => all.some((entry) => actorFits(entry, attributes))) &&
    // A pattern or a group may include a member who has left.
    !hasLeft(docs, sha256, attributes.cluster, attributes)
  );
}
