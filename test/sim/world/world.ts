import { createHash, type Hash as Hasher } from 'node:crypto';
import { replicaId } from '../../../src/governance/replicas.ts';
import { faultyMax } from '../../../src/math/quorum.ts';
import type { LoadedGenesis } from '../../../src/ledger/index.ts';
import type { ValidatorId } from '../../../src/types/brand.ts';
import { Adversary } from '../byzantine/adversary.ts';
import { misbehave } from '../byzantine/misbehave.ts';
import { Checker } from '../check/checker.ts';
import { ClosingRace } from '../scenarios/closing-race.ts';
import { Director } from '../scenarios/director.ts';
import { reconnectForEver, scheduleFaults } from '../scenarios/faults.ts';
import { orgOf, setChangesFrom, simGenesis } from './genesis.ts';
import { History } from './history.ts';
import { SimKeys } from './keys.ts';
import { calm, Network } from '../net/network.ts';
import { SimNode, type Fault } from './node.ts';
import {
  byzantineKinds,
  censor,
  outdated,
  recovered,
  stormMsDefault,
  type ByzantineKind,
  type DirectorPlan,
} from '../runner/options.ts';
import { Phases } from '../scenarios/phases.ts';
import { Prng } from './prng.ts';
import { drawsReplicas, rulesOf, type SimRules } from './rules.ts';
import { Scaling } from '../scenarios/replicas.ts';
import { SetChanges, sparesMax } from '../scenarios/set-changes.ts';
import { Timeline } from './timeline.ts';
import { Upgrade } from '../scenarios/upgrade.ts';
import { installVirtualGlobals, settled } from '../virtual/globals.ts';
import { Workload } from '../scenarios/workload.ts';

export interface SimOptions {
  readonly seed: number;
  /** Validators. */
  readonly nodes: number;
  /** How many of them are Byzantine. Above f, all are twins in a world that is cut in two, and the checker must find a disagreement. */
  readonly byzantine: number;
  /** Every correct node must reach this height once the faults have stopped. */
  readonly heights: number;
  readonly stormMs?: number;
  /** Kinds of faults that are left out. */
  readonly without?: readonly string[];
  /** The behaviour of the Byzantine validators; random by default. */
  readonly kind?: ByzantineKind;
  /** The plan that the director always uses; random by default. */
  readonly director?: DirectorPlan;
  /** The chain begins with a node whose disk is slow, and there are no faults afterwards. */
  readonly founding?: 'slow';
  /** Only storm, calm and rest. */
  readonly phases?: 'short';
  /** The version of the rules that the chain begins with, and keeps unless a node is outdated; random by default, mostly the newest. */
  readonly rules?: number;
  /** For rules that leave the choice; random by default. */
  readonly receipts?: 'on' | 'off';
  /** The nodes are the replicas of one company; random by default, where four or seven nodes are all correct. */
  readonly replicas?: 'on' | 'off';
}

export interface SimResult {
  readonly seed: number;
  readonly nodes: number;
  readonly byzantine: number;
  readonly heights: number;
  readonly rules: SimRules;
  readonly faults: Readonly<Record<string, number>>;
  readonly coverage: Readonly<Record<string, number>>;
  readonly ok: boolean;
  readonly violation?: string;
  readonly traceHash: string;
}

/** A validator of these kinds does nothing wrong, but its disk or its machine does. */
const honestKinds: ReadonlySet<ByzantineKind | undefined> = new Set([
  undefined,
  'damaged',
  'away',
  recovered,
  outdated,
] as const);
/** This many events in one virtual millisecond mean an endless loop. */
const eventsPerMsMax = 20_000;
const busyChance = 0.15;
const busyStormMs = 3_000;
/** A replica waits ten seconds before it leaves, and the faults must outlast that. */
const REPLICAS_STORM_FACTOR = 4;

/** One run: everything that the nodes share. Nodes can learn about each other only through messages. */
export class World {
  readonly timeline = new Timeline();
  readonly prng: Prng;
  readonly network: Network;
  readonly checker: Checker;
  readonly keys = new SimKeys();
  readonly rules: SimRules;
  readonly genesis: LoadedGenesis;
  readonly workload: Workload;
  readonly history = new History();
  readonly nodes: SimNode[] = [];
  readonly adversaries: Adversary[] = [];
  /** At genesis. */
  readonly validators: number;
  /** Organisations that are validators or may become validators. */
  readonly seats: number;
  /** The faults of some validators at genesis. */
  readonly kinds: ReadonlyMap<number, ByzantineKind>;
  readonly setChanges: SetChanges | Scaling | null;
  /** Null unless the nodes are the replicas of one company. */
  readonly scaling: Scaling | null;
  readonly director: Director | null;
  readonly closingRace: ClosingRace | null;
  readonly upgrade: Upgrade | null;
  /**
   * The committee changes after a short storm, while clients never pause, readers request a checkpoint of every tree, and stores take longer than a
   * height.
   */
  readonly isBusy: boolean;
  /** This phase of a busy run has begun, and is not over. */
  isHurried = false;
  stormy = true;
  readonly #options: SimOptions;
  readonly #faults: Record<string, number> = {};
  readonly #coverage: Record<string, number> = {};
  readonly #trace: Hasher = createHash('sha256');
  readonly #crashChance: number;
  /** More than f are faulty, and two halves can each be a quorum with them. */
  readonly isSplit: boolean;
  readonly #phases: Phases;
  readonly #forgets: boolean;
  readonly #hasReplicas: boolean;
  readonly #indexes = new Map<string, number>();

