import { addressOf, type Receiver } from '../config/receiver.ts';
import { nativeBackend } from '../crypto/index.ts';
import { toHex, utf8Encode } from '../codec/index.ts';
import type { NodeDatabase } from '../db/index.ts';
import type { Hash, OrgId } from '../types/brand.ts';
import { ConditionNotices } from './condition-notices.ts';
import type { Condition } from './conditions.ts';
import { emergenciesOf, endOfEmergency } from './emergencies.ts';
import { listsOf, noticeOf, type LocalDetails, type NoticeReader } from './notices.ts';
import { payloadOf, type Event } from './payload.ts';
import { post, reasonOf } from './post.ts';
import { QuorumNotices, type Quorum } from './quorum.ts';

const checkIntervalMs = 2_000;
const retryAfterMs = 1_000;
const retryAfterMaxMs = 60_000;

interface Deps {
  readonly receiver: Receiver;
  readonly chain: Hash;
  readonly org: OrgId;
  readonly reader: NoticeReader;
  readonly detailsOf: LocalDetails;
  readonly local: Pick<NodeDatabase['local'], 'json' | 'save'>;
  /** False while the state is old. */
  readonly isCurrent: () => boolean;
  readonly quorum: () => Quorum;
  readonly conditions: () => readonly Condition[];
  readonly nowMs: () => number;
  readonly posted: (outcome: 'accepted' | 'failed') => void;
  readonly info: (message: string, details: object) => void;
  readonly warn: (message: string, details: object) => void;
}

/** What a receiver has accepted, as stored. */
interface Delivered {
  /** By list: all entries up to this id are in `words`, or there is nothing more to tell about them. */
  readonly upTo: { readonly [list: string]: number };
  /** By key of an entry: the event types that the receiver accepted. */
  readonly words: { readonly [key: string]: readonly string[] };
}

/** Posts to one receiver what it has not accepted yet. */
export class Notifier {
  readonly #deps: Deps;
  readonly #name: string;
  readonly #stopped = new AbortController();
  readonly #upTo = new Map<string, number>();
  readonly #delivered = new Map<string, readonly string[]>();
  readonly #quorum: QuorumNotices;
  readonly #conditions: ConditionNotices;
  #timer: NodeJS.Timeout | undefined;
  #retryMs = retryAfterMs;
  #problem: string | undefined;

  constructor(deps: Deps) {
    this.#deps = deps;
    const { url, urlFile, format } = deps.receiver;
    // The address may be a secret, and the one in a file may change.
    const id = toHex(nativeBackend.sha256(utf8Encode(`${format} ${urlFile ?? url}`)));
    this.#name = `notified/${id.slice(0, 16)}`;
    this.#quorum = new QuorumNotices(deps.org, deps.local, `${this.#name}/quorum`);
    this.#conditions = new ConditionNotices(deps.local, `${this.#name}/conditions`);
  }

  start(): void {
    this.#timer = setTimeout(() => void this.#run(), retryAfterMs);
  }

