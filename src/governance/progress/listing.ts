/** The filters of a list of proposals. The node searches with them, and the plugin applies them again to what is proven. */
import type { Proposal, ProposalFilter } from '../../modules/proposals/types.ts';
import { isOfProgram } from './attention.ts';

/** All that a list needs to choose a proposal. */
export interface Listing {
  readonly states: readonly string[];
  readonly authors: readonly string[];
  readonly isOfProgram: boolean;
}

export function listingOf(proposal: Proposal): Listing {
  const { state, kind, executed, changeCount, requester, claims } = proposal;
  // A proposal for a cluster stays APPROVED when every change has been made.
  const isExecuted = state === 'APPROVED' && kind === 'change' && executed === changeCount;
  return {
    states: isExecuted ? [state, 'EXECUTED'] : [state],
    authors: [requester, ...claims].flatMap(({ org, member }) => (member === null ? [] : `${org}/${member}`)),
    isOfProgram: isOfProgram(proposal),
  };
}

export const fitsFilter = (listing: Listing, { states, author }: ProposalFilter): boolean =>
  (states.length === 0 || listing.states.some((state) => states.includes(state))) &&
  (author === undefined || listing.authors.includes(author));
