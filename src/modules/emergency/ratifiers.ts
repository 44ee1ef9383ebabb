/** Who accepts an incident. Each use notes what it has overridden, so every later proposal gets the same voters. */
import { activePolicies, organisations } from '../../execution/active-config.ts';
import type { Execution } from '../../execution/execution.ts';
import { countApprovers } from '../../governance/approvers.ts';
import type { Person } from '../../governance/author.ts';
import { electorateOf, electorsOf, frozenVoters } from '../../governance/electors.ts';
import { isAbout } from '../../governance/match.ts';
import { votersBesides } from '../../governance/members/recusal.ts';
import type { Policy } from '../../governance/policy.ts';
import { ownedNamespaces, owningPolicies } from '../../governance/teams/owners.ts';
import { idOf, namesPeople, rosterOf } from '../../governance/teams/roster.ts';
import type { OrgId } from '../../types/brand.ts';
import type { ChangeAttributes } from '../../types/change.ts';
import { SINCE_VERSION } from '../../types/rules.ts';
import { companyRequirement, teamRequirements } from '../committee/deciders.ts';
import { actingTeams } from '../committee/teams.ts';
import type { Requirement } from '../proposals/types.ts';
import { runningPeriod } from './brake-periods.ts';
import { brakesOf } from './brake.ts';
import { teamField } from './holders.ts';
import { plannedBrakesOf } from './planned-brake.ts';
import type { Ratifiers, Unratified } from './types.ts';

export const ratifiersOf = ({ team, policies, needsCommittee }: Ratifiers): Ratifiers => ({
  ...teamField(team),
  ...(policies && { policies }),
  ...(needsCommittee && { needsCommittee }),
});

/** The ratifiers of an incident after one more change. */
export function withOverride(
  x: Execution,
  before: Ratifiers,
  matched: readonly Policy[],
  change: ChangeAttributes,
): Ratifiers {
  if (x.appVersion < SINCE_VERSION.teams) return before;
  const { team, policies = [] } = before;
  if (team === undefined)
    return matched.some(({ spec }) => namesPeople(spec.require)) ? { ...before, needsCommittee: true } : before;
  const owning = owningPolicies(activePolicies(x), change.cluster, change.namespace).map(({ name }) => name);
  const isOwnAffair = matched.every(({ spec }) => spec.owner === team) && !passesCompanyBrake(x, change);
  return {
    ...before,
    policies: [...new Set([...policies, ...owning])].sort(),
    ...(!isOwnAffair && { needsCommittee: true }),
  };
}

function passesCompanyBrake({ docs, timeMs }: Execution, change: ChangeAttributes): boolean {
  return [...brakesOf(docs), ...plannedBrakesOf(docs)].some(
    (brake) =>
      brake.team === undefined &&
      runningPeriod(brake, timeMs) !== undefined &&
      isAbout({ clusters: brake.clusters, match: brake.match, exclude: [] }, change),
  );
}

/** The committee replaces a team that has nobody else who could vote, or that no longer owns the namespaces. */
export function ratificationRequirements(
  x: Execution,
  org: OrgId,
  { member, team, policies = [], needsCommittee }: Ratifiers & Pick<Unratified, 'member'>,
): readonly Requirement[] {
  const actor = { org, member };
  if (team === undefined) return [ofCompany(x, actor, needsCommittee ? 'committee' : 'everybody')];
  const owned = activePolicies(x).filter(
    ({ name, spec }) => policies.includes(name) && spec.owner === team && ownedNamespaces(spec).length > 0,
  );
  const seats = teamRequirements(owned)
    .map((requirement) => seatsBesides(requirement, actor))
    .filter((requirement) => canFill(x, requirement, actor));
  const isEnough = seats.length === policies.length && !owned.some((policy) => asksForOrganisations(x, policy));
  // The thresholds of a proposal follow its first requirement.
  return isEnough && !needsCommittee ? seats : [ofCompany(x, actor, 'committee'), ...seats];
}

/** The member who made the changes has taken the author's seat by making them. */
function seatsBesides({ policy, policyDigest, team, approvers = [] }: Requirement, actor: Person): Requirement {
  return {
    policy,
    policyDigest,
    ...teamField(team),
    approvals: 0,
    approvers: approvers.filter(({ author }) => author !== true),
    recused: [idOf(actor)],
    requiredOrgs: [],
    veto: [],
    excludeAuthor: 'none',
    binding: 'strict',
  };
}

function canFill({ docs }: Execution, requirement: Requirement, actor: Person): boolean {
  const orgs = organisations(docs);
  const roster = rosterOf([requirement], orgs, actingTeams(docs));
  const vote = {
    requester: { user: idOf(actor), ...actor },
    claims: [],
    electors: electorsOf(orgs),
    votes: [],
    roster,
  };
  const { met, impossible } = countApprovers(vote, {
    ...requirement,
    recused: [actor, ...frozenVoters(orgs)].map(idOf),
  });
  // A requirement without seats would be met without a ballot.
  return !met && !impossible;
}

/** Whether a change under this policy needs more than the people whom it names. */
function asksForOrganisations({ docs }: Execution, { spec: { require } }: Policy): boolean {
  if (require.approvals + require.requiredOrgs.length + require.veto.length > 0) return true;
  return require.excludeAuthor === 'org' && organisations(docs).length > 1;
}

/** The actor's organisation has no say. If it is alone, the actor has none, unless nobody else votes. */
function ofCompany(x: Execution, actor: Person, deciders: 'committee' | 'everybody'): Requirement {
  const orgs = organisations(x.docs);
  if (orgs.length > 1) return companyRequirement(x, deciders, [actor.org]);
  const requirement = companyRequirement(x, deciders);
  if (x.appVersion < SINCE_VERSION.recusal) return requirement;
  const recused = [idOf(actor)];
  const hasColleague = electorateOf(orgs, requirement).some((org) => votersBesides(org, recused).length > 0);
  if (hasColleague) return { ...requirement, recused };
  return requirement.committee ? ofCompany(x, actor, 'everybody') : requirement;
}
