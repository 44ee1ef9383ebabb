import { proposalsOf } from '../../client/approvals/ratification.ts';
import type { ChainReader } from '../../client/reader.ts';
import { KEY } from '../../execution/state-keys.ts';
import type { Proposal } from '../../modules/proposals/types.ts';
import { readDocument } from '../chain/state-documents.ts';

const PROPOSALS_PER_REQUEST = 100;
const SEARCHED_AT_ONCE = 16;

/** The proven proposals behind a list of records, from the state or the archive. Each is read once. */
export class ProposalCache {
  readonly #reader: ChainReader;
  readonly #known = new Map<number, Proposal | undefined>();
  /** The id after the newest one, at the first search. */
  #end: number | undefined;

  constructor(reader: ChainReader) {
    this.#reader = reader;
  }

  /** Undefined unless it was loaded, and a node has it. */
  get(id: number): Proposal | undefined {
    return this.#known.get(id);
  }

  /** All that were loaded. */
  get known(): readonly Proposal[] {
    return [...this.#known.values()].filter((one) => one !== undefined);
  }

  /** The number of proposals that were asked for, and that no node has. */
  get unread(): number {
    return this.#known.size - this.known.length;
  }

  async load(ids: readonly number[]): Promise<readonly Proposal[]> {
    const missing = [...new Set(ids)].filter((id) => !this.#known.has(id));
    for (let at = 0; at < missing.length; at += PROPOSALS_PER_REQUEST) {
      const part = missing.slice(at, at + PROPOSALS_PER_REQUEST);
      const found = await proposalsOf(this.#reader, part);
      for (const id of part)
        this.#known.set(
          id,
          found.find((one) => one.id === id),
        );
    }
    return ids.flatMap((id) => this.get(id) ?? []);
  }

  /** Loads every proposal of the chain, and returns their ids, oldest first. */
  async loadAll(): Promise<readonly number[]> {
    const ids = Array.from({ length: (await this.#endId()) - 1 }, (_, i) => i + 1);
    await this.load(ids);
    return ids;
  }

  async #endId(): Promise<number> {
    return (this.#end ??= 1 + ((await readDocument(this.#reader, KEY.meta))?.proposals ?? 0));
  }

  /** A proposal that passes the test, and is known to have opened from `sinceMs` to `untilMs`. Ids grow with time, so a bisection finds where to begin. */
  async find(
    sinceMs: number,
    test: (proposal: Proposal) => boolean,
    untilMs = Infinity,
  ): Promise<Proposal | undefined> {
    const known = this.known.find(test);
    if (known !== undefined) return known;
    const end = await this.#endId();
    let [low, high] = [1, end];
    while (high - low > SEARCHED_AT_ONCE) {
      const middle = Math.floor((low + high) / 2);
      const [proposal] = await this.load([middle]);
      if (proposal !== undefined && proposal.openedMs < sinceMs) low = middle + 1;
      else high = middle;
    }
    for (let from = low; from < end; from += SEARCHED_AT_ONCE) {
      const ids = Array.from({ length: Math.min(SEARCHED_AT_ONCE, end - from) }, (_, i) => from + i);
      const page = await this.load(ids);
      const found = page.find(test);
      if (found !== undefined || page.some(({ openedMs }) => openedMs > untilMs)) return found;
    }
    return undefined;
  }
}
