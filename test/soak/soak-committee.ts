import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'vitest';
import { writeFolder } from '../../cmd/kubectl-chain/core/terminal/files.ts';
import { verifyBundle } from '../../src/client/bundle.ts';
import { KEY } from '../../src/execution/state-keys.ts';
import { faultyMax } from '../../src/math/quorum.ts';
import { EMBEDDED_VALIDATORS_MAX, VALIDATORS_MAX } from '../../src/schema/limits.ts';
import type { Hash } from '../../src/types/brand.ts';
import { expectOneLogWith } from '../fault/harness/checks.ts';
import { cometBftPid, configureCometBft, foundForCometBft, moveTo, signing } from '../fault/harness/cometbft.ts';
import type { Change, Committee, FaultNode } from '../fault/harness/committee.ts';
import { Governing, prepareJoiner } from '../fault/harness/governing.ts';
import { waitFor } from '../fault/harness/wait-for.ts';
import { verifier } from '../vectors/go/verifier.ts';

/** Each size but the last is a chain of its own. The one before the last grows to it. */
const sizes = (process.env['SOAK_COMMITTEE_SIZES'] ?? '4,10,23,24').split(',').map(Number);
const changesMeasured = Number(process.env['SOAK_COMMITTEE_CHANGES'] ?? 9);
const timeoutMs = 300_000;
/** All nodes share this machine. With the usual timeouts, rounds would fail only because a node waits for a core. */
const params = { timeoutProposeMs: 3_000, timeoutVoteMs: 1_000 };
const pollMs = 1_000;
const descriptorsPerProposal = 8;
/** The unit of /proc/PID/stat. */
const tickMs = 10;

type Figures = Record<string, number>;

/**
 * P2, P3, P8: real nodes move to CometBFT and grow beyond 23. They still decide when a third of them are killed and every new one is needed, lose no
 * change, and export evidence that two verifiers accept. On the way it measures how long a change takes, by size and engine.
 */
export async function soak(): Promise<Readonly<Figures>> {
  const [founded, grownTo = 0] = [sizes.slice(0, -1), sizes.at(-1)];
  const canFound = founded.every((n) => Number.isInteger(n) && n >= 4 && n <= EMBEDDED_VALIDATORS_MAX);
  if (!canFound || !(grownTo > (founded.at(-1) ?? Infinity) && grownTo <= VALIDATORS_MAX))
    throw new Error('SOAK_COMMITTEE_SIZES: give sizes from 4 to 23, and then a larger one up to 64, such as 4,23,30');
  const figures: Figures = {};
  for (const [i, size] of founded.entries()) {
    const committee = await foundForCometBft(size, { profile: 'single', plan: { params } });
    const run = new Run(committee, figures);
    try {
      await committee.start();
      await run.measure('embedded');
      await run.moveToCometBft();
      await run.measure('cometbft');
      if (i < founded.length - 1) continue;
      await run.grow(grownTo);
      await run.measure('cometbft');
      await run.killFounders();
      await run.verify();
    } finally {
      await run.close();
    }
  }
  return figures;
}

class Run {
  readonly #committee: Committee;
  readonly #governing: Governing;
  readonly #figures: Figures;
  readonly #joiners: FaultNode[] = [];
  readonly #changes: Change[] = [];

  constructor(committee: Committee, figures: Figures) {
    this.#committee = committee;
    this.#governing = new Governing(committee, timeoutMs);
    this.#figures = figures;
  }

  get #nodes(): readonly FaultNode[] {
    return [...this.#committee.nodes, ...this.#joiners];
  }

  /** One client and one hook, without receipts: each change waits for a block of its own. */
  async measure(engine: string): Promise<void> {
    const nodes = this.#nodes;
    // The first one is slower.
    await this.#allowedMs();
    const [cpuBeforeMs, refusedBefore] = [cpuMsOf(nodes), this.#refused];
    const times: number[] = [];
    while (times.length < changesMeasured) times.push(await this.#allowedMs());
    times.sort((a, b) => a - b);
    this.#note(`${engine}${nodes.length}`, {
      P50Ms: times[times.length >> 1] ?? 0,
      MaxMs: times.at(-1) ?? 0,
      CpuMsPerNode: (cpuMsOf(nodes) - cpuBeforeMs) / changesMeasured / nodes.length,
      Refused: this.#refused - refusedBefore,
    });
  }

