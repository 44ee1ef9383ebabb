/** The two kinds of member that come with passkeys: the voting page, and a person without a terminal. */
import { allOf } from '../../../codec/english.ts';
import { canonicalJson, fromBase64, toHex } from '../../../codec/index.ts';
import { algorithmOf } from '../../../codec/sshsig.ts';
import { nativeBackend } from '../../../crypto/index.ts';
import { hasOnlyPasskey, isPage } from '../../../governance/members/passkeys.ts';
import { linkBytes } from '../../../ledger/passkey-link.ts';
import { verifierOf } from '../../../ledger/signature.ts';
import type { Member, Organisation } from '../../../types/chain.ts';
import { hostOfOrigin, type Enrolment, type PasskeyLink } from '../../../types/passkey.ts';
import type { ChainAccess } from '../../sources.ts';
import type { Staff } from '../../chain/staff.ts';
import { dateOf, when, yamlDiff, type ChangeOf, type PartialReview } from '../change-review.ts';

const hasNewOwner = (before: Member | undefined, after: Member | undefined): after is Member =>
  after !== undefined && isPage(after) && (before?.key !== after.key || before.url !== after.url);

export const pageWeakenings = (before: Member | undefined, after: Member | undefined): readonly string[] =>
  hasNewOwner(before, after)
    ? [
        `whoever has the page's key, or controls ${hostOfOrigin(after.url ?? '')} or its DNS, can read all that members with a passkey may read`,
        'they can turn a touch of a passkey, even at a login, into an approval or a rejection of another proposal, as far as its policy allows passkeys',
        'they can put a passkey of their own in place of one that is added while they control the page',
      ]
    : [];

/** `org` and `policies` are today's, and undefined once the proposal has ended. */
export function pageEffects(
  before: Member | undefined,
  after: Member | undefined,
  org: Organisation | undefined,
  policies: Staff['policies'] | undefined,
): PartialReview {
  const [formerHost, host] = [before, after].map((page) => hostOfOrigin(page?.url ?? ''));
  const isGone = after === undefined || !isPage(after);
  const endsPasskeys = before !== undefined && isPage(before) && formerHost !== host;
  return {
    warnings: endsPasskeys && org !== undefined ? lostPasskeys(org, isGone) : [],
    notes: hasNewOwner(before, after)
      ? [
          'passkeys never vote on members, policies, exemptions or emergencies',
          ...(policies === undefined ? [] : [allowingText(policies)]),
          `to stop all passkeys at once, an operator runs: kubectl chain keys freeze ${after.name}`,
        ]
      : [],
  };
}

function lostPasskeys(org: Organisation, isGone: boolean): readonly string[] {
  const enrolled = (org.passkeys ?? []).map(({ member }) => member);
  const invited = org.members.filter(hasOnlyPasskey).map(({ name }) => name);
  if (isGone)
    return [
      ...when(enrolled.length > 0, `${allOf(enrolled)} can then vote only in a terminal`),
      ...when(invited.length > 0, `${allOf(invited)} cannot vote at all without the page`),
      ...when(
        enrolled.length + invited.length > 0,
        "every approval, rollout and access that still needs a passkey's vote ends",
      ),
    ];
  return [
    ...when(
      enrolled.length > 0,
      `a passkey works for only one host name, so ${allOf(enrolled)} must enrol again: kubectl chain keys passkey`,
    ),
    ...when(
      invited.length > 0,
      `${allOf(invited)} cannot vote at the new host name without a new invitation and a vote: kubectl chain invite NAME --link`,
    ),
  ];
}

function allowingText(policies: Staff['policies']): string {
  const allowing = policies.flatMap(({ name, spec: { require } }) =>
    require.passkeys === undefined ? [] : `${name} (at most ${require.passkeys})`,
  );
  return allowing.length === 0
    ? 'no policy allows passkeys yet; to allow one approval: kubectl chain propose govern NAMESPACE --passkeys 1'
    : `these policies allow approvals from passkeys: ${allowing.join(', ')}`;
}

/** The chain has verified the link's signature before it opened the proposal. The passkey's code must never appear here. */
export function passkeyRemarks(
  { org, member, invitation }: ChangeOf<'member-put'>,
  before: Member | undefined,
  policies: Staff['policies'] | undefined,
): PartialReview {
  if (!hasOnlyPasskey(member) || before?.key === member.key) return {};
  const who = `${org}/${member.name}`;
  const limits = [
    `${who} has no terminal, and so cannot propose, engage the brake, join the committee or vote on the configuration`,
    ...(policies === undefined ? [] : [allowingText(policies)]),
  ];
  if (invitation === undefined)
    return {
      warnings: [`this passkey does not come from an invitation, so nothing shows that ${who} has it`],
      notes: limits,
    };
  return {
    notes: [
      `${org}/${invitation.link.by} signed this invitation, and the chain has verified that signature`,
      `anybody who got the link could have used it, so ask ${who} for the code on their screen before you approve`,
      ...limits,
    ],
  };
}

/** The page is the author of an invitation, so the proposal stays open when the inviter's key turns out to be stolen. */
export async function inviterWarnings(
  { reader }: ChainAccess,
  org: Organisation,
  link: PasskeyLink,
): Promise<readonly string[]> {
  const inviter = org.members.find(({ name, frozen }) => name === link.by && frozen !== true);
  const signed = linkBytes((await reader.genesis()).hash, org.name, link);
  const signature = fromBase64(link.signature);
  const verify = verifierOf(nativeBackend, algorithmOf(signature));
  return when(
    inviter === undefined || !verify(inviter.key, signed, signature),
    `the key with which ${org.name}/${link.by} signed this invitation has since been frozen, replaced or removed. If it was stolen, reject this proposal`,
  );
}

/** Nobody can read a signature, so one hash stands for both. */
export function invitationDiff({ link, proof }: Enrolment): readonly string[] {
  const { by, member, teams, notAfterMs, signature } = link;
  const signaturesSha256 = toHex(nativeBackend.sha256(canonicalJson([signature, proof])));
  return yamlDiff(undefined, {
    invitation: { by, for: member, teams, validUntil: dateOf(notAfterMs), signaturesSha256 },
  });
}
