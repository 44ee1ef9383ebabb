/** A team's own brakes, and who may engage a brake in which namespaces. From app version 12 on. */
import { ChainError } from '../../errors/chain-error.ts';
import { readPolicies } from '../../execution/active-config.ts';
import type { ReadDocuments } from '../../execution/documents.ts';
import type { Deciders } from '../../execution/execution.ts';
import { listOf } from '../../execution/lists.ts';
import { KEY, policyKey } from '../../execution/state-keys.ts';
import type { Person } from '../../governance/author.ts';
import { isAbout } from '../../governance/match.ts';
import { matchesAnyGlob } from '../../governance/pattern.ts';
import type { Policy } from '../../governance/policy.ts';
import { ofPolicies } from '../../governance/requirement.ts';
import { ownedNamespaces, ownerOf, owningPolicies } from '../../governance/teams/owners.ts';
import type { ChangeAttributes } from '../../types/change.ts';
import { actsForCompany, speaksOnlyForCommittee } from '../committee/outsiders.ts';
import { actsForTeam } from '../committee/teams.ts';
import type { Proposal } from '../proposals/types.ts';
import type { Brake } from './types.ts';

type Reach = Pick<Brake, 'clusters' | 'match' | 'team'>;

/** Each namespace that a brake names, in each of its clusters. Undefined if it has a pattern, or reaches beyond namespaces. */
function placesOf(docs: ReadDocuments, { clusters, match }: Reach) {
  const namespaces = [...new Set(match.flatMap((entry) => entry.namespaces ?? ['*']))];
  if (namespaces.some((name) => name.includes('*'))) return undefined;
  const policies = readPolicies(docs);
  return listOf(docs, KEY.clusters)
    .filter((cluster) => matchesAnyGlob(clusters, cluster))
    .flatMap((cluster) =>
      namespaces.map((namespace) => ({ namespace, owning: owningPolicies(policies, cluster, namespace) })),
    );
}

/** The policies that give the namespaces of a brake to a team. Empty unless one team owns all of them. */
function policiesOfOneTeam(docs: ReadDocuments, brake: Reach): readonly Policy[] {
  const places = placesOf(docs, brake) ?? [];
  const owners = new Set(places.map(({ owning }) => owning[0]?.spec.owner));
  return owners.size === 1 ? [...new Set(places.flatMap(({ owning }) => owning))] : [];
}

/** The team that owns everything that this brake reaches. */
const soleOwnerOf = (docs: ReadDocuments, brake: Reach): string | undefined =>
  policiesOfOneTeam(docs, brake)[0]?.spec.owner;

/** A member of the team engages the team's own brake. The brake of anybody else is the committee's to end. */
export function asEngagedBy(docs: ReadDocuments, person: Person, brake: Reach): Reach {
  const team = soleOwnerOf(docs, brake);
  return team !== undefined && actsForTeam(docs, person, team) ? { ...brake, team } : brake;
}

/** The team votes on a plan within its namespaces, unless it comes from the committee. */
export function asPlannedBy<Plan extends Reach>(docs: ReadDocuments, person: Person, plan: Plan): Plan {
  const team = soleOwnerOf(docs, plan);
  return team === undefined || speaksOnlyForCommittee(docs, person, team) ? plan : { ...plan, team };
}

/** The team whose brake it is, for as long as it owns all that the brake reaches. Otherwise the committee. */
export function brakeDeciders(docs: ReadDocuments, brake: Reach | undefined): Deciders {
  const policies = brake?.team === undefined ? [] : policiesOfOneTeam(docs, brake);
  return policies.length > 0 && policies[0]?.spec.owner === brake?.team ? policies : 'committee';
}

/** Who ends or extends a brake. The committee can do that without the team, if one of its own members proposes it. */
export const endDeciders = (docs: ReadDocuments, brake: Reach | undefined, proposer: Person): Deciders =>
  brake?.team !== undefined && speaksOnlyForCommittee(docs, proposer, brake.team)
    ? 'committee'
    : brakeDeciders(docs, brake);

/** Throws GOVERNANCE_BRAKE_REACH if the brake of a team reaches anything that the team does not own. */
export function checkOwnReach(docs: ReadDocuments, brake: Reach): void {
  if (brake.team !== undefined && soleOwnerOf(docs, brake) !== brake.team)
    throw new ChainError('GOVERNANCE_BRAKE_REACH', {
      reason: `a brake of team ${brake.team} must name only namespaces that this team owns`,
    });
}

/** Throws GOVERNANCE_BRAKE_REACH unless this person may engage the brake without a vote. */
export function checkMayEngage(docs: ReadDocuments, person: Person, brake: Reach): void {
  const refuse = (reason: string): ChainError => new ChainError('GOVERNANCE_BRAKE_REACH', { reason });
  if (brake.team !== undefined) {
    if (!actsForTeam(docs, person, brake.team)) throw refuse(`${person.member} is not in team ${brake.team}`);
    return checkOwnReach(docs, brake);
  }
  if (actsForCompany(docs, person)) return;
  const places = placesOf(docs, brake);
  if (places === undefined)
    throw refuse('only the committee and operators can engage a brake without exact namespaces');
  for (const { namespace, owning } of places) {
    const team = owning[0]?.spec.owner;
    if (team === undefined) continue;
    throw refuse(
      actsForTeam(docs, person, team)
        ? `a brake of team ${team} must name only namespaces that this team owns`
        : `namespace ${namespace} belongs to team ${team}`,
    );
  }
}

/** The brake of a team does not stop the change of a CRD or an APIService, although that reaches into every namespace. */
export const isInReach = ({ clusters, match, team }: Reach, change: ChangeAttributes): boolean =>
  (team === undefined || change.namespace !== '') && isAbout({ clusters, match, exclude: [] }, change);

/** Whether the brake stops this change while it is on. That of a team holds only where the team is still the owner. */
export const holdsFor = (docs: ReadDocuments, brake: Reach, change: ChangeAttributes): boolean =>
  isInReach(brake, change) &&
  (brake.team === undefined || ownerOf(readPolicies(docs), change.cluster, change.namespace) === brake.team);

/** The chain does not know the namespaces of a proposal's changes, but it knows those of a policy that has an owner. */
export function mayHoldUp(
  docs: ReadDocuments,
  brake: Reach,
  { cluster, requirements }: Pick<Proposal, 'cluster' | 'requirements'>,
): boolean {
  if (!matchesAnyGlob(brake.clusters, cluster)) return false;
  const globs = brake.match.flatMap(({ namespaces = ['*'] }) => namespaces);
  return ofPolicies(requirements).some(({ policy, team }) => {
    const spec = team === undefined ? undefined : docs.get(policyKey(policy))?.spec;
    if (spec === undefined) return brake.team === undefined;
    return ownedNamespaces(spec).some((namespace) => matchesAnyGlob(globs, namespace));
  });
}
