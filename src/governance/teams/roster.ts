import type { Proposal, Requirement, RosterEntry, Vote } from '../../modules/proposals/types.ts';
import type { OrgId } from '../../types/brand.ts';
import type { ApproverGroup, Organisation, StepIn, Team } from '../../types/chain.ts';
import { committeeOnly, voters } from '../electors.ts';
import { capOf } from '../members/passkeys.ts';

/** Names in a roster that no team and no member can have. */
export const COMMITTEE = ':committee';
export const AUTHOR = ':author';

type Person = Pick<Vote, 'org' | 'member'>;

/** `ORG/MEMBER`, as policies and teams name a person. */
export const idOf = ({ org, member }: Person): string => `${org}/${member}`;

export function personOf(id: string): Person {
  const slash = id.indexOf('/');
  return { org: id.slice(0, slash) as OrgId, member: id.slice(slash + 1) };
}

/** A frozen key is included: a vote can replace it while a proposal waits. */
export const voterIds = (orgs: readonly Organisation[]): readonly string[] =>
  orgs.flatMap(({ name: org, members }) =>
    members.flatMap(({ name, roles }) => (roles.includes('member') ? [idOf({ org, member: name })] : [])),
  );

/** Only the name of a member has a slash, so the two kinds cannot collide. */
export const namesIn = ({ teams, members, author }: ApproverGroup): readonly string[] => [
  ...teams,
  ...members,
  ...(author ? [AUTHOR] : []),
];

export const terminalsOnly = (org: Organisation): Organisation => ({ ...org, members: voters(org) });

export const committeeIds = (orgs: readonly Organisation[]): readonly string[] => voterIds(orgs.map(committeeOnly));

/** The teams, with the committee in each one for which it has stepped in. */
export function withStepIns(
  teams: readonly Team[],
  stepIns: readonly StepIn[],
  orgs: readonly Organisation[],
): readonly Team[] {
  return teams.map((team) =>
    stepIns.some((one) => one.team === team.name)
      ? { ...team, members: [...new Set([...team.members, ...committeeIds(orgs)])].sort() }
      : team,
  );
}

export const namesPeople = ({ approvers, committee }: Pick<Requirement, 'approvers' | 'committee'>): boolean =>
  approvers !== undefined || committee === true;

/** The voters behind each name in these requirements, sorted by name. Members without a terminal are among them only if passkeys are allowed. */
export function rosterOf(
  requirements: readonly Pick<Requirement, 'approvers' | 'committee' | 'passkeys'>[],
  orgs: readonly Organisation[],
  teams: readonly Team[],
  { org, member }: Pick<Proposal['requester'], 'org' | 'member'> = { org: null, member: null },
): readonly RosterEntry[] {
  const able = new Set(voterIds(capOf(requirements) > 0 ? orgs : orgs.map(terminalsOnly)));
  const names = new Set(requirements.flatMap(({ approvers = [] }) => approvers.flatMap(namesIn)));
  if (requirements.some(({ committee }) => committee)) names.add(COMMITTEE);
  const known = [
    ...teams,
    { name: COMMITTEE, members: committeeIds(orgs) },
    { name: AUTHOR, members: org === null || member === null ? [] : [idOf({ org, member })] },
  ];
  return [...names].sort().map((name) => ({
    name,
    members: (known.find((team) => team.name === name)?.members ?? [name]).filter((id) => able.has(id)),
  }));
}

/** The roster of an approved proposal gains nobody and keeps those who left, because evidence of an earlier use is counted from it. */
export function narrowedRoster(roster: readonly RosterEntry[], now: readonly RosterEntry[]): readonly RosterEntry[] {
  return roster.map((entry) => {
    const { name, members, former = [] } = entry;
    const current = now.find((one) => one.name === name)?.members ?? [];
    const left = members.filter((id) => !current.includes(id));
    if (left.length === 0) return entry;
    return { name, members: members.filter((id) => current.includes(id)), former: [...former, ...left] };
  });
}

/** The roster as it was when the proposal was approved. */
export const rosterAtApproval = (roster: readonly RosterEntry[] = []): readonly RosterEntry[] =>
  roster.map(({ name, members, former = [] }) => ({ name, members: [...members, ...former] }));

export const membersOfGroup = (roster: readonly RosterEntry[] = [], group: ApproverGroup): readonly string[] =>
  roster.flatMap(({ name, members }) => (namesIn(group).includes(name) ? members : []));

export const membersNamed = (roster: readonly RosterEntry[] = [], name: string): readonly string[] =>
  roster.find((entry) => entry.name === name)?.members ?? [];

export const isOnRoster = (roster: readonly RosterEntry[] | undefined, person: Person): boolean =>
  roster?.some(({ members }) => members.includes(idOf(person))) === true;
