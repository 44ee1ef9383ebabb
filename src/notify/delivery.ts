import { formatAt, formatProblem } from '../config/chat-services.ts';
import { addressHash, addressOf, FINGERPRINT_LENGTH, type Receiver } from '../config/receiver.ts';
import type { ReceiverStatus } from '../types/receiver-status.ts';
import { Heartbeat, periodOf, type HeartbeatSources } from './heartbeat.ts';
import { Notifier, type NotifierSources } from './notifier.ts';
import { payloadOf } from './payload.ts';
import { postTo, reasonOf, type Attempt } from './post.ts';
import { abortOf, progressName, type Turn, type SenderDeps } from './turn.ts';

const RETEST_MIN_MS = 2_000;
const RETEST_MAX_MS = 60_000;
/** A mistaken `Retry-After` must not hide an emergency for longer than this. */
const HOLD_MAX_MS = 3_600_000;

export interface DeliveryDeps
  extends HeartbeatSources, NotifierSources, Omit<SenderDeps, 'receiver' | 'posted' | 'heldForMs'> {
  /** False while another replica posts. */
  readonly isOnDuty: () => boolean;
  readonly posted: (outcome: 'accepted' | 'failed') => void;
}

/** How the last posts to a receiver went, as stored and shared with the other replicas. */
interface Evidence {
  /** The hash of the address that the other fields are about. */
  readonly address?: string | undefined;
  readonly acceptedMs?: number | undefined;
  /** The last message that it accepted was only queued. */
  readonly isQueued?: true | undefined;
  readonly problem?: string | undefined;
  /** By the `Retry-After` of its last answer. */
  readonly heldUntilMs?: number | undefined;
  /** The `occurrence` of a test message that has failed. It is repeated until the receiver accepts any message. */
  readonly failedTest?: string | undefined;
  readonly testId?: string | undefined;
}

/** What a receiver's files contain, or why they are unusable. */
interface Files {
  readonly url?: string;
  /** The hash of the URL and the authorities. */
  readonly address?: string;
  readonly problem?: string;
}

/** Serves one receiver: runs its notifier or heartbeat, sends it test messages, and keeps the evidence that it works. */
export class Delivery {
  name: string;
  readonly #deps: DeliveryDeps;
  readonly #key: string;
  readonly #sender: Notifier | Heartbeat;
  readonly #stopped = new AbortController();
  #receiver: Receiver;
  /** At the last check. */
  #files: Files;
  #isGreetingDue = false;
  #requestId: string | undefined;
  #isSending = false;
  #retestMs = RETEST_MIN_MS;
  #retestAtMs = 0;

