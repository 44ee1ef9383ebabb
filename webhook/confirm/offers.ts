import type { ValidatorId } from '../../src/types/brand.ts';
import { DECISION_LIFE_MS } from './decision.ts';
import type { Reply } from './messages.ts';

/** More than a node decides within the life of a decision. It limits what a faulty node of the same webhook can make this one remember. */
const OFFERS_MAX = 50_000;

/** A node says that it has received a deciding call. */
export interface Offered {
  readonly id: string;
  readonly hash: string;
  readonly bytes: number;
  /** Where the call came from. */
  readonly address: string;
}

export interface Offer extends Offered {
  /** Undefined for this node. */
  readonly node: ValidatorId | undefined;
  readonly atMs: number;
  /** From this time on, it has nothing for a call of this node. Infinity until one has claimed it, and has its result. */
  goneMs: number;
  /** The large bodies of unproven callers that were read for it, by whether they came from its address. */
  readonly reads: { neighbour: number; stranger: number };
  /** Its node is asked only once. */
  wasAllowed?: Promise<Reply>;
}

/** The recent deciding calls of all nodes of the webhook, by their hash and by their size. Confirming calls wait here for theirs. */
export class Offers {
  /** Oldest first. */
  readonly #all = new Set<Offer>();
  readonly #byKey = new Map<string | number, Set<Offer>>();
  readonly #waiting = new Map<string | number, Set<() => void>>();
  /** When the newest one came. */
  lastMs = -Infinity;

  add(offered: Offered, node: ValidatorId | undefined): Offer {
    const offer = { ...offered, node, atMs: performance.now(), goneMs: Infinity, reads: { neighbour: 0, stranger: 0 } };
    this.#forgetOld();
    this.#all.add(offer);
    this.lastMs = offer.atMs;
    for (const key of [offer.hash, offer.bytes]) {
      addTo(this.#byKey, key, offer);
      for (const wake of this.#waiting.get(key) ?? []) wake();
    }
    return offer;
  }

  /** Those with this hash or size, oldest first. */
  of(key: string | number): readonly Offer[] {
    this.#forgetOld();
    return [...(this.#byKey.get(key) ?? [])];
  }

  /** The newest offer with this hash or size that `fits`, as soon as there is one; undefined once the call is given up. */
  async next(
    key: string | number,
    fits: (offer: Offer) => boolean,
    givenUp: Promise<void>,
  ): Promise<Offer | undefined> {
    for (;;) {
      const offer = this.of(key).findLast((one) => performance.now() < one.goneMs && fits(one));
      if (offer !== undefined) return offer;
      const added = Promise.withResolvers<void>();
      addTo(this.#waiting, key, added.resolve);
      const isGivenUp = await Promise.race([added.promise, givenUp.then(() => true)]);
      removeFrom(this.#waiting, key, added.resolve);
      if (isGivenUp === true) return undefined;
    }
  }

  #forgetOld(): void {
    for (const offer of this.#all) {
      if (offer.atMs + DECISION_LIFE_MS > performance.now() && this.#all.size < OFFERS_MAX) return;
      this.#all.delete(offer);
      for (const key of [offer.hash, offer.bytes]) removeFrom(this.#byKey, key, offer);
    }
  }
}

function addTo<Key, Value>(sets: Map<Key, Set<Value>>, key: Key, value: Value): void {
  sets.set(key, (sets.get(key) ?? new Set<Value>()).add(value));
}

function removeFrom<Key, Value>(sets: Map<Key, Set<Value>>, key: Key, value: Value): void {
  const set = sets.get(key);
  if (set?.delete(value) === true && set.size === 0) sets.delete(key);
}
