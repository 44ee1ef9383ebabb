/** Who holds each right of an approval, and until when. The gate looks a user up in this list, and reviews and `who-can` print it. */
import { isObservedOnly } from '../../../change/index.ts';
import { userBindingKey } from '../../../execution/state-keys.ts';
import { hasLeft, separatesCompanies, type NamedUser } from '../../../execution/users.ts';
import { deployersOf, type DeployerEntry } from '../../../governance/deployers/entries.ts';
import { matchesAnyGlob } from '../../../governance/pattern.ts';
import type { GrantName } from '../../../types/grant.ts';
import { SINCE_VERSION } from '../../../types/rules.ts';
import type { Proposal } from '../../proposals/types.ts';
import { earlierApplier, earlierControllers } from '../legacy/carried-over.ts';
import type { Approval, Holder, Scene, Who } from '../holder.ts';
import { deadlineOf, type Period } from './rollout.ts';
import { GRANTS } from './rules.ts';

export const approvalOf = ({ grants, deployerMember, requester }: Proposal): Approval | undefined =>
  grants && { ...grants, deployerMember, proposerOrg: requester.org };

export function holdersOf(scene: Scene, name: GrantName): readonly Holder[] {
  const { right, isNamed } = GRANTS[name];
  const { approval, rollout, stage, appVersion } = scene;
  if (right === 'repair' && name !== 'helm-storage') return repairers(scene);
  // Whoever stops an approval wants its Pod to be gone too.
  if (name === 'discard') return during(scene, 'month', proposalUser(scene));
  if (approval === undefined || (rollout?.isStopped && (right === 'apply' || name === 'reapply'))) return [];
  // The state has the end of this one for each release: see `storageEndOf`.
  if (name === 'helm-storage') return during(scene, 'release', proposalUser(scene));
  if (name === 'attach') return during(scene, 'retry', proposalUser(scene));
  if (name === 'test') return during(scene, 'month', namedDeployers(scene));
  if (right === 'roll-back')
    return during(scene, 'rollback', isNamed ? [...unchecked(scene), ...namedDeployers(scene)] : deployers(scene));
  if (name === 'apply' || name === 'recreate')
    return during(scene, name === 'apply' ? 'window' : 'month', appliers(scene));
  if (stage === 'applying' || appVersion < SINCE_VERSION.fewerRights) return during(scene, 'retry', appliers(scene));
  // Applying is over. What is left of it serves only the applier's tool, and only if that is a deployer.
  const lasting = repairers(scene).filter(({ period }) => name === 'repeat' || period !== 'rollback');
  // A hook may run for longer than its proposer can roll back.
  const own = name === 'rerun' ? deployers(scene).filter(({ why }) => lasting.every((one) => one.why !== why)) : [];
  const left = during(scene, 'retry', [...lasting, ...own]);
  const { applier } = approval;
  return left.flatMap((one) => {
    if (applier === undefined || one.why === 'unchecked') return one;
    return (one.user ?? applier) === applier ? { ...one, user: applier } : [];
  });
}

const during = ({ docs, rollout, attributes }: Scene, period: Period, all: readonly (Who | Holder)[]): Holder[] => {
  const untilMs = rollout === undefined ? Infinity : deadlineOf(docs, period, rollout, attributes);
  return all.map((one) => ('untilMs' in one && one.untilMs < untilMs ? one : { ...one, period, untilMs }));
};

const unlessLeft = ({ docs, sha256, attributes, appVersion }: Scene, who: Who & NamedUser): readonly Who[] =>
  appVersion >= SINCE_VERSION.rights && hasLeft(docs, sha256, attributes.cluster, who) ? [] : [who];

const unchecked = ({ attributes }: Scene): readonly Who[] =>
  isObservedOnly(attributes.group) ? [{ why: 'unchecked' }] : [];

