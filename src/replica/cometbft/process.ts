import { spawn, type ChildProcess } from 'node:child_process';
import { createInterface } from 'node:readline';
import type { Logger } from 'pino';

const textCharsMax = 400;

export interface LogLine {
  readonly _msg?: string;
  readonly module?: string;
  readonly err?: string;
  readonly height?: number;
}

/**
 * The process of CometBFT. It cannot outlive this one, even after kill -9: without its application it logs an error, and a Go binary that writes to
 * a closed standard output ends.
 */
export class CometProcess {
  readonly #child: ChildProcess;
  /** Resolves with the reason, in readable form. */
  readonly exited: Promise<string>;

  constructor(program: string, home: string, log: Logger, onLine: (line: LogLine) => void) {
    // These variables would override its configuration.
    const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !/^(?:CMT|TM_|TMHOME)/.test(name)));
    // In its own process group, so that Ctrl-C lets the node answer its last requests first.
    const child = spawn(program, ['start', '--home', home], { env, stdio: ['ignore', 'pipe', 'pipe'], detached: true });
    this.#child = child;
    let firstText = '';
    const onText = (text: string): void => {
      firstText ||= text.slice(0, textCharsMax);
      log.debug({ text }, 'output of CometBFT');
    };
    createInterface(child.stderr).on('line', onText);
    createInterface(child.stdout).on('line', (text) => {
      const line = parsed(text);
      if (line === null) return onText(text);
      // It logs each failed dial, slow peer and lost connection as an error.
      const { _msg: message, module, err } = line;
      log[module === 'p2p' || module === 'blocksync' ? 'debug' : 'warn'](
        { module, reason: err },
        `CometBFT: ${message}`,
      );
      onLine(line);
    });
    const kill = (): void => this.kill();
    process.on('exit', kill);
    this.exited = new Promise((resolve) => {
      child.on('error', (error) => onText(error.message));
      child.on('close', (code, signal) => {
        process.off('exit', kill);
        resolve(`it ended with ${signal ?? `exit code ${code}`}${firstText === '' ? '' : `: ${firstText}`}`);
      });
    });
  }

  /** CometBFT must survive this at any moment anyway, and its own shutdown can wait for the application for ever. */
  kill(): void {
    this.#child.kill('SIGKILL');
  }
}

function parsed(text: string): LogLine | null {
  try {
    return text.startsWith('{') ? (JSON.parse(text) as LogLine) : null;
  } catch {
    return null;
  }
}
