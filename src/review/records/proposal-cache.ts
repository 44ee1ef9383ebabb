import { proposalsOf } from '../../client/approvals/ratification.ts';
import type { ChainReader } from '../../client/reader.ts';
import type { Proposal } from '../../modules/proposals/types.ts';
import { listedProposals } from './topics.ts';

const PROPOSALS_PER_REQUEST = 100;
const SEARCHED_AT_ONCE = 16;

/** The proven proposals behind a list of records, from the state or the archive. Each is read once. */
export class ProposalCache {
  readonly #reader: ChainReader;
  readonly #known = new Map<number, Proposal | undefined>();
  /** As of the first search. */
  #general: Promise<readonly number[]> | undefined;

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

  /** Loads every proposal about the configuration. */
  async loadConfiguration(): Promise<void> {
    await this.load(await this.#generalIds());
  }

  #generalIds(): Promise<readonly number[]> {
    return (this.#general ??= listedProposals(this.#reader, ['general']));
  }

  /**
   * A proposal about the configuration that passes the test, and is known to have opened from `sinceMs` to `untilMs`. Ids grow with time, so a
   * bisection finds where to begin.
   */
  async find(
    sinceMs: number,
    test: (proposal: Proposal) => boolean,
    untilMs = Infinity,
  ): Promise<Proposal | undefined> {
    const known = this.known.find(test);
    if (known !== undefined) return known;
    const ids = await this.#generalIds();
    let [low, high] = [0, ids.length];
    while (high - low > SEARCHED_AT_ONCE) {
      const middle = Math.floor((low + high) / 2);
      const [proposal] = await this.load(ids.slice(middle, middle + 1));
      if (proposal !== undefined && proposal.openedMs < sinceMs) low = middle + 1;
      else high = middle;
    }
    for (let from = low; from < ids.length; from += SEARCHED_AT_ONCE) {
      const page = await this.load(ids.slice(from, from + SEARCHED_AT_ONCE));
      const found = page.find(test);
      if (found !== undefined || page.some(({ openedMs }) => openedMs > untilMs)) return found;
    }
    return undefined;
  }
}
