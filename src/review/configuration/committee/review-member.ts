import { timeOf } from '../../../client/time-text.ts';
import { passkeyOf } from '../../../codec/passkey.ts';
import { needsSshsig, sshKeyOf, sshKeyText } from '../../../codec/ssh-key.ts';
import { descriptorIn, configSubject } from '../../../client/config-title.ts';
import { keyIdOf } from '../../../crypto/index.ts';
import { orgKey } from '../../../execution/state-keys.ts';
import type { Person } from '../../../governance/author.ts';
import { isLeaver } from '../../../governance/members/leavers.ts';
import { isPage } from '../../../governance/members/passkeys.ts';
import { withKeptKey } from '../../../governance/members/kept-key.ts';
import { frozenBy } from '../../../governance/members/recusal.ts';
import { formerKeysKey } from '../../../modules/committee/state-keys.ts';
import type { Proposal } from '../../../modules/proposals/types.ts';
import type { Member, MemberRole, Organisation } from '../../../types/chain.ts';
import { missingIn, when, withRemarks, yamlDiff, type ChangeOf, type PartialReview } from '../change-review.ts';
import { compare, staleWarning, versionOf } from '../comparison.ts';
import type { ReviewContext } from '../review-context.ts';
import { removalRemarks } from '../deployers/leavers.ts';
import { pipelineWarnings } from '../../who-can/with-pipeline.ts';
import type { ConfigChange } from '../../../types/config-change.ts';
import { seatEffects } from './review-committee.ts';
import { invitationDiff, inviterWarnings, pageEffects, passkeyRemarks } from './review-passkeys.ts';
import { readStaff } from '../../chain/staff.ts';
import { staffingWarnings } from './staff.ts';
import { orgsAfter } from '../deployers/review-companies.ts';

export const POWERS: Readonly<Record<MemberRole, string>> = {
  member: 'proposes, votes on changes, engages the brake, reads the values of governed changes',
  proposer: 'proposes and reads the values of its own changes, but does not vote',
  operator: 'engages the brake, freezes the keys of colleagues',
  auditor: 'reads all values that the log keeps, whatever RBAC allows',
  emergency: 'changes objects without votes',
  directory: 'freezes members who have left the company, and proposes their removal; does nothing else',
  page: 'runs the voting page: reads for members with a passkey, and passes their votes on',
};

/** `keys` and `members` list a key by its id. Voters can compare a FIDO or P-256 key with its `.pub` file. */
export function memberDocument(member: Member): unknown {
  const ssh = passkeyOf(member.key) ?? (needsSshsig(member.key) ? sshKeyOf(member.key) : undefined);
  return { ...member, ...(ssh && { key: sshKeyText(ssh) }), keyId: keyIdOf(member.key) };
}

export async function reviewMember(
  context: ReviewContext,
  change: ChangeOf<'member-put' | 'member-delete'>,
  all: readonly ConfigChange[],
): Promise<PartialReview> {
  const { org } = change;
  const proposed = change.type === 'member-put' ? change.member : undefined;
  const { name } = change.type === 'member-put' ? change.member : change;
  const inForce = (await context.document(orgKey(org)))?.members.find((one) => one.name === name);
  const voted = inForce && context.isPending ? await followedVersion(context, change, inForce) : undefined;
  // A vote on roles leaves the key as the member has replaced or frozen it since.
  const isAboutRoles = inForce !== undefined && proposed !== undefined && voted?.key === proposed.key;
  const after = isAboutRoles ? withKeptKey(inForce, proposed) : proposed;
  const staff = context.isPending ? await readStaff(context.sources) : { orgs: [], teams: [], policies: [] };
  const orgs = orgsAfter(staff.orgs, change.type === 'member-put' && after ? { ...change, member: after } : change);
  const own = staff.orgs.find((one) => one.name === org);
  const isAbout = after?.key !== inForce?.key || missingIn(after?.roles ?? [], inForce?.roles ?? []).length > 0;
  const invitation = change.type === 'member-put' ? change.invitation : undefined;
  const warnings = [
    ...(own && invitation ? await inviterWarnings(context.sources, own, invitation.link) : []),
    ...(context.isPending ? await returnWarnings(context, [change]) : []),
    ...missingIn(staffingWarnings(staff), staffingWarnings({ ...staff, orgs })),
    ...pipelineWarnings({ ...staff, orgs }, staff),
    ...(isAbout ? freezeWarnings(staff.orgs, { org, member: name }, context.proposal) : []),
    ...(isAbout ? leaverWarnings(own, context.proposal) : []),
  ];
  const policies = context.isPending ? staff.policies : undefined;
  const compared = await compare<Member>(context, change, {
    inForce,
    after,
    isFollowed: voted !== undefined,
    candidates: () => earlierVersions(context, org, name),
    shown: memberDocument,
    effects: (before) =>
      [
        pageEffects(before, after, own, policies),
        change.type === 'member-put' ? passkeyRemarks(change, before, policies) : {},
      ].reduce(withRemarks, { warnings, notes: keptRolesNotes(before, after) }),
  });
  if (invitation !== undefined) return { ...compared, diff: [...(compared.diff ?? []), ...invitationDiff(invitation)] };
  if ([inForce, after].some((one) => one !== undefined && isPage(one))) return compared;
  const review =
    own === undefined ? compared : withRemarks(compared, seatEffects(staff.orgs, own, inForce, after, all));
  const isLeaving = context.isPending && inForce !== undefined && after === undefined;
  return isLeaving ? withRemarks(review, await removalRemarks(context.sources, [{ org, member: name }])) : review;
}

