import type { Format } from '../config/chat-services.ts';
import { chat } from '../text/markdown.ts';
import { ConditionNotices } from './condition-notices.ts';
import type { Condition } from './conditions.ts';
import { emergenciesOf, endOfEmergency } from './emergencies.ts';
import { isConcerned, isLimited, isWanted } from './filter.ts';
import type { LocalDetails, Notice, NoticeReader } from './notice.ts';
import { listsOf, noticeOf } from './notices.ts';
import { noticeOfRollback } from './other-company.ts';
import { endOfPasskey, passkeyNotices } from './passkeys.ts';
import { payloadOf, withVotedNames, type Event } from './payload.ts';
import { postTo, reasonOf } from './post.ts';
import { QuorumNotices, type Quorum } from './quorum.ts';
import { endOfStepIn, ownersOf, withTeams } from './teams.ts';
import { abortOf, progressName, type Turn, type SenderDeps } from './turn.ts';

const checkIntervalMs = 2_000;
const retryAfterMs = 1_000;
const retryAfterMaxMs = 60_000;

export interface NotifierSources {
  readonly reader: NoticeReader;
  readonly detailsOf: LocalDetails;
  /** False while the state is old. */
  readonly isCurrent: () => boolean;
  readonly quorum: () => Quorum;
  readonly conditions: (turn: Turn) => readonly Condition[];
}

type Deps = NotifierSources & SenderDeps;

/** What a receiver has accepted, as stored. */
interface Delivered {
  /** By list: all entries up to this id are in `words`, or there is nothing more to tell about them. */
  readonly upTo: { readonly [list: string]: number };
  /** By key of an entry: the event types that the receiver accepted, or that its filter left out. So a wider filter brings no old events. */
  readonly words: { readonly [key: string]: readonly string[] };
  /** By key of an entry. Absent if an earlier release has stored this. */
  readonly remembered?: { readonly [key: string]: Remembered };
}

/** What later events need to know about an entry, when the state no longer shows it. */
interface Remembered {
  readonly namespaces: readonly string[];
  readonly endText?: string | undefined;
  readonly affected?: readonly string[];
}

/** Posts to one receiver what it has not accepted yet. */
export class Notifier {
  readonly #deps: Deps;
  readonly #name: string;
  readonly #stopped = new AbortController();
  readonly #upTo = new Map<string, number>();
  readonly #delivered = new Map<string, readonly string[]>();
  readonly #remembered = new Map<string, Remembered>();
  readonly #quorum: QuorumNotices;
  readonly #conditions: ConditionNotices;
  /** The stored value from which the maps were made, or that was made from them. */
  #stored: string | undefined;
  #timer: NodeJS.Timeout | undefined;
  #retryMs = retryAfterMs;
  #problem: string | undefined;

