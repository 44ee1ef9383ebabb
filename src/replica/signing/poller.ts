const everyMs = 500;

/** Compares the chain with what this node has, and submits a transaction if they differ. */
export interface PolledDuty {
  check(): Promise<void>;
}

/**
 * One timer for all such duties. Blocks would not do: a new key file, the end of catching up and a lost transaction cause none. A duty is not checked
 * while its last check waits for a transaction, and does not delay the others.
 */
export class Poller {
  readonly #duties: readonly PolledDuty[];
  readonly #working = new Set<PolledDuty>();
  #timer: NodeJS.Timeout | undefined;

  constructor(duties: readonly PolledDuty[]) {
    this.#duties = duties;
  }

  start(): void {
    this.#timer = setInterval(() => {
      for (const duty of this.#duties) {
        if (this.#working.has(duty)) continue;
        this.#working.add(duty);
        void duty.check().finally(() => this.#working.delete(duty));
      }
    }, everyMs);
  }

  stop(): void {
    clearInterval(this.#timer);
  }
}
