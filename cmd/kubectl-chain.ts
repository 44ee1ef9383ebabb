#!/usr/bin/env node
/** kubectl chain: reads and verifies, proposes, signs and votes. Trusts no node. */
import { existsSync } from 'node:fs';
import { enableCompileCache } from 'node:module';
import { join } from 'node:path';
import { userHome } from './kubectl-chain/core/terminal/user-home.ts';

// Compiled code is in the user's own directory, because anybody who can write it could run code as the user. The same path as homeFolder, without its imports.
const home = process.env['KUBECTL_CHAIN_HOME'] ?? join(userHome(process.env), '.kube', 'chain');
if (home !== '' && existsSync(home)) enableCompileCache(join(home, 'cache'));

// A closed pipe (| head) is not an error; an interrupt exits with 130, like any command.
process.stdout.on('error', (error: NodeJS.ErrnoException) => {
  if (error.code === 'EPIPE') process.exit(0);
  process.stderr.write(`error: the output is incomplete: ${error.message}\n`);
  process.exit(1);
});
process.on('SIGINT', () => process.exit(130));

const { runOnTerminal } = await import('./kubectl-chain/node-terminal.ts');
process.exitCode = await runOnTerminal(process.argv.slice(2));
