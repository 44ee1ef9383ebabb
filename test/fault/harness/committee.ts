import { randomUUID } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { FaultName } from '../../faulty-node/faults.ts';
import { PortReservation } from '../../../tools/playground/ports.ts';
import { found, PORTS_PER_NODE, type Founded, type FoundingOptions, type Member } from './founding.ts';
import { HookClient, type HookAnswer } from '../../../tools/playground/hook-client.ts';
import { LinkProxy } from './link-proxy.ts';
import { NodeRun, runChainNode, type NodeExit, type Unusual } from './node-run.ts';
import { NodeReader } from './node-reader.ts';
import { configMapReview } from './review.ts';

/** Generous: a node starts in two seconds on a quiet machine. */
const READY_TIMEOUT_MS = 90_000;
const POLL_INTERVAL_MS = 40;
/** fsck verifies everything on disk: after hours of load this takes minutes on a busy machine. */
const FSCK_TIMEOUT_MS = 1_200_000;

export interface FsckReport {
  readonly ok: boolean;
  readonly height: number;
  readonly logSize: number;
  readonly logRoot: string;
  readonly stateRoot: string;
  readonly problems: readonly { readonly code: string; readonly where: string; readonly detail: string }[];
}

/** The node of one organisation: its process, and clients for it. */
export class FaultNode {
  readonly member: Member;
  readonly reader: NodeReader;
  /** From its next start on. */
  hasOwnSession = false;
  readonly #founded: Founded;
  #hook: HookClient;
  #run: NodeRun | undefined;
  #isPaused = false;

  constructor(founded: Founded, member: Member) {
    this.#founded = founded;
    this.member = member;
    this.reader = new NodeReader(founded, member);
    this.#hook = this.#newHook();
  }

  get org(): string {
    return this.member.org;
  }

  get files(): ReturnType<Founded['layout']['org']> {
    return this.#founded.layout.org(this.org);
  }

  get run(): NodeRun {
    if (this.#run === undefined) throw new Error(`${this.org} was never started`);
    return this.#run;
  }

  /** Process id; undefined before the first start. */
  get pid(): number | undefined {
    return this.#run?.pid;
  }

  get isRunning(): boolean {
    return this.#run?.isRunning === true && !this.#isPaused;
  }

  /** Returns when the process runs; see `ready`. */
  async start(unusual: Unusual = {}): Promise<void> {
    if (this.#run?.isRunning === true) throw new Error(`${this.org} runs already`);
    this.#hook.close();
    this.#hook = this.#newHook();
    this.#run = await NodeRun.start(this.files.config, this.files.log, {
      hasOwnSession: this.hasOwnSession,
      ...unusual,
    });
    this.#isPaused = false;
  }

  /** Returns when the node accepts reviews and is connected to a quorum. @throws Error with the end of its log if it exits or stays unready. */
  async ready(timeoutMs = READY_TIMEOUT_MS): Promise<void> {
    const isReady = async (): Promise<boolean> => {
      const { ready, quorumReachable } = await this.reader.status();
      return ready && quorumReachable;
    };
    await this.#until(isReady, timeoutMs, 'is not ready');
  }

  /** Returns when the node answers reads, ready or not. */
  async answering(timeoutMs = READY_TIMEOUT_MS): Promise<void> {
    await this.#until(async () => (await this.reader.status()).org === this.org, timeoutMs, 'does not answer');
  }

