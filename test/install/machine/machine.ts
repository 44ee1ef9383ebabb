import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { ensureBinaries } from '../../../tools/control-plane/build.ts';
import type { Store } from '../../../tools/playground/state.ts';
import { ensureKubernetes } from './kubernetes.ts';
import { ensurePackages } from './packages.ts';
import { writeProgramImage } from './program-image.ts';

const sources = import.meta.dirname;
const READY_MS = 180_000;
/** Built before the first test. */
export const MACHINE_BINARIES = ['etcd', 'kubectl', 'pause', 'helm'] as const;

export interface Place {
  readonly cwd?: string;
  /** Added to the environment. */
  readonly env?: Readonly<Record<string, string>>;
}

interface Ran {
  readonly code: number;
  readonly out: string;
  readonly err: string;
}

/** A separate machine with a real Kubernetes node: containers, Services and names as in any cluster, and no access to the outside. */
export class Machine {
  readonly #dir: string;
  readonly #images: readonly string[];
  readonly #path: string;
  readonly #store: Store;
  #process: ChildProcess | undefined;

  private constructor(dir: string, images: readonly string[], path: string, store: Store) {
    this.#dir = dir;
    this.#images = images;
    this.#path = path;
    this.#store = store;
  }

  /** `images` are archives that the node imports. Programs are searched in `path` first, then in the folders of the system. */
  static async start(
    dir: string,
    images: readonly string[],
    path: readonly string[],
    store: Store = 'etcd',
  ): Promise<Machine> {
    ensurePackages();
    const { kubectl } = await ensureKubernetes();
    const binaries = await ensureBinaries(MACHINE_BINARIES);
    mkdirSync(dir, { recursive: true });
    const pause = join(dir, 'pause.tar');
    await writeProgramImage('pause', binaries.pause, pause);
    const folders = [...path, dirname(kubectl), dirname(binaries.helm), process.env['PATH']];
    const machine = new Machine(dir, [pause, ...images], folders.join(delimiter), store);
    await machine.up();
    return machine;
  }

  /** Also after `kill`: the disk is unchanged. */
  async up(): Promise<void> {
    const cluster = [process.execPath, join(sources, 'cluster.ts'), ...this.#images];
    const machine = spawn(join(sources, 'machine.sh'), [this.#dir, ...cluster], {
      stdio: ['ignore', 'pipe', 'pipe'],
      env: { ...process.env, PATH: this.#path, STORE: this.#store },
    });
    this.#process = machine;
    let said = '';
    await new Promise<void>((resolve, reject) => {
      const timer = setTimeout(() => reject(new Error(`no cluster after ${READY_MS} ms:\n${said}`)), READY_MS);
      const hear = (chunk: Buffer): void => {
        said += chunk.toString('utf8');
        if (/^ready$/m.test(said)) resolve();
      };
      machine.stdout.on('data', hear);
      machine.stderr.on('data', hear);
      machine.once('exit', (code) => reject(new Error(`the machine ended (${code}):\n${said}`)));
      machine.once('exit', () => clearTimeout(timer));
    });
  }

  /** Like a power failure: every process gets SIGKILL. */
  async kill(): Promise<void> {
    const machine = this.#process;
    if (machine === undefined || machine.exitCode !== null || machine.signalCode !== null) return;
    const gone = new Promise((resolve) => machine.once('exit', resolve));
    machine.kill('SIGTERM');
    await gone;
  }

  /** The command line that runs a program there. */
  commandLine(program: readonly string[], { cwd = this.#dir, env }: Place = {}): readonly [string, ...string[]] {
    const first = readFileSync(`/proc/${this.#pid}/task/${this.#pid}/children`, 'utf8').trim();
    if (first === '') throw new Error('the machine is not running');
    const variables = Object.entries({
      PATH: this.#path,
      KUBECONFIG: join(this.#dir, 'cluster', 'kubeconfig'),
      KUBECTL_CHAIN_HOME: join(this.#dir, 'home'),
      HELM_CACHE_HOME: join(this.#dir, 'helm'),
      HELM_CONFIG_HOME: join(this.#dir, 'helm'),
      HELM_DATA_HOME: join(this.#dir, 'helm'),
      ...env,
    }).map(([name, value]) => `${name}=${value}`);
    return ['nsenter', '-t', first, '--net', '--mount', '--pid', '--uts', 'env', '-C', cwd, ...variables, ...program];
  }

  /** Runs a program there. Any exit code is a result. */
  run(command: string, args: readonly string[], place?: Place): Promise<Ran> {
    const [nsenter, ...words] = this.commandLine([command, ...args], place);
    return new Promise((resolve) => {
      execFile(nsenter, words, { maxBuffer: 64 * 1024 * 1024 }, (error, out, err) =>
        resolve({ code: error === null ? 0 : Number(error.code ?? 1), out, err }),
      );
    });
  }

  /** @throws Error with the output of the program, unless its exit code is 0. */
  async must(command: string, ...args: readonly string[]): Promise<string> {
    const { code, out, err } = await this.run(command, args);
    if (code !== 0) throw new Error(`${command} ${args.join(' ')}: exit ${code}\n${out}${err}`);
    return out;
  }

  get #pid(): number {
    const file = join(this.#dir, 'pid');
    if (!existsSync(file)) throw new Error('the machine is not running');
    return Number(readFileSync(file, 'utf8'));
  }
}
