import { ChainError } from '../../../../src/errors/chain-error.ts';
import type { Terminal } from './terminal.ts';

/** Asks for confirmation before signing. Throws CLI_DECLINED, and CLI_CONFIRM without a terminal. */
export async function confirm(terminal: Terminal, options: { readonly yes?: boolean }, what: string): Promise<void> {
  if (options.yes === true) return;
  if (!terminal.isInteractive) throw new ChainError('CLI_CONFIRM', { what });
  const reply = await terminal.ask(`${what}? [y/N] `, false);
  if (!/^y(es)?$/i.test(reply.trim())) throw new ChainError('CLI_DECLINED', { what });
}