  async #until(isSo: () => Promise<boolean>, timeoutMs: number, otherwise: string): Promise<void> {
    const deadline = performance.now() + timeoutMs;
    for (;;) {
      if (!this.run.isRunning) throw new Error(`${this.org} ended:\n${this.run.logTail}`);
      if (await isSo().catch(() => false)) return;
      if (performance.now() > deadline) {
        const status = await this.reader.status().catch((error: unknown) => ({ error: String(error) }));
        throw new Error(
          `${this.org} ${otherwise} after ${timeoutMs} ms: ${JSON.stringify(status)}\n${this.run.logTail}`,
        );
      }
      await sleep(POLL_INTERVAL_MS);
    }
  }

  kill(): Promise<void> {
    return this.run.kill();
  }

  pause(): void {
    this.#isPaused = true;
    this.run.signal('SIGSTOP');
  }

  resume(): void {
    this.#isPaused = false;
    this.run.signal('SIGCONT');
  }

  /** Sends SIGTERM; resolves when the process has ended. */
  async stop(): Promise<NodeExit & { readonly ms: number }> {
    const startedMs = performance.now();
    this.run.signal('SIGTERM');
    const exit = await this.run.exited;
    return { ...exit, ms: Math.round(performance.now() - startedMs) };
  }

  ask(review: string, timeoutMs?: number): Promise<HookAnswer> {
    return this.#hook.ask(review, timeoutMs);
  }

  /** Calls its record hook. */
  record(review: string): Promise<HookAnswer> {
    return this.#hook.record(review);
  }

  /** The node must be stopped. */
  async fsck(): Promise<FsckReport> {
    const command = ['fsck', '--config', this.files.config, '-o', 'json'];
    const { stdout, stderr, code } = await runChainNode(command, undefined, FSCK_TIMEOUT_MS);
    if (stdout === '') throw new Error(`fsck of ${this.org}: exit ${code}\n${stderr}`);
    return JSON.parse(stdout) as FsckReport;
  }

  /** Runs a command of chain-node with this node's configuration. */
  command(name: string, ...more: readonly string[]): ReturnType<typeof runChainNode> {
    return runChainNode([name, '--config', this.files.config, ...more]);
  }

  async close(): Promise<void> {
    this.#hook.close();
    this.reader.close();
    if (this.#run !== undefined) await this.#run.kill();
  }

  #newHook(): HookClient {
    return new HookClient(this.org, this.member.ports.webhook, this.#founded.hookTls(this.org));
  }
}

/** The answers of both hooks to one change; an API server stores it only if both allow it. */
export interface Change {
  readonly name: string;
  readonly isAllowed: boolean;
  readonly answers: readonly HookAnswer[];
}

/** A chain of n organisations with real nodes, in a temporary folder; close() stops and removes everything. */
export class Committee {
  readonly dir: string;
  readonly founded: Founded;
  readonly nodes: readonly FaultNode[];
  readonly #ports: PortReservation;

  private constructor(dir: string, founded: Founded, ports: PortReservation) {
    this.dir = dir;
    this.founded = founded;
    this.#ports = ports;
    this.nodes = founded.members.map((member) => new FaultNode(founded, member));
  }

  /** Creates keys, genesis and configuration; does not start a node. */
  static async found(n = 4, options: FoundingOptions = {}): Promise<Committee> {
    const dir = mkdtempSync(join(tmpdir(), 'kubectl-chain-fault-'));
    const ports = new PortReservation();
    try {
      return new Committee(dir, await found(dir, n, await ports.take(n * PORTS_PER_NODE), options), ports);
    } catch (error) {
      await ports.releaseAll();
      rmSync(dir, { recursive: true, force: true });
      throw error;
    }
  }

  node(org: string): FaultNode {
    const node = this.nodes.find((candidate) => candidate.org === org);
    if (node === undefined) throw new Error(`no organisation ${org}`);
    return node;
  }

  /** Releases the nodes' ports, which were reserved until now. */
  freePorts(): Promise<void> {
    return this.#ports.releaseAll();
  }

  /** The network between the nodes, for a committee that was founded with links; start it after `freePorts`. */
  links(): LinkProxy {
    return new LinkProxy(
      this.nodes.map((node) => ({
        org: node.org,
        proxyPort: node.member.ports.dialled ?? node.member.ports.peer,
        port: node.member.ports.peer,
        pid: () => node.pid,
      })),
    );
  }

