import { execFile, spawn, type ChildProcessByStdio } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import type { Readable, Writable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { ensureBinaries } from '../../../../tools/control-plane/build.ts';
import { SEED } from '../../../seed.ts';
import type { Endpoint } from './endpoint.ts';

const WAIT_MS = 120_000;

const program = async (): Promise<string> => (await ensureBinaries(['etcd-history']))['etcd-history'];

export async function until(what: string, holds: () => boolean | Promise<boolean>): Promise<void> {
  for (const sinceMs = performance.now(); !(await holds()); await sleep(50))
    if (performance.now() - sinceMs > WAIT_MS) throw new Error(`waited in vain for ${what}`);
}

type Success = 'write' | 'event' | 'compaction';

/** Clients of etcd's Go library, on each endpoint, whose requests and watches go to a file. See `tools/control-plane/kubernetes/etcd-history`. */
export class Recording {
  readonly #child: ChildProcessByStdio<Writable, Readable, null>;
  readonly #closed: Promise<unknown[]>;
  readonly #successes = new Map<string, number>();

  static async start(endpoints: readonly Endpoint[], file: string): Promise<Recording> {
    return new Recording(await program(), endpoints, file);
  }

  private constructor(command: string, endpoints: readonly Endpoint[], file: string) {
    this.#child = spawn(command, ['record', file, String(SEED)], { env: {}, stdio: ['pipe', 'pipe', 'inherit'] });
    this.#closed = once(this.#child, 'close');
    this.#child.stdin.write(`${JSON.stringify(endpoints)}\n`);
    createInterface(this.#child.stdout).on('line', (line) =>
      this.#successes.set(line, (this.#successes.get(line) ?? 0) + 1),
    );
  }

  count(success: Success, nodes: readonly number[]): number {
    return nodes.reduce((sum, node) => sum + (this.#successes.get(`${success} ${node}`) ?? 0), 0);
  }

  /** Waits until the clients of each of these nodes have written, and have seen events, several times more. */
  async progress(nodes: readonly number[]): Promise<void> {
    const goals = nodes.flatMap((node) =>
      (['write', 'event'] as const).map((success) => ({ node, success, goal: this.count(success, [node]) + 5 })),
    );
    for (const { node, success, goal } of goals)
      await until(`${success}s at node ${node}`, () => this.count(success, [node]) >= goal);
  }

  /** The store must be healthy. */
  async finish(): Promise<void> {
    this.#child.stdin.end();
    const [code] = await this.#closed;
    if (code !== 0) throw new Error(`the recording ended with ${String(code)}`);
  }

  [Symbol.dispose](): void {
    this.#child.kill('SIGKILL');
  }
}

/** What porcupine or etcd's rules for watches object to; undefined if nothing. */
export async function objectionTo(file: string): Promise<string | undefined> {
  const command = await program();
  return new Promise((resolve) =>
    execFile(command, ['check', file], { maxBuffer: Infinity }, (error, stdout, stderr) =>
      resolve(error ? stdout + stderr : undefined),
    ),
  );
}
