import { spawn, type ChildProcess } from 'node:child_process';
import { closeSync, openSync, readFileSync } from 'node:fs';
import { LOOPBACK_VARIABLE } from '../../../src/node/readers/port-forward.ts';
import { guard, release } from '../../../tools/control-plane/guardian.ts';
import { tailOf } from '../../../tools/playground/node-process.ts';
import { NODE } from '../../../tools/playground/paths.ts';
import { shippedNode } from '../../../tools/playground/programs.ts';
import { runCommand, type CommandResult } from '../../../tools/playground/run-command.ts';
import type { FaultName } from '../../faulty-node/faults.ts';
import { faultyNode } from '../../faulty-node/program.ts';

export interface NodeExit {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

/** Time limit for the refusal of an invalid start. */
const REFUSAL_TIMEOUT_MS = 40_000;

/** A separate file system for a data folder, in a mount namespace that ends with the process. */
export interface SmallDisk {
  readonly dir: string;
  /** Options of tmpfs, such as `size=2m`. */
  readonly options: string;
}

const MOUNT = 'mount -t tmpfs -o "$0" tmpfs "$1" && shift && exec "$@"';

async function commandLine(
  faults: readonly FaultName[],
  command: readonly string[],
  disk: SmallDisk | undefined,
): Promise<[string, string[]]> {
  const program = faults.length === 0 ? [await shippedNode()] : await faultyNode(...faults);
  const args = [...program, ...command];
  if (disk === undefined) return [NODE, args];
  // A user without root permissions gets them in a user namespace, only for this mount.
  const flags = process.getuid?.() === 0 ? '-m' : '-rm';
  return ['unshare', [flags, 'sh', '-c', MOUNT, disk.options, disk.dir, NODE, ...args]];
}

/** Runs `chain-node` until it exits; `code` is null if it did not exit in this time. */
export async function runChainNode(
  command: readonly string[],
  disk?: SmallDisk,
  timeoutMs = REFUSAL_TIMEOUT_MS,
): Promise<CommandResult> {
  const [program, args] = await commandLine([], command, disk);
  return runCommand(program, args, { timeoutMs });
}

/** Differences from a normal node. */
export interface Unusual {
  readonly command?: 'start' | 'broker' | 'page' | 'sentry';
  readonly faults?: readonly FaultName[];
  readonly disk?: SmallDisk | undefined;
  readonly hasOwnSession?: boolean;
  /** It answers only to a key of the chain, as on a host. Otherwise 127.0.0.1 stands for a port-forward. */
  readonly needsKeys?: boolean;
}

/** One process of `chain-node start`, `broker`, `page` or `sentry`. It is killed when the test's process ends, for any reason. */
export class NodeRun {
  readonly #child: ChildProcess;
  readonly #logFile: string;
  readonly exited: Promise<NodeExit>;
  #exit: NodeExit | undefined;

  private constructor(child: ChildProcess, logFile: string) {
    this.#child = child;
    this.#logFile = logFile;
    this.exited = new Promise((resolve) => {
      child.once('exit', (code, signal) => {
        this.#exit = { code, signal };
        if (child.pid !== undefined) release(child.pid);
        resolve(this.#exit);
      });
    });
  }

  static async start(
    configFile: string,
    logFile: string,
    { command = 'start', faults = [], disk, hasOwnSession = false, needsKeys = false }: Unusual = {},
  ): Promise<NodeRun> {
    const log = openSync(logFile, 'a');
    try {
      const [program, args] = await commandLine(faults, [command, '--config', configFile], disk);
      const env = { ...process.env, [LOOPBACK_VARIABLE]: String(!needsKeys) };
      const child = spawn(program, args, { env, stdio: ['ignore', log, log], detached: hasOwnSession });
      const run = new NodeRun(child, logFile);
      await new Promise<void>((resolve, reject) => {
        child.once('spawn', resolve);
        child.once('error', reject);
      });
      if (child.pid !== undefined) guard(child.pid);
      return run;
    } finally {
      closeSync(log);
    }
  }

  get pid(): number {
    return this.#child.pid ?? 0;
  }

  get isRunning(): boolean {
    return this.#exit === undefined;
  }

  signal(signal: NodeJS.Signals): void {
    if (this.#exit === undefined) this.#child.kill(signal);
  }

  /** Resolves when the process has ended. */
  async kill(): Promise<void> {
    this.signal('SIGKILL');
    await this.exited;
  }

  get logText(): string {
    return readFileSync(this.#logFile, 'utf8');
  }

  get logTail(): string {
    return tailOf(this.#logFile);
  }
}
