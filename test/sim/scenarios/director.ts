import { decodeConsensusMessage } from '../../../src/codec/consensus-wire.ts';
import { proposerOf } from '../../../src/consensus/index.ts';
import { quorumOf } from '../../../src/math/quorum.ts';
import { isChainError } from '../../../src/errors/chain-error.ts';
import { announcementKind } from '../../../src/replica/tendermint/block-exchange.ts';
import { messageKind } from '../../../src/replica/tendermint/inbox.ts';
import type { ConsensusMessage } from '../../../src/types/consensus.ts';
import type { Frame } from '../net/network.ts';
import type { DirectorPlan } from '../runner/options.ts';
import type { Prng } from '../world/prng.ts';
import type { World } from '../world/world.ts';

/** Who receives what in one round. Organisations by number. */
interface Plan {
  /** These do not receive the proposal, and prevote nil. */
  readonly deprived: ReadonlySet<number>;
  /** These receive all prevotes: only they can lock. */
  readonly lockers: ReadonlySet<number>;
}

const heightsMax = 6;
/** After this time, an attempt that faults have stopped is given up. */
const patienceMs = 2_500;
/** Long enough to notice a missing timer: see `check/rounds.ts`. */
const starvingMs = 8_000;

/**
 * The network as the paper's adversary. For some heights it holds back proposals and prevotes of chosen rounds. Then one or two validators see a
 * polka and lock, others see a quorum of prevotes without a quorum for a block, and the next proposer knows of no lock. So heights have several
 * rounds, locks on different values, and proposals with a POL that some must accept and some must refuse. When the plan is over, the sources' own
 * mechanisms send the lost votes again.
 */
export class Director {
  readonly #world: World;
  readonly #prng: Prng;
  readonly #plan: DirectorPlan | undefined;
  #left: number;
  #height = 0;
  #rounds = 0;
  #round = -1;
  /** Instead of a plan: this validator receives every vote, but no body of a block. */
  #starved: number | null = null;
  /** It receives no precommit either. */
  #isDeaf = false;
  /** Two validators lock two values, and the older value is proposed again. */
  #isCrossed = false;
  #untilMs = 0;
  readonly #plans = new Map<number, Plan>();
  /** Received prevotes for a block, for nodes that must not see its polka. */
  readonly #heard = new Map<string, Set<number>>();
  /** Nodes that have seen a polka at this height. */
  readonly #locked = new Set<number>();
  #last: { readonly bytes: Uint8Array; readonly message: ConsensusMessage | null } | null = null;

  constructor(world: World, prng: Prng, plan?: DirectorPlan) {
    this.#world = world;
    this.#plan = plan;
    this.#prng = prng;
    this.#left = prng.between(2, heightsMax);
    world.network.holds = (to, frame) => this.#holds(to, frame);
    world.network.isFair = () => this.isActive;
    this.#next(prng.between(200, 2_000));
  }

  /** While the director is active there are no other faults: only messages of the plan are lost. */
  get isActive(): boolean {
    return this.#height > 0;
  }

  #next(delayMs: number): void {
    const { timeline, checker, stormMs } = this.#world;
    if (this.#left === 0) return;
    timeline.after(delayMs, () => {
      if (!this.#world.stormy || timeline.nowMs > stormMs - this.#patienceMs) return;
      this.#left -= 1;
      this.#world.count('directed');
      this.#plans.clear();
      this.#heard.clear();
      this.#height = this.#heightFrom(checker.chain.height + 2);
      const starves = this.#plan === undefined ? this.#prng.chance(0.25) : this.#onlyStarves;
      this.#starved = starves ? this.#prng.pick(this.#validators) : null;
      this.#isDeaf = this.#onlyStarves && this.#prng.chance(0.5);
      this.#isCrossed = this.#plan === 'cross' || this.#plan === 'relock' || this.#prng.chance(0.5);
      this.#rounds = this.#starved !== null ? 0 : this.#isCrossed ? 3 : this.#prng.between(2, 5);
      this.#round = -1;
      this.#untilMs = timeline.nowMs + this.#patienceMs;
      this.#locked.clear();
      for (const node of this.#world.nodes) {
        node.health.heal();
        node.resume();
        node.start();
      }
      this.#watch();
    });
  }

  /** Usually a height in which an adversary proposes in the third round, when there can be locks on two values. */
  #heightFrom(first: number): number {
    const isAdversary = (seat: number | undefined): boolean =>
      this.#world.nodes.some(({ validator, fault }) => validator === seat && fault === 'adversary');
    const all = this.#world.checker.chain.validatorsAt(first).map(({ id }) => this.#world.indexOf(id));
    const found = all.map((_, at) => first + at).find((height) => isAdversary(all[proposerOf(height, 2, all.length)]));
    return found === undefined || this.#prng.chance(0.3) ? first : found;
  }

