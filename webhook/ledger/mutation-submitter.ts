// This file turns a change into a transaction. The transaction holds an attestation, which is this node's signed
// statement of what the API server asked for. The objects themselves (the body) are stored beside the log. The request
// then waits until a block has decided the change or, if no policy matches it, until a quorum has signed receipts for
// it.

import type { MutationPayload } from '../../src/modules/admission/types.ts';
import type { AdmissionOutcome } from '../../src/ports/admission-ledger.ts';
import type { Application } from '../../src/ports/application.ts';
import type { LedgerReader } from '../../src/ports/ledger-reader.ts';
import { lateMs, mutationLifeMs } from '../../src/replica/pool/mempool.ts';
import type { SubmitOutcome, Submitter } from '../../src/replica/pool/submitter.ts';
import type { Hash, ValidatorId } from '../../src/types/brand.ts';
import type { ChangeAttestation } from '../../src/types/change.ts';
import type { Json } from '../../src/types/json.ts';
import { admissionOutcome, type OutcomeReader } from './outcome.ts';

/** The change that one request asks for. It must be answered by `deadlineMs` (milliseconds since the epoch). */
export interface RequestedChange {
  readonly attestation: ChangeAttestation;
  readonly body: Uint8Array;
  /** The command line of an `exec`, which voters need to see. It is not part of the body. */
  readonly command: Json | undefined;
  readonly imperative?: string | undefined;
  readonly deadlineMs: number;
}

/**
 * Stores the body of a change for those who may read it, and resolves once it is safely on disk. The values of a write
 * that no policy is about are usually not kept.
 */
export type PutBody = (
  change: Pick<RequestedChange, 'attestation' | 'body' | 'command'>,
  usesTicket?: boolean,
) => Promise<'not kept' | void>;

/** Identifies the state against which this node evaluated a change. */
interface Rules {
  readonly epoch: number | undefined;
  readonly height: number;
}

interface Deps {
  readonly chain: Hash;
  readonly node: ValidatorId;
  readonly reader: OutcomeReader & Pick<LedgerReader, 'epoch'> & Pick<Application, 'info'>;
  /**
   * Signs a payload, submits it, and waits for the outcome. The node's key may be rotated between two calls, but during
   * a call only after `onIncluded`. Because a call may have to wait for a new key, the payload is not built until the
   * moment of signing.
   */
  readonly signed: (
    payload: () => MutationPayload,
    submit: (tx: Uint8Array, onIncluded: () => void) => Promise<SubmitOutcome>,
  ) => Promise<SubmitOutcome>;
  readonly submitter: Pick<Submitter, 'submit'>;
  /**
   * Resolves to true once the log contains every change that any webhook allowed before this call. Resolves to false if
   * that is still uncertain after `limitMs`.
   */
  readonly allowedAreRecorded: (limitMs: number) => Promise<boolean>;
  readonly putBody: PutBody;
  readonly now: () => number;
  readonly warn: (message: string, details: object) => void;
}

/** Returns how much longer a change may wait for its decision. */
export function timeLeftMs({ deadlineMs }: RequestedChange, nowMs: number): number {
  return Math.min(deadlineMs - nowMs, mutationLifeMs - lateMs);
}

/** Signs the attestation of a change, submits it as a transaction, and waits for the quorum. */
export class MutationSubmitter {
  readonly #deps: Deps;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /**
   * Call this in the same turn of the event loop that evaluates the change, so that no block can be committed in
   * between.
   */
  currentRules(): Rules {
    const { reader } = this.#deps;
    return { epoch: reader.epoch()?.from, height: reader.info().height };
  }

  /**
   * Submits the change, and returns its outcome. `isMatched` says whether a policy matched it when it was evaluated.
   * `onSent` is called if the transaction may have reached a validator.
   */
  async submit(
    change: RequestedChange,
    evaluated: Rules & { readonly isMatched: boolean },
    onSent: () => void,
  ): Promise<AdmissionOutcome> {
    const { reader, signed, submitter, allowedAreRecorded, putBody, now, warn } = this.#deps;
    const { attestation, deadlineMs } = change;
    const { isMatched } = evaluated;
    // An approval is checked against the object as the log shows it, so every change that was allowed before this
    // request must reach the log first. It is enough that one honest webhook waits here, because a decision needs the
    // attestations of all webhooks.
    if (isMatched && !(await allowedAreRecorded(timeLeftMs(change, now()))))
      return { kind: 'unavailable', code: 'NO_QUORUM' };
    // The body is written to disk while the quorum decides. We wait for that write below, so that no answer is sent
    // before the body is durable.
    const store = () => putBody(change).catch((error: unknown) => error as Error);
    const stored = store();
    // Set the expiry before any wait for a new key, because the API server will not extend its timeout for that. Use
    // the chain's time if it is ahead of our clock, since the transaction could otherwise expire before it is even
    // sent.
    const notAfterMs = Math.max(now(), reader.info().timeMs) + mutationLifeMs;
    const outcome = await signed(
      () => this.#payload(change, notAfterMs, evaluated),
      (tx, onIncluded) => submitter.submit(tx, deadlineMs, isMatched ? 'decision' : 'receipts', onIncluded),
    );
    if (outcome.kind !== 'rejected' && outcome.kind !== 'overloaded') onSent();
    // A policy may have begun between our evaluation and the block. Voters and observers then need the body after all.
    // Receipts count only under the rules of that evaluation.
    const first = await stored;
    const failure = first === 'not kept' && outcome.kind !== 'receipted' ? await store() : first;
    if (failure instanceof Error) {
      warn('could not store the content of a change', { reason: failure.message });
      if (outcome.kind === 'committed' || outcome.kind === 'receipted')
        return { kind: 'unknown', tx: outcome.tx, code: 'OUTCOME_UNKNOWN' };
    }
    return admissionOutcome(reader, attestation, outcome);
  }

  #payload({ attestation, imperative }: RequestedChange, notAfterMs: number, evaluated: Rules): MutationPayload {
    const { chain, node } = this.#deps;
    const current = this.currentRules();
    // The chain verifies the signature with the key that this node had at the stated height, so we normally state the
    // current one. But if the epoch has changed since the evaluation, we state the earlier height. Otherwise we would
    // claim to have evaluated the change under the new configuration.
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
