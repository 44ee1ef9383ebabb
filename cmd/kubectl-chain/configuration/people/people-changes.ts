/** The changes that make the chain match a file of people. */
import { idOf, personOf } from '../../../../src/governance/teams/roster.ts';
import { missingIn } from '../../../../src/review/configuration/change-review.ts';
import { versionOf } from '../../../../src/review/configuration/comparison.ts';
import type { Member } from '../../../../src/types/chain.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { putIfChanged } from '../../core/config/propose-config.ts';
import { committeeChange } from '../committee/propose-committee.ts';
import { unmapping } from '../committee/user-mappings.ts';
import { PASSKEY, type ListedPerson, type PeopleFile } from './people-file.ts';
import { listableMembers, ownTeams, type PresentPeople } from './present-people.ts';

const isSameSet = (a: readonly string[], b: readonly string[]): boolean =>
  missingIn(a, b).length + missingIn(b, a).length === 0;

export const isUnchanged = (before: Member, { roles, chat }: ListedPerson): boolean =>
  isSameSet(before.roles, roles) && before.chat === chat;

const isVoter = ({ roles }: Pick<Member, 'roles'>): boolean => roles.includes('member');

export const votersIn = ({ people }: PeopleFile): readonly string[] => people.filter(isVoter).map(({ name }) => name);

/**
 * The chain checks the number of voters after each change, and takes whoever loses the vote out of teams and the committee.
 * So people are added first, then seated, and removed last. In this order, the changes can also be cut into several proposals.
 */
export function peopleChanges(file: PeopleFile, present: PresentPeople): readonly ConfigChange[] {
  const { org, cluster, bindings } = present;
  const changesOf = (person: ListedPerson) => [...memberChange(person, present), ...userChanges(person, present)];
  const leavers = listableMembers(org).filter(({ name }) => !file.people.some((one) => one.name === name));
  const users = new Set(file.people.flatMap((one) => one.users));
  const unmapped = bindings.filter((binding) => {
    const isHere = binding.cluster === cluster;
    if (binding.org !== org.name || (isHere && users.has(binding.user))) return false;
    return [...leavers, ...(isHere ? file.people : [])].some(({ name }) => name === binding.member);
  });
  const deletedTeams = ownTeams(present).filter(
    ({ name, members }) => file.teams?.has(name) === false && members.every((id) => personOf(id).org === org.name),
  );
  const keptSeats = org.committee?.filter((name) => votersIn(file).includes(name));
  const hasNewSeats =
    file.committee !== undefined && (keptSeats === undefined || !isSameSet(keptSeats, file.committee));
  return [
    ...file.people.filter(isVoter).flatMap(changesOf),
    ...deletedTeams.map((team): ConfigChange => ({ type: 'team-delete', name: team.name, replaces: versionOf(team) })),
    ...teamChanges(file, present, deletedTeams),
    ...(hasNewSeats ? committeeChange(org, file.committee ?? []) : []),
    ...file.people.filter((person) => !isVoter(person)).flatMap(changesOf),
    ...unmapped.map(unmapping),
    ...leavers.map((one): ConfigChange => ({
      type: 'member-delete',
      org: org.name,
      name: one.name,
      replaces: versionOf(one),
    })),
  ];
}

function memberChange(person: ListedPerson, { org }: PresentPeople): readonly ConfigChange[] {
  const { name, roles, chat } = person;
  const before = org.members.find((one) => one.name === name);
  const key = person.key === PASSKEY ? before?.key : person.key;
  if (key === undefined || (before !== undefined && isUnchanged(before, person))) return [];
  const member = { name, key, roles, ...(chat !== undefined && { chat }) };
  return putIfChanged(before, member, (replaces) => ({ type: 'member-put', org: org.name, member, replaces }));
}

function userChanges(
  { name, users }: ListedPerson,
  { org, cluster, bindings }: PresentPeople,
): readonly ConfigChange[] {
  return users.flatMap((user) => {
    const before = bindings.find((one) => one.cluster === cluster && one.user === user);
    const binding = { cluster, user, org: org.name, member: name };
    return putIfChanged(before, binding, (replaces) => ({ type: 'binding-put', binding, replaces }));
  });
}

/** A team that only loses a leaver needs no change. The removal then remains a vote about that person, who cannot block it. */
function teamChanges(
  file: PeopleFile,
  present: PresentPeople,
  deleted: PresentPeople['teams'],
): readonly ConfigChange[] {
  if (file.teams === undefined) return [];
  const idIn = (member: string): string => idOf({ org: present.org.name, member });
  const voters = votersIn(file).map(idIn);
  const names = new Set([...file.teams.keys(), ...missingIn(deleted, ownTeams(present)).map(({ name }) => name)]);
  return [...names].flatMap((name) => {
    const before = present.teams.find((team) => team.name === name);
    const others = before?.members.filter((id) => personOf(id).org !== present.org.name) ?? [];
    const team = { name, members: [...others, ...(file.teams?.get(name) ?? []).map(idIn)].sort() };
    const kept = before?.members.filter((id) => others.includes(id) || voters.includes(id));
    if (kept !== undefined && isSameSet(kept, team.members)) return [];
    return putIfChanged(before, team, (replaces) => ({ type: 'team-put', ...team, replaces }));
  });
}