  #watch(): void {
    const { timeline, checker, stormy } = this.#world;
    const isDone = checker.chain.height >= this.#height || this.#round >= this.#rounds;
    const isOver = !stormy || timeline.nowMs > this.#untilMs || (this.#starved === null && isDone);
    if (!isOver) return timeline.after(50, () => this.#watch());
    if (this.#starved !== null) this.#world.count('starved');
    else if (this.#round >= this.#rounds) this.#world.count('directed-to-its-end');
    this.#height = 0;
    this.#next(this.#prng.between(200, 1_500));
  }

  #holds(to: number, frame: Frame): boolean {
    if (!this.isActive) return false;
    const node = this.#world.network.endpoints[to]?.validator ?? -1;
    // An adversary uses its own network.
    if (this.#world.nodes[to]?.fault === 'adversary') return false;
    if (this.#starved !== null) return node === this.#starved && this.#starves(frame);
    const message = this.#decoded(frame);
    if (message === null || message.kind === 'commit' || message.kind === 'round-state') return false;
    if (message.height !== this.#height) return false;
    // Forwarded votes would include those that are held back.
    if (message.kind === 'votes') return true;
    const { round } = message;
    this.#enter(round);
    const plan = this.#plans.get(round);
    if (plan === undefined) return false;
    if (message.kind === 'proposal') return plan.deprived.has(node);
    if (message.type === 'precommit' || message.blockId === null || plan.lockers.has(node)) return false;
    const key = `${node} ${round} ${message.blockId}`;
    const heard = this.#heard.get(key) ?? new Set<number>();
    this.#heard.set(key, heard);
    // Together with its own prevote, it has one too few.
    if (heard.has(message.validator) || heard.size >= quorumOf(this.#validators.length) - 2)
      return !heard.has(message.validator);
    heard.add(message.validator);
    return false;
  }

  #starves(frame: Frame): boolean {
    if (isBody(frame) || (this.#onlyStarves && isRange(frame))) return true;
    if (!this.#isDeaf) return false;
    const message = this.#decoded(frame);
    if (message?.kind === 'vote') return message.type === 'precommit';
    return message?.kind === 'votes' || message?.kind === 'commit';
  }

  get #onlyStarves(): boolean {
    return this.#plan === 'starve';
  }

  get #patienceMs(): number {
    return this.#onlyStarves ? starvingMs : patienceMs;
  }

  get #validators(): readonly number[] {
    return this.#world.checker.chain.validatorsAt(this.#height).map(({ id }) => this.#world.indexOf(id));
  }

  /** The first message of a round: decides the plan for it, depending on earlier rounds. */
  #enter(round: number): void {
    if (round <= this.#round || round > this.#round + 2) return;
    this.#round = round;
    this.#untilMs = this.#world.timeline.nowMs + patienceMs;
    if (round >= this.#rounds) return;
    const prng = this.#prng;
    const all = this.#validators;
    if (this.#isCrossed) return this.#cross(round, all);
    const proposer = all[proposerOf(this.#height, round, all.length)] ?? 0;
    const next = all[proposerOf(this.#height, round + 1, all.length)] ?? 0;
    if (round > 0 && prng.chance(0.2))
      return void this.#plans.set(round, { deprived: new Set(all), lockers: new Set(all) });
    // A locked node makes the next proposer propose the same value again, so usually other nodes are chosen. A locked node may lock again, on another
    // value.
    const candidates = all.filter((seat) => seat !== next || prng.chance(0.25));
    const before = candidates.filter((seat) => this.#locked.has(seat));
    const lockers = new Set([before.length > 0 && prng.chance(0.7) ? prng.pick(before) : prng.pick(candidates)]);
    if (prng.chance(round === 0 ? 0.6 : 0.2)) lockers.add(prng.pick(candidates));
    for (const locker of lockers) this.#locked.add(locker);
    const rest = all.filter((seat) => seat !== proposer && !lockers.has(seat));
    // Some nodes must vote differently, or every quorum would contain a polka; a locked node also does that.
    const deprived = new Set(rest.length > 0 && (round === 0 || prng.chance(0.15)) ? [prng.pick(rest)] : []);
    this.#plans.set(round, { deprived, lockers });
    const locker = this.#world.nodes.find(({ validator, correct }) => correct && lockers.has(validator));
    if (locker !== undefined && prng.chance(0.3) && this.#world.allows('crash'))
      this.#world.timeline.after(prng.between(400, 1_200), () => this.#crash(locker));
  }

  /**
   * The third proposer locks the first value, and the first proposer the second one. Then the third proposes a value that is older than that lock.
   * With `relock`, the third locks the second value too.
   */
  #cross(round: number, all: readonly number[]): void {
    const [first = 0, second, third = 0] = [0, 1, 2].map((at) => all[proposerOf(this.#height, at, all.length)]);
    const rest = all.filter((seat) => seat !== first && seat !== second && seat !== third);
    if (round === 0) this.#plans.set(0, { deprived: new Set(rest.slice(0, 1)), lockers: new Set([third]) });
    const locker = this.#plan === 'relock' ? third : first;
    if (round === 1) this.#plans.set(1, { deprived: new Set(), lockers: new Set([locker]) });
  }

  /** Its lock must be in its log. */
  #crash(node: World['nodes'][number]): void {
    if (!this.isActive || !node.isRunning) return;
    this.#world.count('directed-crash');
    node.crash(this.#prng.chance(0.5) ? 'power' : 'kill');
    this.#world.timeline.after(50, () => node.start());
  }

  #decoded({ channel, bytes }: Frame): ConsensusMessage | null {
    if (channel !== 'consensus' || bytes[0] !== messageKind) return null;
    if (this.#last?.bytes === bytes) return this.#last.message;
    let message: ConsensusMessage | null = null;
    try {
      message = decodeConsensusMessage(bytes.subarray(1));
    } catch (error) {
      if (!isChainError(error)) throw error;
    }
    this.#last = { bytes, message };
    return message;
  }
}

function isBody({ channel, bytes, call }: Frame): boolean {
  if (channel === 'consensus') return bytes[0] === announcementKind;
  return channel === 'answer' && (call?.method === 'block' || call?.method === 'txs');
}

/** Blocks with their proofs, for a node that catches up. */
function isRange({ channel, call }: Frame): boolean {
  return channel === 'answer' && call?.method === 'blocks';
}
