import { faultyMax, quorumOf } from '../../../src/math/quorum.ts';
import { EMBEDDED_VALIDATORS_MAX } from '../../../src/schema/limits.ts';
import { damage, goBack } from '../byzantine/misbehave.ts';
import { frameOf, secondQuorum } from '../byzantine/sign.ts';
import { stayBad } from './faults.ts';
import { ownTxWaitMs, type SimNode } from '../world/node.ts';
import type { World } from '../world/world.ts';

/** Above the highest height before the storm ended: progress before the faults does not prove progress after them. */
const heightsAfterStorm = 3;
/** After the faults, all nodes must catch up and commit within this time; it includes timeouts that grew in the storm. */
const livenessMs = 60_000;
/** After the faults, a transaction that a correct node accepted must be in the log within this time. */
const commitMs = 30_000;
/** A large committee gets less work: each of its heights takes seconds to simulate. */
const txIntervalMs = (validators: number): number => (validators > EMBEDDED_VALIDATORS_MAX ? 1_600 : 400);
/** Heights follow each other without a pause, and end before a store has the previous one. */
const busyTxIntervalMs = 30;
const busyStoreMs = 150;
const sampleMs = 100;
/** Then there is no work: the last messages must end within this time, and nothing more may happen. */
const restMs = 60_000;
/** Longer than a node waits before it submits a transaction again that a proposer has dropped, such as its report at the end of an epoch. */
const quietMs = ownTxWaitMs + 500;
const idleMs = 6_000;
/** An idle chain with new work must continue immediately. */
const wakeMs = 5_000;
/** A node that receives nothing for a second asks, and gets an answer. */
const missMs = 8_000;
const foundingMs = 15_000;
const damagedMs = 1_500;
/** Two halves that are connected again need a block of the next height to notice the fork. */
const haltMs = 30_000;
const slowWriteMs = 3_000;
const forgetMs = 20_000;
/** For a node that was dead for a long time. */
const blocksMissed = 14;
/** Above the first blocks, during which no node can know whether the chain is being founded. */
const forgetFrom = 3;

/** The phases of a run: storm, calm, idle, wake. Each ends with its checks. */
export class Phases {
  isOver = false;
  readonly #world: World;
  readonly #heights: number;
  readonly #stormMs: number;
  #isWorking = true;

  constructor(world: World, heights: number, stormMs: number) {
    this.#world = world;
    this.#heights = heights;
    this.#stormMs = stormMs;
  }

