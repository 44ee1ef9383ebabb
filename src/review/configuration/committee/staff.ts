import { anyOf } from '../../../codec/english.ts';
import type { Person } from '../../../governance/author.ts';
import { hasCommittee, voters } from '../../../governance/electors.ts';
import type { PolicySpec } from '../../../governance/policy.ts';
import { idOf, namesIn, rosterOf, voterIds } from '../../../governance/teams/roster.ts';
import { approvableTest, frozenPolicies, possibleAuthors } from '../../../governance/teams/staffing.ts';
import type { Organisation } from '../../../types/chain.ts';
import type { ConfigChange } from '../../../types/config-change.ts';
import { orgsAfter } from '../deployers/review-companies.ts';
import type { Staff } from '../../chain/staff.ts';

/** `name`: a team, or ORG/MEMBER. */
export const policiesNaming = (policies: Staff['policies'], name: string): Staff['policies'] =>
  policies.filter(({ spec }) => spec.require.approvers?.flatMap(namesIn).includes(name));

/** Whose changes could not be approved for lack of named approvers. */
export function staffingWarnings({ orgs, teams, policies }: Staff): readonly string[] {
  const frozen = frozenPolicies(policies, orgs, teams);
  const authors = possibleAuthors(orgs);
  // All namespaces of a team have the same requirement.
  const answers = new Map<string, readonly string[]>();
  return policies.flatMap(({ name, spec: { require } }) => {
    if (require.approvers === undefined) return [];
    const blocked = answers.getOrInsertComputed(JSON.stringify(require), () => blockedAuthors(require, orgs, teams));
    if (blocked.length === authors.length) return [`policy ${name} would have too few approvers for any change`];
    if (frozen.includes(name))
      return [`policy ${name} cannot be met until a vote replaces the frozen keys of its approvers`];
    return blocked.length === 0
      ? []
      : [`policy ${name} has too few approvers for a change by ${anyOf(blocked)}: somebody else must propose it`];
  });
}

/**
 * One count reads every member, so a count for each author would take seconds in a large company. Authors whom the requirement does not name differ only
 * in their organisation and in whether they vote, so one of them answers for all the others.
 */
function blockedAuthors(require: PolicySpec['require'], orgs: Staff['orgs'], teams: Staff['teams']): readonly string[] {
  const isApprovable = approvableTest(require, orgs, teams);
  const named = new Set(rosterOf([require], orgs, teams).flatMap(({ members }) => members));
  const voting = new Set(voterIds(orgs));
  const kindOf = (author: Person): string =>
    named.has(idOf(author)) ? idOf(author) : `${voting.has(idOf(author)) ? 'voter' : 'pipeline'} of ${author.org}`;
  const answers = new Map<string, boolean>();
  return possibleAuthors(orgs)
    .filter((author) => !answers.getOrInsertComputed(kindOf(author), () => isApprovable(author)))
    .map(idOf);
}

/** The people after these changes, if the chain accepts them. */
export const staffAfter = (before: Staff, changes: readonly ConfigChange[]): Staff =>
  changes.reduce(withChange, before);

function withChange(staff: Staff, change: ConfigChange): Staff {
  const orgs = orgsAfter(staff.orgs, change);
  switch (change.type) {
    case 'team-put':
    case 'team-delete':
      return withTeam(staff, change.name, change.type === 'team-put' ? change.members : undefined);
    case 'committee-put':
      return {
        ...staff,
        orgs: orgs.map((org) => (org.name === change.org ? { ...org, committee: change.members } : org)),
      };
    case 'member-put': {
      const id = idOf({ org: change.org, member: change.member.name });
      if (!change.member.roles.includes('member')) return withoutSeats({ ...staff, orgs }, (one) => one === id);
      const invited = staff.teams.filter(({ name }) => change.invitation?.link.teams.includes(name));
      return invited.reduce((all, { name, members }) => withTeam(all, name, [...new Set([...members, id])].sort()), {
        ...staff,
        orgs,
      });
    }
    case 'member-delete':
      return withoutSeats({ ...staff, orgs }, (id) => id === idOf({ org: change.org, member: change.name }));
    case 'validator-remove':
      return withoutSeats({ ...staff, orgs }, (id) => id.startsWith(`${change.org}/`));
    case 'validator-join': {
      // On a chain that has a committee, an organisation begins with its first voters as its own.
      const seated = (org: Organisation): Organisation =>
        staff.orgs.includes(org)
          ? org
          : {
              ...org,
              committee: voters(org)
                .map(({ name }) => name)
                .sort(),
            };
      return { ...staff, orgs: hasCommittee(staff.orgs) ? orgs.map(seated) : orgs };
    }
    default:
      return orgs === staff.orgs ? staff : { ...staff, orgs };
  }
}

function withTeam(staff: Staff, name: string, members: readonly string[] | undefined): Staff {
  const others = staff.teams.filter((team) => team.name !== name);
  return { ...staff, teams: members ? [...others, { name, members }] : others };
}

/** A later member of the same name inherits neither a team nor a seat in the committee. */
const withoutSeats = ({ orgs, teams, policies }: Staff, isGone: (id: string) => boolean): Staff => ({
  orgs: orgs.map((org) =>
    org.committee
      ? { ...org, committee: org.committee.filter((member) => !isGone(idOf({ org: org.name, member }))) }
      : org,
  ),
  teams: teams.map((team) =>
    team.members.some(isGone) ? { ...team, members: team.members.filter((id) => !isGone(id)) } : team,
  ),
  policies,
});
