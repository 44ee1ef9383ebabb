import { hash as digestOf } from 'node:crypto';
import type { AdmissionOutcome } from '../../src/ports/admission-ledger.ts';
import type { ChangeAttestation } from '../../src/types/change.ts';

/** As long as the natural key of a mutation is in the state: after that, the chain treats the uid as new. */
const keptMs = 70_000;
const keptMax = 20_000;

interface Kept {
  /** SHA-256 of the attestation, which may have 30 KB. The same request always gives its fields the same order. */
  readonly digest: string;
  readonly outcome: Promise<AdmissionOutcome>;
  readonly atMs: number;
}

/**
 * Requests that were decided here, by admission uid. An API server repeats a POST with the same uid if it got no answer, and a proxy may do so too.
 * The same request gets the earlier outcome and makes no second record; another request with a known uid is refused.
 */
export class Replays {
  /** Oldest first. */
  readonly #kept = new Map<string, Kept>();

  /** Calls `decide` only for a new request. */
  decide(
    attestation: ChangeAttestation,
    nowMs: number,
    decide: () => Promise<AdmissionOutcome>,
  ): Promise<AdmissionOutcome> {
    this.#forget(nowMs);
    const { admissionUid } = attestation;
    const digest = digestOf('sha256', JSON.stringify(attestation), 'base64');
    const known = this.#kept.get(admissionUid);
    if (known !== undefined && known.digest !== digest)
      return Promise.resolve({ kind: 'unavailable', code: 'ADMISSION_UID_REUSED' });
    if (known !== undefined) return known.outcome;
    const outcome = decide();
    this.#kept.set(admissionUid, { digest, outcome, atMs: nowMs });
    // A request that was never sent to any node may be tried again.
    const forget = (): boolean => this.#kept.delete(admissionUid);
    outcome.then(({ kind }) => (kind === 'unavailable' || kind === 'overloaded') && forget(), forget);
    return outcome;
  }

  #forget(nowMs: number): void {
    for (const [uid, { atMs }] of this.#kept) {
      if (atMs + keptMs >= nowMs && this.#kept.size < keptMax) return;
      this.#kept.delete(uid);
    }
  }
}
