import type { WebhookMetrics } from '../metrics.ts';
import type { WebhookLogger } from '../options.ts';
import type { Hook, ReadOutcome, ReviewReader } from './read-review.ts';

const LOG_INTERVAL_MS = 60_000;

/** Reads requests and detects fields that this version does not know: counts each request with one, and logs at most one per minute. */
export class UnknownFieldReporter implements ReviewReader {
  readonly #reader: ReviewReader;
  readonly #metrics: WebhookMetrics;
  readonly #logger: WebhookLogger;
  #loggedMs = -Infinity;

  constructor(reader: ReviewReader, metrics: WebhookMetrics, logger: WebhookLogger) {
    this.#reader = reader;
    this.#metrics = metrics;
    this.#logger = logger;
  }

  async read(bytes: Uint8Array<ArrayBuffer>, answerByMs: number, hook: Hook): Promise<ReadOutcome> {
    const outcome = await this.#reader.read(bytes, answerByMs, hook);
    if (outcome.ok && outcome.review.unknown !== undefined) this.#report(outcome.review.unknown);
    return outcome;
  }

  #report(fields: readonly string[]): void {
    this.#metrics.unknownFields?.();
    if (performance.now() - this.#loggedMs < LOG_INTERVAL_MS) return;
    this.#loggedMs = performance.now();
    this.#logger.warn(
      { fields: fields.slice(0, 20) },
      'the API server sends fields that this release does not know: upgrade kubectl-chain',
    );
  }
}
