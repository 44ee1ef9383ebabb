import { ChainError } from '../../../../src/errors/chain-error.ts';
import type { Terminal } from './terminal.ts';
import { inline } from '../../../../src/text/terminal.ts';
import { plainly } from './tell.ts';

export const isConfirmed = async (terminal: Terminal, question: string): Promise<boolean> =>
  /^y(es)?$/i.test((await terminal.ask(`${inline(plainly(terminal, question))}? [y/N] `, false)).trim());

/** Asks for confirmation before signing. Throws CLI_DECLINED, and CLI_CONFIRM without a terminal. */
export async function confirm(terminal: Terminal, options: { readonly yes?: boolean }, what: string): Promise<void> {
  if (options.yes === true) return;
  if (!terminal.isInteractive) throw new ChainError('CLI_CONFIRM', { what: inline(what) });
  if (!(await isConfirmed(terminal, what))) throw new ChainError('CLI_DECLINED', { what: inline(what) });
}
