import type { Receiver } from '../config/receiver.ts';
import { payloadOf } from './payload.ts';
import { postTo, reasonOf } from './post.ts';
import { abortOf, progressName, type Turn, type SenderDeps } from './turn.ts';

const EVERY_MS = 60_000;
/** A beat that could not be sent is tried again well before a dead man's switch gives up. */
const RETRY_MS = 5_000;
/** How often a replica looks whether the duty has come to it. */
const STANDBY_MS = 1_000;

export const periodOf = ({ everyMs = EVERY_MS }: Receiver): number => everyMs;

export interface HeartbeatSources {
  /** Why this node cannot do its job now; empty if it can. */
  readonly problems: () => readonly string[];
  readonly progress: () => { readonly height: number; readonly isPending: boolean };
  /** A note of the current tree that a quorum has just cosigned. Rejects without one. */
  readonly checkpoint: () => Promise<string>;
}

type Deps = HeartbeatSources & SenderDeps;

/** Posts the signed checkpoint to one receiver, for as long as this node does its job. Silence is the alarm, so nothing is kept or sent later. */
export class Heartbeat {
  readonly #deps: Deps;
  readonly #stopped = new AbortController();
  /** Where the time of the last heartbeat is stored. */
  readonly #name: string;
  /** Undefined during an attempt. */
  #timer: NodeJS.Timeout | undefined;
  #problem: string | undefined;
  #withheld: string | undefined;
  /** Until a heartbeat has been posted. */
  #isHurried = false;
  /** The height at which transactions were waiting at the last attempt. */
  #pendingAt: number | undefined;

  constructor(deps: Deps) {
    this.#deps = deps;
    this.#name = progressName(deps.receiver());
  }

  /** Why this node did not even try to send the last heartbeat. */
  get withheld(): string | undefined {
    return this.#withheld;
  }

  get #everyMs(): number {
    return periodOf(this.#deps.receiver());
  }

  /** Sends the next one now. There is no other test message, because a dead man's switch would take it for a heartbeat. */
  hurry(): void {
    if (this.#timer === undefined || this.#isHurried || this.#stopped.signal.aborted) return;
    clearTimeout(this.#timer);
    this.#isHurried = true;
    // A moment after the last attempt, the same transactions may still wait for a good reason.
    this.#pendingAt = undefined;
    void this.#run();
  }

  start(): void {
    this.#runIn(RETRY_MS);
  }

  stop(): void {
    clearTimeout(this.#timer);
    this.#stopped.abort();
  }

  #runIn(delayMs: number): void {
    this.#timer = setTimeout(() => void this.#run(), Math.min(delayMs, this.#everyMs));
  }

  async #run(): Promise<void> {
    this.#timer = undefined;
    const turn = await this.#deps.turn();
    if (this.#stopped.signal.aborted) return;
    if (turn === undefined) {
      this.#pendingAt = undefined;
      this.#problem = this.#withheld = undefined;
      this.#isHurried = false;
      return this.#runIn(STANDBY_MS);
    }
    const waitMs = Math.max(this.#deps.heldForMs(), turn.isShared && !this.#isHurried ? this.#dueInMs() : 0);
    if (waitMs > 0) return this.#runIn(waitMs);
    const problem = await turn.share(this.#beat(turn)).catch((error) => this.#withhold(reasonOf(error)));
    if (this.#stopped.signal.aborted) return;
    if (problem !== undefined && problem !== this.#problem) this.#deps.warn('no heartbeat', { reason: problem });
    if (problem === undefined && this.#problem !== undefined) this.#deps.info('heartbeats are sent again', {});
    this.#problem = problem;
    this.#runIn(problem === undefined ? Infinity : RETRY_MS);
  }

  /** The last heartbeat may be that of another replica. A time in the future was stored by a wrong clock, and delays by two periods at most. */
  #dueInMs(): number {
    const ageMs = this.#deps.nowMs() - (this.#deps.local.json<number>(this.#name) ?? -Infinity);
    return Math.abs(ageMs) < this.#everyMs ? this.#everyMs - ageMs : 0;
  }

  #withhold(reason: string): string {
    this.#withheld = reason;
    return reason;
  }

  /** Returns why there was none. */
  async #beat(turn: Turn): Promise<string | undefined> {
    const { receiver, chain, org, problems, progress, nowMs, posted } = this.#deps;
    const { height, isPending } = progress();
    const isStuck = isPending && this.#pendingAt === height;
    this.#pendingAt = isPending ? height : undefined;
    const [problem] = [...problems(), ...(isStuck ? ['transactions are waiting, but the log is not advancing'] : [])];
    if (problem !== undefined) return this.#withhold(problem);
    if (!turn.hasQuorum) return this.#withhold('too few replicas answer');

    const checkpoint = await this.#deps.checkpoint();
    this.#withheld = undefined;
    const timeMs = nowMs();
    const time = new Date(timeMs).toJSON();
    const { contentType, body } = payloadOf(
      { format: 'heartbeat' },
      {
        chain,
        org,
        key: 'node',
        eventType: 'heartbeat',
        occurrence: time,
        text: `the node of ${org} works`,
        data: { time, height, checkpoint },
      },
    );
    // With its line break, appending each body to a file gives JSON Lines.
    const aborted = abortOf(turn, this.#stopped.signal);
    const attempt = await postTo(receiver(), () => ({ contentType, body: `${body}\n` }), aborted);
    const failure = attempt.problem;
    this.#isHurried = false;
    if (failure === undefined) this.#deps.local.save(this.#name, String(timeMs));
    if (!aborted.aborted) posted(attempt);
    return failure && `the receiver did not accept it: ${failure}`;
  }
}
