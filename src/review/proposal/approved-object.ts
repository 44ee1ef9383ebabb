import { nativeBackend } from '../../crypto/index.ts';
import type { AcceptedState } from '../../modules/admission/results/accepted-state.ts';
import { changesOf } from '../../modules/proposals/details.ts';
import type { ProposedChange } from '../../modules/proposals/types.ts';
import type { JsonObject } from '../../types/json.ts';
import { loadProposals } from './proposal.ts';
import { fetchBody } from '../records/bodies.ts';
import { orUndefined } from '../../errors/or-undefined.ts';
import type { ChainAccess, Requester } from '../sources.ts';

/** Reads approved results as their voters saw them. Undefined for a deletion, and if the content has expired or was erased. */
export function approvedObjects(
  chain: ChainAccess,
  requester: Requester,
): (result: AcceptedState) => Promise<JsonObject | undefined> {
  const proposals = new Map<number, Promise<readonly ProposedChange[]>>();
  return async ({ proposal, object }) => {
    const changes = proposals.getOrInsertComputed(proposal, (id) => changesIn(chain, id));
    const all = (await changes.catch(orUndefined)) ?? [];
    const approved = all.find(({ commitment }) => commitment.result === object);
    // A rollback accepts the old object.
    const change = approved ?? all.find(({ commitment }) => commitment.base === object);
    const body = change && (await fetchBody(chain, requester, change).catch(orUndefined));
    return body?.whole[approved ? 'new' : 'old'] ?? undefined;
  };
}

export async function changesIn({ reader }: ChainAccess, id: number): Promise<readonly ProposedChange[]> {
  const [loaded] = await loadProposals(reader, [id], false);
  const hash = loaded?.proposal.details ?? '';
  const details = hash === '' ? undefined : await reader.details(hash);
  return details === undefined ? [] : changesOf(details, nativeBackend.sha256);
}
