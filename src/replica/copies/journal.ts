import { randomUUID } from 'node:crypto';
import { utf8Encode } from '../../codec/index.ts';
import type { LocalValues } from '../../db/index.ts';
import type { Hash } from '../../types/brand.ts';

const END_KEY = 'body-journal-end';
/** About 10 MB. A reader that is further behind compares all bodies instead. */
const KEPT_MAX = 100_000;

/** A place in the journal of one run of a replica. */
export interface Position {
  readonly run: string;
  readonly count: number;
}

/**
 * The bodies that this replica has stored or changed since it started, in that order. It is kept in memory, so a write pays nothing for it. After a
 * crash or a restore, no earlier position is valid, and the readers compare all bodies.
 */
export class BodyJournal {
  readonly #local: LocalValues;
  readonly #keptMax: number;
  readonly #run = randomUUID();
  /** Where the last run ended, if it was stopped in order. That is the beginning of this one. */
  readonly #lastEnd: Position | undefined;
  #hashes: Hash[] = [];
  #dropped = 0;
  #isClosed = false;

  constructor(local: LocalValues, keptMax = KEPT_MAX) {
    this.#local = local;
    this.#keptMax = keptMax;
    this.#lastEnd = local.json<Position>(END_KEY);
    if (this.#lastEnd !== undefined) this.#forgetEnd();
  }

  get count(): number {
    return this.#dropped + this.#hashes.length;
  }

  add(hash: Hash): void {
    if (this.#isClosed) this.#forgetEnd();
    this.#hashes.push(hash);
    if (this.#hashes.length <= this.#keptMax) return;
    const half = Math.ceil(this.#keptMax / 2);
    this.#hashes = this.#hashes.slice(half);
    this.#dropped += half;
  }

  /** How many entries of this run a reader at this position has seen; undefined if it may have missed some that are no longer here. */
  seenAt(position: Position | undefined): number | undefined {
    if (position === undefined) return undefined;
    const isAtLastEnd = position.run === this.#lastEnd?.run && position.count === this.#lastEnd.count;
    const seen = position.run === this.#run ? position.count : isAtLastEnd ? 0 : -1;
    return seen >= this.#dropped ? seen : undefined;
  }

  /** By default, from the oldest entry that is still here. */
  read(limit: number, from = this.#dropped): { readonly hashes: readonly Hash[]; readonly next: Position } {
    const hashes = this.#hashes.slice(from - this.#dropped, from - this.#dropped + limit);
    return { hashes, next: { run: this.#run, count: from + hashes.length } };
  }

  close(): Promise<void> {
    this.#isClosed = true;
    return this.#local.put(END_KEY, utf8Encode(JSON.stringify({ run: this.#run, count: this.count })));
  }

  /** If this write fails, the database takes no later body either. */
  #forgetEnd(): void {
    this.#local.delete(END_KEY).catch(() => undefined);
  }
}
