/** `propose page`: registers, moves or removes the voting page, which is a member with the role `page`. */
import { isPageOrigin } from '../../../../src/codec/passkey.ts';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import { isPage } from '../../../../src/governance/members/passkeys.ts';
import { requireRules } from '../../../../src/review/chain/app-version.ts';
import { versionOf } from '../../../../src/review/configuration/comparison.ts';
import type { Member, Organisation } from '../../../../src/types/chain.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import { SINCE_VERSION } from '../../../../src/types/rules.ts';
import { checkApplyFlags } from '../../change/changes/author-apply/propose-and-apply.ts';
import { identityOf } from '../../core/chain/identity.ts';
import { withSession } from '../../core/chain/session.ts';
import { putIfChanged, submitConfig, type FileOptions } from '../../core/config/propose-config.ts';
import { documentsOf } from '../../core/terminal/files.ts';
import { tell } from '../../core/terminal/tell.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { ownOrganisation } from '../../keys/passkey-link.ts';
import { applyConfig, type ApplyOptions } from './apply-config.ts';
import { memberIn } from './member-files.ts';

interface PageOptions extends FileOptions, ApplyOptions {
  readonly remove?: boolean;
  readonly apply?: boolean;
}

export async function proposePage(terminal: Terminal, word: string | undefined, options: PageOptions): Promise<void> {
  checkApplyFlags(options);
  const { filename, remove = false } = options;
  if (remove === ((word ?? filename) !== undefined))
    throw usageError("give the page's URL, its descriptor with -f, or both; or give only --remove");
  const url = word === undefined ? undefined : originIn(word);
  await withSession(terminal, options, async (session) => {
    await requireRules(session.reader, SINCE_VERSION.passkeys);
    const identity = await identityOf(session, options);
    const org = await ownOrganisation(session, identity);
    const described = filename && (await describedPage(terminal, filename, org));
    const config = remove ? removalOf(org) : pageChanges(org, url, described);
    if (options.apply !== true || options.dryRun === true) await submitConfig(session, identity, config, options);
    else if (config.length === 0) tell(terminal, 'note: the chain already has this configuration');
    else await applyConfig(session, identity, config, options);
  });
}

/** Accepts the address as people copy it from a browser. Throws CLI_USAGE. */
function originIn(text: string): string {
  const url = URL.parse(text);
  if (url === null || url.href !== `${url.origin}/` || !isPageOrigin(url.origin))
    throw usageError(
      `${text}: the URL of the page must be like https://vote.example.com, with a host name and without a path. Browsers allow passkeys over http only on localhost`,
    );
  return url.origin;
}

/** Throws CLI_USAGE, DESCRIPTOR_INVALID. */
async function describedPage(terminal: Terminal, files: readonly string[], org: Organisation): Promise<Member> {
  const [document, another] = await documentsOf(terminal, files, 'descriptor');
  if (document === undefined || another !== undefined) throw usageError('give one descriptor with -f');
  const { org: owner, member } = memberIn(document, [org]);
  // The descriptor of a colleague must not turn that colleague into the page.
  if (!isPage(member) || owner !== org.name)
    throw usageError(
      `this is not the descriptor of a page of ${org.name}. Create one with \`kubectl chain keys generate page --org ${org.name} --role page --out page.pem\``,
    );
  if (org.members.some((one) => one.name === member.name && !isPage(one)))
    throw usageError(`${member.name} is the name of another member, so generate the page's key under a different name`);
  return member;
}

function removalOf(org: Organisation): readonly ConfigChange[] {
  const page = org.members.find(isPage);
  return page ? [{ type: 'member-delete', org: org.name, name: page.name, replaces: versionOf(page) }] : [];
}

/** What is not given stays as it is. Throws CLI_NO_PAGE, CLI_USAGE. */
function pageChanges(org: Organisation, given?: string, described?: Member): readonly ConfigChange[] {
  const before = org.members.find(isPage);
  const [stated, url] = [described ?? before, given ?? before?.url];
  if (stated === undefined || url === undefined)
    throw new ChainError('CLI_NO_PAGE', { reason: 'no voting page is registered yet, so give both its URL and -f' });
  if (before?.frozen === true && before.key === stated.key)
    throw new ChainError('CLI_NO_PAGE', { reason: 'the key of the voting page is frozen, so it needs a new one' });
  // Otherwise the old page would have to be removed first, which ends the members' passkeys.
  if (before !== undefined && before.name !== stated.name)
    throw usageError(`the page is the member ${before.name}, so generate its new key under that name`);
  const member = { name: stated.name, key: stated.key, roles: stated.roles, url };
  return putIfChanged(before, member, (replaces) => ({ type: 'member-put', org: org.name, member, replaces }));
}