  stop(): void {
    clearTimeout(this.#timer);
    this.#stopped.abort();
  }

  async #run(): Promise<void> {
    const ofLocal = await this.#deliverLocal().catch(reasonOf);
    if (this.#stopped.signal.aborted) return;
    const problem = (await this.#deliver().catch(reasonOf)) ?? ofLocal;
    if (this.#stopped.signal.aborted) return;
    const { format } = this.#deps.receiver;
    if (problem !== undefined && problem !== this.#problem)
      this.#deps.warn('notification failed; retrying', { format, reason: problem });
    if (problem === undefined && this.#problem !== undefined)
      this.#deps.info('notifications to a receiver succeed again', { format });
    this.#problem = problem;
    this.#timer = setTimeout(() => void this.#run(), problem === undefined ? checkIntervalMs : this.#retryMs);
    this.#retryMs = problem === undefined ? retryAfterMs : Math.min(2 * this.#retryMs, retryAfterMaxMs);
  }

  /** Also while the state is old: without a quorum, a node may be unable to catch up. Returns the reason of the first failure. */
  async #deliverLocal(): Promise<string | undefined> {
    const { quorum, conditions, nowMs } = this.#deps;
    const events = [this.#quorum.check(quorum(), nowMs()) ?? [], this.#conditions.check(conditions(), nowMs())].flat();
    let firstProblem: string | undefined;
    for (const event of events) {
      const problem = await this.#post(() => event).catch(reasonOf);
      if (this.#stopped.signal.aborted) return undefined;
      this.#deps.posted(problem === undefined ? 'accepted' : 'failed');
      if (problem === undefined) event.accepted();
      firstProblem ??= problem;
    }
    return firstProblem;
  }

  /** Posts everything that is new, up to the first failure, and returns its reason. */
  async #deliver(): Promise<string | undefined> {
    const { reader, org, nowMs, isCurrent, detailsOf } = this.#deps;
    if (!isCurrent()) return this.#problem;
    const emergencies = emergenciesOf(reader, org, nowMs());
    this.#check([...emergencies.keys()]);
    for (const [key, delivered] of this.#delivered) {
      const notice = emergencies.get(key) ?? endOfEmergency(key) ?? noticeOf(reader, key, org, nowMs(), detailsOf);
      if (notice?.eventType !== undefined && !delivered.includes(notice.eventType)) {
        const { eventType, message } = notice;
        const problem = await this.#post(() => ({ key, eventType, ...message() })).catch(reasonOf);
        if (this.#stopped.signal.aborted) return undefined;
        this.#deps.posted(problem === undefined ? 'accepted' : 'failed');
        if (problem !== undefined) {
          // The others come first next time: the receiver may refuse only this one.
          this.#delivered.delete(key);
          this.#delivered.set(key, delivered);
          return problem;
        }
        this.#delivered.set(key, [...delivered, eventType]);
        if (notice.isLast) this.#delivered.delete(key);
        this.#save();
        this.#retryMs = retryAfterMs;
      } else if (notice === undefined || notice.isLast) this.#delivered.delete(key);
    }
    return undefined;
  }

  /** Adds what is new in the state. A new receiver is notified of what is open, not of the past. */
  #check(emergencies: readonly string[]): void {
    const lists = listsOf(this.#deps.reader);
    if (this.#upTo.size === 0) {
      const stored = this.#deps.local.json<Delivered>(this.#name);
      const { upTo, words } = stored ?? {
        upTo: Object.fromEntries(lists.map(({ name, last }) => [name, last])),
        words: Object.fromEntries(lists.flatMap(({ name, open }) => open.map((id) => [`${name}/${id}`, []]))),
      };
      for (const [name, last] of Object.entries(upTo)) this.#upTo.set(name, last);
      for (const [key, delivered] of Object.entries(words)) this.#delivered.set(key, delivered);
      // Otherwise, after a crash before the first answer, what ended meanwhile would be the past.
      if (stored === undefined) this.#save();
    }
    for (const { name, last } of lists) {
      for (let id = (this.#upTo.get(name) ?? 0) + 1; id <= last; id += 1) this.#delivered.set(`${name}/${id}`, []);
      this.#upTo.set(name, last);
    }
    const begun = emergencies.filter((key) => !this.#delivered.has(key));
    for (const key of begun) this.#delivered.set(key, []);
    // Otherwise, after a crash, the end of one that was notified would never be sent.
    if (begun.length > 0) this.#save();
  }

  #save(): void {
    const delivered: Delivered = { upTo: Object.fromEntries(this.#upTo), words: Object.fromEntries(this.#delivered) };
    this.#deps.local.save(this.#name, JSON.stringify(delivered));
  }

  /** Rejects if the message or the address of the receiver cannot be made. */
  async #post(event: () => Event): Promise<string | undefined> {
    const { receiver, chain, org } = this.#deps;
    const payload = payloadOf(receiver.format, { chain, org, ...event() });
    return post({ ...addressOf(receiver), ...payload }, this.#stopped.signal);
  }
}
