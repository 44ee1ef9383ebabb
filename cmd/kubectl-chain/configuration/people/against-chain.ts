/** The mistakes of a file of people that only the chain shows. The chain would refuse most of them too, but without a line. */
import { keyMaterialOf } from '../../../../src/codec/ssh-key.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import { committeeOf } from '../../../../src/governance/electors.ts';
import { hasOnlyPasskey, isPage } from '../../../../src/governance/members/passkeys.ts';
import { idOf, namesIn } from '../../../../src/governance/teams/roster.ts';
import { frozenPolicies, unstaffedPolicies } from '../../../../src/governance/teams/staffing.ts';
import { policiesNaming, staffAfter } from '../../../../src/review/configuration/committee/staff.ts';
import { TEAMS_MAX } from '../../../../src/schema/limits.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { SINCE_VERSION } from '../../../../src/types/rules.ts';
import { seatsProblem } from '../committee/propose-committee.ts';
import type { Mistakes } from './mistakes.ts';
import { isUnchanged } from './people-changes.ts';
import { PASSKEY, type ListedPerson, type PeopleFile } from './people-file.ts';
import type { PresentPeople } from './present-people.ts';

const ONE_LEAVER = 'To remove somebody anyway, use kubectl chain propose member --delete NAME';

export function checkRules(mistakes: Mistakes, file: PeopleFile, appVersion: number): void {
  if (appVersion >= SINCE_VERSION.teams) return;
  const needs = `needs version ${SINCE_VERSION.teams} of the chain rules: run kubectl chain propose upgrade, or remove this line`;
  if (file.committee !== undefined) mistakes.add(['committee'], `committee ${needs}`);
  for (const { at, chat } of file.people) if (chat !== undefined) mistakes.add([...at, 'chat'], `chat ${needs}`);
}

export function checkPerson(mistakes: Mistakes, person: ListedPerson, present: PresentPeople): void {
  const { at, name, describedOrg, users } = person;
  const { org, cluster, bindings, policies } = present;
  const before = org.members.find((one) => one.name === name);
  if ([before ?? person, person].some(isPage))
    return mistakes.add(at, 'the voting page does not belong in this file: use kubectl chain propose page');
  mistakes.add([...at, 'key'], keyProblem(person, present));
  if (describedOrg !== undefined && describedOrg !== org.name)
    mistakes.add([...at, 'key'], `this descriptor was made for the organisation ${describedOrg}, not for ${org.name}`);
  if (before?.frozen === true && !isUnchanged(before, person))
    mistakes.add(
      at,
      `the key of ${name} is frozen, so the file cannot change this member: use kubectl chain propose member`,
    );
  const [naming] = before === undefined ? policiesNaming(policies, idOf({ org: org.name, member: name })) : [];
  if (naming !== undefined)
    mistakes.add(at, `policy ${naming.name} still lists a former member called ${name}: edit the policy first`);
  for (const [i, user] of users.entries()) {
    const other = bindings.find((one) => one.cluster === cluster && one.user === user && one.org !== org.name);
    if (other !== undefined) mistakes.add([...at, 'user', i], `the user ${user} belongs to ${other.org}`);
  }
}

/** Members without a terminal join by an invitation, so a file that was right yesterday lacks them. It removes them only if it says so. */
export function checkRemovals(mistakes: Mistakes, { people, remove }: PeopleFile, { org }: PresentPeople): void {
  const isListed = (name: string): boolean => people.some((one) => one.name === name);
  for (const [i, name] of remove.entries())
    if (isListed(name)) mistakes.add(['remove', i], `${name} is also listed under people`);
  for (const { name } of org.members.filter(hasOnlyPasskey))
    if (!isListed(name) && !remove.includes(name))
      mistakes.add(
        ['people'],
        `${name} has joined by an invitation, and is missing. Add {name: ${name}, key: ${PASSKEY}} here and ${name} to their teams, or write remove: [${name}]`,
      );
}

/** The file never replaces a key: if it is out of date, that would bring back one that was lost or stolen. */
function keyProblem({ name, key }: ListedPerson, { org, orgs }: PresentPeople): string | undefined {
  if (key === undefined) return undefined;
  const before = org.members.find((one) => one.name === name);
  if (before === undefined && key === PASSKEY)
    return `${name} is not a member. Remove this entry, or first run kubectl chain invite ${name} --link`;
  const inForce = before && hasOnlyPasskey(before) ? PASSKEY : before?.key;
  if (inForce !== undefined)
    return inForce === key
      ? undefined
      : `${name} has another key on this chain. If the file is out of date, write key: ${inForce}. To replace the key, use kubectl chain propose member -f DESCRIPTOR`;
  for (const { name: owner, members } of orgs) {
    const holder = members.find((one) => keyMaterialOf(one.key) === keyMaterialOf(key));
    if (holder !== undefined)
      return `this key is registered for ${owner}/${holder.name}, and a member cannot be renamed`;
  }
  // This takes a millisecond, and the chain has checked the keys of its members.
  return key === PASSKEY || nativeBackend.isRegistrableKey(key) ? undefined : 'this is not a valid public key';
}

/** The committee and the teams must still be able to vote after these changes. */
export function checkSeats(mistakes: Mistakes, changes: readonly ConfigChange[], present: PresentPeople): void {
  const { orgs, teams, policies } = staffAfter(present, changes);
  const org = orgs.find(({ name }) => name === present.org.name) ?? present.org;
  const usable = (one: typeof org) => committeeOf(one).flatMap(({ name, frozen }) => (frozen ? [] : name));
  if (usable(org).length < usable(present.org).length)
    mistakes.add(['committee'], seatsProblem(org, usable(org))?.concat(', and frozen keys do not count'));
  if (teams.length > TEAMS_MAX) mistakes.add(['teams'], `a chain has at most ${TEAMS_MAX} teams`);

  const unmet = (staff: Pick<PresentPeople, 'orgs' | 'teams'>): readonly string[] => [
    ...unstaffedPolicies(policies, staff.orgs, staff.teams).map(({ name }) => name),
    ...frozenPolicies(policies, staff.orgs, staff.teams),
  ];
  const [unmetBefore, unmetAfter] = [unmet(present), unmet({ orgs, teams })];
  for (const { name, spec } of policies) {
    const named = spec.require.approvers?.flatMap(namesIn) ?? [];
    const changed = present.teams.filter(
      (team) =>
        named.includes(team.name) &&
        teams.find((one) => one.name === team.name)?.members.join() !== team.members.join(),
    );
    const deleted = changed.find((team) => !teams.some((one) => one.name === team.name));
    const isOwnerAlone = changed.some(
      (team) => team.name === spec.owner && teams.some((one) => one.name === team.name && one.members.length < 2),
    );
    const at = changed[0] === undefined ? ['people'] : ['teams', changed[0].name];
    if (deleted !== undefined) mistakes.add(['teams'], `team ${deleted.name} is missing, but policy ${name} needs it`);
    else if (isOwnerAlone || (unmetAfter.includes(name) && !unmetBefore.includes(name)))
      mistakes.add(at, `too few people would be left to approve changes under policy ${name}. ${ONE_LEAVER}`);
  }
}
