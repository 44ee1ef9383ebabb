import { ChainError } from '../../../../src/errors/chain-error.ts';
import type { Person } from '../../../../src/governance/author.ts';
import { idOf, personOf } from '../../../../src/governance/teams/roster.ts';
import type { Organisation } from '../../../../src/types/chain.ts';
import { checkApplyFlags } from '../../change/changes/author-apply/propose-and-apply.ts';
import { identityOf } from '../../core/chain/identity.ts';
import { organisations } from '../../../../src/review/chain/state-documents.ts';
import { withSession } from '../../core/chain/session.ts';
import { submitConfig, type FileOptions } from '../../core/config/propose-config.ts';
import { checkedRoles } from '../../keys/key-files.ts';
import { documentsOf } from '../../core/terminal/files.ts';
import { listed } from '../../core/terminal/flags.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import { applyMembers, earlierRemoval } from './apply-members.ts';
import { memberChanges, memberNamed, personIn, type MemberRequest, type RequestedThreshold } from './member-changes.ts';
import { memberIn, type StatedMember } from './member-files.ts';

interface MemberOptions extends FileOptions {
  readonly delete?: readonly string[];
  readonly thaw?: readonly string[];
  readonly offCall?: string;
  readonly votesRequired?: readonly string[];
  readonly role?: readonly string[];
  readonly team?: readonly string[];
  readonly kubeUser?: string;
  readonly committee?: boolean;
  readonly apply?: boolean;
  readonly timeout?: string;
}

export async function proposeMember(terminal: Terminal, options: MemberOptions): Promise<void> {
  checkApplyFlags(options);
  const sshKey = options.filename?.find((file) => file.endsWith('.pub'));
  if (sshKey !== undefined)
    throw new ChainError('CLI_SSH_KEY', {
      file: sshKey,
      reason: 'a public key alone does not prove that the member has the private key',
      remedy: "Ask the key's owner to create a descriptor: kubectl chain keys import NAME --org ORG --ssh FILE.pub",
    });
  await withSession(terminal, options, async (session) => {
    const identity = await identityOf(session, options);
    const orgs = await organisations(session);
    const request = await requestOf(terminal, options, orgs, identity.org);
    const isApplied = options.apply === true && options.dryRun !== true;
    for (const person of request.removed.filter((one) => memberNamed(orgs, one) === undefined))
      if (!isApplied || (await earlierRemoval(session, person)).length === 0)
        throw new ChainError('CLI_NOT_FOUND', { what: `member/${idOf(person)}` });
    const config = await memberChanges(session, orgs, request);
    if (isApplied) return applyMembers(session, identity, request, config, options);
    const id = await submitConfig(session, identity, config, options);
    if (id !== undefined && config.some(({ type }) => type.startsWith('binding-')))
      terminal.stderr(
        'note: if the node is a pod, repeat this command with --apply to update the RBAC that lets members reach it\n',
      );
  });
}

async function requestOf(
  terminal: Terminal,
  options: MemberOptions,
  orgs: readonly Organisation[],
  own: string,
): Promise<MemberRequest> {
  const { filename = [], delete: removed = [], thaw = [], votesRequired = [], offCall, role, team, kubeUser } = options;
  if (filename.length + removed.length + thaw.length + votesRequired.length === 0 && offCall === undefined)
    throw usageError(
      'give -f DESCRIPTOR, --delete ORG/NAME, --thaw ORG/NAME, --off-call ORG/NAME or --votes-required N',
    );
  const stated = (await documentsOf(terminal, filename, 'descriptor')).map((document) => memberIn(document, orgs));
  if ((role ?? team ?? kubeUser ?? options.committee) !== undefined && stated.length !== 1)
    throw usageError('--role, --team, --committee and --kube-user describe one member: give exactly one with -f');
  const withOrg = (text: string): string => (text.includes('/') ? text : `${own}/${text}`);
  return {
    added: [
      ...stated.map((one) => ({ ...one, member: { ...one.member, roles: rolesOf(one, orgs, options) } })),
      ...(offCall === undefined ? [] : [withoutEmergencyRole(orgs, personOf(withOrg(offCall)))]),
    ],
    removed: [...new Set(removed.map(withOrg))].map(personOf),
    thawed: [...new Set(listed(thaw).map(withOrg))].map(personOf),
    thresholds: votesRequired.map((text) => thresholdIn(text, own)),
    teams: listed(team ?? []),
    kubeUser,
    joinsCommittee: options.committee === true,
  };
}

/** Throws CLI_NOT_FOUND, CLI_USAGE. */
function withoutEmergencyRole(orgs: readonly Organisation[], person: Person): StatedMember {
  const before = memberNamed(orgs, person);
  if (before === undefined) throw new ChainError('CLI_NOT_FOUND', { what: `member/${idOf(person)}` });
  const roles = before.roles.filter((role) => role !== 'emergency');
  if (roles.length === 0)
    throw usageError(`${idOf(person)} has no other role, so remove the member instead: --delete ${idOf(person)}`);
  if (before.frozen === true)
    throw usageError(`the key of ${idOf(person)} is frozen, so this member cannot use break-glass anyway`);
  return { org: person.org, member: { ...before, roles }, isDescriptor: false };
}

/** A descriptor that was made without --role has the role member. That says nothing about somebody who has roles already. */
function rolesOf(
  stated: StatedMember,
  orgs: readonly Organisation[],
  { role, apply, committee }: MemberOptions,
): StatedMember['member']['roles'] {
  const { org, member, isDescriptor } = stated;
  if (role !== undefined) return checkedRoles(member.name, { org, role: listed(role) });
  const before = memberNamed(orgs, personIn(stated));
  if (before === undefined || !isDescriptor || member.roles.join() !== 'member') return member.roles;
  // --apply may be repeated after the vote has registered the key, and a successor may be a member already.
  return before.key !== member.key || apply === true || committee === true ? before.roles : member.roles;
}

function thresholdIn(text: string, own: string): RequestedThreshold {
  const [, org = own, count] = /^(?:([^=]+)=)?([1-9]\d{0,5})$/.exec(text) ?? [];
  if (count === undefined)
    throw usageError('--votes-required needs N or ORG=N, where N is a whole number of at least 1');
  return { org, votesRequired: Number(count) };
}
