/** Who may act without a vote on what belongs to a team. From app version 12 on. */
import { organisations } from '../../execution/active-config.ts';
import type { ReadDocuments } from '../../execution/documents.ts';
import { isSamePerson, type Person } from '../../governance/author.ts';
import { isInCommittee } from '../../governance/electors.ts';
import type { Proposal } from '../proposals/types.ts';
import { actsForTeam } from './teams.ts';

/** Operators and the committee can stop things in every namespace. */
export const actsForCompany = (docs: ReadDocuments, person: Person): boolean =>
  isInCommittee(organisations(docs), person) ||
  organisations(docs).some(
    ({ name, members }) =>
      name === person.org && members.some((one) => one.name === person.member && one.roles.includes('operator')),
  );

export const speaksOnlyForCommittee = (docs: ReadDocuments, person: Person, team: string): boolean =>
  isInCommittee(organisations(docs), person) && !actsForTeam(docs, person, team);

/** Why this person may neither claim nor withdraw a proposal that a refusal has opened. Undefined if no team keeps them from it. */
export function outsiderProblem(
  docs: ReadDocuments,
  { requirements, requester }: Pick<Proposal, 'requirements' | 'requester'>,
  person: Person,
): string | undefined {
  const teams = [...new Set(requirements.flatMap(({ team }) => team ?? []))];
  if (teams.length === 0 || isSamePerson(requester, person) || isInCommittee(organisations(docs), person))
    return undefined;
  if (teams.some((team) => actsForTeam(docs, person, team))) return undefined;
  return `it belongs to team ${teams.join(' and team ')}, and ${person.member} is neither in that team nor in the committee`;
}
