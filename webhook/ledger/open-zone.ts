import type { ErrorCode } from '../../src/errors/registry.ts';
import { isEviction } from '../../src/governance/effects.ts';
import { isAbout } from '../../src/governance/match.ts';
import type { ZoneRequest } from '../../src/governance/zone-rules.ts';
import { isClosed } from '../../src/governance/zone.ts';
import { BRAKES_KEY } from '../../src/modules/emergency/state-keys.ts';
import type { Brake } from '../../src/modules/emergency/types.ts';
import type { AdmissionLedger, AdmissionOutcome, OpenZoneLedger, Undecided } from '../../src/ports/admission-ledger.ts';
import type { LedgerReader } from '../../src/ports/ledger-reader.ts';
import { stateDocument } from '../../src/replica/state-document.ts';
import type { ChangeAttestation } from '../../src/types/change.ts';
import type { Json } from '../../src/types/json.ts';
import type { Zone } from '../../src/types/zone.ts';
import { withTimeout } from '../with-timeout.ts';
import type { OutageDetector } from './outage-detector.ts';
import { brakedOutcome } from './outcome.ts';

/** So that the ledger's own "unknown", which names the transaction, arrives first. */
const LEDGER_RESERVE_MS = 20;

interface Deps {
  /** A ledger without tickets. */
  readonly ledger: Pick<AdmissionLedger, 'decide'>;
  readonly reader: Pick<LedgerReader, 'evaluate' | 'cluster' | 'stateGet'>;
  readonly zone: () => Zone | undefined;
  readonly outages: OutageDetector;
  /** The rest of the disk is for votes and governed changes. */
  readonly isDiskLow: () => boolean;
  readonly now: () => number;
}

/**
 * Asks the chain about a write of the open zone, and says whether the write may pass if there is no decision. One that no policy matches always may.
 * A governed one is in the recovery set, and may only in an outage.
 */
export class OpenZone implements OpenZoneLedger {
  readonly #deps: Deps;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  contains(request: ZoneRequest): boolean {
    // Where it matters who evicts, the API server has checked that before it chose the open route.
    return !isClosed(this.#deps.zone(), isEviction(request) ? { ...request, trait: 'drain' } : request);
  }

  async decide(
    attestation: ChangeAttestation,
    body: Uint8Array,
    deadlineMs: number,
    command?: Json,
    imperative?: string,
  ): Promise<AdmissionOutcome | Undecided | undefined> {
    const { ledger, outages, isDiskLow, now } = this.#deps;
    const known = await outages.known(deadlineMs);
    if (known !== undefined) return this.#undecided(attestation, known);
    if (outages.isStalled && !this.#isGoverned(attestation)) return this.#undecided(attestation, 'NO_QUORUM');
    if (isDiskLow() && !this.#isGoverned(attestation)) return this.#undecided(attestation, 'STORE_RESERVE');

    const attempt = outages.attempt();
    const deciding = ledger.decide(attestation, body, deadlineMs - LEDGER_RESERVE_MS, command, imperative);
    const outcome = await withTimeout(deadlineMs - now(), deciding);
    if (outcome?.kind === 'admitted' || (outcome?.kind === 'refused' && outcome.leaf !== null)) outages.decided();
    // The refusal comes from this node's state, which no vote can change during a stall, or from the retries that the stall has caused.
    const isRefused =
      outcome?.kind === 'refused' || (outcome?.kind === 'overloaded' && outcome.code === 'ADMISSION_REFUSED_OFTEN');
    if (isRefused && outages.isStalled) return this.#undecided(attestation, 'NO_QUORUM');
    const failure = failureOf(outcome);
    if (failure === undefined) return outcome;

    outages.failed(attempt);
    const mayPass = !this.#isGoverned(attestation) || outages.isStalled || outages.isHookSilent(attestation);
    return mayPass ? this.#undecided(attestation, failure) : outcome;
  }

  #undecided(attestation: ChangeAttestation, code: ErrorCode): AdmissionOutcome | Undecided {
    // A policy may have come into force while the request waited.
    if (!this.contains(attestation.attributes)) return { kind: 'unavailable', code };
    const brake = this.#isGoverned(attestation) ? this.#brakeOn(attestation) : undefined;
    return brake === undefined ? { kind: 'undecided', code } : brakedOutcome(brake, null, null);
  }

  #isGoverned(attestation: ChangeAttestation): boolean {
    return this.#deps.reader.evaluate(attestation).kind !== 'unmatched';
  }

  /**
   * No vote can release a brake in an outage, and block time does not advance. So a brake ends by this node's clock, and holds only in a namespace that
   * it names literally, other than the chain's own.
   */
  #brakeOn({ attributes }: ChangeAttestation): Brake | undefined {
    const { reader, now } = this.#deps;
    if (attributes.namespace === reader.cluster(attributes.cluster)?.chainNamespace) return undefined;
    return stateDocument(reader, BRAKES_KEY)?.find(({ clusters, match, untilMs }) => {
      const literal = match.filter(({ namespaces }) => namespaces?.includes(attributes.namespace));
      return now() < untilMs && isAbout({ clusters, match: literal, exclude: [] }, attributes);
    });
  }
}

/** Why the chain gave no decision. Undefined for a decision, for back-pressure, and for a request that a healthy chain refuses too. */
function failureOf(outcome: AdmissionOutcome | undefined): ErrorCode | undefined {
  if (outcome === undefined) return 'WEBHOOK_DEADLINE';
  if (outcome.kind !== 'unknown' && outcome.kind !== 'unavailable') return undefined;
  const { code } = outcome;
  const isInvalid = code === 'ADMISSION_UID_REUSED' || code === 'LEDGER_TX_TOO_LARGE' || code.startsWith('CODEC_');
  return isInvalid ? undefined : code;
}
