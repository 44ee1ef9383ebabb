/** Where a member may act without votes if teams own namespaces. Break-glass and tickets both ask here. */
import { organisations, readPolicies } from '../../execution/active-config.ts';
import type { ReadDocuments } from '../../execution/documents.ts';
import type { Person } from '../../governance/author.ts';
import { isInCommittee } from '../../governance/electors.ts';
import type { Policy } from '../../governance/policy.ts';
import { ownerOf } from '../../governance/teams/owners.ts';
import { idOf } from '../../governance/teams/roster.ts';
import type { Organisation, Team } from '../../types/chain.ts';
import { actsForTeam } from '../committee/teams.ts';
import type { OpenBreakGlass, Scope } from './types.ts';

/** The owner of each namespace that the scopes name. It is undefined for no owner, for a pattern, and for all namespaces. */
export function ownersOfScopes(
  docs: ReadDocuments,
  cluster: string,
  match: readonly Scope[],
): ReadonlyMap<string, string | undefined> {
  const policies = readPolicies(docs);
  const named = match.flatMap(({ namespaces = ['*'] }) => namespaces);
  return new Map(named.map((namespace) => [namespace, ownerOf(policies, cluster, namespace)]));
}

export const isOutsider = (docs: ReadDocuments, person: Person, team: string | undefined): boolean =>
  team !== undefined && !actsForTeam(docs, person, team);

/** For a member of the organisation in which the break-glass is open. `teams` are the acting ones. */
export function mayClose(
  orgs: readonly Organisation[],
  teams: readonly Team[],
  person: Person,
  { member, team }: Pick<OpenBreakGlass, 'member' | 'team'>,
): boolean {
  if (team === undefined || member === person.member || isInCommittee(orgs, person)) return true;
  if (teams.some(({ name, members }) => name === team && members.includes(idOf(person)))) return true;
  const signer = orgs.find(({ name }) => name === person.org)?.members.find(({ name }) => name === person.member);
  return signer?.roles.includes('operator') === true;
}

/** The members who can open the team's break-glass, as a message names them. */
export function onCallIn(docs: ReadDocuments, team: string): readonly string[] {
  const orgs = organisations(docs);
  return orgs.flatMap(({ name: org, members }) =>
    members
      .filter(({ roles, frozen }) => roles.includes('emergency') && frozen !== true)
      .filter(({ name }) => actsForTeam(docs, { org, member: name }, team))
      .map(({ name }) => (orgs.length === 1 ? name : `${org}/${name}`)),
  );
}

/**
 * A policy that no emergency in a namespace of this team overrides. The committee's policies guard the ways into other
 * namespaces, such as the Pods of an exempt ServiceAccount.
 */
export const unbreakablePolicy = (matched: readonly Policy[], team: string | undefined): Policy | undefined =>
  matched.find(({ spec }) => (spec.owner === undefined ? spec.require.committee === true : spec.owner !== team));
