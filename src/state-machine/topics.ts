// This file keeps the two indexes that a reader can prove: the links between the records of a topic
// (src/ledger/topics.ts), and the lists of unusual proposals. An ordinary write changes neither.

import { metaOf } from '../execution/active-config.ts';
import type { Execution, Outcome } from '../execution/execution.ts';
import { KEY, proposalListKey, topicKey, type ProposalList } from '../execution/state-keys.ts';
import { topicOf } from '../ledger/topics.ts';
import { proposalKey } from '../modules/proposals/state-keys.ts';
import type { Proposal } from '../modules/proposals/types.ts';
import { SINCE_VERSION } from '../types/rules.ts';
import type { Payload } from '../types/transaction.ts';

/** Call this first in each block. An upgraded chain has older records and proposals, which readers must read whole. */
export function beginTopics(x: Execution): void {
  if (x.appVersion < SINCE_VERSION.topics || x.docs.get(KEY.topics) !== undefined) return;
  x.docs.put(KEY.topics, { fromLeaf: x.logSize, fromProposal: metaOf(x.docs).proposals + 1 });
}

/** Makes this record the newest one of its topic, if it has one, and adds the link to the previous one. */
export function withTopicLink(x: Execution, payload: Payload, leaf: number, outcome: Outcome): Outcome {
  const topic = x.appVersion < SINCE_VERSION.topics ? undefined : topicOf(payload, outcome.result);
  if (topic === undefined) return outcome;
  const previous = x.docs.get(topicKey(topic))?.leaf ?? null;
  x.docs.put(topicKey(topic), { leaf });
  return { ...outcome, prev: { ...outcome.prev, topic: previous } };
}

/**
 * Call this last in each block. The proposer's `changedProposals` may also name a proposal that only a dropped
 * transaction touched. That changes nothing, because such a proposal is as it was when it was last looked at here.
 */
export function listUnusualProposals(x: Execution): void {
  const start = x.docs.get(KEY.topics);
  if (start === undefined) return;
  for (const id of x.changedProposals) {
    const proposal = id < start.fromProposal ? undefined : x.docs.get(proposalKey(id));
    const list = proposal && listOf(proposal);
    if (list === undefined) continue;
    const key = proposalListKey(list, id);
    const ids = x.docs.get(key) ?? [];
    if (ids.includes(id)) continue;
    const sorted = [...ids, id].toSorted((a, b) => a - b);
    x.docs.put(key, sorted);
  }
}

/** Undefined for the usual course of a change: it waits, is approved by all who vote, and is made. */
function listOf(proposal: Proposal): ProposalList | undefined {
  const { kind, origin, release, state, unused, votes, laterVotes = [] } = proposal;
  if (kind !== 'change' || release !== undefined) return 'general';
  // A controller can leave thousands of refusals that nobody votes on, and no report shows them.
  if (origin === 'refusal' && votes.length === 0) return undefined;
  const isOnCourse = state === 'OPEN' || state === 'EXECUTED' || (state === 'APPROVED' && unused === 'READY');
  const isOpposed = [...votes, ...laterVotes].some(({ choice }) => choice === 'reject');
  return isOnCourse && !isOpposed ? undefined : 'troubled';
}
