import { setTimeout as sleep } from 'node:timers/promises';
import type { ErrorCode } from '../../src/errors/registry.ts';
import type { ChangeAttestation } from '../../src/types/change.ts';

/** A node that was paused or has just lost its peers may reconnect. Only the first writes of an outage wait for that. */
const RECONNECT_MS = 500;
const CHECK_MS = 20;
/** A request that had less time says nothing about the chain: its sender chooses its timeout and its size. */
const FAIR_WAIT_MS = 1_000;
/** Longer than a change of the proposer, and than a failover between the nodes of a webhook. */
const CONFIRMED_MS = 10_000;

interface Deps {
  /** Why this node knows without trying that the chain cannot decide. Load must not be able to cause it. */
  readonly knownOutage: () => ErrorCode | undefined;
  /** Whether the log has this node's attestation of the change, while some other webhook has sent none. */
  readonly lacksWitness: (attestation: ChangeAttestation) => boolean;
  readonly height: () => number;
  readonly now: () => number;
}

/** When a request was submitted. */
interface Attempt {
  readonly atMs: number;
  readonly height: number;
}

/** Tells an outage from a chain that is only busy, which still makes blocks and decides some requests. */
export class OutageDetector {
  readonly #deps: Deps;
  #knownSinceMs: number | undefined;
  /** The first request that timed out since one was decided. */
  #undecidedSinceMs: number | undefined;
  /** The first request that timed out at its height. */
  #stuck: Attempt | undefined;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** The outage that this node can see in its state and connections. Waits briefly for a new one to end, until `deadlineMs` at the latest. */
  async known(deadlineMs: number): Promise<ErrorCode | undefined> {
    const { knownOutage, now } = this.#deps;
    for (let code = knownOutage(); code !== undefined; code = knownOutage()) {
      this.#knownSinceMs ??= now();
      if (now() >= Math.min(deadlineMs, this.#knownSinceMs + RECONNECT_MS)) return code;
      await sleep(CHECK_MS);
    }
    this.#knownSinceMs = undefined;
    return undefined;
  }

  /** The validators are connected, but make no block. */
  get isStalled(): boolean {
    return this.#stuck?.height === this.#deps.height() && this.#isConfirmed(this.#stuck.atMs);
  }

  /** The chain makes blocks, but the API server does not reach another webhook. */
  isHookSilent(attestation: ChangeAttestation): boolean {
    return this.#isConfirmed(this.#undecidedSinceMs) && this.#deps.lacksWitness(attestation);
  }

  attempt(): Attempt {
    return { atMs: this.#deps.now(), height: this.#deps.height() };
  }

  failed(attempt: Attempt): void {
    if (this.#deps.now() - attempt.atMs < FAIR_WAIT_MS) return;
    this.#undecidedSinceMs ??= attempt.atMs;
    if (this.#stuck?.height !== attempt.height) this.#stuck = attempt;
  }

  decided(): void {
    this.#undecidedSinceMs = undefined;
    this.#stuck = undefined;
  }

  #isConfirmed(sinceMs: number | undefined): boolean {
    return sinceMs !== undefined && this.#deps.now() - sinceMs >= CONFIRMED_MS;
  }
}
