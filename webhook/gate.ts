// The gate is the webhook that can refuse a change. This file takes a request from server.ts, limits how many requests
// run at once, has the request parsed and its change hashed (review/read-review.ts), and passes the result to
// handle.ts.

import { ChainError, isChainError } from '../src/errors/chain-error.ts';
import type { Answer, Answered, ReviewHook } from './answer.ts';
import { failureAnswer, handleReview } from './handle.ts';
import { InFlightReviews } from './in-flight.ts';
import type { WebhookLogger } from './options.ts';
import { withReattestation } from './reattest.ts';
import { peekUid, peekUser, type ReadReview, type ReviewReader } from './review/read-review.ts';
import type { StepContext } from './steps/step.ts';
import { overloadedAnswer, withUnknown } from './messages.ts';

interface Deps {
  readonly context: StepContext;
  readonly reader: ReviewReader;
  /**
   * The number of requests that may run at once. Each route has its own limit, so that a flood in one zone does not
   * affect the other.
   */
  readonly reviewsMax: number;
  readonly logger: WebhookLogger;
  /** Called whenever a request starts, so that the load metric stays current. */
  readonly measured: () => void;
}

/**
 * Answers the requests of one route before their deadline. Each request needs one of a limited number of slots. If none
 * is free, the request is refused without being parsed.
 */
export class Gate implements ReviewHook {
  readonly #deps: Deps;
  readonly #inFlight: InFlightReviews;

  constructor(deps: Deps) {
    this.#deps = deps;
    this.#inFlight = new InFlightReviews(deps.reviewsMax);
  }

  /** The number of requests in progress. */
  get reviews(): number {
    return this.#inFlight.reviews;
  }

  /**
   * Answers one AdmissionReview. An answer must repeat the request's uid, so if the request has none, this throws
   * WEBHOOK_BUSY, WEBHOOK_USER_BUSY or the parse error instead.
   */
  async answer(bytes: Uint8Array<ArrayBuffer>, answerByMs: number): Promise<Answered> {
    const { reviewsMax, measured, context } = this.#deps;
    const load = this.#inFlight;
    // Read the uid first. The bytes of a large request are later transferred to the thread that parses them, and can
    // then no longer be read here.
    const uid = peekUid(bytes);
    if (load.isFull) {
      // We cannot build an AdmissionReview without a uid, so the caller gets an HTTP error.
      if (uid === '') throw new ChainError('WEBHOOK_BUSY', { max: reviewsMax });
      return { uid, answer: overloadedAnswer('WEBHOOK_BUSY') };
    }
    load.reviews++;
    try {
      measured();
      // Apply the limit for each user before parsing, because that is the cheapest way to handle a flood.
      const user = peekUser(bytes);
      if (user === '') return await this.#handle(bytes, answerByMs, (other, work) => load.ofUser(other, work));
      return await load.ofUser(user, () => this.#handle(bytes, answerByMs, (_user, work) => work()));
    } catch (error) {
      if (uid === '' || !isChainError(error)) throw error;
      // On the open route, the API server would admit the write after an HTTP error, so overload must be answered with
      // a refusal.
      const isRefusal =
        error.code === 'WEBHOOK_USER_BUSY' || (error.code === 'WEBHOOK_BUSY' && context.route === 'open');
      if (!isRefusal) throw error;
      return { uid, answer: overloadedAnswer(error.code) };
    } finally {
      load.reviews--;
    }
  }

  /**
   * Parses and answers a request. `within` applies the user's limit after parsing, in case the user's name could not be
   * found in the first bytes.
   */
  async #handle(
    bytes: Uint8Array<ArrayBuffer>,
    answerByMs: number,
    within: (user: string, work: () => Promise<Answer>) => Promise<Answer>,
  ): Promise<Answered> {
    const { reader, context, logger } = this.#deps;
    const [appVersion, policies] = [context.ledger.appVersion(), context.policies?.()];
    const read = await reader.read(bytes, answerByMs, 'gate');
    if (!read.ok) {
      if (read.uid === '') throw read.error;
      return { uid: read.uid, answer: failureAnswer(read.error, logger) };
    }
    const { review } = read;
    // If a vote changes the rules or policies while the request waits, we parse it again. The open route does not need
    // this, because it records an undecided write and lets it pass. For a large request it is impossible, because its
    // bytes have moved to another thread.
    const isRepeatable = context.route === 'closed' && !bytes.buffer.detached;
    const handle = (one: ReadReview): Promise<Answer> => handleReview(one, answerByMs, context, logger);
    const reattested = (): Promise<Answer> =>
      withReattestation(review, {
        isOutdated: () => appVersion !== context.ledger.appVersion() || policies !== context.policies?.(),
        readAgain: () => reader.read(bytes, answerByMs, 'gate'),
        handle,
      });
    const answer = await within(review.subject.user, isRepeatable ? reattested : () => handle(review));
    const { subject, hasNewUid: isUnguessable = false, isOfOneVersion = false } = review;
    return { uid: subject.admissionUid, answer: withUnknown(answer, review.unknown), isUnguessable, isOfOneVersion };
  }
}