function proposalUser(scene: Scene): readonly Who[] {
  if (scene.approval === undefined) return [];
  const { deployer: user, deployerMember: member, applier } = scene.approval;
  return unlessLeft(scene, { why: applier === undefined ? 'proposer' : 'applier', user, member });
}

function appliers(scene: Scene): readonly Who[] {
  if (scene.approval?.applier === undefined) return [{ why: 'anybody' }];
  return proposalUser(scene).flatMap((one) => [{ ...one, credential: 'any' }, ...unchecked(scene)]);
}

/** Those whom voters have named. Between companies, a policy must say that its deployer may undo the releases of the others. */
export function namedDeployers(scene: Scene): readonly Who[] {
  const { docs, sha256, attributes, approval } = scene;
  // A rollout that began under earlier rules knows the proposer's company only by its user.
  const { applier, deployerMember, proposerOrg = applier ? null : deployerMember?.org } = approval ?? {};
  const isOfProposer = (user: string): boolean => {
    const org = docs.get(userBindingKey(sha256, attributes.cluster, user))?.org;
    return org !== undefined && org === proposerOrg;
  };
  const mayUndo = ({ anyCompany, users = [] }: DeployerEntry): boolean => anyCompany ?? users.some(isOfProposer);
  return [...proposalUser(scene), ...policyDeployers(scene, separatesCompanies(scene) ? mayUndo : undefined)];
}

const deployers = (scene: Scene): readonly Who[] => [
  ...unchecked(scene),
  ...namedDeployers(scene),
  ...(separatesCompanies(scene) ? [] : [...controllers(scene), ...earlierApplier(scene)]),
];

function repairers(scene: Scene): readonly Holder[] {
  const { approval, results, stage } = scene;
  const named = results?.granted?.applier;
  const applier =
    stage === 'waiting'
      ? proposalUser(scene).filter(({ why }) => why === 'applier')
      : (named && unlessLeft(scene, { ...named, why: 'applier' })) || [];
  const lasting = [...unchecked(scene), ...applier, ...policyDeployers(scene), ...controllers(scene)];
  const untilDeadline = approval && deployers(scene).filter(({ why }) => lasting.every((one) => one.why !== why));
  return [
    ...during(scene, 'lasting', lasting),
    ...during(scene, 'rollback', untilDeadline ?? []),
    ...earlierControllers(scene),
  ];
}

/** No person becomes a deployer by applying first, and between companies a controller does only for a hook. */
export function controllers(scene: Scene): readonly Who[] {
  const { results, stage, approval } = scene;
  const known = (results?.controllers ?? []).flatMap((user) => unlessLeft(scene, { why: 'controller', user }));
  if (stage !== 'waiting') return known;
  const first: readonly Who[] = approval?.applier === undefined ? [{ why: 'first-controller' }] : [];
  if (separatesCompanies(scene)) return scene.isHook ? first : [];
  return [...known, ...first];
}

/** Those whom all policies of the object name. A cluster-scoped object belongs to the namespace of its Helm release. */
function policyDeployers(scene: Scene, counts: (entry: DeployerEntry) => boolean = () => true): readonly Who[] {
  const namespace = scene.attributes.namespace || (scene.approval?.helm?.namespace ?? '');
  const [first = [], ...others] = scene.matched.map(({ spec }) =>
    deployersOf(spec)
      .filter(({ namespaces = ['*'] }) => matchesAnyGlob(namespaces, namespace))
      .flatMap((entry) => entry.users?.map((user) => ({ ...entry, users: [user] })) ?? entry)
      .filter(counts),
  );
  return first.flatMap((entry) => {
    const user = entry.users?.find((one) => !one.includes('*'));
    const mayFit = ({ users = ['*'] }: DeployerEntry): boolean => user === undefined || matchesAnyGlob(users, user);
    const who = { why: 'policy', entries: [[entry], ...others.map((all) => all.filter(mayFit))] } as const;
    if (who.entries.some((all) => all.length === 0)) return [];
    return user === undefined ? who : unlessLeft(scene, { ...who, user });
  });
}
