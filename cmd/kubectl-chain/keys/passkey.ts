/** `keys passkey`: a member adds, replaces or removes their own passkey. Neither needs a vote. */
import { isPasskeyCode, passkeyCode } from '../../../src/client/passkey-link.ts';
import { keyIdOf } from '../../../src/crypto/index.ts';
import { ChainError } from '../../../src/errors/chain-error.ts';
import { usageError } from '../../../src/errors/usage-error.ts';
import { passkeyOfMember } from '../../../src/governance/members/passkeys.ts';
import { LINK_LIFE_MS } from '../../../src/ledger/passkey-link.ts';
import { offeredPasskeyKey } from '../../../src/modules/committee/state-keys.ts';
import { readDocument } from '../../../src/review/chain/state-documents.ts';
import { command, say } from '../../../src/text/sentence.ts';
import type { PublicKeyHex } from '../../../src/types/brand.ts';
import type { Organisation } from '../../../src/types/chain.ts';
import { identityOf, signAndSubmit, signerName, type Identity } from '../core/chain/identity.ts';
import { withSession, type Session } from '../core/chain/session.ts';
import { submitAndPrint } from '../core/chain/submit-and-print.ts';
import { tolerantReader } from '../core/chain/tolerant-reader.ts';
import type { SigningOptions } from '../core/output/options.ts';
import { printOutcome } from '../core/output/outcome.ts';
import { confirm } from '../core/terminal/confirm.ts';
import { poll } from '../core/terminal/poll.ts';
import { tell } from '../core/terminal/tell.ts';
import type { Terminal } from '../core/terminal/terminal.ts';
import { ownOrganisation, pageForLink, printLink, showQrCode, signLink, type Link } from './passkey-link.ts';

const LINK_MINUTES = LINK_LIFE_MS / 60_000;
const POLL_INTERVAL_MS = 1_000;

interface PasskeyOptions extends SigningOptions {
  readonly lost?: boolean;
  readonly wait?: boolean;
  readonly code?: string;
}

const hasPasskey = (org: Organisation, { member }: Identity): boolean => passkeyOfMember(org, member) !== undefined;

const readOffer = ({ reader }: Session, { org, member }: Identity) =>
  readDocument(reader, offeredPasskeyKey(org, member.name));

export async function passkey(terminal: Terminal, options: PasskeyOptions): Promise<void> {
  const { lost, wait, code } = options;
  if ([lost === true, wait === false, code !== undefined].filter(Boolean).length > 1)
    throw usageError('use only one of --lost, --no-wait and --code');
  await withSession(terminal, options, async (session) => {
    const identity = await identityOf(session, options);
    const org = await ownOrganisation(session, identity);
    await (lost === true ? removePasskey : addPasskey)(session, identity, org, options);
  });
}

/** Whoever sees the link can offer a passkey with it, so the member confirms the one whose code their telephone shows. */
async function addPasskey(
  session: Session,
  identity: Identity,
  org: Organisation,
  options: PasskeyOptions,
): Promise<void> {
  const { terminal } = session;
  const member = identity.member.name;
  const name = `passkey/${member}`;
  const pageUrl = await pageForLink(session, identity, org);
  if (hasPasskey(org, identity))
    tell(
      terminal,
      'note: the new passkey replaces your present one, whose votes still count. If that telephone is lost,',
      say`  run this first: ${command('kubectl chain keys passkey --lost')}`,
    );
  let key = options.code === undefined ? undefined : await offerWithCode(session, identity, options.code);
  if (options.dryRun === true) return printOutcome(terminal, options, name, `would be added at ${pageUrl} (dry run)`);
  if (key === undefined) {
    // Fail now, and not after the telephone has created a passkey.
    if (!terminal.isInteractive && options.wait !== false) await confirm(terminal, options, 'add a passkey');
    const link = await signLink(session, identity, pageUrl, { member, teams: [], lifeMs: LINK_LIFE_MS });
    showQrCode(terminal, link);
    tell(terminal, `Open this link on your telephone within ${LINK_MINUTES} minutes.`);
    if (options.wait === false) {
      await printLink(terminal, options, name, link);
      return tell(
        terminal,
        say`Then confirm the code that it shows: ${command('kubectl chain keys passkey --code CODE')}`,
      );
    }
    tell(terminal, link.url, 'Waiting for your telephone...');
    key = await awaitOffer(session, identity, link);
    tell(terminal, `If your telephone does not show the code ${passkeyCode(key)}, somebody else has used your link.`);
  }
  const code = passkeyCode(key);
  await confirm(terminal, options, `add the passkey with the code ${code} for ${signerName(identity)}`);
  const { index } = await signAndSubmit(session, identity, { kind: 'passkey-add', key });
  const outcome = options.output === undefined ? `added, with the code ${code}` : 'added';
  await printOutcome(terminal, options, name, outcome, {
    org: org.name,
    member,
    code,
    keyId: keyIdOf(key),
    record: index,
  });
}

/** Throws CLI_PASSKEY_CODE, CLI_USAGE. */
async function offerWithCode(session: Session, identity: Identity, code: string): Promise<PublicKeyHex> {
  const offer = await readOffer(session, identity);
  if (offer === undefined)
    throw usageError(
      `no passkey is waiting for your confirmation. Open your link first, or get a new one with \`kubectl chain keys passkey\``,
    );
  if (!isPasskeyCode(offer.key, code))
    throw new ChainError('CLI_PASSKEY_CODE', {
      member: identity.member.name,
      isWrong: true,
      remedy: 'Check it for a typing mistake. Otherwise somebody else has used your link: get a new one.',
    });
  return offer.key;
}

/** Throws CLI_WAIT_TIMEOUT once the link has expired. */
function awaitOffer(session: Session, identity: Identity, { notAfterMs }: Link): Promise<PublicKeyHex> {
  const tryRead = tolerantReader(session);
  return poll(session.terminal, POLL_INTERVAL_MS, async () => {
    const hasExpired = session.reader.requestTimeMs() > notAfterMs;
    const read = () => readOffer(session, identity);
    const offer = await (hasExpired ? read() : tryRead(read));
    if (offer?.link === notAfterMs) return offer.key;
    if (!hasExpired) return undefined;
    throw new ChainError('CLI_WAIT_TIMEOUT', {
      what: 'your passkey',
      state: 'the link has expired',
      seconds: LINK_LIFE_MS / 1_000,
      remedy: 'Run the command again for a new link.',
    });
  });
}

async function removePasskey(
  session: Session,
  identity: Identity,
  org: Organisation,
  options: PasskeyOptions,
): Promise<void> {
  const { terminal } = session;
  const [name, who] = [`passkey/${identity.member.name}`, signerName(identity)];
  if (!hasPasskey(org, identity)) throw new ChainError('CLI_NOTHING', { what: `${who} has no passkey` });
  if (options.dryRun === true) return printOutcome(terminal, options, name, 'would be removed (dry run)');
  await confirm(
    terminal,
    options,
    `remove the passkey of ${who}, and end every approval and access that still needs its vote`,
  );
  await submitAndPrint(session, identity, options, { kind: 'passkey-remove' }, name, 'removed');
  tell(terminal, say`To add a new passkey, run: ${command('kubectl chain keys passkey')}`);
}
