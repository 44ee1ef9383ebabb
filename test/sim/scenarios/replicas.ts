import { localKey } from '../../../src/db/lmdb/key.ts';
import { replicaCount } from '../../../src/governance/replicas.ts';
import { versionHash } from '../../../src/ledger/version-hash.ts';
import type { LedgerReader } from '../../../src/ports/ledger-reader.ts';
import { fenceKey, unboundedFence, walCreatedKey } from '../../../src/replica/signing/signing-fence.ts';
import { BarrierCheck } from '../check/barrier.ts';
import { Folder } from '../disk/platter.ts';
import type { SimNode } from '../world/node.ts';
import type { Prng } from '../world/prng.ts';
import type { World } from '../world/world.ts';
import { faultKinds } from './faults.ts';

const LOOK_MS = 150;
/** A client that does not see its proposal or ballot on the chain sends it again after this time. */
const AGAIN_MS = 900;

/**
 * The only company of a chain grows and shrinks during the storm, sometimes changes its mind half-way, and loses a volume. This class does what
 * people and `kubectl chain node` do: it votes, gives a copy to each new replica, and stops those that have left.
 */
export class Scaling {
  readonly #world: World;
  readonly #prng: Prng;
  /** The numbers of replicas that are still to be voted for. */
  readonly #plan: number[];
  #losesVolume: boolean;
  #vote: { readonly nonce: string; readonly tx: Uint8Array } | null = null;
  #submittedMs = -AGAIN_MS;
  #reached = 1;
  /** Whether a replica may have left, so that what it accepted need not reach the log. */
  readonly shrinks: boolean;

  /** Without a `plan`, it draws one. */
  constructor(world: World, prng: Prng, plan?: readonly number[]) {
    this.#world = world;
    this.#prng = prng;
    const plans = world.seats === 4 ? [[4], [4, 1], [4, 1], [4, 1, 4]] : [[7], [4, 7], [7, 4], [7, 1]];
    this.#plan = [...(plan ?? prng.pick(plans))];
    this.shrinks = this.#plan.some((count, i) => count < (this.#plan[i - 1] ?? 0));
    this.#losesVolume = prng.chance(0.7) && world.allows('volume-lost');
  }

  /** What is not complete; null if all is. */
  get pending(): string | null {
    if (this.#plan.length > 0) return `the vote for ${this.#plan[0]} replicas`;
    const empty = this.#world.nodes.find(({ isAway, validator }) => isAway && validator < this.#wanted);
    if (empty !== undefined) return `the copy for ${empty.id}`;
    return this.#isSettled ? null : `${this.#ledger.validators().length} of ${this.#wanted} replicas`;
  }

  begin(): void {
    this.#world.timeline.after(this.#prng.between(300, 1_500), () => this.#look());
    new BarrierCheck(this.#world, this.#prng.fork()).begin();
  }

  /** Whether nothing excuses a refusal or a timeout of this replica: the run has no faults, and it has not left. */
  mustServe(node: SimNode): boolean {
    const hasLeft = node.validator >= this.#wanted && !this.#world.isMember(node);
    return !hasLeft && !faultKinds.some((kind) => this.#world.allows(kind));
  }

  get #ledger(): LedgerReader {
    return this.#world.checker.chain.reference;
  }

  get #wanted(): number {
    return replicaCount(this.#ledger.replicas()?.addresses);
  }

  get #isSettled(): boolean {
    const { n, handover, validators } = this.#ledger.validatorSet();
    const members = this.#world.nodes.filter((node) => this.#world.isMember(node));
    const areWanted = validators.length === this.#wanted && members.every(({ validator }) => validator < this.#wanted);
    return areWanted && (n === 0 || handover !== null);
  }

  #look(): void {
    const { timeline, stormy, nodes } = this.#world;
    for (const node of nodes) if (node.isAway && node.validator < this.#wanted) this.#fill(node);
    if (this.#isSettled) this.#settled();
    if (!stormy && this.pending === null) return;
    timeline.after(LOOK_MS, () => this.#look());
    if (this.#vote !== null) return this.#advance(this.#vote);
    const [next] = this.#plan;
    if (next !== undefined && this.#prng.chance(this.#isSettled ? 0.3 : 0.003)) this.#propose(next);
  }

  #settled(): void {
    const wanted = this.#wanted;
    if (wanted !== this.#reached) this.#world.cover(wanted > this.#reached ? 'replicas-grown' : 'replicas-shrunk');
    this.#reached = wanted;
    for (const node of this.#world.nodes.filter(({ validator, isAway }) => validator >= wanted && !isAway)) {
      node.crash('kill');
      node.isAway = true;
    }
    if (!this.#losesVolume || wanted < 4 || !this.#prng.chance(0.3)) return;
    const node = this.#prng.pick(this.#world.nodes.slice(0, wanted));
    this.#losesVolume = false;
    this.#world.count('volume-lost');
    node.crash('power');
    node.isAway = true;
  }

  /** As `chain-node restore` does with the backup of a replica that is ready. */
  #fill(node: SimNode): void {
    const { fromHeight } = this.#ledger.validatorSet();
    const isReady = (one: SimNode): boolean =>
      one.host !== null && this.#world.isMember(one) && one.database.highest('state') >= fromHeight - 1;
    const sources = this.#world.nodes.filter(isReady);
    if (sources.length === 0) return;
    if (node.lives > 0) node.isDamaged = node.mayBeRecovered = true;
    node.replaceDisk({ folder: new Folder(), database: this.#prng.pick(sources).database });
    const named = (name: string): string => localKey(name).toString('latin1');
    node.database.apply([
      [named(fenceKey), Buffer.from(unboundedFence('restored'))],
      [named(walCreatedKey), null],
    ]);
    node.isAway = false;
    node.start();
  }

  #propose(count: number): void {
    const { keys, workload } = this.#world;
    if (!this.#isSettled) this.#world.cover('replicas-changed-mind');
    const before = this.#ledger.replicas();
    const replaces = before === undefined ? null : versionHash(keys.backend.sha256, before);
    const addresses = count === 1 ? [] : Array.from({ length: count }, (_, i) => `replica-${i}.sim:26600`);
    const nonce = `replicas-${this.#plan.length}`;
    this.#vote = { nonce, tx: workload.signProposal(0, nonce, { type: 'replicas-put', addresses, replaces }) };
  }

  #advance({ nonce, tx }: { readonly nonce: string; readonly tx: Uint8Array }): void {
    const { timeline, workload } = this.#world;
    if (this.#wanted === this.#plan[0]) {
      this.#plan.shift();
      this.#vote = null;
      return;
    }
    if (timeline.nowMs < this.#submittedMs + AGAIN_MS) return;
    this.#submittedMs = timeline.nowMs;
    const proposal = this.#ledger.liveProposals().find((one) => one.nonce === nonce);
    if (proposal === undefined) workload.submit(tx, 'set-change');
    else workload.submit(workload.signBallot(0, proposal, 'approve'), 'ballot');
  }
}
