#!/usr/bin/env node
/** kubectl chain: reads and verifies, proposes, signs and votes. Trusts no node. */
import { join } from 'node:path';
import { runScript } from './kubectl-chain/cached-script.ts';

/** Only in the built plugin, whose other code is in one script beside this file. */
declare const SCRIPT_HASH: string | undefined;

// A closed pipe (| head) is not an error; an interrupt exits with 130, like any command.
process.stdout.on('error', (error: NodeJS.ErrnoException) => {
  if (error.code === 'EPIPE') process.exit(0);
  process.stderr.write(`error: the output is incomplete: ${error.message}\n`);
  process.exit(1);
});
process.on('SIGINT', () => process.exit(130));

const args = process.argv.slice(2);
const { runOnTerminal } =
  typeof SCRIPT_HASH === 'string'
    ? runScript(join(import.meta.dirname, 'commands.cjs'), SCRIPT_HASH, args)
    : await import('./kubectl-chain/node-terminal.ts');
process.exitCode = await runOnTerminal(args);
