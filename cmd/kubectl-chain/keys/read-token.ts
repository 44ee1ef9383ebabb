import { PASS_LIFE_MS, tokensOf } from '../../../src/client/read-pass.ts';
import { openSession } from '../core/chain/session.ts';
import { signingKey } from '../core/chain/signing-key.ts';
import { passOfKey } from '../core/chain/stored-pass.ts';
import type { KeyOptions } from '../core/output/options.ts';
import type { Terminal } from '../core/terminal/terminal.ts';
import { usageError } from '../../../src/errors/usage-error.ts';
import { tell } from '../core/terminal/tell.ts';

/** Prints a bearer token for one node, for a program that reads the API without this plugin. */
export async function printReadToken(terminal: Terminal, options: KeyOptions): Promise<void> {
  const { reader, home, config, chain } = await openSession(terminal, options);
  try {
    const [endpoint, ...others] = reader.endpoints;
    if (endpoint === undefined || others.length > 0)
      throw usageError('a token is valid at only one node; choose that node with --endpoint URL');
    const audience = await reader.certificate(endpoint);
    const key = await signingKey(terminal, home, config.defaultKey, options);
    const nowMs = terminal.nowMs();
    terminal.stdout(`${tokensOf(await passOfKey(chain.genesisHash, key, nowMs))(audience)}\n`);
    const end = new Date(nowMs + PASS_LIFE_MS).toISOString();
    tell(terminal, `This token can read the log at ${endpoint} until ${end}.`);
  } finally {
    reader.close();
  }
}
