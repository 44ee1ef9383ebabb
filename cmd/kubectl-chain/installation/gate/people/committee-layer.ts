/** Whether the committee, and the teams that own namespaces, can do what the policies expect of them. */
import { toPropose, warning, type Problem } from '../../../../../src/client/problems/problem.ts';
import { counted } from '../../../../../src/codec/english.ts';
import { committeeOf, frozenVoters, voters } from '../../../../../src/governance/electors.ts';
import { ownedNamespaces } from '../../../../../src/governance/teams/owners.ts';
import { idOf } from '../../../../../src/governance/teams/roster.ts';
import type { Staff } from '../../../../../src/review/chain/staff.ts';
import { when } from '../../../../../src/review/configuration/change-review.ts';
import { named, say } from '../../../../../src/text/sentence.ts';
import type { Organisation } from '../../../../../src/types/chain.ts';
import { withProblems, type Layer } from '../layer.ts';

/** A change of a pipeline, or of a member of the team, needs so many of its members. */
const TEAM_KEYS_MIN = 2;

/** A layer is absent if it has no problems. */
export function committeeLayers({ orgs, teams, policies }: Staff): readonly Layer[] {
  const owners = teams.filter(({ name }) =>
    policies.some(({ spec }) => spec.owner === name && ownedNamespaces(spec).length > 0),
  );
  const frozen = frozenVoters(orgs).map(idOf);
  const ofTeams = owners.flatMap(({ name, members }) => {
    const keys = members.filter((id) => !frozen.includes(id)).length;
    const text = say`team ${named(name)} has ${counted(keys, 'usable key')}, but needs ${TEAM_KEYS_MIN} to approve changes by itself`;
    const remedy = say`To add a colleague, ${toPropose(`team ${name} --add NAME`, 'run')}`;
    return when(keys < TEAM_KEYS_MIN, warning('team-too-small', text, remedy));
  });
  const ofCommittee = orgs.flatMap((org) => committeeProblems(org, orgs.length === 1, owners.length > 0));
  return [
    ...layerOf('committee', 'it cannot protect the teams, or cannot spare a key', ofCommittee),
    ...layerOf('teams', `${counted(ofTeams.length, 'team')} with too few keys`, ofTeams),
  ];
}

const layerOf = (layer: string, summary: string, problems: readonly Problem[]): readonly Layer[] =>
  when(problems.length > 0, {
    layer,
    required: false,
    notCovered: 'keys that are lost, but not frozen',
    ...withProblems(problems),
    summary,
  });

function committeeProblems(org: Organisation, isSole: boolean, hasOwners: boolean): readonly Problem[] {
  const { name, committee, votesRequired } = org;
  const ofOrg = isSole ? '' : say` of ${named(name)}`;
  const add = (...names: readonly string[]) =>
    toPropose(`committee --add ${names.map((one) => (isSole ? one : `${name}/${one}`)).join()}`, 'run');
  if (committee === undefined) {
    const text = say`teams own namespaces, but every voter${ofOrg} still votes on the configuration, including the members and policies of other teams`;
    return when(hasOwners, warning('no-committee', text, say`To name a committee, ${add('NAME', 'NAME', 'NAME')}`));
  }
  const seated = committeeOf(org);
  const keys = seated.filter(({ frozen }) => frozen !== true).length;
  // A company that consists of its founders has nobody whom it could add.
  const hasCandidate = voters(org).some((member) => member.frozen !== true && !seated.includes(member));
  return [
    ...when(
      keys <= votesRequired && hasCandidate,
      warning(
        'committee-without-spare',
        say`the committee${ofOrg} has ${counted(keys, 'usable key')}, and its vote needs ${votesRequired}. If one is lost, no other voter can help to replace it`,
        say`To add a member, ${add('NAME')}`,
      ),
    ),
    ...when(
      isSole && hasOwners && votesRequired === 1,
      warning(
        'committee-of-one-vote',
        'one member of the committee alone can change every team and policy',
        say`To require two, ${toPropose('member --votes-required 2', 'run')}`,
      ),
    ),
  ];
}
