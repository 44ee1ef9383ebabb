/**
 * Whoever gets hold of an invitation's link can use it. The code on the newcomer's own screen shows that nobody else has. It does not help against
 * a hijacked page, which can show the code of its own key. The chain cannot know whether an approver has asked for the code, so the plugin insists.
 */
import { isPasskeyCode } from '../../../../src/client/passkey-link.ts';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import { invitedIn } from '../../../../src/modules/committee/passkeys/invitations.ts';
import type { Proposal } from '../../../../src/modules/proposals/types.ts';
import { named, say } from '../../../../src/text/sentence.ts';
import { inline } from '../../../../src/text/terminal.ts';
import type { Member } from '../../../../src/types/chain.ts';
import { tell } from '../../core/terminal/tell.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';

export interface CodeOptions {
  readonly code?: readonly string[];
  readonly dryRun?: boolean;
}

/** Call it before these proposals are approved. Throws CLI_PASSKEY_CODE, CLI_USAGE. */
export async function checkCodes(
  terminal: Terminal,
  reviewed: readonly { readonly proposal: Proposal }[],
  { code: given, dryRun }: CodeOptions,
): Promise<void> {
  const newcomers = reviewed.flatMap(({ proposal }) => invitedIn(proposal.config)?.member ?? []);
  // This approver expects an invitation, and has probably been given the wrong number.
  if (given !== undefined && newcomers.length === 0)
    throw usageError('--code is only for an invitation, and this proposal is not one. Nothing was signed');
  for (const newcomer of newcomers) {
    const member = inline(newcomer.name);
    if (given !== undefined) {
      if (!given.some((code) => isPasskeyCode(newcomer.key, code)))
        throw new ChainError('CLI_PASSKEY_CODE', { member, isWrong: true });
    } else if (dryRun !== true) {
      if (!terminal.isInteractive) throw new ChainError('CLI_PASSKEY_CODE', { member, isWrong: false });
      await askCode(terminal, newcomer);
    }
  }
}

async function askCode(terminal: Terminal, { name, key }: Member): Promise<void> {
  const member = inline(name);
  tell(terminal, say`Ask ${named(name)} for the code on their screen, in person or by telephone.`);
  for (let isWrong = false; ; isWrong = true) {
    const typed = (await terminal.ask(`Code of ${member} (empty to cancel): `, false)).trim();
    if (typed === '') throw new ChainError('CLI_PASSKEY_CODE', { member, isWrong });
    if (isPasskeyCode(key, typed)) return;
    tell(terminal, 'That is not the code of the proposed passkey. Check it for a typing mistake.');
  }
}
