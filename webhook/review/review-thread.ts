import { extname } from 'node:path';
import { Worker } from 'node:worker_threads';
import { ChainError } from '../../src/errors/chain-error.ts';
import type { ErrorPayload } from '../../src/errors/registry.ts';
import type { AttestContext, ExclusionSettings } from '../../src/change/index.ts';
import type { ClusterId } from '../../src/types/brand.ts';
import type { OperatorWrites } from '../../src/types/chain.ts';
import { peekUid, peekUser, type Hook, type ReadOutcome, type ReviewReader } from '../index.ts';
import type { ReviewJob, ReviewReply, ReviewWorkerData } from './review-worker.ts';

export interface ReviewThreadLimits {
  /** Maximum number of requests that wait for the thread. No user may have more than are still free for others. The webhook limits their size. */
  readonly waitingMax: number;
  /** Maximum time for one request; then the thread is stopped, and the next request gets a new one. */
  readonly jobTimeoutMs: number;
  /** A thread without work uses about 30 MB, so it ends after this time. */
  readonly idleMs: number;
  readonly heapMegabytesMax: number;
}

/** Two objects of 150,000 keys each take some seconds on a slow core. One request must not use the whole timeout of an API server. */
const reviewThreadLimits: ReviewThreadLimits = {
  waitingMax: 64,
  jobTimeoutMs: 10_000,
  idleMs: 60_000,
  heapMegabytesMax: 400,
};

interface Deps {
  readonly cluster: ClusterId;
  readonly exclusions: ExclusionSettings;
  /** The writes that the committee currently exempts for operators. */
  readonly operators: (hook: Hook) => readonly OperatorWrites[];
  /** The policies in force. */
  readonly policies: () => Required<AttestContext>['policies'];
  readonly clusterKey: () => Uint8Array | undefined;
  /** The current version of the chain rules. */
  readonly appVersion: () => number;
  readonly now: () => number;
  readonly limits?: Partial<ReviewThreadLimits>;
}

interface Job {
  readonly bytes: Uint8Array<ArrayBuffer>;
  readonly hook: Hook;
  readonly uid: string;
  readonly user: string;
  readonly settle: (outcome: ReadOutcome) => void;
}

/**
 * One thread that parses large requests. Decoding and digesting 20 MB takes seconds, and neither votes nor other requests may wait for that. It parses
 * one request at a time, from each user in turn. Whatever happens to the thread, each request gets its outcome in time.
 */
export class ReviewThread implements ReviewReader {
  readonly #deps: Deps;
  readonly #limits: ReviewThreadLimits;
  /** By user; the user that was served last is at the end. */
  readonly #waiting = new Map<string, Job[]>();
  #worker: Worker | undefined;
  #isReady = false;
  /** A thread that is being stopped holds its memory until it has ended, so the next one waits. */
  #isEnding = false;
  #current: { readonly job: Job; readonly timer: NodeJS.Timeout } | undefined;
  #idle: NodeJS.Timeout | undefined;
  #isClosed = false;

  constructor(deps: Deps) {
    this.#deps = deps;
    this.#limits = { ...reviewThreadLimits, ...deps.limits };
  }

  /** Number of waiting requests, including the current one. */
  get load(): number {
    return this.#waits + (this.#current === undefined ? 0 : 1);
  }

