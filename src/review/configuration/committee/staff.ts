import { anyOf } from '../../../codec/english.ts';
import { idOf, namesIn, voterIds } from '../../../governance/teams/roster.ts';
import { approvableTest, frozenPolicies, possibleAuthors } from '../../../governance/teams/staffing.ts';
import type { ConfigChange } from '../../../types/config-change.ts';
import { orgsAfter } from '../deployers/review-companies.ts';
import type { Staff } from '../../chain/staff.ts';

/** `name`: a team, or ORG/MEMBER. */
export const policiesNaming = (policies: Staff['policies'], name: string): Staff['policies'] =>
  policies.filter(({ spec }) => spec.require.approvers?.flatMap(namesIn).includes(name));

/** Whose changes could not be approved for lack of named approvers. */
export function staffingWarnings({ orgs, teams, policies }: Staff): readonly string[] {
  const frozen = frozenPolicies(policies, orgs, teams);
  return policies.flatMap(({ name, spec: { require } }) => {
    if (require.approvers === undefined) return [];
    const isApprovable = approvableTest(require, orgs, teams);
    const authors = possibleAuthors(orgs);
    const blocked = authors.filter((author) => !isApprovable(author)).map(idOf);
    if (blocked.length === authors.length) return [`policy ${name} would have too few approvers for any change`];
    if (frozen.includes(name))
      return [`policy ${name} cannot be met until a vote replaces the frozen keys of its approvers`];
    return blocked.length === 0
      ? []
      : [`policy ${name} has too few approvers for a change by ${anyOf(blocked)}: somebody else must propose it`];
  });
}

/** The people after these changes, if the chain accepts them. */
export function staffAfter({ orgs: before, teams: known, policies }: Staff, changes: readonly ConfigChange[]): Staff {
  let orgs = before;
  const teams = new Map(known.map(({ name, members }) => [name, members]));
  for (const change of changes) {
    orgs = orgsAfter(orgs, change);
    if (change.type === 'team-put') teams.set(change.name, change.members);
    if (change.type === 'team-delete') teams.delete(change.name);
    if (change.type === 'committee-put')
      orgs = orgs.map((org) => (org.name === change.org ? { ...org, committee: change.members } : org));
  }
  const voters = new Set(voterIds(orgs));
  return {
    orgs,
    teams: [...teams].map(([name, members]) => ({ name, members: members.filter((id) => voters.has(id)) })),
    policies,
  };
}