/** Voters must know whose word the freeze is: only they can tell who the thief is. */
function freezeWarnings(orgs: readonly Organisation[], subject: Person, proposal?: Proposal): readonly string[] {
  const by = proposal?.hasObjectionPeriod ? ` by ${timeOf(proposal.deadlineExecutionMs ?? 0)}` : '';
  return orgs
    .flatMap((org) => frozenBy(org, subject))
    .map(
      ({ name }) =>
        `${subject.member} froze the key of ${name}. The frozen key may still approve this proposal, and can become valid again afterwards. If the proposal depends on that key's vote, it waits up to 7 days so that other colleagues can object. If the key was stolen, reject this proposal${by}, and replace the key first`,
    );
}

/** Only once such a key has approved, because most votes about a leaver are routine. */
export function leaverWarnings(org: Organisation | undefined, proposal?: Proposal): readonly string[] {
  const by = proposal?.hasObjectionPeriod ? ` by ${timeOf(proposal.deadlineExecutionMs ?? 0)}` : '';
  return (proposal?.votes ?? [])
    .filter((vote) => vote.org === org?.name && isLeaver(org, vote.member))
    .filter(({ choice, frozen }) => choice === 'approve' && frozen !== true)
    .map(
      ({ member }) =>
        `${member} has approved this with a key that the directory froze. If ${member} has really left the company, reject this proposal${by}, and remove ${member} first`,
    );
}

/** The version that the change names, if the member has replaced or frozen its key since, and the chain accepts that. */
async function followedVersion(
  context: ReviewContext,
  change: ChangeOf<'member-put' | 'member-delete'>,
  inForce: Member,
): Promise<Member | undefined> {
  const { org, replaces } = change;
  if (versionOf(inForce) === replaces) return undefined;
  const former = (await context.document(formerKeysKey(org, inForce.name)))?.keys ?? [];
  const keys = [inForce, ...former].map(({ key }) => key);
  const { frozen: _frozen, ...unfrozen } = inForce;
  return keys.map((key) => ({ ...unfrozen, key })).find((one) => versionOf(one) === replaces);
}

export async function reviewVotesRequired(
  context: ReviewContext,
  change: ChangeOf<'votes-required-put'>,
): Promise<PartialReview> {
  const { org, from, votesRequired } = change;
  const subject = configSubject(change);
  const inForce = (await context.document(orgKey(org)))?.votesRequired;
  const current = context.changed.get(subject) ?? inForce;
  context.changed.set(subject, votesRequired);
  const staff = context.isPending && votesRequired < from ? await readStaff(context.sources) : undefined;
  context.steps.push({ change, before: from, after: votesRequired });
  return {
    warnings: [
      ...when(context.isPending && current !== from, staleWarning(subject)),
      ...(staff ? pipelineWarnings({ ...staff, orgs: orgsAfter(staff.orgs, change) }, staff) : []),
    ],
    diff: yamlDiff({ votesRequired: from }, { votesRequired }),
  };
}

/** A new key is easily proposed with fewer roles than its owner had. */
function keptRolesNotes(before: Member | undefined, after: Member | undefined): readonly string[] {
  if (before === undefined || after === undefined || before.key === after.key) return [];
  return when(
    missingIn(after.roles, before.roles).length > 0,
    `to keep the old roles, add these flags to kubectl chain propose member: ${before.roles.map((name) => `--role ${name}`).join(' ')}`,
  );
}

/** Votes set the roles and the key. Without a vote, the key may have been rotated or frozen. */
async function* earlierVersions(context: ReviewContext, org: string, name: string): AsyncGenerator<Member> {
  const rotated: Member['key'][] = [];
  for await (const { transaction } of context.earlierRecords({ kind: 'member-key' })) {
    const { payload } = transaction;
    if (payload.kind === 'member-key' && payload.org === org && payload.member === name) rotated.push(payload.to);
  }
  const versions = (members: readonly Member[] = []): readonly Member[] =>
    members
      .filter((member) => member.name === name)
      .flatMap((member) => [member.key, ...rotated].map((key) => ({ ...member, key })))
      .flatMap((member) => [member, { ...member, frozen: true as const }]);
  const { genesis } = await context.sources.reader.genesis();
  yield* versions(genesis.orgs.find((one) => one.name === org)?.members);
  for await (const [earlier] of context.earlierChanges()) {
    if (earlier.type === 'member-put' && earlier.org === org) yield* versions([earlier.member]);
    if (earlier.type === 'validator-join') yield* versions(descriptorIn(earlier.descriptor)?.members);
  }
}

/** A file of people that is out of date brings back those who have left. */
export async function returnWarnings(
  context: ReviewContext,
  changes: readonly ConfigChange[],
): Promise<readonly string[]> {
  const joining = new Set(
    changes.flatMap((one) =>
      one.type === 'member-put' && one.replaces === null ? `${one.org}/${one.member.name}` : [],
    ),
  );
  if (joining.size === 0) return [];
  const warnings: string[] = [];
  for await (const [earlier, id] of context.earlierChanges())
    if (earlier.type === 'member-delete' && joining.delete(`${earlier.org}/${earlier.name}`))
      warnings.push(`${earlier.org}/${earlier.name} was a member before, and would return (see proposal/${id})`);
  return warnings;
}
