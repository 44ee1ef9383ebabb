import { spawn } from 'node:child_process';
import { isatty } from 'node:tty';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import type { HelmCall, Terminal } from './terminal.ts';

export function runHelm(inherited: Terminal['env'], { args, env, stdin, stdout, stderr }: HelmCall): Promise<number> {
  return new Promise((resolve, reject) => {
    // A credential plugin with `interactiveMode: Always` needs the terminal, even if it has cached its token.
    const input = stdin === undefined && isatty(0) ? 'inherit' : 'pipe';
    const child = spawn('helm', args, { env: { ...inherited, ...env }, stdio: [input, 'pipe', 'pipe'] });
    child.stdout?.setEncoding('utf8').on('data', stdout);
    child.stderr?.setEncoding('utf8').on('data', stderr);
    // Without its cause, which lists the arguments.
    child.on('error', () => reject(new ChainError('CLI_HELM_MISSING', {})));
    child.on('close', (code) => resolve(code ?? 1));
    // Helm may end before it has read its input.
    child.stdin?.on('error', () => undefined).end(stdin);
  });
}