  constructor(options: SimOptions) {
    installVirtualGlobals();
    this.#options = options;
    this.prng = new Prng(options.seed);
    this.rules = rulesOf(options);
    this.#hasReplicas = drawsReplicas(options, this.rules);
    this.validators = this.#hasReplicas ? 1 : options.nodes;
    this.genesis = simGenesis(this.keys, this.validators, this.rules.first, this.rules.hasReceipts);
    const split = options.byzantine > faultyMax(options.nodes);
    this.isSplit = split;
    const crashChance = this.prng.pick([0, 0.0005, 0.002, 0.008]);
    // A restarted node may observe, and then only one half can be a quorum.
    this.#crashChance = split || options.kind === censor ? 0 : crashChance;
    const isRace = options.kind === censor;
    const mayChange = !split && !isRace && this.validators >= setChangesFrom && this.allows('set-change');
    const isUsual = options.founding === undefined && options.director === undefined && options.kind !== recovered;
    this.isBusy = mayChange && isUsual && this.allows('busy') && new Prng(options.seed ^ 0xb05e).chance(busyChance);
    const hasSetChanges = mayChange && (this.prng.chance(0.6) || this.isBusy);
    this.seats = options.nodes + (hasSetChanges ? sparesMax : 0);
    this.network = new Network({
      timeline: this.timeline,
      prng: this.prng.fork(),
      count: (fault) => this.count(fault),
      trace: (what) => this.trace(what),
    });
    const chosen = new Set<number>();
    while (chosen.size < options.byzantine) chosen.add(this.prng.below(options.nodes));
    const kinds = new Map([...chosen].map((validator) => [validator, this.#kindOf(split)]));
    this.kinds = kinds;
    this.checker = new Checker(this, this.history, (id) => !honestKinds.has(kinds.get(this.indexOf(id))));
    for (let validator = 0; validator < this.seats; validator++) {
      this.#indexes.set(this.idOf(validator), validator);
      this.#create(validator, kinds.get(validator));
    }
    this.workload = new Workload(this, this.prng.fork());
    this.scaling = this.#hasReplicas ? new Scaling(this, this.prng.fork()) : null;
    this.setChanges = hasSetChanges ? new SetChanges(this, this.prng.fork()) : this.scaling;
    this.director =
      !split &&
      !isRace &&
      this.validators >= setChangesFrom &&
      this.allows('directed') &&
      (this.prng.chance(0.5) || options.director !== undefined)
        ? new Director(this, this.prng.fork(), options.director)
        : null;
    this.closingRace = isRace ? new ClosingRace(this) : null;
    this.closingRace?.begin();
    this.upgrade = this.rules.first < this.rules.last ? new Upgrade(this, this.prng.fork()) : null;
    this.#phases = new Phases(this, options.heights, this.stormMs);
    this.#forgets = this.nodes.some(({ mayBeRecovered }) => mayBeRecovered) && this.prng.chance(0.5);
    if (!this.isFoundedSlowly && !this.#forgets && !isRace) scheduleFaults(this, this.stormMs, split);
  }

  /** A node that is far behind gets a state instead of the blocks before it. */
  get fetchesStates(): boolean {
    return this.nodes.some(({ mayBeAway }) => mayBeAway);
  }

  /** Its connections always break and return. */
  reconnects(validator: number): boolean {
    return this.kinds.get(validator) === 'reconnecting';
  }

  get isShort(): boolean {
    return this.#options.phases === 'short';
  }

  get isFoundedSlowly(): boolean {
    return this.#options.founding === 'slow';
  }

  get stormMs(): number {
    const stormMs = this.#options.stormMs ?? stormMsDefault(this.validators);
    if (this.#hasReplicas) return stormMs * REPLICAS_STORM_FACTOR;
    return this.isBusy ? Math.min(stormMs, busyStormMs) : stormMs;
  }

  async run(): Promise<SimResult> {
    for (const node of this.nodes) node.start();
    if (this.isFoundedSlowly) this.#phases.found();
    else if (this.#forgets) this.#phases.forget();
    else this.#phases.begin();
    const unhandled = (error: unknown): void =>
      this.checker.fail(`unhandled: ${String((error as Error)?.stack ?? error)}`);
    process.on('unhandledRejection', unhandled);
    let ms = 0;
    let events = 0;
    try {
      while (!this.#phases.isOver && this.checker.violation === null) {
        this.timeline.advance();
        await settled();
        if (Math.floor(this.timeline.nowMs) !== ms) [ms, events] = [Math.floor(this.timeline.nowMs), 0];
        if (++events > eventsPerMsMax)
          this.checker.fail(`spinning: more than ${eventsPerMsMax} events in one millisecond`);
      }
      if (this.checker.violation === null) this.checker.finished(this.nodes);
    } catch (error) {
      this.checker.fail(`exception: ${String((error as Error)?.stack ?? error)}`);
    } finally {
      process.off('unhandledRejection', unhandled);
    }
    for (const node of this.nodes) node.crash('kill');
    return this.#result();
  }

  count(fault: string): void {
    this.#faults[fault] = (this.#faults[fault] ?? 0) + 1;
  }

  cover(rule: string): void {
    this.#coverage[rule] = (this.#coverage[rule] ?? 0) + 1;
  }

  trace(what: string): void {
    this.#trace.update(`${this.timeline.nowMs.toFixed(3)} ${what}\n`);
  }

  allows(fault: string): boolean {
    return this.#options.without?.includes(fault) !== true;
  }

  /** Its organisation is in the set of the next height. */
  isMember(node: SimNode): boolean {
    return this.checker.chain.reference.validators().some(({ id }) => id === node.id);
  }

  isDamaged(id: ValidatorId): boolean {
    return this.nodes.some((node) => node.id === id && node.isDamaged);
  }

  idOf(validator: number): ValidatorId {
    return this.#hasReplicas ? replicaId(orgOf(0), validator) : replicaId(orgOf(validator), 0);
  }

  indexOf(id: ValidatorId): number {
    const index = this.#indexes.get(id);
    if (index === undefined) throw new Error(`no validator ${id}`);
    return index;
  }

  seatsExcept(validator: number): readonly number[] {
    return Array.from({ length: this.seats }, (_, index) => index).filter((index) => index !== validator);
  }

  /** Called before each effect of a node on the world. */
  crashesNow(node: SimNode): boolean {
    if (!this.stormy || node.fault === 'twin' || this.director?.isActive === true || !this.allows('crash-at-effect'))
      return false;
    if (this.network.sound.has(node.endpoint) || !this.prng.chance(this.#crashChance)) return false;
    this.count('crash-at-effect');
    return true;
  }

  crashAndRestart(node: SimNode): void {
    if (!node.isRunning) return;
    node.crash(this.prng.chance(0.6) ? 'power' : 'kill');
    misbehave(this, node);
    this.timeline.after(this.prng.pick([50, 500, 4_000]), () => node.start());
  }

  /** Repairs these nodes and the connections between them; the others stay as they are. */
  healAmong(nodes: readonly SimNode[]): void {
    this.network.sound = new Set(nodes.map(({ endpoint }) => endpoint));
    for (const node of nodes) this.#mend(node);
    this.network.refreshAll();
  }

  heal(): void {
    this.stormy = false;
    this.network.sound = new Set();
    this.network.weather = calm;
    this.network.cuts.clear();
    this.network.severed.clear();
    this.network.slow.clear();
    for (const node of this.nodes) this.#mend(node);
    this.network.refreshAll();
  }

  #mend(node: SimNode): void {
    node.takeNewProgram();
    node.health.heal();
    node.resume();
    node.setClock(0, 1);
    node.cpuFactor = 1;
    node.start();
  }

  #kindOf(split: boolean): ByzantineKind {
    const kind = split ? 'twin' : (this.#options.kind ?? this.prng.pick(byzantineKinds));
    this.count(`byzantine-${kind}`);
    return kind;
  }

  #create(validator: number, kind: ByzantineKind | undefined): void {
    if (kind === 'silent') return;
    const fault = honestKinds.has(kind) ? 'none' : (kind as Fault);
    for (let copy = 0; copy < (kind === 'twin' ? 2 : 1); copy++) {
      const node = new SimNode(this, validator, fault);
      this.nodes.push(node);
      node.mayBeDamaged = kind === 'damaged';
      node.mayBeRecovered = kind === 'recovered';
      node.mayBeAway = kind === 'away';
      node.isOutdated = kind === 'outdated';
      if (fault === 'reconnecting') reconnectForEver(this, node);
      node.isAway = validator >= this.validators;
      if (fault === 'adversary') this.adversaries.push(new Adversary(this, node));
      if (fault === 'withhold')
        node.corruption = (_to, _channel, bytes) => (this.prng.chance(0.5) ? [] : [{ bytes, topic: 'other' }]);
      if (fault === 'selective') {
        const deaf = this.prng.below(this.validators);
        node.corruption = (to, _channel, bytes) => (to === deaf || to === deaf + 1 ? [] : [{ bytes, topic: 'other' }]);
      }
    }
  }

  #result(): SimResult {
    const { seed, nodes, byzantine, heights } = this.#options;
    const { violation } = this.checker;
    return {
      seed,
      nodes,
      byzantine,
      heights,
      rules: this.rules,
      faults: this.#faults,
      coverage: this.#coverage,
      ok: violation === null,
      ...(violation === null ? {} : { violation }),
      traceHash: this.#trace.digest('hex'),
    };
  }
}
