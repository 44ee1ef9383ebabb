import { setTimeout as sleep } from 'node:timers/promises';
import type { LocalValues } from '../../db/index.ts';
import type { Hash } from '../../types/brand.ts';
import type { Position } from './journal.ts';
import { decodeCopies, decodeMessage } from './messages.ts';
import type { Copy, Listed, News, Page, Question } from './messages.ts';

/** Comparing all bodies can take minutes, and must leave the processor to the webhook. */
const COMPARE_PAUSE_MS = 20;

/** This replica has all that the peer had at `position`, except for the hashes after `comparedTo` while that is set. */
interface Progress {
  readonly position?: Position;
  readonly comparedTo?: string | undefined;
}

interface Deps {
  readonly local: LocalValues;
  readonly key: string;
  readonly ask: (question: Question) => Promise<Uint8Array>;
  readonly lacks: (listed: Listed) => boolean;
  /** Resolves when they are durable. */
  readonly keep: (copies: readonly Copy[]) => Promise<void>;
}

/** Copies the bodies of one other replica. */
export class Follower {
  readonly #deps: Deps;
  #progress: Progress;
  #saved: Progress;
  #reading: Promise<void> = Promise.resolve();
  #isFollowing = false;
  #isComparing = false;
  #gaps = 0;

  constructor(deps: Deps) {
    this.#deps = deps;
    this.#progress = deps.local.json<Progress>(deps.key) ?? {};
    this.#saved = this.#progress;
  }

  /** Starts whatever is not under way. New bodies do not wait for the comparison of old ones. */
  async follow(): Promise<void> {
    if (this.#isFollowing) return;
    this.#isFollowing = true;
    await this.readNews().finally(() => (this.#isFollowing = false));
    if (this.#isComparing) return;
    this.#isComparing = true;
    await this.#compare().finally(() => (this.#isComparing = false));
  }

  /** Resolves when this replica has what the peer's journal listed at the time of the call. */
  readNews(): Promise<void> {
    const read = (): Promise<void> => this.#readNews();
    this.#reading = this.#reading.then(read, read);
    return this.#reading;
  }

  async fetch(hashes: readonly Hash[]): Promise<void> {
    for (let left = hashes; left.length > 0;) {
      const { answered, copies } = decodeCopies(await this.#deps.ask({ ask: 'bodies', hashes: left }));
      await this.#deps.keep(copies);
      left = left.slice(Math.max(1, answered));
    }
  }

  /** An older value only causes more work, so this need not happen often. */
  save(): void {
    const text = JSON.stringify(this.#progress);
    if (text !== JSON.stringify(this.#saved)) this.#deps.local.save(this.#deps.key, text);
    this.#saved = this.#progress;
  }

  async #readNews(): Promise<void> {
    for (let isLast = false; !isLast;) {
      const { position, comparedTo } = this.#progress;
      const question = { ask: 'news', after: position, isComparing: comparedTo !== undefined } as const;
      const news = decodeMessage<News>(await this.#deps.ask(question));
      await this.#fetchLacking(news.listed);
      this.#progress = { position: news.next, comparedTo: news.hasGap ? '' : this.#progress.comparedTo };
      if (news.hasGap) this.#gaps += 1;
      ({ isLast } = news);
    }
  }

  async #compare(): Promise<void> {
    for (let after = this.#progress.comparedTo; after !== undefined; after = this.#progress.comparedTo) {
      const gaps = this.#gaps;
      const page = decodeMessage<Page<string>>(await this.#deps.ask({ ask: 'all', after }));
      await this.#fetchLacking(page.listed);
      // After a new gap, the comparison begins again.
      if (gaps === this.#gaps) this.#progress = { ...this.#progress, comparedTo: page.isLast ? undefined : page.next };
      await sleep(COMPARE_PAUSE_MS);
    }
  }

  #fetchLacking(listed: readonly Listed[]): Promise<void> {
    return this.fetch([...new Set(listed.filter(this.#deps.lacks).map(({ hash }) => hash))]);
  }
}
