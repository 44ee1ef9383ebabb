import type { Answer } from '../answer.ts';

/**
 * How sure it is that a confirming call comes from the API server, and not from somebody who has guessed the request. `proven`: its connection
 * has brought the secret, or has been the first to bring a request that nobody can guess. `neighbour`: it comes from the same address as the deciding call.
 */
export const TRUSTS = ['proven', 'neighbour', 'stranger'] as const;
export type Trust = (typeof TRUSTS)[number];

/** How long after the deciding call a claim must still wait for a better one. The API server starts both calls at the same moment. */
const PATIENCE_MS: Readonly<Record<Trust, number>> = { proven: 0, neighbour: 25, stranger: 500 };
/** Strangers get copies of a shared decision for as long as they would otherwise have waited for each other. */
export const COPIES_MS = PATIENCE_MS.stranger;
/** The timeout of both entries: no confirming call of this request comes later. */
export const DECISION_LIFE_MS = 10_000;
/** If its confirming call was lost, a refusal must not meet the same request again after the votes. */
const REFUSAL_LIFE_MS = 2_000;

export interface Decided {
  readonly answer: Answer;
  /** The request contains a random uid of the API server, so whoever claims it first has not guessed it. */
  readonly isUnguessable: boolean;
  /** The deciding call has kept this refusal to itself, so only the confirming call can give the reason. */
  readonly isDeferred: boolean;
  /**
   * It allows a change of one version of an object, which cannot be stored twice. So a stranger gets a copy, and need not wait for a better claim.
   * Behind a tunnel with several addresses, the API server itself is often a stranger.
   */
  readonly isShared?: boolean | undefined;
}

/** The answer to one deciding call. Unless it is shared, it is handed to one confirming call only, because an exec or an eviction could otherwise run twice with one record. */
export class Decision {
  readonly #openedMs = performance.now();
  readonly #claims = new Map<(decided: Decided | undefined) => void, Trust>();
  readonly #isAllowed = Promise.withResolvers<boolean>();
  #decided: Decided | undefined;
  #endMs = this.#openedMs + DECISION_LIFE_MS;
  #timer: NodeJS.Timeout | undefined;
  #isOver = false;

  /** Whether a confirming call may still come for it. */
  get isOpen(): boolean {
    return !this.#isOver && performance.now() < this.#endMs;
  }

  get isAllowed(): Promise<boolean> {
    return this.#isAllowed.promise;
  }

  /** Call this before a refusal waits for identical requests, or two of them would wait for each other. */
  noteRefused(): void {
    this.#isAllowed.resolve(false);
  }

  decide(decided: Decided): void {
    const isAllowed = decided.answer.refusal === undefined;
    this.#decided = decided;
    this.#isAllowed.resolve(isAllowed);
    if (!isAllowed) this.#endMs = Math.min(this.#endMs, performance.now() + REFUSAL_LIFE_MS);
    this.#handOut();
  }

  /** Resolves with undefined if another call gets the decision, or if there is none. */
  claim(trust: Trust): Promise<Decided | undefined> {
    if (!this.isOpen) return Promise.resolve(undefined);
    return new Promise((resolve) => {
      this.#claims.set(resolve, trust);
      this.#handOut();
    });
  }

  end(): void {
    this.#isOver = true;
    this.#decided = undefined;
    clearTimeout(this.#timer);
    this.#isAllowed.resolve(false);
    for (const resolve of this.#claims.keys()) resolve(undefined);
    this.#claims.clear();
  }

  #handOut(): void {
    const decided = this.#decided;
    const claims = [...this.#claims];
    // Among equals the latest, because somebody who guesses has to call in advance.
    const best = TRUSTS.map((trust) => claims.findLast(([, its]) => its === trust)).find(Boolean);
    if (decided === undefined || best === undefined) return;
    if (!this.isOpen) return this.end();
    const [resolve, trust] = best;
    const isCopy = decided.isShared === true && trust === 'stranger';
    // If the API server's call is proven and on time, somebody who guesses gets no copy either.
    const patienceMs = PATIENCE_MS[isCopy ? 'neighbour' : trust];
    const waitMs = decided.isUnguessable ? 0 : this.#openedMs + patienceMs - performance.now();
    clearTimeout(this.#timer);
    if (waitMs > 0) {
      this.#timer = setTimeout(() => this.#handOut(), waitMs);
      return;
    }
    if (isCopy) return this.#handOutCopies(decided);
    resolve(decided);
    this.end();
  }

  #handOutCopies(decided: Decided): void {
    for (const resolve of this.#claims.keys()) resolve(decided);
    this.#claims.clear();
    this.#endMs = this.#openedMs + COPIES_MS;
  }
}
