/** The link with which somebody creates a passkey on the voting page, for `keys passkey` and `invite --link`. */
import { encodeQR } from 'qr';
import { linkUrl } from '../../../src/client/passkey-link.ts';
import { timeOf } from '../../../src/client/time-text.ts';
import { toBase64 } from '../../../src/codec/index.ts';
import { ChainError } from '../../../src/errors/chain-error.ts';
import { isPage } from '../../../src/governance/members/passkeys.ts';
import { linkBytes } from '../../../src/ledger/passkey-link.ts';
import { requireRules } from '../../../src/review/chain/app-version.ts';
import { organisations } from '../../../src/review/chain/state-documents.ts';
import type { Organisation } from '../../../src/types/chain.ts';
import type { PasskeyLink } from '../../../src/types/passkey.ts';
import { SINCE_VERSION } from '../../../src/types/rules.ts';
import type { Identity } from '../core/chain/identity.ts';
import type { Session } from '../core/chain/session.ts';
import { signedWith } from '../core/chain/signing-key.ts';
import type { SigningOptions } from '../core/output/options.ts';
import { printOutcome } from '../core/output/outcome.ts';
import { frozenRefusal, roleRefusal } from '../core/proposals/who-votes.ts';
import { answer } from '../core/terminal/tell.ts';
import type { Terminal } from '../core/terminal/terminal.ts';

/** White on black, because a camera may not read a code whose colours a light terminal has swapped. */
const QR_COLOURS = '\u001b[97;40m';
const PLAIN_COLOURS = '\u001b[0m';

export interface Link {
  readonly url: string;
  readonly notAfterMs: number;
}

export const ownOrganisation = async (session: Session, { org }: Identity): Promise<Organisation> =>
  (await organisations(session)).find(({ name }) => name === org) as Organisation;

/** The address of the page. Throws if the chain would refuse a link of this member, which they would otherwise learn only on the telephone. */
export async function pageForLink(session: Session, identity: Identity, org: Organisation): Promise<string> {
  await requireRules(session.reader, SINCE_VERSION.passkeys);
  const refusal = frozenRefusal(identity) ?? roleRefusal(identity, 'member');
  if (refusal !== undefined) throw refusal;
  const page = org.members.find(isPage);
  if (page?.url === undefined) throw new ChainError('CLI_NO_PAGE', { reason: 'no voting page is registered' });
  if (page.frozen === true) throw new ChainError('CLI_NO_PAGE', { reason: 'the key of the voting page is frozen' });
  return page.url;
}

export async function signLink(
  { chain, reader }: Session,
  identity: Identity,
  pageUrl: string,
  { member, teams, lifeMs }: Pick<PasskeyLink, 'member' | 'teams'> & { readonly lifeMs: number },
): Promise<Link> {
  const terms = { by: identity.member.name, member, teams, notAfterMs: reader.requestTimeMs() + lifeMs };
  const signature = await signedWith(identity.key, 'sign the link', (signer) =>
    signer.sign(linkBytes(chain.genesisHash, identity.org, terms)),
  );
  return { url: linkUrl(pageUrl, { ...terms, signature: toBase64(signature) }), notAfterMs: terms.notAfterMs };
}

/** Only on a terminal. */
export function showQrCode(terminal: Terminal, { url }: Link): void {
  if (!terminal.isInteractive) return;
  const isPlain = (terminal.env['NO_COLOR'] ?? '') !== '' || terminal.env['TERM'] === 'dumb';
  for (const row of encodeQR(url, 'ascii', { ecc: 'low' }).split('\n'))
    terminal.stderr(isPlain || row === '' ? `${row}\n` : `${QR_COLOURS}${row}${PLAIN_COLOURS}\n`);
}

/** Standard output has nothing but the link, so that a script can pass it on. */
export async function printLink(terminal: Terminal, options: SigningOptions, name: string, link: Link): Promise<void> {
  if (options.output === undefined) return answer(terminal, link.url);
  await printOutcome(terminal, options, name, 'link signed', { link: link.url, expires: timeOf(link.notAfterMs) });
}
