/** The place where code runs: one process of one simulated node. It provides time and random numbers. */
export interface Place {
  /** Epoch milliseconds by the clock of this node, which may be wrong. */
  nowMs(): number;
  /** How long the current event has computed: `nowMs` shows that only from the next event on. */
  computedMs?(): number;
  /** Runs once after `delayMs` of this node's time, unless the process has ended. Returns a function that cancels it. */
  after(delayMs: number, run: () => void): () => void;
  /** In [0, 1). */
  random(): number;
}