  /** Starts all nodes, and returns when all accept reviews. `unusual`: by organisation. */
  async start(unusual: Readonly<Record<string, Unusual>> = {}): Promise<void> {
    await this.freePorts();
    await Promise.all(this.nodes.map((node) => node.start(unusual[node.org])));
    await Promise.all(this.nodes.map((node) => node.ready()));
    await this.#allSign();
  }

  /**
   * A node that started a moment after the others had decided a block observes for two more blocks. A test that stops a node needs the signatures of
   * all others.
   */
  async #allSign(): Promise<void> {
    const areSigning = async (): Promise<boolean> => {
      const statuses = await Promise.all(this.nodes.map(({ reader }) => reader.status()));
      return statuses.every(({ notReady }) => notReady.length === 0);
    };
    const deadline = performance.now() + READY_TIMEOUT_MS;
    for (let i = 0; !(await areSigning().catch(() => false)); i += 1) {
      if (performance.now() > deadline) throw new Error(`not all sign after ${READY_TIMEOUT_MS} ms`);
      await this.change(`founding-${i}`);
    }
  }

  /** Restarts one node with these faults, or with none; returns when it answers reads. */
  async rerun(org: string, ...faults: readonly FaultName[]): Promise<FaultNode> {
    const node = this.node(org);
    await node.stop();
    await node.start({ faults });
    await node.answering();
    return node;
  }

  /** Makes one change of the cluster: sends the same review to one node of each hook at the same time, to `via` or to the first running one. */
  async change(name: string, via: readonly string[] = [], timeoutMs?: number, user?: string): Promise<Change> {
    const objectUid = randomUUID();
    const asked = this.founded.hooks.map(({ orgs }) => {
      const group = orgs.map((org) => this.node(org));
      return group.find(({ org }) => via.includes(org)) ?? group.find(({ isRunning }) => isRunning) ?? group[0];
    });
    const answers = await Promise.all(
      asked.flatMap((node) =>
        node === undefined ? [] : [node.ask(configMapReview(name, objectUid, user), timeoutMs)],
      ),
    );
    return { name, isAllowed: answers.every(({ isAllowed }) => isAllowed), answers };
  }

  /** @throws Error with the answers of the hooks unless the change is allowed. */
  async mustChange(name: string, via: readonly string[] = []): Promise<Change> {
    const change = await this.change(name, via);
    if (!change.isAllowed) throw new Error(`${name} was refused: ${JSON.stringify(change.answers)}`);
    return change;
  }

  /**
   * Returns when all running nodes have the same height, log and state. @throws Error immediately if one height has two logs or states, or after
   * `timeoutMs` if a node stays behind.
   */
  async agreed(
    timeoutMs = READY_TIMEOUT_MS,
  ): Promise<{ readonly height: number; readonly logRoot: string; readonly stateRoot: string }> {
    const deadline = performance.now() + timeoutMs;
    for (;;) {
      const running = this.nodes.filter(({ isRunning }) => isRunning);
      const heads = await Promise.all(running.map(({ reader }) => reader.head().catch(() => null)));
      const [first] = heads;
      if (first && heads.every((head) => head?.height === first.height)) {
        const roots = new Set(heads.map((head) => `${head?.logRoot} ${head?.stateRoot}`));
        if (roots.size > 1)
          throw new Error(`height ${first.height} has ${roots.size} outcomes: ${[...roots].join(', ')}`);
        return first;
      }
      if (performance.now() > deadline) {
        const shown = running.map(({ org }, i) => `${org} ${heads[i]?.height ?? 'no answer'}`);
        throw new Error(`not at one height after ${timeoutMs} ms: ${shown.join(', ')}`);
      }
      await sleep(POLL_INTERVAL_MS);
    }
  }

  async close(): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.close()));
    await this.#ports.releaseAll();
    rmSync(this.dir, { recursive: true, force: true });
  }
}
