import { anyOf } from '../../../codec/english.ts';
import { idOf, namesIn } from '../../../governance/teams/roster.ts';
import { approvableTest, frozenPolicies, possibleAuthors } from '../../../governance/teams/staffing.ts';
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
