/** Who holds which right from approvals in a namespace, at most: RBAC and the checks of each request still apply. */
import { nativeBackend } from '../../crypto/index.ts';
import { organisations } from '../../execution/active-config.ts';
import type { ReadDocuments } from '../../execution/documents.ts';
import { separatesCompanies, type Ruled } from '../../execution/users.ts';
import { canVote } from '../../governance/electors.ts';
import { holdsForAnybody, isEnforcedIn } from '../../governance/match.ts';
import { candidatePolicies } from '../../governance/matching/policy-index.ts';
import { matchesAnyGlob } from '../../governance/pattern.ts';
import { possiblePolicy, unknownChange } from '../../governance/possible-policy.ts';
import { isMet, type ApprovedRequirement } from '../../governance/requirement.ts';
import { openAccesses } from '../../modules/access/access.ts';
import { isLive } from '../../governance/transitions.ts';
import { lastReleases, storageEndOf } from '../../modules/admission/grants/helm.ts';
import { approvalOf, holdersOf } from '../../modules/admission/grants/holders.ts';
import type { Holder, Scene } from '../../modules/admission/holder.ts';
import { rolloutOf } from '../../modules/admission/grants/rollout.ts';
import { sessionsOf } from '../../modules/admission/grants/sessions.ts';
import { acceptedState } from '../../modules/admission/results/accepted-state.ts';
import { historyOf, acceptedStatesOf } from '../../modules/admission/results/history.ts';
import { useOf } from '../../modules/proposals/proposals.ts';
import type { Proposal, ProposalDetails } from '../../modules/proposals/types.ts';
import type { ObjectPlace } from '../../types/change.ts';
import type { GrantName, SessionGrant } from '../../types/grant.ts';
import type { Policy } from '../../governance/policy.ts';
import { subjectOf, type Subject } from '../cluster/rbac.ts';
import { EVERYBODY, type Rules } from '../coverage/requests.ts';
import { firstUsersOf, namesOf } from '../rights/holders.ts';
import { sessionRequest } from '../rights/sessions.ts';
import type { NamespaceObjects } from './namespace-objects.ts';

const { sha256 } = nativeBackend;
const UNNAMED: Partial<Record<Holder['why'], Subject>> = {
  anybody: `Group ${EVERYBODY}`,
  unchecked: `Group ${EVERYBODY}`,
  'any-controller': 'Group system:serviceaccounts',
};
/** It stands for the objects that the namespace does not have yet. */
const ANY_WORKLOAD = { group: 'apps', resource: 'deployments', name: '' };
const ANY_SECRET = { group: '', resource: 'secrets', name: '' };

export interface HeldRight {
  readonly subject: Subject;
  readonly right:
    SessionGrant | 'apply' | 'test' | 'roll-back' | 'undo-releases' | 'repair-drift' | 'helm-storage' | 'access';
  /** Infinity if it has no deadline. */
  readonly untilMs: number;
  readonly proposal?: number;
  /** The company whose release it undoes, if the chain has several. */
  readonly company?: string;
  /** The Helm release whose Secrets it is about. `isUnderWay`: its proposal is not fully applied, so the right may last longer. */
  readonly release?: { readonly name: string; readonly isUnderWay: boolean };
}

export interface RecentApproval {
  readonly proposal: Proposal;
  readonly details: ProposalDetails;
  /** The CREATE of a begun recreation is left. */
  readonly isRecreating: boolean;
}

export interface Approvals extends Omit<NamespaceObjects, 'isPartial'> {
  readonly rules: Pick<Rules, 'cluster'> & { readonly policies: readonly Policy[] };
  readonly namespace: string;
  readonly appVersion: number;
  readonly nowMs: number;
  readonly recent: readonly RecentApproval[];
  /** The objects of further recent approvals, which give no right that the history of their object does not show. */
  readonly changed: readonly Place[];
}

type Reading = Approvals & Ruled;
export type Place = Pick<ObjectPlace, 'group' | 'resource' | 'name'>;

export const placeKey = ({ group, resource, name }: Place): string => `${group}/${resource}/${name}`;

