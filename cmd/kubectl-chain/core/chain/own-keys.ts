import { join } from 'node:path';
import { keyIdOf } from '../../../../src/crypto/index.ts';
import { isChainError } from '../../../../src/errors/chain-error.ts';
import { homeFolder, keysFolder } from '../terminal/home.ts';
import type { Terminal } from '../terminal/terminal.ts';
import { descriptorOf, keyNames } from './signing-key.ts';
import { agentKeys } from './ssh-agent.ts';

/** Needs no passphrase. A damaged descriptor or an agent that has ended is no reason for the command to fail. */
export async function ownKeyIds({ env }: Pick<Terminal, 'env'>): Promise<ReadonlySet<string>> {
  const home = homeFolder(env);
  const inFolder = keyNames(home).flatMap((name) => {
    try {
      return descriptorOf(join(keysFolder(home), `${name}.descriptor.json`)).keyId;
    } catch (error) {
      if (!isChainError(error)) throw error;
      return [];
    }
  });
  const inAgent = await agentKeys(env['SSH_AUTH_SOCK']).catch(() => []);
  return new Set([...inFolder, ...inAgent.map(({ publicKey }) => keyIdOf(publicKey))]);
}
