import { nativeBackend } from '../../crypto/index.ts';
import { matchedPolicies } from '../../governance/match.ts';
import type { Policy } from '../../governance/policy.ts';
import { separatesCompanies } from '../../execution/users.ts';
import { holdersOf } from '../../modules/admission/grants/holders.ts';
import type { Holder, Scene } from '../../modules/admission/holder.ts';
import { grantsOf, groupOf } from '../../modules/admission/grants/list.ts';
import { rolloutOf } from '../../modules/admission/grants/rollout.ts';
import { goesBack, GRANTS } from '../../modules/admission/grants/rules.ts';
import { acceptedState } from '../../modules/admission/results/accepted-state.ts';
import { hasExplainedReplicas, type Moment } from '../../modules/admission/results/explained.ts';
import { objectStateOf, type ObjectState } from '../../modules/admission/results/reviewed-base.ts';
import { isRun, onlyRestarts } from '../../modules/admission/results/leads-to.ts';
import { hasWayBack, wayBackOf, type WayBack } from '../../modules/admission/results/way-back.ts';
import { reviewedRequests } from '../../modules/proposals/details.ts';
import type { Proposal, ProposalDetails } from '../../modules/proposals/types.ts';
import type { AttestedChange } from '../../types/change.ts';
import { isSessionGrant, type GrantList, type GrantName } from '../../types/grant.ts';
import type { Use } from '../proposal/archived-uses.ts';
import { companyOf, firstUsersOf } from './holders.ts';
import { withSessions } from './sessions.ts';

// A list of grants is only an upper bound. The state of each object decides which of them hold, and for whom.

const { sha256 } = nativeBackend;

type BoundChange = ReturnType<typeof reviewedRequests>[number];

/** A proposal, or a draft, which has no id. */
export interface Granting
  extends
    Pick<Proposal, 'executionMs' | 'rollbackMs' | 'grants' | 'caller'>,
    Partial<
      Pick<
        Proposal,
        'id' | 'openedMs' | 'deployerMember' | 'unused' | 'votingMs' | 'deadlineVotingMs' | 'deadlineExecutionMs'
      >
    > {
  readonly requester: Pick<Proposal['requester'], 'org'>;
  readonly details: ProposalDetails;
  readonly uses: readonly (Use | undefined)[];
}

/** What an approval admits for one change or follow-up. */
export interface Held {
  readonly change: BoundChange;
  readonly names: readonly GrantName[];
  /** Absent unless the list has a rollback to an old object. After the first use also `replaced`, by a later state, and `none`, whose reason is not stored. */
  readonly way?: WayBack | 'replaced' | 'none';
  /** A rollback cannot set the replicas that the change replaces. */
  readonly losesReplicas?: true;
  /** The number that its first use or drift repair may set, although no diff shows it. */
  readonly replicas?: number;
  /** It scales an object that has an accepted state. */
  readonly acceptsReplicas?: true;
  /** A sentence for each grant of a throwaway Pod that a further policy takes away. */
  readonly stricter?: readonly string[];
  /** Who has a grant once the change is stored. */
  readonly holders: (name: GrantName) => readonly Holder[];
  /** Who may retry until then. */
  readonly appliers: readonly Holder[];
  /** The deployers of the policy who may roll it back, although they do not belong to the proposer's company. */
  readonly outsiders: readonly (Holder & { readonly company: string | undefined })[];
}

export interface HeldRights {
  /** For a proposal without a list, the one that it would have. */
  readonly list: GrantList;
  readonly policies: readonly Policy[];
  readonly changes: readonly Held[];
  readonly followUps: readonly Held[];
  readonly appVersion: number;
  readonly isStopped: boolean;
  /** Who may write the Secrets of its Helm release. */
  readonly storage: readonly Holder[];
}

/** Every accepted state has those of drift repair. */
const WITHOUT_LIST: readonly GrantName[] = ['apply', 'recreate', 'keep', 'clear'];