export function heldRights(docs: ReadDocuments, approvals: Approvals): readonly HeldRight[] {
  const { rules, namespace, nowMs, recent, objects, releases } = approvals;
  const reading = { ...approvals, docs, sha256 };
  // What a proposal has deleted is not in the cluster.
  const changed = recent.flatMap(({ details }) => details.changes.filter((one) => one.namespace === namespace));
  // Only Helm itself marks objects with their release, and another tool may have applied the proposal.
  const proposed = recent.flatMap(({ proposal: { grants } }) =>
    grants?.helm?.namespace === namespace ? [grants.helm.name] : [],
  );
  const places = new Map([...objects, ...changed, ...approvals.changed].map((place) => [placeKey(place), place]));
  const scenes = [...places.values()].flatMap((place) => scenesOf(reading, place));
  return [
    ...recent.flatMap((one) => proposalRights(reading, one)),
    ...scenes.flatMap(objectRights),
    ...objects.flatMap((place) => sessionRights(reading, sceneOf(reading, place))),
    ...companyRights(reading, [...scenes, ...scenesOf(reading, ANY_WORKLOAD)]),
    ...[...new Set([...releases, ...proposed])].flatMap((name) => storageRights(reading, name)),
    ...openAccesses(docs, nowMs)
      .filter(({ grant }) => grant.cluster === rules.cluster.name && matchesAnyGlob(grant.namespaces, namespace))
      .map(({ grant, untilMs, proposal }): HeldRight => ({
        subject: subjectOf(grant.user),
        right: 'access',
        untilMs,
        proposal,
      })),
  ].filter(({ untilMs }) => untilMs >= nowMs);
}

const held = (right: HeldRight['right'], holders: readonly Holder[], more: Partial<HeldRight> = {}): HeldRight[] =>
  holders.flatMap((holder) => {
    const named = namesOf(holder).map((one): Subject => ('group' in one ? `Group ${one.group}` : subjectOf(one.user)));
    return [UNNAMED[holder.why] ?? named]
      .flat()
      .map((subject) => ({ subject, right, untilMs: holder.untilMs, ...more }));
  });

function sceneOf({ docs, appVersion, rules, namespace }: Reading, { group, resource, name }: Place): Scene {
  const place = { cluster: rules.cluster.name, group, resource, namespace, name };
  const attributes = unknownChange({ ...place, operation: 'UPDATE', subresource: '' });
  return { docs, sha256, appVersion, attributes, matched: [], approval: undefined, stage: 'stored' };
}

/** Each further policy can only take rights away. So a scene has those that hold for every write, or else one of those that may hold. */
function scenesOf(reading: Reading, place: Place): readonly Scene[] {
  const scene = sceneOf(reading, place);
  const writes = (['CREATE', 'UPDATE', 'DELETE'] as const).map((operation) => ({ ...scene.attributes, operation }));
  const policies = candidatePolicies(reading.rules.policies, scene.attributes);
  const certain = policies.filter(
    (one) => one.spec.when === undefined && writes.every((write) => holdsForAnybody([one], write)),
  );
  if (certain.length > 0) return [{ ...scene, matched: certain }];
  return policies
    .filter((one) => writes.some((write) => possiblePolicy([one], write)))
    .map((one) => ({ ...scene, matched: [one] }));
}

const accepts = ({ matched }: Scene, requirements: readonly ApprovedRequirement[], proposal?: number): boolean =>
  matched.every((policy) => isMet(policy, requirements, proposal));

function rollbackRights(scene: Scene, name: GrantName, proposal: number): readonly HeldRight[] {
  const company = separatesCompanies(scene) && scene.approval?.proposerOrg;
  return held('roll-back', holdersOf(scene, name), { proposal, ...(company && { company }) });
}

/** Its unused changes, and what Helm may send besides them. */
function proposalRights(reading: Reading, { proposal, details, isRecreating }: RecentApproval): readonly HeldRight[] {
  const { docs, namespace } = reading;
  const { id, caller, grants, deadlineExecutionMs } = proposal;
  const rollout = rolloutOf(docs, id);
  const ofProposal = (scene: Scene): Scene => ({ ...scene, rollout, approval: approvalOf(proposal) });
  const window = { proposal: id, untilMs: proposal.unused === 'READY' ? (deadlineExecutionMs ?? 0) : 0 };
  const unused = details.changes.find((one, i) => one.namespace === namespace && useOf(docs, id, i) === undefined);
  const scene = ofProposal(sceneOf(reading, unused ?? ANY_WORKLOAD));
  const followUps = (details.followUps ?? []).filter((one) => one.namespace === namespace);
  // A policy accepts no approval from before it was enforced.
  const isGoverned = (place: Place): boolean =>
    scenesOf(reading, place).some(({ matched }) => matched.every(({ enforcedBy = 0 }) => enforcedBy <= id));
  const firstUses =
    isRecreating && rollout !== undefined
      ? held('apply', firstUsersOf(scene, 'recreate', caller), { proposal: id })
      : held('apply', firstUsersOf(scene, 'apply', caller), window);
  return [
    ...(unused && isGoverned(unused) ? firstUses : []),
    ...(grants?.helm?.namespace === namespace && isLive(proposal) && isGoverned(ANY_SECRET)
      ? held('helm-storage', holdersOf(scene, 'helm-storage'), {
          ...window,
          release: { name: grants.helm.name, isUnderWay: true },
        })
      : []),
    ...followUps.flatMap(({ grant, ...place }) =>
      scenesOf(reading, place)
        .map(ofProposal)
        .filter((one) => rollout !== undefined && accepts(one, rollout.requirements, id))
        .flatMap((one) =>
          grant === 'test' ? held('test', holdersOf(one, grant), { proposal: id }) : rollbackRights(one, grant, id),
        ),
    ),
  ];
}