  read(bytes: Uint8Array<ArrayBuffer>, answerByMs: number, hook: Hook = 'gate'): Promise<ReadOutcome> {
    const { waitingMax: max } = this.#limits;
    const user = peekUser(bytes);
    const ofUser = this.#waiting.get(user)?.length ?? 0;
    const free = max - this.#waits;
    if (this.#isClosed || free <= 0) return Promise.reject(new ChainError('WEBHOOK_BUSY', { max }));
    if (ofUser > free) return Promise.reject(new ChainError('WEBHOOK_USER_BUSY', { max: ofUser }));
    const timeoutMs = Math.max(0, answerByMs - this.#deps.now());
    const uid = peekUid(bytes);
    return new Promise((resolve) => {
      const timer = setTimeout(() => {
        job.settle(costly(uid, timeoutMs));
        this.#forget(job);
      }, timeoutMs);
      const settle = (outcome: ReadOutcome): void => {
        clearTimeout(timer);
        resolve(outcome);
      };
      const job: Job = { bytes, hook, uid, user, settle };
      this.#waiting.set(user, [...(this.#waiting.get(user) ?? []), job]);
      this.#next();
    });
  }

  /** Nobody waits for this request any more: frees its bytes, and stops the thread if it is parsing this request. */
  #forget(job: Job): void {
    const ofUser = this.#waiting.get(job.user) ?? [];
    if (ofUser.includes(job))
      this.#keep(
        job.user,
        ofUser.filter((other) => other !== job),
      );
    else if (this.#current?.job === job) void this.#end();
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    clearTimeout(this.#idle);
    const ended = this.#end();
    for (let job = this.#take(); job !== undefined; job = this.#take()) job.settle(costly(job.uid, 0));
    await ended;
  }

  #next(): void {
    if (this.#current !== undefined || this.#isEnding || this.#isClosed) return;
    if (this.#waiting.size === 0) return this.#scheduleIdleStop();
    clearTimeout(this.#idle);
    const worker = (this.#worker ??= this.#start());
    // The start of the thread does not count as time of the request: the thread reports when it is ready.
    if (!this.#isReady) return;
    const job = this.#take();
    if (job === undefined) return;
    const timer = setTimeout(() => void this.#end(), this.#limits.jobTimeoutMs);
    this.#current = { job, timer };
    const { clusterKey, operators, appVersion, policies } = this.#deps;
    const { bytes, hook } = job;
    const rules = { operators: operators(hook), appVersion: appVersion(), policies: policies() };
    const message: ReviewJob = { bytes, hook, key: clusterKey(), ...rules };
    const { buffer, byteLength } = job.bytes;
    worker.postMessage(message, byteLength === buffer.byteLength ? [buffer] : []);
  }

  get #waits(): number {
    return [...this.#waiting.values()].reduce((sum, jobs) => sum + jobs.length, 0);
  }

  /** The next request, from the user that has waited longest. */
  #take(): Job | undefined {
    const [next] = this.#waiting;
    if (next === undefined) return undefined;
    const [user, [job, ...others]] = next;
    this.#waiting.delete(user);
    this.#keep(user, others);
    return job;
  }

  #keep(user: string, jobs: Job[]): void {
    if (jobs.length > 0) this.#waiting.set(user, jobs);
    else this.#waiting.delete(user);
  }

  #scheduleIdleStop(): void {
    clearTimeout(this.#idle);
    if (this.#worker === undefined) return;
    this.#idle = setTimeout(() => void this.#end(), this.#limits.idleMs);
    this.#idle.unref();
  }

  #start(): Worker {
    const { cluster, exclusions } = this.#deps;
    const worker = new Worker(new URL(`./review-worker${extname(import.meta.url)}`, import.meta.url), {
      workerData: { cluster, exclusions } satisfies ReviewWorkerData,
      resourceLimits: { maxOldGenerationSizeMb: this.#limits.heapMegabytesMax },
    });
    worker.on('message', (reply: ReviewReply | 'ready') => {
      if (this.#worker !== worker) return;
      if (reply === 'ready') this.#isReady = true;
      else this.#settle((_job) => outcomeOf(reply));
      this.#next();
    });
    // Running out of memory ends the thread, not the process; 'exit' follows.
    worker.on('error', () => undefined);
    worker.once('exit', () => {
      if (this.#worker !== worker) return;
      // If a thread fails during its start, it is not started again for the same request.
      const job = this.#isReady ? undefined : this.#take();
      job?.settle(costly(job.uid, this.#limits.jobTimeoutMs));
      void this.#end();
    });
    worker.unref();
    return worker;
  }

  /** Without the thread, the current request fails, and waiting ones get a new thread. */
  async #end(): Promise<void> {
    const worker = this.#worker;
    this.#worker = undefined;
    this.#isReady = false;
    this.#settle((job) => costly(job.uid, this.#limits.jobTimeoutMs));
    if (worker === undefined) return;
    this.#isEnding = true;
    await worker.terminate();
    this.#isEnding = false;
    this.#next();
  }

  #settle(outcome: (job: Job) => ReadOutcome): void {
    if (this.#current === undefined) return;
    const { job, timer } = this.#current;
    clearTimeout(timer);
    this.#current = undefined;
    job.settle(outcome(job));
  }
}

function outcomeOf(reply: ReviewReply): ReadOutcome {
  if (reply.ok) return reply;
  return {
    ok: false,
    uid: reply.uid,
    error: new ChainError(reply.code, reply.payload as ErrorPayload<typeof reply.code>),
  };
}

function costly(uid: string, timeoutMs: number): ReadOutcome {
  return { ok: false, uid, error: new ChainError('WEBHOOK_REVIEW_COSTLY', { timeoutMs }) };
}
