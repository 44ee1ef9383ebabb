import type { LedgerReader } from '../ports/ledger-reader.ts';
import type { Proposal } from '../modules/proposals/types.ts';
import { stateDocument } from './state-document.ts';
import { RELEASES_KEY } from '../modules/proposals/state-keys.ts';

type Missing = 'voting' | 'waiting' | 'expired';

/** How many changes of releases each cluster does not have yet. `expired` is only about its newest release: the next one makes up for older ones. */
export function missingChanges(
  reader: Pick<LedgerReader, 'stateGet' | 'proposal'>,
): readonly { readonly cluster: string; readonly state: Missing; readonly count: number }[] {
  const parts = (stateDocument(reader, RELEASES_KEY) ?? []).flatMap(({ proposal }) => reader.proposal(proposal) ?? []);
  const approved = parts.filter(({ state }) => state === 'APPROVED');
  const newest = new Map(approved.map(({ cluster, id }) => [cluster, id]));
  return parts.flatMap((part) => {
    const { id, cluster, changeCount, executed, uncertain } = part;
    const state = stateOf(part, newest.get(cluster) === id);
    const count = changeCount - executed - uncertain;
    return state === undefined || count === 0 ? [] : [{ cluster, state, count }];
  });
}

function stateOf(part: Proposal, isNewest: boolean): Missing | undefined {
  if (part.state === 'OPEN') return 'voting';
  if (part.unused === 'READY' || part.reserved.length > 0) return 'waiting';
  const isExpired = part.state === 'APPROVED' && isNewest && part.endCode !== 'GOVERNANCE_RELEASE_REPLACED';
  return isExpired ? 'expired' : undefined;
}
