/** `propose govern --team` and `--no-team`. */
import { counted } from '../../../../src/codec/english.ts';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import type { PolicySpec } from '../../../../src/governance/policy.ts';
import { teamRule } from '../../../../src/governance/teams/owners.ts';
import { readTeams } from '../../../../src/review/chain/staff.ts';
import { liveProposals } from '../../../../src/review/configuration/live-proposals.ts';
import { withExtrasOf } from '../../../../src/review/configuration/policies/handover.ts';
import { didYouMean } from '../../../../src/text/nearest.ts';
import type { Team } from '../../../../src/types/chain.ts';
import { SINCE_VERSION } from '../../../../src/types/rules.ts';
import type { Session } from '../../core/chain/session.ts';
import { refuse } from './namespaces.ts';

/** Throws LEDGER_RULES or CLI_USAGE. */
export async function existingTeam(session: Session, name: string, appVersion: number): Promise<Team> {
  if (appVersion < SINCE_VERSION.teams)
    throw new ChainError('LEDGER_RULES', { needed: SINCE_VERSION.teams, appVersion });
  const teams = await readTeams(session);
  const team = teams.find((one) => one.name === name);
  if (team !== undefined) return team;
  const creating = (await liveProposals(session.reader)).find(({ config }) =>
    config.some((change) => change.type === 'team-put' && change.name === name),
  );
  if (creating !== undefined)
    throw usageError(`team ${name} exists only once proposal/${creating.id} is in force. Run this command again then`);
  const known = teams.map((one) => one.name);
  throw usageError(
    `there is no team ${name}${didYouMean(name, known)}. To create it, run \`kubectl chain propose team ${name} --add NAME\``,
  );
}

/** Throws as `existingTeam` does, or CLI_GOVERN. */
export async function checkOwner(session: Session, name: string, appVersion: number): Promise<void> {
  const team = await existingTeam(session, name, appVersion);
  if (team.members.length < 2)
    refuse(
      `team ${name} has ${counted(team.members.length, 'member')}, but its own changes and those of its pipeline would need two`,
      `Add a colleague first: \`kubectl chain propose team ${name} --add NAME\`.`,
    );
}

/** Without the flag, or with the same team, the policy keeps its owner and its votes. `standard`: the policy for a namespace without a team. */
export function withOwner(spec: PolicySpec, team: string | false | undefined, standard: PolicySpec): PolicySpec {
  if (team === undefined || team === (spec.owner ?? false)) return spec;
  const { owner: _owner, ...unowned } = spec;
  return team === false
    ? { ...unowned, require: withExtrasOf(spec, standard.require) }
    : { ...unowned, owner: team, require: withExtrasOf(spec, teamRule(team)) };
}
