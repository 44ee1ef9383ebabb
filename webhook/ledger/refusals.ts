import { TokenBucket, type Rate } from '../../src/math/token-bucket.ts';
import type { RefusalsPayload } from '../../src/modules/admission/types.ts';

/** At most one summary per hour. */
export const summaryIntervalMs = 3_600_000;
/** Number of proposals that one summary names; `others` counts the rest. */
const proposalsMax = 500;
/** Time between two checks whether a summary is due. */
export const summaryCheckMs = 60_000;

/** New refusals that one user may cause. `atOnce` is three times the number of proposals that one user may have open. */
const newRefusals: Rate = { atOnce: 300, perSecond: 1 };
/** Number of users in memory. The one that was inactive for longest is forgotten, and starts with a full limit again. */
const usersMax = 10_000;

export type RefusalSummary = Pick<RefusalsPayload, 'sinceMs' | 'untilMs' | 'proposals' | 'others'>;

/**
 * Counts refusals that were answered from committed state. A controller that repeats a refused write without end causes
 * one proposal and one record an hour. The count since the last summary is lost when the process ends.
 */
export class RefusalCount {
  readonly #counts = new Map<number, number>();
  #others = 0;
  #sinceMs = 0;

  add(proposal: number, nowMs: number): void {
    if (this.isEmpty) this.#sinceMs = nowMs;
    const before = this.#counts.get(proposal);
    if (before === undefined && this.#counts.size >= proposalsMax) this.#others += 1;
    else this.#counts.set(proposal, (before ?? 0) + 1);
  }

  get isEmpty(): boolean {
    return this.#counts.size === 0 && this.#others === 0;
  }

  /** The summary, if its first refusal is an hour old; otherwise undefined. */
  due(nowMs: number): RefusalSummary | undefined {
    if (this.isEmpty || nowMs < this.#sinceMs + summaryIntervalMs) return undefined;
    const proposals = [...this.#counts].map(([proposal, count]) => ({ proposal, count }));
    proposals.sort((a, b) => a.proposal - b.proposal);
    return { sinceMs: this.#sinceMs, untilMs: nowMs, proposals, others: this.#others };
  }

  /** The summary is in the log. Keeps the refusals that were counted after it. */
  written({ proposals, others, untilMs }: RefusalSummary): void {
    for (const { proposal, count } of proposals) {
      const left = (this.#counts.get(proposal) ?? 0) - count;
      if (left > 0) this.#counts.set(proposal, left);
      else this.#counts.delete(proposal);
    }
    this.#others -= others;
    this.#sinceMs = untilMs;
  }
}

/**
 * Limits the new refusals that each user may cause, because every node keeps a record of several kilobytes for each.
 * Only a refusal without an open proposal counts. Allowed, approved and repeated changes do not.
 */
export class RefusalBudget {
  readonly #left = new Map<string, TokenBucket>();

  /** False: this user must wait. */
  take(user: string, nowMs: number): boolean {
    const left = this.#left.get(user) ?? new TokenBucket(newRefusals, nowMs);
    // The most recent user is the last in the map.
    this.#left.delete(user);
    this.#left.set(user, left);
    const oldest = this.#left.keys().next().value;
    if (this.#left.size > usersMax && oldest !== undefined) this.#left.delete(oldest);
    return left.take(1, nowMs);
  }

  /** Returns the share of a refusal that made no record. */
  giveBack(user: string): void {
    this.#left.get(user)?.giveBack(1);
  }
}
