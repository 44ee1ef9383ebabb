import type { Execution } from '../../execution/execution.ts';
import { type MemberPut, votedVersion, isAboutRoles, isCompromised, forgetFormerKeys } from './member-keys.ts';
import { checkReplaces, versionAt, invalidConfig } from '../../execution/config-refusal.ts';
import type { Member, Organisation } from '../../types/chain.ts';
import { keysInUse } from './keys-in-use.ts';
import { MEMBERS_MAX } from '../../schema/limits.ts';
import type { ConfigChanges, ConfigChange } from '../../types/config-change.ts';
import { ChainError } from '../../errors/chain-error.ts';
import { canVoteNow, voters } from '../../governance/electors.ts';
import { isLeaver } from '../../governance/members/leavers.ts';
import { withKeptKey } from '../../governance/members/kept-key.ts';
import { orgKey } from '../../execution/state-keys.ts';
import type { OrgId } from '../../types/brand.ts';
import { SINCE_VERSION } from '../../types/rules.ts';
import { organisation } from '../../execution/active-config.ts';
import { checkNamesUnused, joinTeam, pruneTeams } from './teams.ts';
import { hasOnlyPasskey, isPage, withoutEndedPasskeys } from '../../governance/members/passkeys.ts';

export function putMember(x: Execution, change: MemberPut): void {
  const { org, member: proposed, replaces } = change;
  const owner = ownerOf(x, 'member-put', org);
  const before = owner.members.find((other) => other.name === proposed.name);
  const voted = before === undefined ? undefined : votedVersion(x, org, before, proposed, replaces);
  checkReplaces('member-put', `${org}/${proposed.name}`, versionAt(x, voted), replaces);
  if (before === undefined) checkNamesUnused(x, 'member-put', [`${org}/${proposed.name}`]);
  // A vote that names a key which was frozen already is a mistaken attempt to thaw it.
  const keepsKey = before !== undefined && voted?.frozen !== true && isAboutRoles(x, before, change);
  const member: Member = keepsKey ? withKeptKey(before, proposed) : proposed;
  const remedy = isLeaver(owner, member.name) ? 'thaw it first, with propose member --thaw' : 'propose a new one';
  if (before !== undefined && !keepsKey && isCompromised(x.docs, org, before, member.key))
    throw invalidConfig('member-put', `the key of ${org}/${member.name} is frozen: ${remedy}`);
  if (!hasOnlyPasskey(member) && !x.chain.isRegistrableKey(member.key))
    throw invalidConfig('member-put', 'the key is not a valid public key');
  if (keysInUse(x, before).has(member.key)) throw invalidConfig('member-put', 'the key is already in use');
  const members = [...owner.members.filter((other) => other !== before), member].sort((a, b) =>
    a.name < b.name ? -1 : 1,
  );
  if (members.length > MEMBERS_MAX) throw invalidConfig('member-put', `${org} already has ${MEMBERS_MAX} members`);
  if (members.filter(isPage).length > 1) throw invalidConfig('member-put', `${org} already has a page`);
  putOrganisation(x, { ...owner, members });
  for (const team of change.invitation?.link.teams ?? []) joinTeam(x, team, `${org}/${member.name}`);
  if (before?.key !== member.key) forgetFormerKeys(x, org, member.name);
}

export function deleteMember(x: Execution, { org, name, replaces }: ConfigChanges['member-delete']): void {
  const owner = ownerOf(x, 'member-delete', org);
  const before = owner.members.find((other) => other.name === name);
  const voted = before === undefined ? undefined : votedVersion(x, org, before, null, replaces);
  checkReplaces('member-delete', `${org}/${name}`, versionAt(x, voted), replaces);
  putOrganisation(x, { ...owner, members: owner.members.filter((other) => other !== before) });
  forgetFormerKeys(x, org, name);
}

export function putVotesRequired(x: Execution, change: Extract<ConfigChange, { type: 'votes-required-put' }>): void {
  const { type, org, from, votesRequired } = change;
  const owner = ownerOf(x, type, org);
  if (owner.votesRequired !== from) throw new ChainError('GOVERNANCE_CONFIG_CONFLICT', { type, name: org });
  const after = { ...owner, votesRequired };
  // Later rules check this once for the whole proposal (able-to-vote.ts).
  if (x.appVersion < SINCE_VERSION.recusal && !canVoteNow(after))
    throw invalidConfig(type, `${org} has fewer than ${votesRequired} voting members whose keys are not frozen`);
  putOrganisation(x, after);
}

export function putCommittee(x: Execution, { type, org, members, replaces }: ConfigChanges['committee-put']): void {
  const owner = ownerOf(x, type, org);
  checkReplaces(type, org, versionAt(x, owner.committee), replaces);
  const stranger = members.find((name) => !isVoter(owner, name));
  if (stranger !== undefined) throw invalidConfig(type, `${org}/${stranger} is not a voting member`);
  putOrganisation(x, { ...owner, committee: members });
}

const isVoter = (org: Organisation, name: string): boolean => voters(org).some((member) => member.name === name);

/** Call this after all changes of a proposal, because one of them may name a successor. */
export function checkCommittees(orgs: readonly Organisation[]): void {
  for (const { name, committee, votesRequired } of orgs)
    if (committee !== undefined && committee.length < votesRequired)
      throw invalidConfig(
        'committee',
        `the committee of ${name} needs ${votesRequired} members: name a successor in the same proposal`,
      );
}

/** Refuses a change after which not even new keys would let the organisation meet its own k-of-m rule. */
function putOrganisation(x: Execution, org: Organisation): void {
  if (voters(org).length < org.votesRequired) {
    throw invalidConfig('member', `${org.name} needs ${org.votesRequired} voting members`);
  }
  // A later member of the same name must inherit no seat.
  const committee = org.committee?.filter((name) => isVoter(org, name));
  x.docs.put(orgKey(org.name), withoutEndedPasskeys({ ...org, ...(committee && { committee }) }));
  pruneTeams(x);
}

function ownerOf(x: Execution, type: string, org: OrgId): Organisation {
  const owner = organisation(x.docs, org);
  if (owner === undefined) throw invalidConfig(type, `there is no organisation ${org}`);
  return owner;
}

/** Whether somebody can vote for the organisation afterwards who could not before. */
export function addsVoter(x: Execution, { org, member }: Extract<ConfigChange, { type: 'member-put' }>): boolean {
  const before = organisation(x.docs, org)?.members.find(({ name }) => name === member.name);
  return member.roles.includes('member') && before?.roles.includes('member') !== true;
}
