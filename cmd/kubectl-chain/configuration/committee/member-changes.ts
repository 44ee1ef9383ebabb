/** Everything that a newcomer, a new key or a leaver changes on the chain, as the changes of one proposal. */
import { ChainError } from '../../../../src/errors/chain-error.ts';
import type { Person } from '../../../../src/governance/author.ts';
import { isLeaver } from '../../../../src/governance/members/leavers.ts';
import { hasOnlyPasskey, isPage } from '../../../../src/governance/members/passkeys.ts';
import { idOf } from '../../../../src/governance/teams/roster.ts';
import type { Member, Organisation, Team } from '../../../../src/types/chain.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import type { Session } from '../../core/chain/session.ts';
import { versionOf } from '../../../../src/review/configuration/comparison.ts';
import { putIfChanged } from '../../core/config/propose-config.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import { readTeams } from '../../../../src/review/chain/staff.ts';
import type { StatedMember } from './member-files.ts';
import { missingIn } from '../../../../src/review/configuration/change-review.ts';
import { checkSeats, committeeChange } from './propose-committee.ts';
import { mapUser, unmapUsers } from './user-mappings.ts';

export interface RequestedThreshold {
  readonly org: string;
  readonly votesRequired?: number | undefined;
}

export interface MemberRequest {
  readonly added: readonly StatedMember[];
  readonly removed: readonly Person[];
  readonly thawed: readonly Person[];
  readonly thresholds: readonly RequestedThreshold[];
  /** Like `kubeUser`, for the only one of `added`. */
  readonly teams: readonly string[];
  readonly kubeUser: string | undefined;
  readonly joinsCommittee: boolean;
}

export const memberNamed = (orgs: readonly Organisation[], { org, member }: Person): Member | undefined =>
  orgs.find(({ name }) => name === org)?.members.find(({ name }) => name === member);

export const personIn = ({ org, member }: StatedMember): Person => ({ org, member: member.name });

/** Leaves out what is so already. */
export async function memberChanges(
  session: Session,
  orgs: readonly Organisation[],
  request: MemberRequest,
): Promise<readonly ConfigChange[]> {
  const { added, removed, kubeUser } = request;
  const thresholds = thresholdChanges(orgs, [...added, ...request.thresholds]);
  const puts = added.flatMap((one) => {
    const { org } = one;
    const before = memberNamed(orgs, personIn(one));
    const member = { ...one.member, ...(before?.chat !== undefined && { chat: before.chat }) };
    checkKind(before, member);
    return putIfChanged(before, member, (replaces) => ({ type: 'member-put', org, member, replaces }));
  });
  const deletions = removed.flatMap((person): ConfigChange[] => {
    const before = memberNamed(orgs, person);
    if (before === undefined) return [];
    return [{ type: 'member-delete', org: person.org, name: before.name, replaces: versionOf(before) }];
  });
  const [first] = added;
  const mapped = first && kubeUser !== undefined ? await mapUser(session, personIn(first), kubeUser) : [];
  // After each single change, the organisation must have enough voters. The chain itself takes a leaver out of all teams.
  const lowered = thresholds.filter((one) => one.votesRequired < one.from);
  return [
    ...lowered,
    ...request.thawed.flatMap((person) => thawOf(orgs, person)),
    ...puts,
    ...mapped,
    ...(first ? await joinTeams(session, first, request.teams) : []),
    ...orgs.flatMap((org) => seatChanges(org, request, thresholds)),
    ...thresholds.filter((one) => !lowered.includes(one)),
    ...deletions,
    ...(await unmapUsers(session, removed)),
  ];
}

/** The page and a member without a terminal may be in a printed list, but most changes do not fit them. Throws CLI_USAGE. */
function checkKind(before: Member | undefined, member: Member): void {
  const { name, key, roles, url } = member;
  const isSame = before?.key === key && before.url === url && before.roles.join() === roles.join();
  if (!isSame && [before ?? member, member].some(isPage))
    throw usageError(`to register or change the voting page ${name}, use kubectl chain propose page`);
  if (hasOnlyPasskey(member) && roles.join() !== 'member')
    throw usageError(`${name} has no terminal, and so can have only the role member`);
}

