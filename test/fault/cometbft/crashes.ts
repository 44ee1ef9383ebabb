import { globSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import type { KillPoint } from '../../faulty-node/abci.ts';
import { hasTrigger, setTrigger } from '../../faulty-node/signals.ts';
import { expectOneLogWith, expectSoundFolders } from '../harness/checks.ts';
import {
  cometBftPid,
  cometBftProgram,
  configureCometBft,
  foundForCometBft,
  moveTo,
  signing,
  untilAllSign,
} from '../harness/cometbft.ts';
import type { Change, Committee, FaultNode } from '../harness/committee.ts';
import { Governing } from '../harness/governing.ts';
import { Load } from '../harness/load.ts';
import { addressOf, cometStatus, conflictsIn, signaturesSeenBy, until, WAIT_MS, withinOneHeight } from './processes.ts';

/** Paths in the data folder. */
export const LOSSES = { 'its data folder': '.', 'the folder of CometBFT': 'cometbft', 'its database': 'db' } as const;

const faulty = { faults: ['kills-at-abci-call'] } as const;

/** Four nodes on CometBFT, and what happens to that of delta. */
export class Crashes {
  readonly committee: Committee;
  readonly #delta: FaultNode;
  readonly #changes: Change[] = [];
  /** A link, which delta's configuration names as its CometBFT. */
  readonly #program: string;

  private constructor(committee: Committee) {
    this.committee = committee;
    this.#delta = committee.node('delta');
    this.#program = join(committee.dir, 'cometbft');
  }

  /** Starts nothing. */
  static async found(): Promise<Crashes> {
    return new Crashes(await foundForCometBft());
  }

  /** Every CometBFT is killed when it has stored its first block, and not yet its state. */
  async start(): Promise<void> {
    const { committee } = this;
    symlinkSync(await cometBftProgram(), this.#program);
    await configureCometBft(this.#delta, { program: this.#program });
    await committee.start({ alpha: faulty, beta: faulty, gamma: faulty, delta: faulty });
    for (const { files } of committee.nodes) setTrigger(files.config, 'kill cometbft before commit');
    const governing = new Governing(committee);
    await moveTo('cometbft', committee, governing).finally(() => governing.close());
    await this.#progress();
    await this.#allSign();
  }

  /**
   * Under load, and without beta: so the height of the kill is still open when delta returns, and needs its votes. With `alsoOthers`, every
   * node is killed a moment later.
   */
  async kill(point: KillPoint, alsoOthers = false): Promise<void> {
    const { committee } = this;
    const delta = this.#delta;
    await committee.node('beta').kill();
    const load = new Load(committee, `change-${this.#changes.length}`, 1);
    load.pauseMs = 100;
    try {
      await this.#provoke(point);
      await until(point, () => hasTrigger(delta.files.config, 'none'));
      const others = alsoOthers ? [committee.node('alpha'), committee.node('gamma')] : [];
      await Promise.all(others.map((node) => node.kill()));
      if (!point.startsWith('kill cometbft')) {
        expect(await delta.run.exited).toEqual({ code: null, signal: 'SIGKILL' });
        await delta.start(faulty);
      }
      for (const node of others) await node.start();
      await Promise.all([delta, ...others].map((node) => node.ready()));
      // The first may have been decided before the kill.
      await load.progress(2, WAIT_MS);
      expect(delta.isRunning).toBe(true);
    } finally {
      await load.stop();
      this.#changes.push(...load.changes);
    }
  }

  /** Returns when the chain has allowed further changes. */
  async #progress(): Promise<void> {
    const load = new Load(this.committee, `change-${this.#changes.length}`, 1);
    try {
      await load.progress(2, WAIT_MS);
    } finally {
      await load.stop();
      this.#changes.push(...load.changes);
    }
  }

  /** It has voted in a height that is still open when it returns, and must not vote there again. */
  async lose(what: keyof typeof LOSSES): Promise<void> {
    const delta = this.#delta;
    const { dataDir } = delta.files;
    await this.#allSign();
    let openHeight = 0;
    const ownVotes = async () =>
      (await signaturesSeenBy([delta])).filter(({ isOwn, height }) => isOwn && height === openHeight);
    let kept: unknown;
    const change = await withinOneHeight(this.committee, `change-${this.#changes.length}`, async (height) => {
      openHeight = height;
      const pid = cometBftPid(delta) as number;
      // Neither may write while the folder is deleted.
      process.kill(pid, 'SIGSTOP');
      await delta.kill();
      process.kill(pid, 'SIGKILL');
      rmSync(join(dataDir, LOSSES[what]), { recursive: true });
      kept = await ownVotes();
      await delta.start(faulty);
      await until('its CometBFT is in that height again', async () => {
        const status = await cometStatus(dataDir);
        return status.isInConsensus && status.height === height - 1;
      });
      expect((await delta.reader.status()).notReady.join()).toContain('signs nothing');
    });
    this.#changes.push(change);
    await this.#allSign();
    expect(await ownVotes()).toEqual(kept);
  }

  /** While the node runs. Null: the program is missing. */
  async replaceProgram(by: string | null, reason: string): Promise<void> {
    const delta = this.#delta;
    await this.#allSign();
    rmSync(this.#program);
    if (by !== null) symlinkSync(by, this.#program);
    process.kill(cometBftPid(delta) as number, 'SIGKILL');
    await until('it says why it signs nothing', async () =>
      (await delta.reader.status()).notReady.join().includes(reason),
    );
    // It still follows the chain.
    this.#changes.push(await this.committee.mustChange(`change-${this.#changes.length}`));
    await this.committee.agreed();
    expect(cometBftPid(delta)).toBeUndefined();
    rmSync(this.#program, { force: true });
    symlinkSync(await cometBftProgram(), this.#program);
    await signing([delta]);
  }

  /** All have the same blocks, with every allowed change; no CometBFT has seen two signatures for one step. Stops the nodes. */
  async expectNoHarm(): Promise<{ readonly allowed: number; readonly votesOfVictim: number }> {
    const { committee } = this;
    await this.#allSign();
    const log = await expectOneLogWith(committee, this.#changes);
    expect(log.filter(({ kind }) => kind === 'evidence')).toEqual([]);
    await expectSoundFolders(committee);
    const seen = await signaturesSeenBy(committee.nodes);
    expect(conflictsIn(seen)).toEqual([]);
    const address = addressOf(this.#delta);
    const votesOfVictim = seen.filter(({ signer, isOwn }) => signer === address && !isOwn).length;
    expect(votesOfVictim).toBeGreaterThan(0);
    return { allowed: this.#changes.filter(({ isAllowed }) => isAllowed).length, votesOfVictim };
  }

  /** Three calls happen only when CometBFT starts; InitChain only if the node has no note of a committed block. */
  async #provoke(point: KillPoint): Promise<void> {
    const delta = this.#delta;
    const { config, dataDir } = delta.files;
    if (point.endsWith('initChain')) {
      await delta.kill();
      for (const note of globSync(join(dataDir, 'cometbft/*/data/committed.json'))) rmSync(note);
      setTrigger(config, point);
      return delta.start(faulty);
    }
    const pid = cometBftPid(delta) as number;
    // A dial of a peer may cause a query at any time, so the kill comes before the trigger can fire.
    if (/(?:info|query)$/.test(point)) process.kill(pid, 'SIGSTOP');
    setTrigger(config, point);
    if (/(?:info|query)$/.test(point)) process.kill(pid, 'SIGKILL');
  }

  async #allSign(): Promise<void> {
    const { committee } = this;
    for (const node of committee.nodes) if (!node.isRunning) await node.start();
    await Promise.all(committee.nodes.map((node) => node.ready()));
    this.#changes.push(...(await untilAllSign(committee, `change-${this.#changes.length}`)));
  }
}
