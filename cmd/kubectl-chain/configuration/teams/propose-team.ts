import { LABEL } from '../../../../src/governance/policy-values.ts';
import { voterIds } from '../../../../src/governance/teams/roster.ts';
import { checkStaffed } from '../../../../src/governance/teams/staffing.ts';
import { TEAM_MEMBERS_MAX } from '../../../../src/schema/limits.ts';
import { missingIn } from '../../../../src/review/configuration/change-review.ts';
import { versionOf } from '../../../../src/review/configuration/comparison.ts';
import { proposeConfig, putIfChanged, requireVersion } from '../../core/config/propose-config.ts';
import type { SigningOptions } from '../../core/output/options.ts';
import { withoutKind } from '../../core/output/print.ts';
import { listed } from '../../core/terminal/flags.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import { readStaff } from '../../../../src/review/chain/staff.ts';

interface TeamOptions extends SigningOptions {
  readonly add?: readonly string[];
  readonly remove?: readonly string[];
  readonly delete?: boolean;
}

export async function proposeTeam(terminal: Terminal, word: string, options: TeamOptions): Promise<void> {
  const name = withoutKind(word, 'team');
  const { add = [], remove = [], delete: isDeleted = false } = options;
  const isEdited = add.length + remove.length > 0;
  if (!LABEL.test(name))
    throw usageError(
      'a team name must be at most 63 lowercase letters, digits and hyphens, and cannot start or end with a hyphen',
    );
  if (isEdited === isDeleted) throw usageError('give --add or --remove with a member, or only --delete');
  return proposeConfig(terminal, options, async (session, { org }) => {
    const { orgs, teams, policies } = await readStaff(session);
    const before = teams.find((team) => team.name === name);
    const others = teams.filter((team) => team !== before);
    if (isDeleted) {
      const replaces = requireVersion(before === undefined ? null : versionOf(before), `team/${name}`);
      checkStaffed(policies, orgs, others);
      return [{ type: 'team-delete', name, replaces }];
    }
    const added = membersIn(add, org, voterIds(orgs), 'is not a voting member: see kubectl chain members');
    const removed = membersIn(
      remove,
      org,
      before?.members ?? [],
      `is not in team ${name}: see kubectl chain members --teams`,
    );
    const team = { name, members: [...new Set([...missingIn(removed, before?.members ?? []), ...added])].sort() };
    if (team.members.length > TEAM_MEMBERS_MAX) throw usageError(`a team has at most ${TEAM_MEMBERS_MAX} members`);
    checkStaffed(policies, orgs, [...others, team]);
    return putIfChanged(before, team, (replaces) => ({ type: 'team-put', ...team, replaces }));
  });
}

/** The values of a flag as ORG/MEMBER. `otherwise` says what is wrong with one that is not `known`. */
export function membersIn(
  values: readonly string[],
  org: string,
  known: readonly string[],
  otherwise: string,
): readonly string[] {
  const ids = values
    .flatMap((value) => (known.includes(value) ? value : listed([value])))
    .map((text) => (text.includes('/') ? text : `${org}/${text}`));
  const [unknown] = missingIn(known, ids);
  if (unknown !== undefined) throw usageError(`${unknown} ${otherwise}`);
  return ids;
}
