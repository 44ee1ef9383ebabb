/** The only proposal that the page may make: that somebody without a terminal joins, on the invitation of a member. From app version 12 on. */
import { canonicalText } from '../../../codec/index.ts';
import { organisation } from '../../../execution/active-config.ts';
import type { Execution } from '../../../execution/execution.ts';
import { hasOnlyPasskey, passkeyOfMember } from '../../../governance/members/passkeys.ts';
import { idOf } from '../../../governance/teams/roster.ts';
import { INVITATION_LIFE_MS } from '../../../ledger/passkey-link.ts';
import { versionHash } from '../../../ledger/version-hash.ts';
import type { Sha256 } from '../../../ports/crypto.ts';
import type { PublicKeyHex } from '../../../types/brand.ts';
import type { Organisation, Team } from '../../../types/chain.ts';
import type { ConfigChange, ConfigChanges } from '../../../types/config-change.ts';
import type { Enrolment } from '../../../types/passkey.ts';
import { liveProposalIds, proposalById } from '../../proposals/proposals.ts';
import type { ProposalPayload } from '../../proposals/types.ts';
import { teamsOf } from '../teams.ts';
import { checkEnrolment, refuseLink } from './enrolment.ts';

export type Invited = ConfigChanges['member-put'] & { readonly invitation: Enrolment };

export const invitedIn = (config: readonly ConfigChange[]): Invited | undefined =>
  config.find((change): change is Invited => change.type === 'member-put' && change.invitation !== undefined);

/** Why nobody can be invited under this name; undefined if somebody can. A passkey that still works is never replaced, so a link serves once. */
export function invitationObstacle(org: Organisation, name: string): string | undefined {
  const before = org.members.find((member) => member.name === name);
  if (before === undefined || (hasOnlyPasskey(before) && passkeyOfMember(org, before) === undefined)) return undefined;
  return `${name} is already a member`;
}

/** The changes that the page proposes for an invitation. A team that does not exist is founded. */
export function invitationChanges(
  sha256: Sha256,
  org: Organisation,
  teams: readonly Team[],
  invitation: Enrolment,
  key: PublicKeyHex,
): readonly ConfigChange[] {
  const name = invitation.link.member;
  const id = idOf({ org: org.name, member: name });
  const before = org.members.find((member) => member.name === name);
  const member = { name, key, roles: ['member' as const], ...(before?.chat !== undefined && { chat: before.chat }) };
  const joined = invitation.link.teams.flatMap((asked): ConfigChange[] => {
    const team = teams.find((one) => one.name === asked);
    if (team?.members.includes(id)) return [];
    const members = [...(team?.members ?? []), id].sort();
    return [{ type: 'team-put', name: asked, members, replaces: team ? versionHash(sha256, team) : null }];
  });
  const replaces = before ? versionHash(sha256, before) : null;
  return [{ type: 'member-put', org: org.name, member, replaces, invitation }, ...joined];
}

/** For each proposal of the page. Throws GOVERNANCE_PASSKEY_LINK, GOVERNANCE_ROLE. */
export function checkInvitation(x: Execution, { org, config }: ProposalPayload): void {
  const own = organisation(x.docs, org) as Organisation;
  const invited = invitedIn(config);
  if (invited === undefined) throw refuseLink('the page proposes nothing but invitations');
  const { invitation, member } = invited;
  const expected = invitationChanges(x.chain.sha256, own, teamsOf(x.docs), invitation, member.key);
  if (canonicalText(config) !== canonicalText(expected)) throw refuseLink('the proposal differs from the invitation');
  const obstacle = invitationObstacle(own, member.name);
  if (obstacle !== undefined) throw refuseLink(obstacle);
  checkEnrolment(x, own, invitation, member.key);
  // A day more, for the clock of the inviter's machine.
  if (invitation.link.notAfterMs > x.timeMs + INVITATION_LIFE_MS + 86_400_000)
    throw refuseLink('it is valid for too long');
  const rival = liveProposalIds(x.docs).find((id) => {
    const other = invitedIn(proposalById(x, id).config);
    return other?.org === org && other.member.name === member.name;
  });
  if (rival !== undefined) throw refuseLink(`proposal/${rival} already asks that ${member.name} joins`);
}