export function heldRights(
  now: Moment & { readonly appVersion: number },
  policies: readonly Policy[],
  proposal: Granting,
): HeldRights {
  const { docs, appVersion } = now;
  const { id, details, uses, grants, deployerMember, requester, caller } = proposal;
  const list = grants ?? grantsOf(details, sha256);
  const approval = grants && { ...grants, deployerMember, proposerOrg: requester.org };
  const rollout = id === undefined ? undefined : rolloutOf(docs, id);
  const requests = reviewedRequests(details, sha256);
  const voted = new Set(requests.flatMap(({ attributes }) => matchedPolicies(policies, attributes)));
  const unvoted = policies.filter((policy) => !voted.has(policy));
  const all = requests.map((change, index): Held => {
    const { attributes } = change;
    const state = objectStateOf(docs, sha256, attributes);
    const matched = matchedPolicies(policies, attributes);
    const isUsed = id !== undefined && uses[index] !== undefined;
    const stage = isUsed ? 'stored' : 'waiting';
    const { results } = state;
    const isHook = change.commitment.passing === true;
    const scene: Scene = { docs, sha256, appVersion, attributes, matched, approval, rollout, results, stage, isHook };
    const followUp = details.followUps?.[index - details.changes.length];
    const group = groupOf(list, index);
    const listed = (followUp ? [followUp.grant] : (group?.names ?? [])).filter(
      (name) => grants !== undefined || WITHOUT_LIST.includes(name),
    );
    const held: Held = {
      change,
      names: listed,
      holders: (name) =>
        name === 'apply' || name === 'recreate' ? firstUsersOf(scene, name, caller) : holdersOf(scene, name),
      appliers: holdersOf({ ...scene, stage: 'applying' }, 'repeat'),
      outsiders: outsidersOf(scene),
    };
    if (followUp) return held;
    if (change.binding === 'result' && onlyRestarts(change)) return { ...held, names: ['apply'] };
    const accepted = acceptedState(state.results);
    const replicas = accepted?.adopted ? null : accepted?.replicas;
    return withoutLapsed({
      ...held,
      ...withSessions(docs, unvoted, change, listed, isUsed ? id : undefined),
      ...(isUsed ? afterUse(state, id, listed) : beforeUse(now, state, matched, held)),
      ...(group?.replicas !== undefined && { replicas: replicas ?? group.replicas }),
      ...(change.attributes.subresource === 'scale' && accepted !== undefined && { acceptsReplicas: true }),
    });
  });
  return {
    list,
    policies,
    changes: all.slice(0, details.changes.length),
    followUps: all.slice(details.changes.length),
    appVersion,
    isStopped: rollout?.isStopped === true,
    storage: all[0]?.holders('helm-storage') ?? [],
  };
}

function outsidersOf(scene: Scene): Held['outsiders'] {
  if (!separatesCompanies(scene)) return [];
  return holdersOf(scene, 'restore')
    .filter(({ why, user }) => why === 'policy' && user !== scene.approval?.deployer)
    .map((one) => ({ ...one, company: companyOf(scene, one.user) }))
    .filter(({ company }) => company !== scene.approval?.proposerOrg);
}

type Outlook = Pick<Held, 'way' | 'losesReplicas'>;

/** As `wayBack` in `results/acceptance.ts` will decide. */
function beforeUse(now: Moment, state: ObjectState, matched: readonly Policy[], { change, names }: Held): Outlook {
  const { base } = change.commitment;
  if (!names.includes('restore') || typeof base !== 'string') return {};
  const way = wayBackOf(now, state, matched, change, base);
  return { way, ...(hasWayBack(way) && !restoresReplicas(state, change) && { losesReplicas: true }) };
}

/** Whether a rollback may set the number that a change replaces. */
export function restoresReplicas(state: ObjectState, change: AttestedChange): boolean {
  const { asked, was = null } = change.commitment.replicas ?? {};
  const accepted = acceptedState(state.results);
  if (was === null || was === asked || was === accepted?.replicas) return true;
  return state.results.unratified === undefined && (accepted === undefined || hasExplainedReplicas(state, change));
}

function afterUse({ results }: ObjectState, id: number, names: readonly GrantName[]): Outlook {
  const { granted, approved } = results;
  if (names.every((name) => GRANTS[name].right === 'apply')) return {};
  if ((granted?.proposal ?? approved[0]?.proposal) !== id) return { way: 'replaced' };
  const way = approved.length < 2 ? 'none' : (granted?.doubt?.untilMs ?? 0) > 0 ? 'unexplained' : 'recorded';
  return names.includes('restore') ? { way } : {};
}

const isOpen = (way: NonNullable<Held['way']>): boolean => way !== 'replaced' && way !== 'none' && hasWayBack(way);

function withoutLapsed(held: Held): Held {
  const { way, change, names } = held;
  if (way === 'replaced') return { ...held, names: ['apply', ...names.filter(isSessionGrant)] };
  const left = names.filter((name) => GRANTS[name].right !== 'roll-back' || way === undefined || isOpen(way));
  // A deleted object cannot drift, unless a rollback creates it again.
  const isGone = change.attributes.operation === 'DELETE' && !left.some(goesBack);
  // Creating a Job or a Pod again would run it.
  const runsOnce = isRun(change) && !change.commitment.passing;
  return { ...held, names: left.filter((name) => !(name === 'keep' && isGone) && !(name === 'reapply' && runsOnce)) };
}
