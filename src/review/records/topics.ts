/** Reads the lists of unusual proposals, which are in the state and so are proven complete. */
import type { ChainReader } from '../../client/reader.ts';
import { documentOf } from '../../client/state-values.ts';
import { KEY, proposalListKey, PROPOSALS_PER_LIST, type ProposalList } from '../../execution/state-keys.ts';

/** The ids in these lists, and all ids from before the chain kept lists; ascending. */
export async function listedProposals(reader: ChainReader, lists: readonly ProposalList[]): Promise<readonly number[]> {
  const { values: first } = await reader.state([KEY.meta, KEY.topics]);
  const last = documentOf(first, KEY.meta)?.proposals ?? 0;
  const from = documentOf(first, KEY.topics)?.fromProposal ?? last + 1;
  const older = Array.from({ length: from - 1 }, (_, i) => i + 1);
  if (from > last) return older;
  const keys = [];
  for (let id = from - (from % PROPOSALS_PER_LIST); id <= last; id += PROPOSALS_PER_LIST)
    keys.push(...lists.map((list) => proposalListKey(list, id)));
  const { values } = await reader.state(keys);
  const listed = keys.flatMap((key) => documentOf(values, key) ?? []);
  return [...older, ...new Set(listed.toSorted((a, b) => a - b))];
}