  async moveToCometBft(): Promise<void> {
    await moveTo('cometbft', this.#committee, this.#governing);
    await this.#allowedMs();
    await signing(this.#nodes);
  }

  async grow(size: number): Promise<void> {
    const startedMs = performance.now();
    const joiners = this.#joiners;
    while (this.#nodes.length < size) joiners.push(await prepareJoiner(this.#committee, this.#nodes.length + 1));
    // All are admitted first: each join ends the proposals that are open.
    for (let at = 0; at < joiners.length; at += descriptorsPerProposal) {
      const part = joiners.slice(at, at + descriptorsPerProposal);
      const descriptors = part.map(({ files }) => readFileSync(files.descriptor, 'utf8').trimEnd());
      await this.#governing.decide(
        descriptors.map((descriptor) => ({ type: 'validator-join', descriptor, replaces: null })),
      );
    }
    for (const joiner of joiners) {
      await configureCometBft(joiner);
      await joiner.start();
    }
    const isHandedOver = async (): Promise<true | undefined> => {
      const ended = joiners.find(({ isRunning }) => !isRunning);
      if (ended !== undefined) throw new Error(`${ended.org} ended:\n${ended.run.logTail}`);
      await sleep(pollMs);
      const newest = (await this.#governing.reader.validatorSets()).at(-1);
      return (newest?.validators.length === size && newest.isHandedOver) || undefined;
    };
    await waitFor(`the chain has ${size} validators`, isHandedOver, timeoutMs);
    const signs = async (): Promise<true | undefined> => {
      await this.#allowedMs();
      const statuses = await Promise.all(joiners.map(({ reader }) => reader.status()));
      return statuses.every(({ notReady }) => notReady.length === 0) || undefined;
    };
    await waitFor('every new node signs', signs, timeoutMs);
    this.#note('grow', { Ms: performance.now() - startedMs });
  }

  /** Exactly a quorum is left. The first node stays, because it answers the hook. */
  async killFounders(): Promise<void> {
    const killed = this.#committee.nodes.slice(1, 1 + faultyMax(this.#nodes.length));
    await Promise.all(killed.map((node) => node.kill()));
    // One block may have been decided before.
    this.#note('killed', { Nodes: killed.length, TwoChangesMs: (await this.#allowedMs()) + (await this.#allowedMs()) });
  }

  async verify(): Promise<void> {
    const { dir, founded } = this.#committee;
    const { reader } = this.#governing;
    const log = await expectOneLogWith(this.#committee, this.#changes);
    const { index = 0, height = 0 } = log.findLast(({ kind }) => kind === 'handover') ?? {};
    const [block] = await reader.blocks([height]);
    const files = await reader.bundle([KEY.meta], { index, blockLeaf: (block?.state.logSize ?? 0) - 1 });
    expect(verifyBundle(files, founded.genesisHash as Hash).validators).toHaveLength(this.#nodes.length);
    const folder = join(dir, 'export');
    writeFolder(folder, files);
    expect(JSON.parse(execFileSync(verifier(), [founded.genesisHash, folder]).toString())).toMatchObject({
      outcome: 'MATCH',
    });
    const last = this.#joiners.at(-1) as FaultNode;
    await last.stop();
    expect((await last.fsck()).problems).toEqual([]);
    this.#note('changes', { Allowed: this.#changes.length - this.#refused });
  }

  async close(): Promise<void> {
    this.#governing.close();
    await Promise.all(this.#joiners.map((joiner) => joiner.close()));
    await this.#committee.close();
  }

  get #refused(): number {
    return this.#changes.filter(({ isAllowed }) => !isAllowed).length;
  }

  /** The time until a change is allowed, with the attempts that were refused. */
  async #allowedMs(): Promise<number> {
    const startedMs = performance.now();
    const attempt = async (): Promise<true | undefined> => {
      const change = await this.#committee.change(`change-${this.#changes.length}`);
      this.#changes.push(change);
      return change.isAllowed || undefined;
    };
    await waitFor('a change is allowed', attempt, timeoutMs).catch((cause: unknown) => {
      throw new Error(`no change is allowed: ${JSON.stringify(this.#changes.at(-1)?.answers)}`, { cause });
    });
    return performance.now() - startedMs;
  }

  /** Also on standard error at once, so that a run which fails later has shown them. */
  #note(prefix: string, values: Figures): void {
    const named = Object.fromEntries(Object.entries(values).map(([name, value]) => [prefix + name, Math.round(value)]));
    Object.assign(this.#figures, named);
    process.stderr.write(`${JSON.stringify(named)}\n`);
  }
}

/** Of the nodes and their CometBFTs. */
function cpuMsOf(nodes: readonly FaultNode[]): number {
  const pids = nodes.flatMap((node) => [node.pid, cometBftPid(node)]).filter((pid) => pid !== undefined);
  const ticks = pids.map((pid) => {
    const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ').at(-1)?.split(' ') ?? [];
    return Number(fields[11]) + Number(fields[12]);
  });
  return tickMs * ticks.reduce((sum, one) => sum + one, 0);
}
