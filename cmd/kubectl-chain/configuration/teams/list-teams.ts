import type { Team } from '../../../../src/types/chain.ts';
import { withReadSession } from '../../core/chain/session.ts';
import type { ListOptions } from '../../core/output/options.ts';
import { isForPerson, printList, type View } from '../../core/output/print.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { frozenVoters } from '../../../../src/governance/electors.ts';
import { idOf } from '../../../../src/governance/teams/roster.ts';
import { readStaff } from '../../../../src/review/chain/staff.ts';
import { policiesNaming } from '../../../../src/review/configuration/committee/staff.ts';
import { withoutOrg } from '../../../../src/client/sentences/naming.ts';

interface TeamJson extends Team {
  /** Those of `members` who cannot vote until their key is replaced. */
  readonly frozen: readonly string[];
  readonly policies: readonly string[];
}

const teamView = (nameOf: (id: string) => string): View<TeamJson> => ({
  kind: 'Team',
  name: ({ name }) => `team/${name}`,
  columns: [
    { header: 'NAME', cell: ({ name }) => name },
    {
      header: 'MEMBERS',
      cell: ({ members, frozen }) =>
        members.map((id) => `${nameOf(id)}${frozen.includes(id) ? ' (frozen)' : ''}`).join(','),
    },
    { header: 'POLICIES', cell: ({ policies }) => policies.join(',') },
  ],
});

export async function listTeams(terminal: Terminal, options: ListOptions): Promise<void> {
  await withReadSession(terminal, options, async (session) => {
    const { orgs, teams, policies } = await readStaff(session);
    const frozen = frozenVoters(orgs).map(idOf);
    const found = teams.map(({ name, members }) => ({
      name,
      members,
      frozen: members.filter((id) => frozen.includes(id)),
      policies: policiesNaming(policies, name).map((policy) => policy.name),
    }));
    const nameOf = (id: string): string => (isForPerson(terminal, options) ? withoutOrg(id, orgs) : id);
    await printList(terminal, options, teamView(nameOf), found);
  });
}