/** What its accepted state and its last approval admit. */
function objectRights(object: Scene): readonly HeldRight[] {
  const { docs, attributes } = object;
  const results = acceptedStatesOf(historyOf(docs, sha256, attributes));
  const { granted, approved } = results;
  const rollout = granted && rolloutOf(docs, granted.proposal);
  const isApplying = granted !== undefined && useOf(docs, granted.proposal, granted.change)?.state === 'RESERVED';
  const scene: Scene = { ...object, results, rollout, approval: rollout, stage: isApplying ? 'applying' : 'stored' };
  const [accepted, own, previous] = [acceptedState(results), approved[0], approved[1]].map(
    (state) => state !== undefined && accepts(scene, state.requirements),
  );
  const repairs = accepted ? held('repair-drift', holdersOf(scene, 'keep')) : [];
  if (granted === undefined || rollout === undefined) return repairs;
  const { proposal, names, isRolledBack } = granted;
  const rightsOf = (name: GrantName): readonly HeldRight[] => {
    switch (name) {
      case 'restore':
        return previous ? rollbackRights(scene, name, proposal) : [];
      case 'reapply':
        return own && isRolledBack ? rollbackRights(scene, name, proposal) : [];
      case 'remove':
      case 'remove-data':
        return accepts(scene, rollout.requirements, proposal) ? rollbackRights(scene, name, proposal) : [];
      case 'repeat':
      case 'rerun': {
        // The retry of a stored change is drift repair, which has its own row.
        const isRepair = name === 'repeat' && !isApplying;
        return own && !isRepair ? held('apply', holdersOf(scene, name), { proposal }) : [];
      }
      default:
        return [];
    }
  };
  return [...repairs, ...names.flatMap(rightsOf)];
}

/** What the authors of a throwaway Pod, or of its debug containers, may do with it. */
function sessionRights({ rules }: Reading, pod: Scene): readonly HeldRight[] {
  const { docs, attributes } = pod;
  return sessionsOf(docs, sha256, attributes).flatMap(({ proposal, names }) => {
    const rollout = rolloutOf(docs, proposal);
    return names.flatMap((name) => {
      const request = sessionRequest(name, attributes);
      const matched = rules.policies.filter((one) => one.spec.when === undefined && holdsForAnybody([one], request));
      const scene = { ...pod, attributes: request, matched, rollout, approval: rollout };
      const isValid = rollout !== undefined && accepts(scene, rollout.requirements, proposal);
      return isValid ? held(name, holdersOf(scene, name), { proposal }) : [];
    });
  });
}

/** The deployers of the policy who could roll back the next release of each company. */
function companyRights(reading: Reading, scenes: readonly Scene[]): readonly HeldRight[] {
  if (!separatesCompanies(reading)) return [];
  const distinct = new Map(scenes.map((scene) => [scene.matched.map(({ name }) => name).join(), scene]));
  return organisations(reading.docs)
    .filter(canVote)
    .flatMap(({ name: company }) =>
      [...distinct.values()].flatMap((scene) => {
        const next: Scene = { ...scene, approval: { deployer: '', proposerOrg: company }, stage: 'waiting' };
        const deployers = holdersOf(next, 'restore').filter(({ why }) => why === 'policy');
        return held('undo-releases', deployers, { company });
      }),
    );
}

function storageRights(reading: Reading, name: string): readonly HeldRight[] {
  const { rules, namespace } = reading;
  const scene = sceneOf(reading, ANY_SECRET);
  return rules.policies
    .filter(({ spec }) => isEnforcedIn(spec, rules.cluster.name))
    .flatMap((policy) =>
      lastReleases(reading, rules.cluster.name, { namespace, name }, [policy]).filter((last) =>
        isMet(policy, last.requirements, last.id),
      ),
    )
    .flatMap((last) =>
      held('helm-storage', holdersOf({ ...scene, approval: last }, 'helm-storage'), {
        proposal: last.id,
        untilMs: storageEndOf(reading, last, scene.attributes),
        release: { name, isUnderWay: false },
      }),
    );
}
