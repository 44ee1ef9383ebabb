/** The proposals with which a review compares its own. All of it is proven, and anybody may read it. */
import type { ChainReader } from '../../client/reader.ts';
import { nativeBackend } from '../../crypto/index.ts';
import { orUndefined } from '../../errors/or-undefined.ts';
import { changesOf } from '../../modules/proposals/details.ts';
import type { Proposal } from '../../modules/proposals/types.ts';
import { named, say, type Sentence } from '../../text/sentence.ts';
import type { BoundChange } from '../bases/checked-base.ts';
import { proposalIds } from '../proposal/proposal.ts';
import { ProposalCache } from '../records/proposal-cache.ts';
import { listedProposals } from '../records/topics.ts';

/** By default, an ended proposal stays this long in the state. */
export const RECENT_MS = 30 * 86_400_000;
const SEARCHED_MAX = 1_000;
/** A small company has few recent proposals, and its older ones come from the archive, which is slower. */
const FIRST_PAGE = 20;
const PAGE = 100;

interface Recent {
  readonly found: readonly Proposal[];
  readonly isComplete: boolean;
}

export class OtherProposals {
  readonly reader: ChainReader;
  readonly #cache: ProposalCache;
  readonly #changes = new Map<number, Promise<readonly BoundChange[] | undefined>>();
  #ids: ReturnType<typeof proposalIds> | undefined;
  #live: Promise<readonly Proposal[]> | undefined;

  constructor(reader: ChainReader) {
    this.reader = reader;
    this.#cache = new ProposalCache(reader);
  }

  load(ids: readonly number[]): Promise<readonly Proposal[]> {
    return this.#cache.load(ids);
  }

  live(): Promise<readonly Proposal[]> {
    return (this.#live ??= this.#readIds().then(({ live }) => this.load(live)));
  }

  /** Those that were opened since this time, up to the id `newest`, newest first. It is incomplete if they are too many, or no node has one of them. */
  async since(sinceMs: number, newest?: number): Promise<Recent> {
    const first = newest ?? (await this.#readIds()).last;
    return this.#recentOf(
      Array.from({ length: first }, (_, i) => first - i),
      sinceMs,
    );
  }

  /** The same, without most of the changes that nobody has voted against. */
  async contestedSince(sinceMs: number, newest = Infinity): Promise<Recent> {
    return this.#recentOf((await this.contestedIds()).filter((id) => id <= newest).toReversed(), sinceMs);
  }

  /** Ascending. They include all parts of a release, because a ballot on one of them is about all. */
  contestedIds(): Promise<readonly number[]> {
    return listedProposals(this.reader, ['general', 'troubled']);
  }

  /** `ids` are descending. */
  async #recentOf(ids: readonly number[], sinceMs: number): Promise<Recent> {
    const found: Proposal[] = [];
    for (let at = 0, size = FIRST_PAGE; at < ids.length; at += size, size = PAGE) {
      if (at >= SEARCHED_MAX) return { found, isComplete: false };
      const page = await this.load(ids.slice(at, at + size));
      found.push(...page.filter(({ openedMs }) => openedMs >= sinceMs));
      const older = page.find(({ openedMs }) => openedMs < sinceMs);
      if (older !== undefined) return { found, isComplete: found.length === ids.indexOf(older.id) };
    }
    return { found, isComplete: found.length === ids.length };
  }

  /** Undefined if no node has the list, or its proposer has malformed it. Nodes keep it when they delete the contents of a withdrawn proposal. */
  changesOf({ id, details: hash }: Proposal): Promise<readonly BoundChange[] | undefined> {
    return this.#changes.getOrInsertComputed(id, async () => {
      if (hash === '') return [];
      const details = await this.reader.details(hash).catch(orUndefined);
      return details && changesOf(details, nativeBackend.sha256);
    });
  }

  #readIds(): ReturnType<typeof proposalIds> {
    return (this.#ids ??= proposalIds(this.reader));
  }
}

/** A single company counts people, so its name is left out. */
export const memberName = ({ electors }: Pick<Proposal, 'electors'>, org: string, member: string): Sentence =>
  named(electors.length === 1 && electors[0] === org ? member : `${org}/${member}`);

/** For example "proposal/7 by dave". */
export function proposalBy(proposal: Proposal): Sentence {
  const { user, org, member } = proposal.requester;
  return say`proposal/${proposal.id} by ${org === null || member === null ? named(user) : memberName(proposal, org, member)}`;
}
