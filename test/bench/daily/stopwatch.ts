import type { Playground } from '../../../tools/playground/playground.ts';
import { runCommand, succeeded } from '../../../tools/playground/run-command.ts';
import { quantile } from '../figure.ts';
import { cpuMs, endedChildrenCpuMs } from '../process-usage.ts';

export const UNITS = { time: 'ms', 'CPU time': 'ms', 'CPU time of the node': 'ms', 'requests to the node': 'requests' };
export type Metric = keyof typeof UNITS;

const COMMAND_TIMEOUT_MS = 300_000;
const REQUEST_COUNTERS = /^kubectl_chain_api_requests_total\{route="(?!\/livez|\/readyz).* (\d+)$/gm;

interface CommandOptions {
  readonly stdin?: string;
  /** Exit code 1 is an answer too. */
  readonly mayRefuse?: boolean;
}

/** Measures named steps against one playground, and keeps their samples. */
export class Stopwatch {
  /** Whose figures these are, such as `size 10`. */
  readonly label: string;
  readonly #playground: Playground;
  readonly #env: Readonly<Record<string, string>>;
  readonly #samples = new Map<string, Record<Metric, number>[]>();

  /** `env` is added to that of the playground. */
  constructor(label: string, playground: Playground, env: Readonly<Record<string, string>> = {}) {
    this.label = label;
    this.#playground = playground;
    this.#env = { ...playground.env, HOME: playground.dir, ...env };
  }

  get subjects(): readonly string[] {
    return [...this.#samples.keys()];
  }

  median(subject: string, metric: Metric): number | undefined {
    const values = this.#samples.get(subject)?.map((sample) => sample[metric]);
    return values && quantile(values, 0.5);
  }

  /** Forgets the samples, after a round that has only filled the caches. */
  reset(): void {
    this.#samples.clear();
  }

  /** Runs kubectl as a process, without measuring it. `line` has its arguments between spaces. Returns its output, or its refusal. */
  async run(line: string, { stdin = '', mayRefuse = false }: CommandOptions = {}): Promise<string> {
    const { cluster, dir: cwd } = this.#playground;
    const args = line.split(' ');
    const result = await runCommand(cluster.kubectl, args, {
      env: this.#env,
      cwd,
      stdin,
      timeoutMs: COMMAND_TIMEOUT_MS,
    });
    return mayRefuse && result.code === 1 ? result.stderr : succeeded(args, result).stdout;
  }

  command(subject: string, line: string, options?: CommandOptions): Promise<string> {
    return this.step(subject, () => this.run(line, options));
  }

  /** The CPU time is that of the processes which `work` starts, or that of the process `pid`. */
  async step<T>(subject: string, work: () => Promise<T>, pid?: number): Promise<T> {
    const nodes = this.#playground.state.nodes.flatMap(({ process }) => process?.pid ?? []);
    const workerCpuMs = (): number => (pid === undefined ? endedChildrenCpuMs() : cpuMs([pid]));
    const [requests, nodeMs, workerMs] = [await this.#requests(), cpuMs(nodes), workerCpuMs()];
    const startedMs = performance.now();
    const result = await work();
    this.#samples.getOrInsert(subject, []).push({
      time: performance.now() - startedMs,
      'CPU time': workerCpuMs() - workerMs,
      'CPU time of the node': cpuMs(nodes) - nodeMs,
      'requests to the node': (await this.#requests()) - requests,
    });
    return result;
  }

  async #requests(): Promise<number> {
    const answer = await fetch(`http://127.0.0.1:${this.#playground.state.nodes[0]?.ports.metrics}/metrics`);
    return (await answer.text()).matchAll(REQUEST_COUNTERS).reduce((sum, [, count]) => sum + Number(count), 0);
  }
}
