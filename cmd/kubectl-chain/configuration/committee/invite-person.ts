/** `invite NAME --link`: the link with which somebody without a terminal asks to join. The page opens the proposal when they use it. */
import { timeOf } from '../../../../src/client/time-text.ts';
import { allOf } from '../../../../src/codec/english.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import { hasOnlyPasskey } from '../../../../src/governance/members/passkeys.ts';
import { idOf } from '../../../../src/governance/teams/roster.ts';
import { INVITATION_LIFE_MS } from '../../../../src/ledger/passkey-link.ts';
import { invitationObstacle } from '../../../../src/modules/committee/passkeys/invitations.ts';
import { readStaff, type Staff } from '../../../../src/review/chain/staff.ts';
import { policiesNaming } from '../../../../src/review/configuration/committee/staff.ts';
import { command, moment, named, say } from '../../../../src/text/sentence.ts';
import type { Organisation } from '../../../../src/types/chain.ts';
import { identityOf, signerName } from '../../core/chain/identity.ts';
import { withSession } from '../../core/chain/session.ts';
import type { SigningOptions } from '../../core/output/options.ts';
import { printOutcome } from '../../core/output/outcome.ts';
import { confirm } from '../../core/terminal/confirm.ts';
import { listed } from '../../core/terminal/flags.ts';
import { tell, warn } from '../../core/terminal/tell.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { checkMemberName } from '../../keys/key-files.ts';
import { ownOrganisation, pageForLink, printLink, showQrCode, signLink } from '../../keys/passkey-link.ts';
import { teamNamed } from './member-changes.ts';

export interface InviteOptions extends SigningOptions {
  readonly link?: boolean;
  readonly team?: readonly string[];
}

export async function invitePerson(
  terminal: Terminal,
  [member = '', another]: readonly string[],
  options: InviteOptions,
): Promise<void> {
  if (options.link !== true) throw usageError('--team needs --link, which invites a person without a terminal');
  if (another !== undefined) throw usageError('--link invites one person: run the command once for each');
  if (options.reason !== undefined) throw usageError('a link cannot carry a --reason: comment on its proposal instead');
  checkMemberName(member);
  await withSession(terminal, options, async (session) => {
    const identity = await identityOf(session, options);
    const org = await ownOrganisation(session, identity);
    const pageUrl = await pageForLink(session, identity, org);
    const staff = await readStaff(session);
    const teams = [...new Set(listed(options.team ?? []))].map((name) => teamNamed(staff.teams, name).name).sort();
    checkInvitee(terminal, staff, org, member);
    if (staff.policies.every(({ spec }) => spec.require.passkeys === undefined))
      warn(
        terminal,
        say`no policy allows passkeys, so ${named(member)} could not vote yet. To allow them, run:`,
        say`  ${command('kubectl chain propose govern NAMESPACE --passkeys 1')}`,
      );
    const name = `invitation/${member}`;
    if (options.dryRun === true)
      return printOutcome(terminal, options, name, `would be signed as ${signerName(identity)} (dry run)`);
    const seats = teams.length === 0 ? '' : ` to ${allOf(teams.map((team) => `team ${team}`))}`;
    await confirm(terminal, options, `sign a link that invites ${member}${seats} as ${signerName(identity)}`);
    const link = await signLink(session, identity, pageUrl, { member, teams, lifeMs: INVITATION_LIFE_MS });
    showQrCode(terminal, link);
    tell(terminal, say`Send this link to ${named(member)} only. It is valid until ${moment(timeOf(link.notAfterMs))}.`);
    await printLink(terminal, options, name, link);
    tell(
      terminal,
      say`When ${named(member)} opens it, the page proposes the new member, and shows a code.`,
      say`Each approver must ask ${named(member)} for that code, in person or by telephone.`,
    );
  });
}

/** Throws CLI_USAGE. */
function checkInvitee(terminal: Terminal, { policies }: Staff, org: Organisation, name: string): void {
  const before = org.members.find((one) => one.name === name);
  if (before === undefined) {
    const [naming] = policiesNaming(policies, idOf({ org: org.name, member: name }));
    if (naming !== undefined)
      throw usageError(`policy ${naming.name} still lists a former member called ${name}: edit the policy first`);
    return;
  }
  if (!hasOnlyPasskey(before))
    throw usageError(
      `the name ${name} is taken, so choose another. A member with a terminal adds a passkey with \`kubectl chain keys passkey\``,
    );
  if (invitationObstacle(org, name) !== undefined)
    throw usageError(
      `${name} is already a member with a valid passkey. To replace it, an operator must first run \`kubectl chain keys freeze ${name}\``,
    );
  if (before.frozen !== true)
    tell(
      terminal,
      'note: a vote that replaces a key takes effect only after a delay, unless that key is frozen.',
      say`  To avoid the delay, an operator first runs: ${command(`kubectl chain keys freeze ${name}`)}`,
    );
}
