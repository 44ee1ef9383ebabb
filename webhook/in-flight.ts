import { ChainError } from '../src/errors/chain-error.ts';

/**
 * Requests in progress, in total and for each user. No user may have more than are still free for the others: a single user may have half of all, and
 * each of three users a quarter. So there is always room for another user.
 */
export class InFlightReviews {
  readonly #max: number;
  readonly #perUser = new Map<string, number>();
  reviews = 0;

  constructor(max: number) {
    this.#max = max;
  }

  get isFull(): boolean {
    return this.reviews >= this.#max;
  }

  /** Runs `work` for a request that is already counted in total, and counts it for this user too. Throws WEBHOOK_USER_BUSY before any work. */
  async ofUser<T>(user: string, work: () => Promise<T>): Promise<T> {
    const before = this.#perUser.get(user) ?? 0;
    if (before > this.#max - this.reviews) throw new ChainError('WEBHOOK_USER_BUSY', { max: before });
    this.#perUser.set(user, before + 1);
    try {
      return await work();
    } finally {
      const left = (this.#perUser.get(user) ?? 1) - 1;
      if (left === 0) this.#perUser.delete(user);
      else this.#perUser.set(user, left);
    }
  }
}
