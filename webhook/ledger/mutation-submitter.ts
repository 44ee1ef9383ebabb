import type { MutationPayload } from '../../src/modules/admission/types.ts';
import type { AdmissionOutcome } from '../../src/ports/admission-ledger.ts';
import type { Application } from '../../src/ports/application.ts';
import type { LedgerReader } from '../../src/ports/ledger-reader.ts';
import { lateMs, mutationLifeMs } from '../../src/replica/pool/mempool.ts';
import type { SubmitOutcome, Submitter } from '../../src/replica/pool/submitter.ts';
import type { Hash, ValidatorId } from '../../src/types/brand.ts';
import type { ChangeAttestation, ChangeAttributes } from '../../src/types/change.ts';
import type { Json } from '../../src/types/json.ts';
import { admissionOutcome, type OutcomeReader } from './outcome.ts';

/** The change of one request, which must be answered by `deadlineMs` (epoch). */
export interface RequestedChange {
  readonly attestation: ChangeAttestation;
  readonly body: Uint8Array;
  /** The command line, for the voters; the body does not contain it. */
  readonly command: Json | undefined;
  readonly imperative?: string | undefined;
  readonly deadlineMs: number;
}

/** Stores a body for the organisations of the cluster. Durable when it resolves. `unmatched`: its write, if no policy matches it; it may expire sooner then. */
export type PutBody = (hash: Hash, bytes: Uint8Array, command?: Json, unmatched?: ChangeAttributes) => Promise<void>;

/** The state by which this node evaluated a change. */
interface Rules {
  readonly epoch: number | undefined;
  readonly height: number;
}

interface Deps {
  readonly chain: Hash;
  readonly node: ValidatorId;
  readonly reader: OutcomeReader & Pick<LedgerReader, 'epoch'> & Pick<Application, 'info'>;
  /**
   * Signs, submits and waits. The key may change between two calls, and during one only after `onIncluded`. A call may wait for a new key, so the payload
   * is made when it is signed.
   */
  readonly signed: (
    payload: () => MutationPayload,
    submit: (tx: Uint8Array, onIncluded: () => void) => Promise<SubmitOutcome>,
  ) => Promise<SubmitOutcome>;
  readonly submitter: Pick<Submitter, 'submit'>;
  /** Resolves to true when every change that any webhook allowed before the call is in the log, and to false if nobody knows after this time. */
  readonly allowedAreRecorded: (limitMs: number) => Promise<boolean>;
  readonly putBody: PutBody;
  readonly now: () => number;
  readonly warn: (message: string, details: object) => void;
}

/** How long a change may wait before its decision. */
export function timeLeftMs({ deadlineMs }: RequestedChange, nowMs: number): number {
  return Math.min(deadlineMs - nowMs, mutationLifeMs - lateMs);
}

/** Signs the attestation of a change as a transaction, and waits for the quorum. */
export class MutationSubmitter {
  readonly #deps: Deps;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** Call it in the same turn of the event loop in which the change is evaluated. */
  currentRules(): Rules {
    const { reader } = this.#deps;
    return { epoch: reader.epoch()?.from, height: reader.info().height };
  }

  /** `isMatched`: by a policy of these rules. Calls `onSent` when a validator may have the transaction. */
  async submit(
    change: RequestedChange,
    evaluated: Rules & { readonly isMatched: boolean },
    onSent: () => void,
  ): Promise<AdmissionOutcome> {
    const { reader, signed, submitter, allowedAreRecorded, putBody, now, warn } = this.#deps;
    const { attestation, body, command, deadlineMs } = change;
    const { isMatched } = evaluated;
    // Votes are counted on the object as the log shows it. So every change that was allowed before this request must be there first: one honest webhook is
    // enough for that, because the chain needs the attestations of all.
    if (isMatched && !(await allowedAreRecorded(timeLeftMs(change, now()))))
      return { kind: 'unavailable', code: 'NO_QUORUM' };
    const unmatched = isMatched ? undefined : attestation.attributes;
    // Synced while the others decide; nobody gets an answer before it is durable.
    const stored = putBody(attestation.bodyHash, body, command, unmatched).catch((error: unknown) => error as Error);
    // Before the wait for a new key, because the API server does not wait longer for it. If the clock of this node is behind that of the chain, the
    // transaction would be expired before it is sent.
    const notAfterMs = Math.max(now(), reader.info().timeMs) + mutationLifeMs;
    const outcome = await signed(
      () => this.#payload(change, notAfterMs, evaluated),
      (tx, onIncluded) => submitter.submit(tx, deadlineMs, isMatched ? 'decision' : 'receipts', onIncluded),
    );
    if (outcome.kind !== 'rejected' && outcome.kind !== 'overloaded') onSent();
    const failure = await stored;
    if (failure instanceof Error) {
      warn('the body of a change could not be kept', { reason: failure.message });
      if (outcome.kind === 'committed' || outcome.kind === 'receipted')
        return { kind: 'unknown', tx: outcome.tx, code: 'OUTCOME_UNKNOWN' };
    }
    return admissionOutcome(reader, attestation, outcome);
  }

  #payload({ attestation, imperative }: RequestedChange, notAfterMs: number, evaluated: Rules): MutationPayload {
    const { chain, node } = this.#deps;
    const current = this.currentRules();
    // The chain verifies the signature with the key that the node had at this height. But whoever evaluated the change by earlier rules must not name a
    // height of the present ones.
    const { height } = current.epoch === evaluated.epoch ? current : evaluated;
    const content = { v: 1, alg: 'ed25519', kind: 'mutation', chain, notAfterMs, node } as const;
    return {
      ...content,
      attestation,
      ...(imperative === undefined ? {} : { imperative }),
      ...(current.epoch === undefined ? {} : { height }),
    };
  }
}