  constructor(deps: Deps) {
    this.#deps = deps;
    this.#name = progressName(deps.receiver());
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
    const problem = await this.#round().catch(reasonOf);
    if (this.#stopped.signal.aborted) return;
    const { format } = this.#deps.receiver();
    if (problem !== undefined && problem !== this.#problem)
      this.#deps.warn('notification failed; retrying', { format, reason: problem });
    if (problem === undefined && this.#problem !== undefined)
      this.#deps.info('notifications to a receiver succeed again', { format });
    this.#problem = problem;
    this.#timer = setTimeout(() => void this.#run(), problem === undefined ? checkIntervalMs : this.#retryMs);
    this.#retryMs = problem === undefined ? retryAfterMs : Math.min(2 * this.#retryMs, retryAfterMaxMs);
  }

  async #round(): Promise<string | undefined> {
    const { quorum, nowMs } = this.#deps;
    this.#quorum.see(quorum(), nowMs());
    const turn = await this.#deps.turn();
    if (turn?.hasQuorum !== true) this.#conditions.pause();
    if (turn === undefined) return undefined;
    if (this.#isOver(turn)) return this.#deps.heldForMs() > 0 ? this.#problem : undefined;
    const ofLocal = await this.#deliverLocal(turn).catch(reasonOf);
    if (this.#isOver(turn)) return ofLocal;
    return (await this.#deliver(turn).catch(reasonOf)) ?? ofLocal;
  }

  #isOver(turn: Turn): boolean {
    return this.#stopped.signal.aborted || turn.isOver() || this.#deps.heldForMs() > 0;
  }

  /** Also while the state is old: without a quorum, a node may be unable to catch up. Returns the reason of the first failure. */
  async #deliverLocal(turn: Turn): Promise<string | undefined> {
    const { conditions, nowMs } = this.#deps;
    const ofConditions = turn.hasQuorum ? this.#conditions.check(conditions(turn), nowMs()) : [];
    let firstProblem: string | undefined;
    for (const event of [this.#quorum.check(nowMs()) ?? [], ofConditions].flat()) {
      if (!isWanted(this.#deps.receiver(), event.key, event.eventType, event.namespaces ?? [], this.#teamsOf())) {
        event.accepted();
        continue;
      }
      const problem = await turn.share(this.#post(turn, () => event, event.accepted));
      firstProblem ??= problem;
      if (this.#isOver(turn)) break;
    }
    return firstProblem;
  }

  /** Posts everything that is new, up to the first failure, and returns its reason. */
  async #deliver(turn: Turn): Promise<string | undefined> {
    const { reader, org, nowMs, isCurrent, detailsOf } = this.#deps;
    if (!isCurrent() || !turn.isCurrent) return this.#problem;
    const before = this.#stored;
    this.#check();
    const emergencies = emergenciesOf(reader, org, nowMs(), (key) => this.#remembered.get(key)?.namespaces ?? []);
    this.#begin([...emergencies.keys()]);
    for (const [key, notice] of emergencies) this.#remember(key, notice);
    // The next replica must know where a new receiver began, and which emergencies it may have heard of.
    if (turn.isShared && this.#stored !== before) await turn.share(Promise.resolve());
    if (this.#isOver(turn)) return undefined;
    for (const key of this.#delivered.keys()) {
      const notice =
        emergencies.get(key) ??
        endOfEmergency(key, this.#remembered.get(key)?.endText) ??
        endOfStepIn(reader, key) ??
        endOfPasskey(reader, key, org) ??
        noticeOfRollback(reader, key, nowMs(), detailsOf) ??
        noticeOf(reader, key, org, nowMs(), detailsOf);
      // Once a vote has passed, the state no longer shows whose policy it has ended.
      if (notice !== undefined && (key.startsWith('finding/') || notice.affects?.().length))
        this.#remember(key, notice);
      const delivered = this.#branch(key, notice?.leadsTo ?? []);
      const isUnheardOf = notice?.isOnlySequel === true && delivered.length === 0;
      if (notice?.eventType !== undefined && !delivered.includes(notice.eventType) && !isUnheardOf) {
        const { eventType, message } = notice;
        const accepted = (): void => {
          this.#delivered.set(key, [...delivered, eventType]);
          if (notice.isLast) this.#delivered.delete(key);
          this.#save();
          this.#retryMs = retryAfterMs;
        };
        const { namespaces, affected = [] } = this.#remember(key, notice);
        if (!isWanted(this.#deps.receiver(), key, eventType, namespaces, this.#teamsOf(affected))) {
          accepted();
          continue;
        }
        const event = (): Event => {
          const concerned = { affected, namespaces: [...namespaces, ...notice.namespaces()] };
          const { text, ...rest } = withTeams(reader, message(), eventType, concerned);
          return { key, eventType, ...rest, text: chat(text, this.#deps.nowMs()) };
        };
        const problem = await turn.share(this.#post(turn, event, accepted));
        if (this.#isOver(turn)) return problem;
        if (problem !== undefined) {
          // The others come first next time: the receiver may refuse only this one.
          this.#delivered.delete(key);
          this.#delivered.set(key, delivered);
          return problem;
        }
      } else if (notice === undefined || notice.isLast) this.#delivered.delete(key);
    }
    return undefined;
  }

  /**
   * Returns all namespaces and teams that the entry is known to have concerned, so that a team also hears the end of what it heard begin. An entry that has only
   * now reached the receiver's namespaces, such as a finding with another object, is new to it.
   */
  #remember(key: string, notice: Notice): Remembered {
    const receiver = this.#deps.receiver();
    const before = this.#remembered.get(key);
    const endText = notice.endText === undefined ? before?.endText : chat(notice.endText);
    const known = [key, ...(notice.follows ?? [])].flatMap((one) => this.#remembered.get(one) ?? []);
    const affected = [...new Set([...known.flatMap((one) => one.affected ?? []), ...(notice.affects?.() ?? [])])];
    if (!isLimited(receiver) && endText === undefined && affected.length === 0) return { namespaces: [] };
    const namespaces = [...new Set([...known.flatMap((one) => one.namespaces), ...notice.namespaces()])];
    const now = { namespaces, endText, ...(affected.length > 0 && { affected }) };
    if (before !== undefined && JSON.stringify(now) === JSON.stringify(before)) return before;
    const concerns = (one: Remembered): boolean => isConcerned(receiver, one.namespaces, this.#teamsOf(one.affected));
    if (before !== undefined && !concerns(before) && concerns(now)) this.#delivered.set(key, []);
    this.#remembered.set(key, now);
    this.#save();
    return now;
  }

  /** Begins the further events of an entry, and notes them in that entry, which outlasts them. Returns what the entry has then. */
  #branch(key: string, leadsTo: readonly string[]): readonly string[] {
    const delivered = this.#delivered.get(key) ?? [];
    const begun = leadsTo.filter((one) => !delivered.includes(one));
    if (begun.length === 0) return delivered;
    this.#delivered.set(key, [...delivered, ...begun]);
    this.#begin(begun);
    return [...delivered, ...begun];
  }

  #teamsOf(affected: readonly string[] = []) {
    return (namespaces: readonly string[]) => [...affected, ...ownersOf(this.#deps.reader, namespaces)];
  }

  /** Adds what is new in the state. A new receiver is notified of what is open, not of the past. */
  #check(): void {
    const { reader, org } = this.#deps;
    const lists = listsOf(reader);
    const stored = this.#deps.local.json<Delivered | null>(this.#name) ?? undefined;
    // After the start, or if another replica has posted in the meantime.
    if (this.#upTo.size === 0 || JSON.stringify(stored) !== this.#stored) {
      this.#stored = JSON.stringify(stored);
      this.#upTo.clear();
      this.#delivered.clear();
      this.#remembered.clear();
      for (const [key, one] of Object.entries(stored?.remembered ?? {})) this.#remembered.set(key, one);
      const { upTo, words } = stored ?? {
        upTo: Object.fromEntries(lists.map(({ name, last }) => [name, last])),
        words: Object.fromEntries([
          ...lists.flatMap(({ name, open }) => open.map((id): [string, string[]] => [`${name}/${id}`, []])),
          ...passkeyNotices(reader, org).map(([key]): [string, string[]] => [key, ['added']]),
        ]),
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
  }

  #begin(keys: readonly string[]): void {
    const begun = keys.filter((key) => !this.#delivered.has(key));
    for (const key of begun) this.#delivered.set(key, []);
    // Otherwise, after a crash, the end of one that was notified would never be sent.
    if (begun.length > 0) this.#save();
  }

  #save(): void {
    for (const key of this.#remembered.keys()) if (!this.#delivered.has(key)) this.#remembered.delete(key);
    const delivered: Delivered = {
      upTo: Object.fromEntries(this.#upTo),
      words: Object.fromEntries(this.#delivered),
      remembered: Object.fromEntries(this.#remembered),
    };
    this.#stored = JSON.stringify(delivered);
    this.#deps.local.save(this.#name, this.#stored);
  }

  /** Returns why the receiver did not accept it, also if the message or the address of the receiver cannot be made. */
  async #post(turn: Turn, event: () => Event, accepted: () => void): Promise<string | undefined> {
    const { receiver, reader, chain, org, posted } = this.#deps;
    const aborted = abortOf(turn, this.#stopped.signal);
    const payload = (format: Format) =>
      payloadOf(withVotedNames({ ...receiver(), format }, reader.organisation(org)), { chain, org, ...event() });
    const attempt = await postTo(receiver(), payload, aborted);
    if (aborted.aborted) return undefined;
    if (attempt.problem === undefined) accepted();
    posted(attempt);
    return attempt.problem;
  }
}
