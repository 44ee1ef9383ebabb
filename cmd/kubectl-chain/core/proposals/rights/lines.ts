import { isObservedOnly } from '../../../../../src/change/index.ts';
import { changeTitle } from '../../../../../src/codec/change-title.ts';
import { ACCOUNT_PREFIX } from '../../../../../src/governance/accounts.ts';
import { GRANTS, MONTH_MS } from '../../../../../src/modules/admission/grants/rules.ts';
import { GRANT_NAMES, type GrantName } from '../../../../../src/types/grant.ts';
import { exactDuration } from '../../output/age.ts';
import { zonedTime } from '../../output/zoned-time.ts';
import { storageOf, timeToFinish, whenOf, type GrantLine } from '../grant-lines.ts';
import { objectNames } from '../review/names.ts';
import type { Granting, Held, HeldRights } from './held.ts';

const NAMED_MAX = 3;
/** No diff shows these deletions, so each object is named. */
const ALWAYS_NAMED: readonly GrantName[] = ['remove', 'remove-data'];

const DEEDS: Readonly<Record<GrantName, (objects: string) => string>> = {
  apply: (objects) => `apply ${objects}`,
  recreate: (objects) => `create ${objects} after its deletion`,
  repeat: (objects) => `retry ${objects}`,
  keep: (objects) => `write the accepted state of ${objects} again`,
  rerun: (objects) => `delete and run again ${objects}`,
  clear: (objects) => `delete the hook ${objects}`,
  restore: (objects) => `roll back ${objects}`,
  remove: (objects) => `delete ${objects}`,
  'remove-data': (objects) => `delete, WITH ALL DATA in it, ${objects}`,
  reapply: (objects) => `go forward again with ${objects}`,
  test: (objects) => `run and delete the test ${objects}`,
  'rollback-hook': (objects) => `run and delete ${objects}, even if nothing failed`,
  revert: (objects) => `take the step back that is shown for ${objects}`,
  'helm-storage': (release) => `write anything into ${release}, which steers the next Helm command`,
};

const or = new Intl.ListFormat('en-GB', { type: 'disjunction' });

export const titlesOf = (held: readonly Held[]): readonly string[] => [
  ...new Set(held.map(({ change }) => changeTitle({ ...change.attributes, operation: '' }).trimStart())),
];

export const namedOrCounted = (titles: readonly string[]): string =>
  titles.length <= NAMED_MAX ? titles.join(', ') : `${titles.length} objects`;

/** A line for each grant that holds. */
export function rightLines(proposal: Granting, rights: HeldRights): readonly GrantLine[] {
  return GRANT_NAMES.flatMap((name) => {
    const covered = [...rights.changes, ...rights.followUps].filter(({ names }) => names.includes(name));
    const objects = name === 'helm-storage' ? storageOf(rights.list) : titlesOf(covered);
    const users = usersOf(name, proposal, rights, covered);
    if (objects.length === 0 || (users.length === 0 && name !== 'apply')) return [];
    const { right, times } = GRANTS[name];
    const isUnchecked = users[0] !== 'anybody' && covered.some(({ change }) => isObservedOnly(change.attributes.group));
    const who =
      (or.format(users) || `nobody (${rights.list.deployer} has left)`) +
      (isUnchecked ? ' (for webhooks and admission policies: anybody)' : '');
    const deed = (target: string): string =>
      DEEDS[name](target) + (times === undefined ? '' : times === 1 ? ' once' : ` (up to ${times} times)`);
    const isNamed = ALWAYS_NAMED.includes(name);
    const titles = isNamed ? objects.join(', ') : namedOrCounted(objects);
    const isListed = covered.length > 0 && (isNamed || objects.length <= NAMED_MAX);
    const what = deed(isListed ? objectNames(covered.map(({ change }) => change.attributes)) : titles);
    const when = periodOf(name, proposal, rights);
    return [{ name, right, objects, text: `${who} may ${deed(titles)}, ${when}`, who, what, when }];
  });
}

/** As `holds` in `grants/rights.ts`. */
function usersOf(name: GrantName, proposal: Granting, rights: HeldRights, covered: readonly Held[]): readonly string[] {
  const { right, isNamed } = GRANTS[name];
  const { list, hasDeployerLeft } = rights;
  const own = hasDeployerLeft ? [] : [list.deployer];
  const asHolder = (user: string): string => (needsToken(user, rights) ? `${user} with its own token` : user);
  if (name === 'helm-storage') return own.map(asHolder);
  if (right === 'apply' && !isNamed) {
    if (proposal.caller !== undefined) return [proposal.caller];
    return list.applier === undefined ? ['anybody'] : own;
  }
  const isLasting = right !== 'repair' || list.applier !== undefined;
  const first = isLasting ? own : [];
  const ofObjects = (one: Held): readonly string[] => [...one.policyDeployers, ...(isNamed ? [] : one.controllers)];
  const others = [...new Set(covered.flatMap(ofObjects))]
    .filter((user) => !first.includes(user))
    .map((user) => {
      const its = covered.filter((one) => ofObjects(one).includes(user));
      return its.length === covered.length ? user : `${user} (only for ${namedOrCounted(titlesOf(its))})`;
    });
  const endMs = right === 'repair' ? covered.find((one) => one.transitionEndMs)?.transitionEndMs : undefined;
  const isUnnamed = !isLasting && proposal.grants !== undefined && !hasDeployerLeft && !others.includes(list.deployer);
  return [
    ...first.map(asHolder),
    ...(isUnnamed ? [`${asHolder(list.deployer)} (only ${afterApplying(proposal)})`] : []),
    ...others,
    ...(isNamed || list.applier !== undefined ? [] : ['a controller that applies it']),
    ...(endMs === undefined ? [] : [`any controller (until ${zonedTime(endMs)})`]),
    ...(name === 'clear' ? ['whoever may apply its next approval'] : []),
  ];
}

/** Whoever impersonates a ServiceAccount gets none of its rights, unless a policy says so. Worth saying if the proposal shows no token. */
const needsToken = (user: string, { changes }: HeldRights): boolean =>
  user.startsWith(ACCOUNT_PREFIX) &&
  changes.some((one) => one.change.attributes.credential !== 'token' && !one.policyDeployers.includes(user));

const afterApplying = ({ executionMs, rollbackMs = executionMs }: Granting): string =>
  `for ${exactDuration(rollbackMs)} after applying`;

function periodOf(name: GrantName, proposal: Granting, { list, changes }: HeldRights): string {
  const terms = { ...proposal, grants: list };
  if (name === 'apply') return whenOf('window', terms) + timeToFinish(terms);
  if (name === 'recreate' || name === 'test') return `for ${exactDuration(MONTH_MS)} after applying`;
  if (name === 'helm-storage')
    return `while the changes may be applied, and then ${list.release ? 'until its next release' : `for ${exactDuration(proposal.executionMs)}`}`;
  switch (GRANTS[name].right) {
    case 'apply':
      return whenOf('retry', terms);
    case 'roll-back':
      return changes.length === 1
        ? afterApplying(proposal)
        : `for ${exactDuration(proposal.rollbackMs ?? proposal.executionMs)} after a deployer begins to apply, or all is applied`;
    case 'repair':
      return 'until another state is accepted';
  }
}