/** The chain itself takes a leaver out of the committee, but refuses to leave it too small. */
function seatChanges(
  org: Organisation,
  { added, removed, joinsCommittee }: MemberRequest,
  thresholds: readonly RequestedThreshold[],
): readonly ConfigChange[] {
  const own = added.filter((one) => one.org === org.name).map(({ member }) => member);
  const nonVoters = own.filter(({ roles }) => !roles.includes('member')).map(({ name }) => name);
  if (joinsCommittee && nonVoters.length > 0)
    throw usageError('--committee: only members with the role "member" can be in the committee');
  if (joinsCommittee && own.some(hasOnlyPasskey))
    throw usageError('--committee: a member without a terminal cannot be in the committee');
  // Until a committee is named, every voter is in it.
  if (org.committee === undefined) return [];
  const leaving = [...removed.filter((one) => one.org === org.name).map(({ member }) => member), ...nonVoters];
  const joining = missingIn(org.committee, joinsCommittee ? own.map(({ name }) => name) : []);
  const seated = [...missingIn(leaving, org.committee), ...joining];
  const votesRequired = thresholds.find((one) => one.org === org.name)?.votesRequired ?? org.votesRequired;
  checkSeats(
    { ...org, votesRequired },
    seated,
    'give somebody a seat in the same vote with -f DESCRIPTOR --committee, or first with kubectl chain propose committee --add NAME',
  );
  return joining.length === 0 ? [] : committeeChange(org, seated);
}

/** Throws CLI_NOT_FOUND, CLI_USAGE. */
function thawOf(orgs: readonly Organisation[], person: Person): readonly ConfigChange[] {
  const { org, member: name } = person;
  const before = memberNamed(orgs, person);
  if (before === undefined) throw new ChainError('CLI_NOT_FOUND', { what: `member/${idOf(person)}` });
  if (before.frozen !== true) return [];
  if (!orgs.some((one) => one.name === org && isLeaver(one, name)))
    throw usageError(
      `--thaw ${name}: a member has frozen this key because it may be stolen, so propose a new one with -f`,
    );
  return [{ type: 'member-thaw', org, name, replaces: versionOf(before) }];
}

/** The team of `--team`. Throws CLI_USAGE. */
export function teamNamed(teams: readonly Team[], name: string): Team {
  const found = teams.find((team) => team.name === name);
  if (found !== undefined) return found;
  throw usageError(
    `--team ${name}: there is no such team (existing teams: ${teams.map((team) => team.name).join(', ') || 'none'}); to create one, use kubectl chain propose team`,
  );
}

async function joinTeams(
  session: Session,
  newcomer: StatedMember,
  names: readonly string[],
): Promise<readonly ConfigChange[]> {
  if (names.length === 0) return [];
  if (!newcomer.member.roles.includes('member'))
    throw usageError('--team: only members with the role "member" can be in a team');
  const teams = await readTeams(session);
  return [...new Set(names)].flatMap((name) => {
    const before = teamNamed(teams, name);
    const team = { name, members: [...new Set([...before.members, idOf(personIn(newcomer))])].sort() };
    return putIfChanged(before, team, (replaces) => ({ type: 'team-put', ...team, replaces }));
  });
}

/** Every printed member repeats the number of its organisation, so it is enough to edit one of them. */
function thresholdChanges(
  orgs: readonly Organisation[],
  asked: readonly RequestedThreshold[],
): readonly Extract<ConfigChange, { type: 'votes-required-put' }>[] {
  const stated = asked.filter(({ votesRequired }) => votesRequired !== undefined);
  return [...Map.groupBy(stated, ({ org }) => org)].flatMap(([name, own]) => {
    const org = orgs.find((one) => one.name === name);
    if (org === undefined) throw new ChainError('CLI_NOT_FOUND', { what: `organisation ${name}` });
    const { votesRequired: from } = org;
    const [votesRequired, other] = new Set(own.map((one) => one.votesRequired).filter((count) => count !== from));
    if (other !== undefined)
      throw usageError(`votesRequired of ${name} is given as both ${votesRequired} and ${other}: use one value`);
    return votesRequired === undefined ? [] : [{ type: 'votes-required-put', org: org.name, from, votesRequired }];
  });
}