  /**
   * One node is still storing that this is the founding when the others decide the first block. Then there is no work: the others must tell it the
   * decision anyway.
   */
  found(): void {
    const { timeline, checker, workload, network, prng } = this.#world;
    this.#world.heal();
    // The first one would have to publish the key of the cluster.
    const late = prng.pick(this.#counted().slice(1));
    const endMs = timeline.nowMs + foundingMs;
    const write = (): void => {
      if (late.host === null) return timeline.after(1, write);
      late.health.slowMs = slowWriteMs;
    };
    const decide = (): void => {
      const areReady = this.#counted().every((node) => node === late || node.host?.fenceReason === '');
      if (!areReady && timeline.nowMs < endMs) return timeline.after(5, decide);
      if (late.host?.fenceReason !== '') this.#world.count('began-late');
      // As if it had connected only after the transaction was sent: with its own work it would ask.
      network.holds = (to, { channel }) => to === late.endpoint && channel === 'transaction' && late.height === 0;
      workload.begin();
      look();
    };
    const look = (): void => {
      if (this.#counted().every(({ height }) => height > 0)) {
        network.holds = null;
        return this.begin();
      }
      if (timeline.nowMs < endMs) return timeline.after(100, look);
      checker.fail(`founding: who began late is not told of what was decided: ${this.#whereTheyAre()}`);
    };
    write();
    decide();
  }

  /**
   * The greatest possible distance between a node and what all others show: only this node knows the result of height h and has signed h+1, while the
   * last block of the others is h-1. Then its data folder is lost.
   */
  forget(): void {
    const { timeline, checker, network } = this.#world;
    const node = this.#world.nodes.find(({ mayBeRecovered }) => mayBeRecovered);
    if (node === undefined) throw new Error('nobody is to be recovered');
    const endMs = timeline.nowMs + forgetMs;
    const until = (isSo: () => boolean, then: () => void): void => {
      if (isSo()) return then();
      if (timeline.nowMs < endMs) return timeline.after(1, () => until(isSo, then));
      checker.fail(`forget: it does not come so far: ${this.#whereTheyAre()}`);
    };
    // The others would not receive its own proposal.
    const isOfAnother = (): boolean => node.host !== null && node.host.round === 0 && node.host.proposer !== node.id;
    const areTogether = (): boolean =>
      this.#counted().every((each) => each.height === checker.chain.height && each.height >= forgetFrom);
    const attempt = (): void => {
      const backup = node.copyDisk();
      const height = checker.chain.height + 1;
      const isAhead = (): boolean => checker.signing.highestOf(node) > height;
      // Some node got the block too late to vote for it: no other round can be decided without the messages that are held back.
      const isLost = (): boolean => node.height < height && (node.host?.round ?? 0) > 0;
      network.holds = (to, { channel, topic }, from) =>
        channel === 'consensus' &&
        (from === node.endpoint || (to !== node.endpoint && (topic === 'precommit' || topic === 'other')));
      until(
        () => isAhead() || isLost(),
        () => {
          if (isAhead()) return forgotten(backup);
          network.holds = null;
          until(() => isOfAnother() && areTogether() && checker.chain.height >= height, attempt);
        },
      );
    };
    const forgotten = (backup: ReturnType<SimNode['copyDisk']>): void => {
      this.#world.count('forgot-most');
      const signed = checker.signing.highestOf(node);
      node.crash('power');
      goBack(this.#world, node, backup);
      node.start();
      const observed = (): number => Number(/up to height (\d+)/.exec(node.host?.fenceReason ?? '')?.[1] ?? 0);
      until(
        () => observed() > 0,
        () => {
          // If it signs there again, it is usually the same vote, which no other check would notice.
          if (observed() < signed)
            checker.fail(
              `forget: node ${node.validator} has signed at ${signed}, and observes only up to ${observed()}`,
            );
          network.holds = null;
        },
      );
    };
    this.#world.heal();
    this.begin();
    until(() => isOfAnother() && areTogether(), attempt);
  }

  begin(): void {
    const { timeline } = this.#world;
    timeline.after(200, () => this.#world.workload.begin());
    timeline.after(300, () => this.#work());
    timeline.after(this.#stormMs, () => this.#freeze());
    if (!this.#world.isBusy) this.#world.setChanges?.begin();
    this.#world.upgrade?.begin();
    if (this.#world.isSplit) this.#meet();
    this.#sample();
  }

  /** Two halves have decided two blocks for one height. Now they are connected again: all must notice the two quorums, and halt. */
  #meet(): void {
    const { timeline, checker, nodes } = this.#world;
    if (checker.disagreement === null) return timeline.after(10, () => this.#meet());
    const correct = nodes.filter((node) => node.correct);
    for (const node of correct) checker.forked.add(node);
    this.#world.heal();
    this.#halted(correct, () => (checker.violation ??= checker.disagreement));
  }

  #sample(): void {
    this.#world.checker.sample(this.#world.nodes);
    this.#world.timeline.after(sampleMs, () => this.#sample());
  }

  #work(): void {
    if (!this.#isWorking) return;
    const { prng, timeline, isHurried, closingRace, workload, validators } = this.#world;
    if (closingRace?.isActive !== true) workload.next();
    const intervalMs = isHurried ? busyTxIntervalMs : txIntervalMs(validators);
    timeline.after(prng.between(Math.floor(intervalMs / 4), intervalMs * 2), () => this.#work());
  }

  /** From here on there are no pauses, until the committee has changed. */
  #hurry(): void {
    const { nodes, setChanges, timeline } = this.#world;
    this.#world.count('busy');
    this.#world.isHurried = true;
    for (const { health } of nodes) health.storeMs = busyStoreMs;
    setChanges?.begin();
    const look = (): void => {
      if (setChanges?.pending !== null) return timeline.after(100, look);
      this.#world.isHurried = false;
      for (const { health } of nodes) health.storeMs = 0;
    };
    look();
  }

  /** A quorum recovers, and the others stay faulty: the chain must continue without help. */
  #freeze(): void {
    const { timeline, checker, prng, setChanges } = this.#world;
    const counted = this.#counted().filter(({ isDamaged, isAway }) => !isDamaged && !isAway);
    const needed = quorumOf(this.#world.validators);
    // A node that was restored from a backup needs the heights of the others.
    const isSettled = setChanges === null && !this.#world.nodes.some(({ mayBeRecovered }) => mayBeRecovered);
    if (!isSettled || this.#world.isShort || counted.length < needed) return this.#calm();
    const from = prng.below(counted.length);
    const sound = [...counted.slice(from), ...counted.slice(0, from)].slice(0, needed);
    this.#world.count('frozen');
    for (const node of this.#counted()) if (!sound.includes(node)) stayBad(this.#world, node);
    this.#world.healAmong(sound);
    const goal = Math.max(...this.#world.nodes.map(({ height }) => height)) + heightsAfterStorm;
    const endMs = timeline.nowMs + livenessMs;
    const look = (): void => {
      if (sound.every(({ height }) => height >= goal)) return this.#calm();
      if (timeline.nowMs < endMs) return timeline.after(100, look);
      checker.fail(
        `liveness: a quorum without faults, ${sound.map(({ validator }) => validator).join(', ')}, does not reach height ${goal}: ${this.#whereTheyAre()}`,
      );
    };
    look();
  }

  #calm(): void {
    const { timeline, checker } = this.#world;
    this.#world.heal();
    for (const node of this.#world.nodes) if (node.mayBeAway) this.#comeBack(node);
    if (this.#world.isBusy) this.#hurry();
    const reached = Math.max(...this.#world.nodes.map(({ height }) => height));
    const goal = Math.max(this.#heights, reached + heightsAfterStorm);
    const endMs = timeline.nowMs + livenessMs;
    const look = (): void => {
      const late = this.#world.workload.overdue(timeline.nowMs - commitMs);
      if (late !== undefined)
        return checker.fail(
          `liveness: ${late.kind} ${late.hash.slice(0, 8)}, taken by node ${late.node.validator} at ${late.atMs.toFixed(0)} ms, is not in the log`,
        );
      const pending = this.#world.setChanges?.pending ?? null;
      const isUpgrading = this.#world.upgrade?.isPending === true;
      if (pending === null && !isUpgrading && this.#counted().every(({ height }) => height >= goal))
        return this.#finishWork();
      if (timeline.nowMs >= endMs && isUpgrading)
        return checker.fail(
          `upgrade: no block has version ${this.#world.rules.last} of the rules: ${this.#whereTheyAre()}`,
        );
      if (timeline.nowMs >= endMs && pending !== null)
        return checker.fail(
          `liveness: the change of the set does not come to its end: ${pending}: ${this.#whereTheyAre()}`,
        );
      if (timeline.nowMs >= endMs)
        return checker.fail(`liveness: height ${goal} is not reached: ${this.#whereTheyAre()}`);
      timeline.after(100, look);
    };
    look();
  }

  /** When the others are far enough ahead for a state. Its machine is so slow that fetching blocks would take longer. */
  #comeBack(node: SimNode): void {
    const { timeline, checker } = this.#world;
    if (checker.chain.height < node.database.highest('state') + blocksMissed)
      return timeline.after(100, () => this.#comeBack(node));
    node.isAway = false;
    node.cpuFactor = 100;
    node.start();
  }

  /** No new work, and the faulty nodes have stopped: accepted transactions must still be decided, and then the chain must become idle. */
  #finishWork(): void {
    const { timeline, checker, nodes, adversaries } = this.#world;
    this.#isWorking = false;
    for (const adversary of adversaries) adversary.isFrozen = true;
    for (const node of nodes)
      if (node.fault !== 'reconnecting' && !(node.correct && this.#world.isMember(node))) node.retire();
    const endMs = timeline.nowMs + restMs;
    let frames = checker.framesSent;
    let quietSinceMs = timeline.nowMs;
    const look = (): void => {
      if (checker.framesSent !== frames) [frames, quietSinceMs] = [checker.framesSent, timeline.nowMs];
      const unrest = this.#unrest();
      if (unrest === null && timeline.nowMs - quietSinceMs > quietMs) return this.#idle();
      if (timeline.nowMs < endMs) return timeline.after(100, look);
      checker.fail(`liveness: ${unrest ?? 'no work, and no rest'}: ${this.#whereTheyAre()}`);
    };
    look();
  }

  /** What must still happen; null if nothing must. */
  #unrest(): string | null {
    const { workload, nodes } = this.#world;
    const counted = this.#counted();
    const late = workload.overdue(Infinity);
    if (late !== undefined)
      return `${late.kind} ${late.hash.slice(0, 8)}, taken by node ${late.node.validator}, is not in the log`;
    if (new Set(counted.map(({ height }) => height)).size > 1) return 'nodes stay apart';
    // A node that always reconnects also sends messages of its own.
    const working = [...counted, ...nodes.filter(({ fault }) => fault === 'reconnecting')];
    if (working.some(({ host }) => (host?.mempool.size ?? 0) > 0)) return 'transactions wait';
    if (counted.some(({ host }) => host?.store.gap !== null)) return 'the blocks before a fetched state do not come';
    return null;
  }

  #idle(): void {
    const { timeline, checker } = this.#world;
    const [frames, height] = [checker.framesSent, checker.chain.height];
    timeline.after(idleMs, () => {
      const sent = checker.framesSent - frames;
      if (checker.chain.height !== height)
        return checker.fail(`idle: ${checker.chain.height - height} blocks of nothing`);
      if (sent > 0) return checker.fail(`idle: ${sent} consensus messages about nothing`);
      checker.idle(this.#world.nodes);
      if (this.#world.isShort) this.isOver = true;
      else this.#wake();
    });
  }

  #wake(): void {
    const { timeline, checker, workload } = this.#world;
    const height = checker.chain.height;
    workload.propose();
    workload.change();
    timeline.after(wakeMs, () => {
      if (this.#counted().some((node) => node.height <= height))
        return checker.fail(`wake: an idle chain got work and stays where it is: ${this.#whereTheyAre()}`);
      this.#miss();
    });
  }

  /** One node does not receive the end of a height, and then there is no work: the others must tell it anyway. */
  #miss(): void {
    const { timeline, checker, workload, network, prng } = this.#world;
    const counted = this.#counted();
    const height = checker.chain.height;
    const deaf = counted.length > 1 ? prng.pick(counted) : null;
    const hears = (): boolean => deaf === null || counted.every((node) => node === deaf || node.height > height);
    network.holds = (to, { topic }) => !hears() && topic === 'precommit' && to === deaf?.endpoint;
    workload.propose();
    const endMs = timeline.nowMs + missMs;
    const look = (): void => {
      if (counted.every((node) => node.height > height)) return this.#damage();
      if (timeline.nowMs < endMs) return timeline.after(100, look);
      checker.fail(`wake: who missed a decision is not told of it: ${this.#whereTheyAre()}`);
    };
    look();
  }

  /** The log of one node loses synced data. When there is work, the node must show that it knows its votes, or sign nothing at all for those heights. */
  #damage(): void {
    const { timeline, workload, prng, validators } = this.#world;
    // If no validator may be faulty, no other node can tell it what it has lost.
    if (faultyMax(validators) === 0) return this.#fork();
    const node = prng.pick(this.#counted());
    node.crash(prng.chance(0.5) ? 'power' : 'kill');
    damage(this.#world, node);
    node.start();
    timeline.after(200, () => workload.propose());
    timeline.after(damagedMs, () => this.#fork());
  }

  /**
   * One attacker has enough keys for a complete and valid second certificate of the last height, for another block. Every node that sees it halts and
   * tells the others, and no node signs again after a restart or with new work.
   */
  #fork(): void {
    const { timeline, checker, workload, network, prng, nodes } = this.#world;
    const counted = this.#counted();
    const [node, from] = counted;
    if (node === undefined || from === undefined) return void (this.isOver = true);
    const frame = frameOf({ kind: 'commit', certificate: secondQuorum(this.#world, node.height) });
    for (const each of nodes) if (each.correct) checker.forked.add(each);
    network.sendTo(from.endpoint, node.endpoint, { channel: 'consensus', bytes: frame, topic: 'other', call: null });
    this.#halted(counted, () => {
      timeline.after(prng.between(200, 1_000), () => {
        node.crash('power');
        node.start();
        this.#halted(counted, () => {
          workload.propose();
          timeline.after(1_000, () => (this.isOver = true));
        });
      });
    });
  }

  /** Continues when all of these report two quorums. */
  #halted(nodes: readonly SimNode[], then: () => void): void {
    const { timeline, checker } = this.#world;
    const endMs = timeline.nowMs + haltMs;
    const look = (): void => {
      const unaware = nodes.filter(({ host }) => host?.halted?.startsWith('CONSENSUS_FORK') !== true);
      if (unaware.length === 0) {
        this.#world.cover('fork-halt');
        return then();
      }
      if (timeline.nowMs < endMs) return timeline.after(50, look);
      const names = unaware.map(({ validator, host }) => `${validator} ${host?.halted ?? 'goes on'}`).join(', ');
      checker.fail(`fork: there are two quorums for a height, and of the nodes ${names}: ${this.#whereTheyAre()}`);
    };
    look();
  }

  /** Correct validators of the newest set with complete disks. */
  #counted(): readonly SimNode[] {
    return this.#world.nodes.filter(
      (node) => node.correct && (!node.isDamaged || node.isRecovered) && this.#world.isMember(node),
    );
  }

  #whereTheyAre(): string {
    return this.#world.nodes
      .map(({ validator, correct, fault, height, host }) => {
        const why = correct ? '' : ` (${fault})`;
        return `${validator}${why}: ${host === null ? 'down' : `${height + 1}/${host.round}`}`;
      })
      .join(', ');
  }
}