  constructor(deps: DeliveryDeps, receiver: Receiver, name: string) {
    this.#deps = deps;
    this.#receiver = receiver;
    this.name = name;
    this.#key = progressName(receiver);
    this.#files = this.#readFiles();
    const own = { ...deps, receiver: () => this.#receiver, heldForMs: () => this.#heldForMs() };
    this.#sender =
      receiver.format === 'heartbeat'
        ? new Heartbeat({ ...own, posted: (attempt) => this.#record(attempt, this.#endOfTest(attempt)) })
        : new Notifier({ ...own, posted: (attempt) => this.#record(attempt) });
  }

  start(greets: boolean): void {
    this.#isGreetingDue = greets;
    this.#warnOfFiles();
    this.#sender.start();
  }

  stop(): void {
    this.#stopped.abort();
    this.#sender.stop();
  }

  /** Forgets the receiver, so that it is new if it ever comes back, and does not get all that has happened meanwhile. */
  remove(): void {
    const { local, isOnDuty } = this.#deps;
    this.stop();
    if (isOnDuty())
      for (const part of ['', '/quorum', '/conditions', '/evidence']) local.save(`${this.#key}${part}`, 'null');
  }

  update(receiver: Receiver, name: string): void {
    const hasNewPeriod = receiver.everyMs !== this.#receiver.everyMs;
    this.#receiver = receiver;
    this.name = name;
    if (hasNewPeriod) this.#isGreetingDue = true;
  }

  /** Reads the receiver's files again, and starts a test if one is due. `requestId` is that of the latest request for one. */
  check(requestId: string | undefined): void {
    const before = this.#files;
    this.#files = this.#readFiles();
    if (this.#files.problem !== before.problem) this.#warnOfFiles();
    this.#requestId = requestId;
    const evidence = this.#evidence();
    if (this.#files.address !== before.address) this.#isGreetingDue = true;
    // Each replica notices a change, but only one greets.
    if (!this.#deps.isOnDuty()) this.#isGreetingDue = false;
    if (this.#files.address === undefined || !this.#deps.isOnDuty() || this.#heldForMs() > 0) return;
    const isRetryDue = evidence.failedTest !== undefined && performance.now() >= this.#retestAtMs;
    if (!this.#isTestDue() && !isRetryDue) return;
    if (this.#sender instanceof Heartbeat) this.#sender.hurry();
    else if (!this.#isSending) void this.#test();
  }

  status(): ReceiverStatus {
    const { url = '', address, problem: ofFiles } = this.#files;
    const { acceptedMs = null, isQueued, problem = null, testId = null } = this.#evidence();
    const withheld = this.#sender instanceof Heartbeat ? this.#sender.withheld : undefined;
    return {
      name: this.name,
      format: formatAt(url, this.#receiver.format),
      fingerprint: address?.slice(0, FINGERPRINT_LENGTH) ?? null,
      acceptedMs,
      ...(isQueued && { isQueued }),
      problem: ofFiles ?? formatProblem(url, this.#receiver.format) ?? problem,
      ...(this.#sender instanceof Heartbeat && { everyMs: periodOf(this.#receiver) }),
      ...(withheld !== undefined && { withheld }),
      isTesting: address !== undefined && this.#deps.isOnDuty() && this.#isTestDue(),
      testId,
    };
  }

  #isTestDue(): boolean {
    return this.#isGreetingDue || (this.#requestId !== undefined && this.#requestId !== this.#evidence().testId);
  }

  /** A time far beyond the limit was stored by a wrong clock. */
  #heldForMs(): number {
    const leftMs = (this.#evidence().heldUntilMs ?? 0) - this.#deps.nowMs();
    return leftMs > 0 && leftMs < 2 * HOLD_MAX_MS ? leftMs : 0;
  }

  #readFiles(): Files {
    try {
      const target = addressOf(this.#receiver);
      return { url: target.url, address: addressHash(target) };
    } catch (error) {
      return { problem: reasonOf(error) };
    }
  }

  #warnOfFiles(): void {
    const { problem } = this.#files;
    if (problem !== undefined) this.#deps.warn('a receiver is unusable', { receiver: this.name, reason: problem });
  }

  /** What was seen at another address proves nothing. */
  #evidence(address = this.#files.address): Evidence {
    const stored = this.#deps.local.json<Evidence | null>(`${this.#key}/evidence`) ?? {};
    return stored.address === address ? stored : { testId: stored.testId };
  }

  async #test(): Promise<void> {
    const { chain, org, nowMs, info, warn } = this.#deps;
    const send = async (turn: Turn): Promise<void> => {
      const { failedTest, problem: before, testId } = this.#evidence();
      const requestId = this.#requestId ?? testId;
      const occurrence = failedTest ?? String(nowMs());
      const text = `This is a test message from the node of ${org}, which will post its notifications here.`;
      const event = { chain, org, key: 'node', eventType: 'test', occurrence, text, data: {} };
      const signal = abortOf(turn, this.#stopped.signal);
      const attempt = await postTo(this.#receiver, (format) => payloadOf({ format }, event), signal);
      if (signal.aborted) return;
      const { problem } = attempt;
      const failed = problem === undefined ? undefined : occurrence;
      this.#record(attempt, { ...this.#endOfTest(attempt), testId: requestId, failedTest: failed });
      if (problem === undefined) info('a receiver accepted a test message', { receiver: this.name });
      else if (problem !== before) warn('a test message failed; retrying', { receiver: this.name, reason: problem });
      this.#retestAtMs = performance.now() + this.#retestMs;
      this.#retestMs = problem === undefined ? RETEST_MIN_MS : Math.min(2 * this.#retestMs, RETEST_MAX_MS);
    };
    this.#isSending = true;
    try {
      const turn = await this.#deps.turn();
      // Taking the turn may have shown that another replica has sent it.
      const isDue = (this.#isTestDue() || this.#evidence().failedTest !== undefined) && this.#heldForMs() === 0;
      if (turn !== undefined && isDue && !this.#stopped.signal.aborted) await turn.share(send(turn));
    } catch (error) {
      warn('a test message failed; retrying', { receiver: this.name, reason: reasonOf(error) });
    } finally {
      this.#isSending = false;
    }
  }

  /** Nothing ends if the address has changed while the message was on its way. */
  #endOfTest({ address }: Attempt): Evidence {
    this.#files = this.#readFiles();
    this.#isGreetingDue = address !== this.#files.address;
    return this.#requestId === undefined || this.#isGreetingDue ? {} : { testId: this.#requestId };
  }

  #record({ address, problem, isQueued, retryAfterMs }: Attempt, ofTest: Evidence = {}): void {
    const { local, nowMs, posted } = this.#deps;
    posted(problem === undefined ? 'accepted' : 'failed');
    if (address === undefined) return;
    const before = this.#evidence(address);
    const outcome = problem === undefined ? { acceptedMs: nowMs(), isQueued, failedTest: undefined } : {};
    const heldUntilMs = retryAfterMs && nowMs() + Math.min(retryAfterMs, HOLD_MAX_MS);
    const after = JSON.stringify({ ...before, address, problem, heldUntilMs, ...outcome, ...ofTest });
    if (after !== JSON.stringify(before)) local.save(`${this.#key}/evidence`, after);
  }
}
