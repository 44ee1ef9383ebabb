import { metaOf } from '../../../execution/active-config.ts';
import type { ReadDocuments } from '../../../execution/documents.ts';
import type { Execution } from '../../../execution/execution.ts';
import type { StateKey } from '../../../types/brand.ts';
import { SINCE_VERSION } from '../../../types/rules.ts';
import { formerUserBindingKey, userBindingKey } from '../../../execution/state-keys.ts';
import { hasLeft, type Ruled } from '../../../execution/users.ts';
import { ACCOUNT_PREFIX } from '../../../governance/accounts.ts';
import type { Approval, Holder, Scene, Who } from '../holder.ts';
import { MONTH_MS } from '../grants/rules.ts';
import { acceptedState, type AcceptedStates } from '../results/accepted-state.ts';

// What is left, under today's rules, of approvals that were used before app version 10.

/** Only a chain that began with earlier rules has it. */
const TRANSITION_KEY = 'earlier-approvals' as StateKey<{ readonly untilMs: number }>;

/** Call this at the start of each block. */
export function noteUpgradeToRights(x: Execution): void {
  const before = metaOf(x.docs);
  if (x.appVersion >= SINCE_VERSION.rights && before.appVersion < SINCE_VERSION.rights)
    x.docs.put(TRANSITION_KEY, { untilMs: x.timeMs + MONTH_MS });
}

/** Until then any controller may repair the drift of these approvals. Undefined before the first block after the upgrade, and on a chain that needed none. */
export const transitionEndMs = (docs: ReadDocuments): number | undefined => docs.get(TRANSITION_KEY)?.untilMs;

export function isEarlierApproval(results: AcceptedStates): boolean {
  const accepted = acceptedState(results);
  return accepted !== undefined && accepted.adopted === undefined && results.accepted === undefined;
}

/** Earlier rules did not remember who applied an approval, and Argo CD must go on healing. */
export const earlierControllers = ({ docs, results, stage }: Scene): readonly Holder[] =>
  stage !== 'waiting' && results !== undefined && isEarlierApproval(results)
    ? [{ why: 'any-controller', period: 'month', untilMs: transitionEndMs(docs) ?? Infinity }]
    : [];

/** Its review promised this user a rollback, with the credential that it had then. */
export function earlierApplier({ docs, sha256, attributes, rollout }: Scene): readonly Who[] {
  if (!rollout?.appliedBy || rollout.applier !== undefined) return [];
  const { user, credential = null } = rollout.appliedBy;
  return hasLeft(docs, sha256, attributes.cluster, { user }) ? [] : [{ why: 'earlier-applier', user, credential }];
}

/** Before app version 10, the chain forgot the user of a member who left. So it cannot tell such a user from a person who was never mapped. */
export const mayHaveLeftEarlier = (
  { docs, sha256, appVersion }: Ruled,
  cluster: string,
  { deployer, deployerMember }: Approval,
): boolean =>
  appVersion >= SINCE_VERSION.fewerRights &&
  deployerMember === undefined &&
  !deployer.startsWith(ACCOUNT_PREFIX) &&
  transitionEndMs(docs) !== undefined &&
  docs.get(userBindingKey(sha256, cluster, deployer)) === undefined;

/**
 * Before app version 12, the document of a Helm release did not say whether its user was the applier. But only an applier
 * could be a user for whom nobody answers, such as a pipeline: see `deployerMemberOf`.
 */
export const wasEarlierApplier = (
  { docs, sha256 }: Ruled,
  cluster: string,
  { deployer, deployerMember }: Approval,
): boolean =>
  deployerMember === null &&
  [userBindingKey, formerUserBindingKey].every((key) => docs.get(key(sha256, cluster, deployer)) === undefined);
