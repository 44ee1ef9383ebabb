import type { Policy } from '../../../../src/governance/policy.ts';
import { idOf, namesIn } from '../../../../src/governance/teams/roster.ts';
import { approvableTest, frozenPolicies, possibleAuthors } from '../../../../src/governance/teams/staffing.ts';
import { TEAMS_KEY } from '../../../../src/modules/committee/state-keys.ts';
import type { Organisation, Team } from '../../../../src/types/chain.ts';
import { organisations } from '../../core/chain/identity.ts';
import { policiesInForce } from '../../core/chain/policies-in-force.ts';
import type { Session } from '../../core/chain/session.ts';
import { readDocument } from '../../core/chain/state-documents.ts';

/** The part of the configuration that decides who approves. */
export interface Staff {
  readonly orgs: readonly Organisation[];
  readonly teams: readonly Team[];
  readonly policies: readonly Pick<Policy, 'name' | 'spec'>[];
}

export async function readTeams({ reader }: Session): Promise<readonly Team[]> {
  return (await readDocument(reader, TEAMS_KEY)) ?? [];
}

export async function readStaff(session: Session): Promise<Staff> {
  return {
    orgs: await organisations(session),
    teams: await readTeams(session),
    policies: await policiesInForce(session),
  };
}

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
      : [`policy ${name} has too few approvers for a change by ${blocked.join(' or ')}: somebody else must propose it`];
  });
}
