import { ChainError } from '../errors/chain-error.ts';
import { KEY } from '../execution/state-keys.ts';
import { fitsFilter, listingOf, type Listing } from '../governance/progress/listing.ts';
import { isLive } from '../governance/transitions.ts';
import { proposalKey } from '../modules/proposals/state-keys.ts';
import type { Proposal, ProposalQuery } from '../modules/proposals/types.ts';
import type { LedgerReader } from '../ports/ledger-reader.ts';
import { stateDocument } from '../replica/state-document.ts';

/** A step over a known proposal is much quicker than a look at the clock. */
const STEPS_BETWEEN_PAUSES = 4_096;

/** Finds the proposals for a list. It reads each ended one at most once, when a search first gets that far back. */
export class ProposalSearch {
  readonly #reader: Pick<LedgerReader, 'stateGet'>;
  readonly #archived: (id: number) => Proposal | undefined;
  /** By id. */
  readonly #ended = new Map<number, Listing>();
  /** Most proposals have the same listing as many others, and share one object. */
  readonly #shared = new Map<string, Listing>();

  constructor(reader: Pick<LedgerReader, 'stateGet'>, archived: (id: number) => Proposal | undefined) {
    this.#reader = reader;
    this.#archived = archived;
  }

  /** Those of people, newest first, and then those of programs. Throws API_NOT_FOUND if the archive lacks one. */
  async find(query: ProposalQuery, yieldIfDue: () => Promise<void>): Promise<readonly number[]> {
    const last = stateDocument(this.#reader, KEY.meta)?.proposals ?? 0;
    const ofPeople: number[] = [];
    const ofPrograms: number[] = [];
    for (let id = Math.min(last, query.before - 1); id > 0 && ofPeople.length < query.limit; id -= 1) {
      const known = this.#ended.get(id);
      if (known === undefined || id % STEPS_BETWEEN_PAUSES === 0) await yieldIfDue();
      const listing = known ?? this.#read(id);
      if (fitsFilter(listing, query)) (listing.isOfProgram ? ofPrograms : ofPeople).push(id);
    }
    return ofPeople.concat(ofPrograms).slice(0, query.limit);
  }

  #read(id: number): Listing {
    const inState = stateDocument(this.#reader, proposalKey(id));
    const proposal = inState ?? this.#archived(id);
    if (proposal === undefined) throw new ChainError('API_NOT_FOUND', { what: `proposal ${id}` });
    const listing = listingOf(proposal);
    // The second step of a recreation can still use an approval that has ended.
    const isUnfinished = proposal.state === 'APPROVED' && !listing.states.includes('EXECUTED');
    if (inState === undefined || !(isLive(proposal) || isUnfinished))
      this.#ended.set(id, this.#shared.getOrInsert(JSON.stringify(listing), listing));
    return listing;
  }
}
