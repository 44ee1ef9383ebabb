import { once } from 'node:events';
import { extname } from 'node:path';
import { Worker } from 'node:worker_threads';
import { ChainError } from '../errors/chain-error.ts';
import type { ErrorPayload } from '../errors/registry.ts';
import type { Connection } from './connection.ts';
import type { ReviewJob, ReviewReply } from './page-worker.ts';

const THREADS_MAX = 2;
const HEAP_MEGABYTES_MAX = 256;
/** An Ingress usually waits for a minute, which must cover the wait for a thread too. */
const REVIEW_TIMEOUT_MS = 20_000;
const WAIT_TIMEOUT_MS = 30_000;
/** No telephone shows more. */
const HTML_LENGTH_MAX = 16 * 1024 * 1024;

/**
 * Builds reviews in threads, because a proposer decides how long one takes, and how much memory it needs. No member and no proposal gets more than one
 * thread, so a huge proposal delays only those who open it.
 */
export class ReviewThreads {
  readonly #connection: Connection;
  readonly #idle: Worker[] = [];
  readonly #running = new Set<ReviewJob>();
  /** Oldest first, each with the function that starts it. */
  readonly #waiting = new Map<ReviewJob, () => void>();

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /** The whole document. Throws PAGE_BUSY, PAGE_REVIEW_COSTLY, and the errors of `pageErrorOf`. */
  async html(job: ReviewJob): Promise<string> {
    await this.#turnOf(job);
    const reply = await this.#run(job).finally(() => {
      this.#running.delete(job);
      this.#startNext();
    });
    if ('html' in reply) return reply.html;
    throw new ChainError(reply.code, reply.payload as ErrorPayload<typeof reply.code>, {
      cause: new Error(reply.reason),
    });
  }

  #turnOf(job: ReviewJob): Promise<void> {
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const timer = setTimeout(() => reject(new ChainError('PAGE_BUSY', {})), WAIT_TIMEOUT_MS);
    this.#waiting.set(job, resolve);
    this.#startNext();
    return promise.finally(() => {
      clearTimeout(timer);
      this.#waiting.delete(job);
    });
  }

  #startNext(): void {
    for (const [job, start] of this.#waiting) {
      const isRival = (other: ReviewJob): boolean => other.id === job.id || other.member === job.member;
      if (this.#running.size >= THREADS_MAX || this.#running.values().some(isRival)) continue;
      this.#waiting.delete(job);
      this.#running.add(job);
      start();
    }
  }

  async #run(job: ReviewJob): Promise<ReviewReply> {
    const worker = this.#idle.pop() ?? this.#start();
    try {
      worker.postMessage(job);
      // This also rejects if the thread runs out of memory.
      const [reply] = (await once(worker, 'message', { signal: AbortSignal.timeout(REVIEW_TIMEOUT_MS) })) as [
        ReviewReply,
      ];
      if ('html' in reply && reply.html.length > HTML_LENGTH_MAX) throw new Error('the document is too long');
      this.#idle.push(worker);
      return reply;
    } catch (cause) {
      await worker.terminate();
      throw new ChainError('PAGE_REVIEW_COSTLY', { proposal: job.id }, { cause });
    }
  }

  #start(): Worker {
    const worker = new Worker(new URL(`./page-worker${extname(import.meta.url)}`, import.meta.url), {
      workerData: this.#connection,
      resourceLimits: { maxOldGenerationSizeMb: HEAP_MEGABYTES_MAX },
    });
    // Without a listener, the error of an idle thread would end the process.
    worker.on('error', () => {
      if (this.#idle.includes(worker)) this.#idle.splice(this.#idle.indexOf(worker), 1);
    });
    return worker;
  }
}
