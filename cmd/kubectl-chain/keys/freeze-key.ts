import { ChainError } from '../../../src/errors/chain-error.ts';
import { isLeaver } from '../../../src/governance/members/leavers.ts';
import { hasOnlyPasskey, isPage } from '../../../src/governance/members/passkeys.ts';
import type { Member, Organisation } from '../../../src/types/chain.ts';
import { invitedIn } from '../../../src/modules/committee/passkeys/invitations.ts';
import { loadProposals, proposalIds } from '../../../src/review/proposal/proposal.ts';
import { when } from '../../../src/review/configuration/change-review.ts';
import { tell } from '../core/terminal/tell.ts';
import { identityByAnyKey, signAndSubmit } from '../core/chain/identity.ts';
import { organisations } from '../../../src/review/chain/state-documents.ts';
import { withSession, type Session } from '../core/chain/session.ts';
import { followVotes } from '../core/installed-gate/follow-votes.ts';
import type { SigningOptions } from '../core/output/options.ts';
import { printOutcome } from '../core/output/outcome.ts';
import { confirm } from '../core/terminal/confirm.ts';
import type { Terminal } from '../core/terminal/terminal.ts';
import { usageError } from '../../../src/errors/usage-error.ts';
import { withoutOrg } from '../../../src/client/sentences/naming.ts';

const PAGE_EFFECTS = [
  "This stops the voting page and all its passkeys. Every approval, rollout and access that still needs a passkey's vote ends.",
  'Terminals work as before. Members with a terminal must add their passkeys again once the page has a new key.',
];

/** Makes a stolen key worthless at once: that of the signer, or that of a colleague if the signer is an operator. */
export async function freezeKey(terminal: Terminal, word: string | undefined, options: SigningOptions): Promise<void> {
  await withSession(terminal, options, async (session) => {
    const identity = await identityByAnyKey(session, options);
    const { org, member, key } = identity;
    const who = word?.startsWith(`${org}/`) ? word.slice(org.length + 1) : (word ?? member.name);
    if (who.includes('/')) throw usageError(`${who}: you can only freeze keys of your organisation, ${org}`);
    const owner = `${org}/${who}`;
    const orgs = await organisations(session);
    const own = orgs.find(({ name }) => name === org);
    const found = own?.members.find(({ name }) => name === who);
    if (found === undefined) throw new ChainError('CLI_NOT_FOUND', { what: `member/${owner}` });
    const isSecondWord = own?.freezes?.some((freeze) => freeze.member === who && freeze.by !== member.name) === true;
    if (found.frozen === true && !isSecondWord && !isLeaver(own ?? {}, who))
      throw new ChainError('CLI_NOTHING', { what: `the key of ${owner} is already frozen` });
    if (isPage(found)) tell(terminal, ...PAGE_EFFECTS);
    if (options.dryRun === true)
      return printOutcome(terminal, options, `key/${owner}`, `would be frozen by ${org}/${member.name} (dry run)`);
    await confirm(terminal, options, `freeze the key of ${owner}, until a vote registers another one`);
    const { index } = await signAndSubmit(session, identity, { kind: 'key-freeze', who, key: key.publicKey });
    await printOutcome(terminal, options, `key/${owner}`, 'frozen', { org, member: who, record: index });
    await followVotes(session);
    if (isPage(found)) tell(terminal, ...(await openInvitations(session, org)));
    tell(terminal, ...nextSteps(own as Organisation, found, withoutOrg(owner, orgs)));
  });
}

/** A hijacked page may have put its own passkey into them, and shown the code of that one. */
async function openInvitations({ reader }: Session, org: string): Promise<readonly string[]> {
  const live = await loadProposals(reader, (await proposalIds(reader)).live, false);
  const ids = live.flatMap(({ proposal }) => (invitedIn(proposal.config)?.org === org ? proposal.id : []));
  return when(
    ids.length > 0,
    `The committee should reject the open invitations: kubectl chain reject ${ids.join(' ')}`,
  );
}

function nextSteps(org: Organisation, member: Member, id: string): readonly string[] {
  const { name } = member;
  if (hasOnlyPasskey(member))
    return [`To continue, ${name} needs a new invitation and a vote: kubectl chain invite ${name} --link`];
  const invited = org.members.filter((one) => hasOnlyPasskey(one) && one.frozen !== true).map((one) => one.name);
  if (isPage(member))
    return [
      ...when(
        invited.length > 0,
        `Members without a terminal keep their passkeys: ${invited.join(', ')}. Freeze anybody who enrolled during the attack.`,
      ),
      `Once you control the page again, give it a new key: kubectl chain keys generate ${name} --org ${org.name} --role page --out FILE`,
      'Then propose that key: kubectl chain propose page -f DESCRIPTOR',
    ];
  return [
    `To continue, ${name} needs a new key, on a clean machine: kubectl chain join INVITATION --me ${id}`,
    'Another member then proposes the new key: kubectl chain propose member -f DESCRIPTOR --apply',
  ];
}
