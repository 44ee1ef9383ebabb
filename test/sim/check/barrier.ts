import type { SimNode } from '../world/node.ts';
import type { Prng } from '../world/prng.ts';
import type { World } from '../world/world.ts';

const PAUSE_MS_MAX = 400;

/**
 * Asks replicas what a governed write and a fresh read ask first: whether every allowed change is in the log. A yes must be true under any faults. In a
 * run without faults, a replica that stays must say yes, however the company scales.
 */
export class BarrierCheck {
  readonly #world: World;
  readonly #prng: Prng;

  constructor(world: World, prng: Prng) {
    this.#world = world;
    this.#prng = prng;
  }

  begin(): void {
    const { timeline, nodes, scaling } = this.#world;
    timeline.after(this.#prng.between(1, PAUSE_MS_MAX), () => {
      for (const node of nodes) if (this.#world.isMember(node)) this.#ask(node);
      if (this.#world.stormy || scaling?.pending !== null) this.begin();
    });
  }

  #ask(node: SimNode): void {
    const { checker, timeline, scaling } = this.#world;
    const { life, host } = node;
    if (life === null || host === null || node.isStopping) return;
    const askedMs = timeline.nowMs.toFixed(0);
    const allowed = checker.chain.allowedSoFar;
    const answered = (areRecorded: boolean): void => {
      if (life.isOver) return;
      this.#world.cover(areRecorded ? 'barrier-passed' : 'barrier-refused');
      const missing = allowed.find((tx) => (checker.chain.heightOf(tx) ?? Infinity) > node.height);
      if (areRecorded && missing !== undefined)
        checker.fail(`barrier: node ${node.validator} lacks ${missing.slice(0, 8)}, allowed before ${askedMs} ms`);
      if (!areRecorded && scaling?.mustServe(node) === true)
        checker.fail(`planned: node ${node.validator} refuses a request of ${askedMs} ms, although nothing failed`);
    };
    node.enter(life, () => void host.allowedAreRecorded().then(answered));
  }
}
