import { upgradeMark } from '../../../src/ledger/index.ts';
import type { ConfigChange } from '../../../src/types/config-change.ts';
import type { Prng } from '../world/prng.ts';
import type { World } from '../world/world.ts';

const LOOK_INTERVAL_MS = 400;

/** The committee votes for the last rules of the run. It begins in the storm, and goes on until a block has them. */
export class Upgrade {
  readonly #world: World;
  readonly #prng: Prng;
  /** The first height with the new rules, once the vote has set it. */
  #fromHeight = Infinity;

  constructor(world: World, prng: Prng) {
    this.#world = world;
    this.#prng = prng;
  }

  get isPending(): boolean {
    return this.#world.checker.chain.height < this.#fromHeight;
  }

  begin(): void {
    this.#world.timeline.after(this.#prng.between(0, 1_000), () => this.#look());
  }

  #look(): void {
    const { timeline, stormy, workload, checker, rules } = this.#world;
    const { reference, height } = checker.chain;
    if (reference.info().appVersion === rules.last) {
      this.#fromHeight = height + 1;
      if (stormy) this.#world.cover('upgraded-in-storm');
      return this.#world.cover('upgraded');
    }
    timeline.after(LOOK_INTERVAL_MS, () => this.#look());
    const proposal = reference.liveProposals().find(({ config }) => config[0]?.type === 'tombstone');
    // A change of the committee may end the proposal, and the same nonce would not open another.
    const nonce = `upgrade-${reference.validatorSet().n}`;
    if (proposal === undefined) return workload.submit(workload.signProposal(0, nonce, ...this.#marks()), 'upgrade');
    if (proposal.state !== 'OPEN') return;
    for (const { id } of reference.validators())
      workload.submit(workload.signBallot(this.#world.indexOf(id), proposal, 'approve'), 'ballot');
  }

  /** All versions in one proposal, as in `kubectl chain propose upgrade`. */
  #marks(): readonly ConfigChange[] {
    const { keys, rules } = this.#world;
    return Array.from({ length: rules.last - rules.first }, (_, i) => ({
      type: 'tombstone',
      body: upgradeMark(keys.backend.sha256, rules.first + 1 + i),
      replaces: null,
    }));
  }
}
