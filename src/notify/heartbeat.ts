import { addressOf, type Receiver } from '../config/receiver.ts';
import type { Hash, OrgId } from '../types/brand.ts';
import { payloadOf } from './payload.ts';
import { post, reasonOf } from './post.ts';
import { abortOf, progressName, type Progress, type Turn } from './turn.ts';

const EVERY_MS = 60_000;
/** A beat that could not be sent is tried again well before a dead man's switch gives up. */
const RETRY_MS = 5_000;
/** How often a replica looks whether the duty has come to it. */
const STANDBY_MS = 1_000;

interface Deps {
  readonly receiver: Receiver;
  readonly chain: Hash;
  readonly org: OrgId;
  readonly local: Progress;
  /** Undefined while another replica posts. */
  readonly turn: () => Promise<Turn | undefined>;
  /** Why this node cannot do its job now; empty if it can. */
  readonly problems: () => readonly string[];
  readonly progress: () => { readonly height: number; readonly isPending: boolean };
  /** A note of the current tree that a quorum has just cosigned. Rejects without one. */
  readonly checkpoint: () => Promise<string>;
  readonly nowMs: () => number;
  readonly posted: (outcome: 'accepted' | 'failed') => void;
  readonly info: (message: string, details: object) => void;
  readonly warn: (message: string, details: object) => void;
}

/** Posts the signed checkpoint to one receiver, for as long as this node does its job. Silence is the alarm, so nothing is kept or sent later. */
export class Heartbeat {
  readonly #deps: Deps;
  readonly #stopped = new AbortController();
  /** Where the time of the last heartbeat is stored. */
  readonly #name: string;
  readonly #everyMs: number;
  #timer: NodeJS.Timeout | undefined;
  #problem: string | undefined;
  /** The height at which transactions were waiting at the last attempt. */
  #pendingAt: number | undefined;

  constructor(deps: Deps) {
    this.#deps = deps;
    this.#name = progressName(deps.receiver);
    this.#everyMs = deps.receiver.everyMs ?? EVERY_MS;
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
    const turn = await this.#deps.turn();
    if (this.#stopped.signal.aborted) return;
    if (turn === undefined) {
      this.#pendingAt = undefined;
      this.#problem = undefined;
      return this.#runIn(STANDBY_MS);
    }
    const waitMs = turn.isShared ? this.#dueInMs() : 0;
    if (waitMs > 0) return this.#runIn(waitMs);
    const problem = await turn.share(this.#beat(turn)).catch(reasonOf);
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

  /** Returns why there was none. */
  async #beat(turn: Turn): Promise<string | undefined> {
    const { receiver, chain, org, problems, progress, nowMs, posted } = this.#deps;
    const { height, isPending } = progress();
    const isStuck = isPending && this.#pendingAt === height;
    this.#pendingAt = isPending ? height : undefined;
    const [problem] = [...problems(), ...(isStuck ? ['transactions wait, and no block is decided'] : [])];
    if (problem !== undefined) return problem;
    if (!turn.hasQuorum) return 'too few replicas answer';

    const checkpoint = await this.#deps.checkpoint();
    const timeMs = nowMs();
    const time = new Date(timeMs).toJSON();
    const { contentType, body } = payloadOf(receiver.format, {
      chain,
      org,
      key: 'node',
      eventType: 'heartbeat',
      occurrence: time,
      text: `the node of ${org} works`,
      data: { time, height, checkpoint },
    });
    // With its line break, appending each body to a file gives JSON Lines.
    const failure = await post(
      { ...addressOf(receiver), contentType, body: `${body}\n` },
      abortOf(turn, this.#stopped.signal),
    );
    if (failure === undefined) this.#deps.local.save(this.#name, String(timeMs));
    posted(failure === undefined ? 'accepted' : 'failed');
    return failure && `the receiver did not accept it: ${failure}`;
  }
}
