import type { ProbeResult } from './probe.ts';

/** Number of late probes in a row, with no sign of life between them, after which a node counts as stopped: 1.4 s. */
const LATE_PROBES_MAX = 3;
/** A probe does not count if this process itself was later than this: on an overloaded machine, the failover may be unable to read the answers in time. */
const OWN_DELAY_MAX_MS = 100;

/**
 * `responsive`: the result of the probe is valid. `busy`: the answer is late, for an unknown reason. `silent`: the process is stopped; it still accepts
 * TCP, but never answers.
 */
export type LivenessVerdict = 'responsive' | 'busy' | 'silent';

/** Decides from the probes of a node, and from the data on its connections, whether the node still runs. */
export class Liveness {
  /** A node that was silent for this long does not answer old requests any more, even if this process was slow itself. */
  readonly #silentMaxMs: number;
  #lateInRow = 0;
  /** Time of `performance`. */
  #lastSeenMs: number | null = null;

  constructor(silentMaxMs: number) {
    this.#silentMaxMs = silentMaxMs;
  }

  noteAlive(nowMs: number): void {
    this.#lateInRow = 0;
    this.#lastSeenMs = nowMs;
  }

  /** A probe has ended; `hasSent`: in the meantime the node sent data on some connection. */
  note(result: ProbeResult, hasSent: boolean, nowMs: number): LivenessVerdict {
    this.#lastSeenMs ??= nowMs;
    const isLate = !result.ready && result.late;
    // A stopped process sends nothing. A node that answers on its open connections is only too busy for a new one.
    if (!isLate || hasSent) {
      this.noteAlive(nowMs);
      return isLate ? 'busy' : 'responsive';
    }
    if (result.ownDelayMs <= OWN_DELAY_MAX_MS) this.#lateInRow += 1;
    const isSilent = this.#lateInRow >= LATE_PROBES_MAX || nowMs - this.#lastSeenMs >= this.#silentMaxMs;
    return isSilent ? 'silent' : 'busy';
  }
}
