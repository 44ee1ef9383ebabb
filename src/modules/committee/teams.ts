import type { Person } from '../../governance/author.ts';
import { idOf, voterIds, withStepIns } from '../../governance/teams/roster.ts';
import { organisations, readPolicies } from '../../execution/active-config.ts';
import { checkReplaces, invalidConfig, versionAt } from '../../execution/config-refusal.ts';
import type { ReadDocuments } from '../../execution/documents.ts';
import type { Execution } from '../../execution/execution.ts';
import { TEAM_MEMBERS_MAX, TEAMS_MAX } from '../../schema/limits.ts';
import type { StepIn, Team } from '../../types/chain.ts';
import type { ConfigChange, ConfigChanges } from '../../types/config-change.ts';
import { STEP_INS_KEY, TEAMS_KEY } from './state-keys.ts';

export const teamsOf = (docs: ReadDocuments): readonly Team[] => docs.get(TEAMS_KEY) ?? [];

export const stepInsOf = (docs: ReadDocuments): readonly StepIn[] => docs.get(STEP_INS_KEY) ?? [];

/** Who can act for each team now. */
export function actingTeams(docs: ReadDocuments): readonly Team[] {
  const stepIns = stepInsOf(docs);
  return stepIns.length === 0 ? teamsOf(docs) : withStepIns(teamsOf(docs), stepIns, organisations(docs));
}

export const actsForTeam = (docs: ReadDocuments, person: Person, team: string): boolean =>
  actingTeams(docs).some(({ name, members }) => name === team && members.includes(idOf(person)));

export const teamOf = (docs: ReadDocuments, name: string): Team | undefined =>
  teamsOf(docs).find((team) => team.name === name);

export function putTeam(x: Execution, { type, name, members, replaces }: ConfigChanges['team-put']): void {
  checkReplaces(type, name, versionAt(x, teamOf(x.docs, name)), replaces);
  const known = voterIds(organisations(x.docs));
  const stranger = members.find((id) => !known.includes(id));
  if (stranger !== undefined) throw invalidConfig(type, `${stranger} is not a voting member`);
  const others = teamsOf(x.docs).filter((team) => team.name !== name);
  if (others.length >= TEAMS_MAX) throw invalidConfig(type, `there are already ${TEAMS_MAX} teams`);
  x.docs.put(
    TEAMS_KEY,
    [...others, { name, members }].sort((a, b) => (a.name < b.name ? -1 : 1)),
  );
}

/** It does not replace a version of the team, so that several newcomers can wait for their votes at once. */
export function joinTeam(x: Execution, name: string, id: string): void {
  const team = teamOf(x.docs, name);
  if (team === undefined) throw invalidConfig('member-put', `there is no team ${name}`);
  const members = [...new Set([...team.members, id])].sort();
  if (members.length > TEAM_MEMBERS_MAX) throw invalidConfig('member-put', `team ${name} is full`);
  putTeam(x, { type: 'team-put', name, members, replaces: versionAt(x, team) ?? null });
}

export function deleteTeam(x: Execution, { type, name, replaces }: ConfigChanges['team-delete']): void {
  checkReplaces(type, name, versionAt(x, teamOf(x.docs, name)), replaces);
  x.docs.put(
    TEAMS_KEY,
    teamsOf(x.docs).filter((team) => team.name !== name),
  );
}

/** Call this after each change that may remove a voter, so that a later member of the same name inherits no team. */
export function pruneTeams(x: Execution): void {
  const teams = teamsOf(x.docs);
  if (teams.length === 0) return;
  const known = new Set(voterIds(organisations(x.docs)));
  x.docs.put(
    TEAMS_KEY,
    teams.map(({ name, members }) => ({ name, members: members.filter((id) => known.has(id)) })),
  );
}

/** A policy may still name a member who was removed. A newcomer must not become an approver by taking that name. */
export function checkNamesUnused(x: Execution, type: string, ids: readonly string[]): void {
  for (const { name, spec } of readPolicies(x.docs)) {
    const taken = spec.require.approvers?.flatMap(({ members }) => members).find((id) => ids.includes(id));
    if (taken !== undefined)
      throw invalidConfig(
        type,
        `policy ${name} still lists a former member called ${taken} as an approver: edit the policy first, or choose another name`,
      );
  }
}

export const removesFromTeam = (docs: ReadDocuments, change: ConfigChange, id: string): boolean =>
  change.type === 'team-put' &&
  !change.members.includes(id) &&
  teamOf(docs, change.name)?.members.includes(id) === true;

export const shrinksTeam = (docs: ReadDocuments, change: ConfigChange): boolean =>
  change.type === 'team-put' && change.members.every((id) => teamOf(docs, change.name)?.members.includes(id));
