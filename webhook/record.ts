import type { AttestedChange } from '../src/change/index.ts';
import { ChainError, isChainError } from '../src/errors/chain-error.ts';
import type { RecordLedger } from '../src/ports/record-ledger.ts';
import type { Answer, Answered, ReviewHook } from './answer.ts';
import type { WebhookLogger, WebhookOptions } from './options.ts';
import type { ReadReview, ReviewReader } from './review/read-review.ts';
import { withTimeout } from './with-timeout.ts';
import { notOfControllerAnswer } from './messages.ts';

/** The ledger gets this much less time than the API server allows. */
const LEDGER_RESERVE_MS = 50;
/**
 * A slow API server must not delay the control plane: when only this much time is left, the webhook records the write
 * and allows it without the check.
 */
const WRITING_MS = 500;

interface Deps {
  readonly isForged: WebhookOptions['isForged'];
  readonly logger: WebhookLogger;
  readonly records: RecordLedger;
  readonly reader: ReviewReader;
  /** Requests in progress. Counted separately, so that a flood at the gate does not affect the control plane. */
  readonly reviewsMax: number;
}

/** The webhook that records writes and allows them, except those under the name of a controller that did not make them. If it cannot record a write, it counts it and returns an error. */
export class RecordHook implements ReviewHook {
  readonly #deps: Deps;
  #inFlight = 0;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** Throws WEBHOOK_NOT_RECORDED. */
  async answer(bytes: Uint8Array<ArrayBuffer>, answerByMs: number): Promise<Answered> {
    const { records, reader, reviewsMax } = this.#deps;
    if (this.#inFlight >= reviewsMax) {
      records.missed();
      throw new ChainError('WEBHOOK_NOT_RECORDED', { reason: `${this.#inFlight} other requests are in progress` });
    }
    this.#inFlight++;
    try {
      const read = await reader.read(bytes, answerByMs, 'record');
      if (!read.ok) throw read.error;
      const { subject, hasNewUid: isUnguessable = false, isOfOneVersion = false } = read.review;
      const isForged = await this.#isForged(read.review, answerByMs);
      const answer = isForged ? notOfControllerAnswer(subject) : await recordReview(read.review, answerByMs, records);
      return { uid: subject.admissionUid, answer, isUnguessable, isOfOneVersion };
    } catch (error) {
      throw isChainError(error, 'WEBHOOK_NOT_RECORDED') ? error : this.missed(error);
    } finally {
      this.#inFlight--;
    }
  }

  /** Counts a write whose request could not be received or read, and returns the error for the caller. */
  missed(cause: unknown): ChainError {
    this.#deps.records.missed();
    return new ChainError('WEBHOOK_NOT_RECORDED', { reason: isChainError(cause) ? cause.code : 'internal error' });
  }

  async #isForged({ precondition, subject }: ReadReview, answerByMs: number): Promise<boolean> {
    const { isForged, logger } = this.#deps;
    if (precondition === undefined || isForged === undefined) return false;
    const looking = isForged(precondition, subject).catch((error: unknown) =>
      isChainError(error) ? error.message : 'invalid answer from the API server',
    );
    const seen = (await withTimeout(answerByMs - WRITING_MS - Date.now(), looking)) ?? 'no answer in time';
    if (seen === false) return false;
    const { user, operation, group, resource, namespace, name } = subject;
    const write = { user, operation, group, resource, namespace, name };
    if (seen === true) logger.warn(write, 'somebody else wrote under the name of a controller');
    else
      logger.warn(
        { ...write, reason: seen },
        'cannot check who made a write: the API server did not return the object',
      );
    return seen === true;
  }
}

/**
 * Records a write of the control plane and allows it. If it cannot be recorded, there is no answer, and the failurePolicy of the webhook decides.
 * Throws WEBHOOK_NOT_RECORDED by `answerByMs` (epoch) at the latest.
 */
async function recordReview(
  { class: class_, change, owners }: ReadReview,
  answerByMs: number,
  records: RecordLedger,
): Promise<Answer> {
  // In case the matchConditions of the webhook configuration are missing: the gate decides on its own changes, and heartbeats must not fill the log.
  if (class_ !== 'record') return { outcome: 'excluded' };
  if (change === undefined) {
    records.missed();
    throw new ChainError('WEBHOOK_NOT_RECORDED', { reason: 'this node does not have the key of the cluster yet' });
  }
  if (change.dryRun) return { outcome: 'dry-run' };
  if (change.empty) return { outcome: 'empty' };
  return recordChange(change, owners, answerByMs - LEDGER_RESERVE_MS, records);
}

/** Spools a change without the parts that only a decision needs, and allows it. Throws WEBHOOK_NOT_RECORDED. */
export async function recordChange(
  { attestation }: AttestedChange,
  owners: ReadReview['owners'],
  deadlineMs: number,
  records: RecordLedger,
): Promise<Answer> {
  const { unmet: _, ...attributes } = attestation.attributes;
  const { diff, strict } = attestation.commitment;
  const recorded = { attributes, commitment: { diff, strict }, owners, receivedMs: Date.now() };
  const outcome = await records.record(recorded, attestation.keyId, deadlineMs);
  switch (outcome.kind) {
    case 'spooled':
      return { outcome: 'spooled', auditAnnotations: { digest: attestation.digest.diff, spooled: 'true' } };
    case 'lost':
      throw new ChainError('WEBHOOK_NOT_RECORDED', { reason: outcome.reason });
  }
}
