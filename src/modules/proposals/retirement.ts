import type { ChainParams } from '../../types/chain.ts';
import type { Proposal } from './types.ts';
import { queueOf } from './ended.ts';
import type { Execution } from '../../execution/execution.ts';
import {
  changeUseKey,
  commentKey,
  digestKey,
  endedKey,
  proposalDigestsKey,
  proposalKey,
  targetsKey,
  ENDED_KEY,
  type Ended,
} from './state-keys.ts';
import { KEY } from '../../execution/state-keys.ts';
import { digestsOfProposal, readProposal } from './proposals.ts';
import { dropReviews } from './reviews.ts';
import { scopedDigest } from '../../codec/caller.ts';
import { dropRejection } from './rejections.ts';

/** About this many documents are deleted in one block; the next blocks delete the rest. */
const RETIRED_CHANGES_MAX = 1_000;

/**
 * At the start of a block: proposals that ended long enough ago leave the state, with the digests for which they were
 * the latest. So the state only has live and recently ended proposals, however old the chain is. The `instance` of a
 * digest counts only the proposals that are still in the state. Still, no ballot is valid for two proposals, because it
 * also signs the id, which never repeats. Each node keeps the last state of the proposal, with its proof
 * (`writes.archive`).
 */
export function retireProposals(x: Execution): void {
  const queue = queueOf(x);
  const { proposalRetentionMs } = x.docs.get(KEY.params) as ChainParams;
  let room = RETIRED_CHANGES_MAX;
  let { head } = queue;
  while (head < queue.tail && room > 0) {
    const { proposal: id, endedMs } = x.docs.get(endedKey(head)) as Ended;
    if (endedMs + proposalRetentionMs >= x.timeMs) break;
    const proposal = readProposal(x.docs, id);
    // The late second step of a recreation makes its proposal live again, and then adds another entry to the queue.
    if (proposal !== undefined && proposal.reserved.length === 0) {
      room -= 1 + proposal.changeCount + (proposal.comments?.length ?? 0);
      retire(x, proposal);
    }
    x.docs.delete(endedKey(head));
    head += 1;
  }
  if (head === queue.head) return;
  if (head === queue.tail) x.docs.delete(ENDED_KEY);
  else x.docs.put(ENDED_KEY, { head, tail: queue.tail });
}

function retire(x: Execution, proposal: Proposal): void {
  const { id, cluster, caller, executed, uncertain, comments = [] } = proposal;
  dropRejection(x, proposal);
  digestsOfProposal(x.docs, id).forEach((digest, index) => {
    const key = digestKey(cluster, scopedDigest(x.chain.sha256, digest, caller));
    if (x.docs.get(key)?.proposal === id) x.docs.delete(key);
    if (executed + uncertain > 0) x.docs.delete(changeUseKey(id, index));
  });
  dropReviews(x, id);
  if (x.docs.get(targetsKey(id)) !== undefined) x.docs.delete(targetsKey(id));
  for (const comment of comments) x.docs.delete(commentKey(comment.id));
  x.docs.delete(proposalDigestsKey(id));
  x.docs.delete(proposalKey(id));
  x.retired.push(id);
}
