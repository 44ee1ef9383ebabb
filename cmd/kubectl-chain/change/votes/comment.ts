import { ChainError } from '../../../../src/errors/chain-error.ts';
import { COMMENT_MAX } from '../../../../src/schema/limits.ts';
import { freshNonce, identityOf, signerName, type Identity } from '../../core/chain/identity.ts';
import { withSession, type Session } from '../../core/chain/session.ts';
import { submitAndPrint } from '../../core/chain/submit-and-print.ts';
import type { SigningOptions } from '../../core/output/options.ts';
import { printOutcome } from '../../core/output/outcome.ts';
import { loadProposal, proposalNumber } from '../../../../src/review/proposal/proposal.ts';
import { confirm } from '../../core/terminal/confirm.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';

export async function comment(
  terminal: Terminal,
  word: string,
  options: SigningOptions & { readonly message: string },
): Promise<void> {
  const id = Number(proposalNumber(word));
  const text = checkedComment(options.message);
  await withSession(terminal, options, async (session) => {
    const identity = await identityOf(session, options);
    const { proposal, lastInState } = await loadProposal(session.reader, id, false);
    if (lastInState !== null)
      throw new ChainError('GOVERNANCE_PROPOSAL_CLOSED', { proposal: id, state: `${proposal.state} and archived` });
    const who = signerName(identity);
    if (options.dryRun === true)
      return printOutcome(terminal, options, `proposal/${id}`, `would be commented on as ${who} (dry run)`);
    await confirm(terminal, options, `comment on proposal/${id} as ${who}, which stays in the log permanently`);
    await sendComment(session, identity, id, text, options);
  });
}

/** The text as it is signed. Throws CLI_USAGE. */
export function checkedComment(given: string): string {
  const text = given.replaceAll('\r\n', '\n').trim();
  if (text === '' || text.length > COMMENT_MAX)
    throw usageError(`a comment must have 1 to ${COMMENT_MAX} characters, not ${text.length}`);
  return text;
}

export async function sendComment(
  session: Session,
  identity: Identity,
  proposal: number,
  text: string,
  options: SigningOptions,
): Promise<void> {
  const content = { kind: 'comment', nonce: freshNonce(), proposal, text } as const;
  await submitAndPrint(session, identity, options, content, `proposal/${proposal}`, 'commented');
}
