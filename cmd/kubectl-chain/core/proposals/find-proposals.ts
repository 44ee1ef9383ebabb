import type { ChainReader } from '../../../../src/client/reader.ts';
import { orUndefined } from '../../../../src/errors/or-undefined.ts';
import { isOfProgram, peopleFirst } from '../../../../src/governance/progress/attention.ts';
import { fitsFilter, listingOf } from '../../../../src/governance/progress/listing.ts';
import { isLive } from '../../../../src/governance/transitions.ts';
import { chunksOf } from '../../../../src/math/chunks.ts';
import type { ProposalFilter } from '../../../../src/modules/proposals/types.ts';
import { loadProposals, proposalIds, type LoadedProposal } from '../../../../src/review/proposal/proposal.ts';

/** Proposals in one read. A list of the default length needs one more than it shows, to know whether it is cut. */
const PAGE = 64;

export interface Search extends ProposalFilter {
  readonly limit: number;
  /** Only live proposals for which this is true. */
  readonly awaits?: ((loaded: LoadedProposal) => boolean) | undefined;
  /** With their bodies, and the use of each change. */
  readonly inFull: boolean;
}

export interface Found {
  readonly found: readonly LoadedProposal[];
  /** More proposals match. */
  readonly truncated: boolean;
  /** Proposals that exist, and could not be read. */
  readonly unavailable: readonly number[];
}

/**
 * People's proposals first, and the newest first. The state proves which ones are live and which are the newest, so no
 * node can hide those. A node names the older ones that match, and each of them is proven.
 */
export async function findProposals(reader: ChainReader, search: Search): Promise<Found> {
  const { states, author, limit, awaits } = search;
  const fitting: LoadedProposal[] = [];
  const unavailable: number[] = [];
  const read = async (ids: readonly number[]): Promise<void> => {
    const loaded = await loadProposals(reader, ids, false);
    const there = new Set(loaded.map(({ proposal }) => proposal.id));
    unavailable.push(...ids.filter((id) => !there.has(id)));
    fitting.push(...loaded.filter((one) => fitsFilter(listingOf(one.proposal), search) && (awaits?.(one) ?? true)));
  };
  const { last, live } = await proposalIds(reader);
  const wantsEnded = awaits === undefined && !(states.length > 0 && states.every((state) => state === 'OPEN'));
  const newest = wantsEnded ? idsBefore(last + 1, PAGE) : [];
  const first = new Set([...newest, ...live]);
  await read([...first]);
  const isFilledAbove = (id: number): boolean =>
    fitting.filter(({ proposal }) => proposal.id >= id && !isOfProgram(proposal)).length > limit;
  const before = newest.at(-1) ?? 1;
  if (before > 1 && !isFilledAbove(before)) {
    const named = await reader.searchProposals({ states, author, before, limit: limit + 1 }).catch(orUndefined);
    // If no node has the whole archive, reading them all shows which ones are missing.
    const older = (named ?? idsBefore(before, Infinity)).filter((id) => id < before && !first.has(id));
    for (const page of chunksOf([...new Set(older)], PAGE)) {
      await read(page);
      if (isFilledAbove(Math.min(...page))) break;
    }
  }
  const shown = chosen(fitting, limit);
  const found = search.inFull ? await inFull(reader, shown) : shown;
  return { found, truncated: fitting.length > limit, unavailable };
}

/**
 * The newest. But a program's proposal never takes the place of a person's that is live, and an ended one takes the place of
 * none. A pipeline's open proposal must not vanish behind old history either, because somebody has to claim it.
 */
function chosen(fitting: readonly LoadedProposal[], limit: number): readonly LoadedProposal[] {
  const newestFirst = (a: LoadedProposal, b: LoadedProposal): number => b.proposal.id - a.proposal.id;
  const all = fitting.toSorted(newestFirst);
  const ofPeople = new Set(all.filter(({ proposal }) => !isOfProgram(proposal)).slice(0, limit));
  const rank = (one: LoadedProposal): number => {
    if (isLive(one.proposal)) return ofPeople.has(one) ? 0 : 1;
    return isOfProgram(one.proposal) ? 2 : 1;
  };
  const shown = all.toSorted((a, b) => rank(a) - rank(b)).slice(0, limit);
  return shown.toSorted((a, b) => peopleFirst(a, b) || newestFirst(a, b));
}

async function inFull(reader: ChainReader, shown: readonly LoadedProposal[]): Promise<readonly LoadedProposal[]> {
  const found: LoadedProposal[] = [];
  const ids = shown.map(({ proposal }) => proposal.id);
  for (const page of chunksOf(ids, PAGE)) found.push(...(await loadProposals(reader, page, true)));
  return found;
}

const idsBefore = (before: number, max: number): readonly number[] =>
  Array.from({ length: Math.min(before - 1, max) }, (_, i) => before - 1 - i);
