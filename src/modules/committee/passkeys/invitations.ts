/** The only proposal that the page may make: that somebody without a terminal joins, on the invitation of a member. From app version 12 on. */
import { canonicalText } from '../../../codec/index.ts';
import { organisation } from '../../../execution/active-config.ts';
import type { Execution } from '../../../execution/execution.ts';
import { hasOnlyPasskey, passkeyOfMember } from '../../../governance/members/passkeys.ts';
import { versionHash } from '../../../ledger/version-hash.ts';
import type { Sha256 } from '../../../ports/crypto.ts';
import type { PublicKeyHex } from '../../../types/brand.ts';
import type { Organisation } from '../../../types/chain.ts';
import type { ConfigChange, ConfigChanges } from '../../../types/config-change.ts';
import type { Enrolment } from '../../../types/passkey.ts';
import type { ProposalPayload } from '../../proposals/types.ts';
import { refuseLink, useLink } from './enrolment.ts';

export type Invited = ConfigChanges['member-put'] & { readonly invitation: Enrolment };

export const invitedIn = (config: readonly ConfigChange[]): Invited | undefined =>
  config.find((change): change is Invited => change.type === 'member-put' && change.invitation !== undefined);

/** Why nobody can be invited under this name; undefined if somebody can. A passkey that still works must be frozen first. */
export function invitationObstacle(org: Organisation, name: string): string | undefined {
  const before = org.members.find((member) => member.name === name);
  if (before === undefined || (hasOnlyPasskey(before) && passkeyOfMember(org, before) === undefined)) return undefined;
  return `${name} is already a member`;
}

/** The one change that the page proposes for an invitation. */
export function invitationChange(sha256: Sha256, org: Organisation, invitation: Enrolment, key: PublicKeyHex): Invited {
  const name = invitation.link.member;
  const before = org.members.find((member) => member.name === name);
  const member = { name, key, roles: ['member' as const], ...(before?.chat !== undefined && { chat: before.chat }) };
  return {
    type: 'member-put',
    org: org.name,
    member,
    replaces: before ? versionHash(sha256, before) : null,
    invitation,
  };
}

/** For each proposal of the page. Throws GOVERNANCE_PASSKEY_LINK, GOVERNANCE_ROLE. */
export function checkInvitation(x: Execution, { org, config }: ProposalPayload): void {
  const own = organisation(x.docs, org) as Organisation;
  const invited = invitedIn(config);
  if (invited === undefined) throw refuseLink('the page proposes nothing but invitations');
  const { invitation, member } = invited;
  if (canonicalText(config) !== canonicalText([invitationChange(x.chain.sha256, own, invitation, member.key)]))
    throw refuseLink('the proposal differs from the invitation');
  useLink(x, own, invitation, member.key);
  const obstacle = invitationObstacle(own, member.name);
  if (obstacle !== undefined) throw refuseLink(obstacle);
}
