// A change names its proposal, but neither the reason nor the approvers. So this file first finds the proposals that
// may pass a `VoteFilter`, through the node's indexes of words and of actors. It then names the short lists of the
// index that have all their records.

import { recordOf, type VerifiedRecord } from '../../../../src/client/answer.ts';
import type { RecordQuery } from '../../../../src/client/history.ts';
import type { ChainReader } from '../../../../src/client/reader.ts';
import { KEY } from '../../../../src/execution/state-keys.ts';
import { changesOf, proposalOf } from '../../../../src/ledger/audit-index.ts';
import { incidentsIn } from '../../../../src/modules/emergency/holders.ts';
import { breakGlassKey } from '../../../../src/modules/emergency/state-keys.ts';
import type { Proposal, Vote } from '../../../../src/modules/proposals/types.ts';
import { documentOf, listedDocuments } from '../../../../src/review/chain/state-documents.ts';
import { recordPages } from '../../../../src/review/records/history.ts';
import type { ProposalCache } from '../../../../src/review/records/proposal-cache.ts';
import { listedProposals } from '../../../../src/review/records/topics.ts';
import { auditKey } from '../../../../src/schema/audit-keys.ts';
import { byAge } from './index-lists.ts';
import { LATE_USE_MS } from './log/vote-facts.ts';
import { hasBallotOf, mentions, reasonsOf, type VoteFilter } from './vote-filter.ts';

/** A brake stops the clock of a rollback, so we look for one this long after its time would have ended. */
const BRAKED_MS = 31 * 86_400_000;
const PAGE_MAX = 500;
/** Besides comments, these transactions have a text that is in no proposal. */
const KINDS_WITH_REASON = ['breakglass', 'brake', 'data-loss', 'dispute', 'finding', 'store-refusal'];

interface Period {
  readonly sinceMs: number;
  readonly untilMs: number;
}

/** One list of the node's index, within a period. */
export interface Lead extends Partial<Period> {
  readonly index: RecordQuery;
  /** When the changes in this list may have been rolled back. */
  readonly rollback?: Period;
}

/** The lists of proposals come first, the newest at the top. */
export async function leadsFor(
  reader: ChainReader,
  proposals: ProposalCache,
  filter: VoteFilter,
): Promise<readonly Lead[]> {
  const all = filter.proposal === undefined ? await candidates(reader, filter) : [filter.proposal];
  const read = await proposals.load(all);
  // Every row of --approver has that ballot, whereas its reason may be that of another vote, such as its rollback's.
  const isLead = (proposal: Proposal): boolean =>
    filter.proposal !== undefined ||
    (filter.reason === undefined ? hasBallotOf(filter, proposal) : mayMention(filter, proposal));
  const found = read.filter(isLead).toReversed();
  const leads: Lead[] = found.map((proposal) => ({
    index: { proposal: String(proposal.id) },
    // The approvers of a release have not approved the content that its rollback brings back.
    ...(proposal.grants && (filter.reason ?? filter.proposal) !== undefined && { rollback: rollbackPeriod(proposal) }),
  }));
  if (filter.proposal !== undefined && found.length === 0) leads.push({ index: { proposal: String(filter.proposal) } });
  const named = found.flatMap(({ config }) =>
    config.flatMap((one) =>
      one.type === 'breakglass-ratify' ? one.uses : one.type === 'amendment-put' ? [one.record] : [],
    ),
  );
  if (filter.reason !== undefined && filter.proposal === undefined) {
    const allComments = [{ kind: 'comment' }];
    const comments =
      filter.word === undefined ? allComments : await byAge(reader, [{ word: filter.word }], allComments);
    leads.push(...[...KINDS_WITH_REASON.map((kind) => ({ kind })), ...comments].map((index) => ({ index })));
    const incidents = (await listedDocuments(reader, KEY.orgs, breakGlassKey)).flatMap(incidentsIn);
    named.push(...incidents.flatMap(({ incident, uses }) => (mentions(filter, [incident]) ? uses : [])));
  }
  return [...leads, ...joined(await around(reader, named))];
}

/** Ascending. The chain itself writes the reason of some general proposals, and copies ballots between the parts of a release. */
async function candidates(
  reader: ChainReader,
  { reason, word, approvers = [] }: VoteFilter,
): Promise<readonly number[]> {
  const { values } = await reader.state([KEY.meta, KEY.topics]);
  const last = documentOf(values, KEY.meta)?.proposals ?? 0;
  if (documentOf(values, KEY.topics) === undefined || (reason !== undefined && word === undefined))
    return Array.from({ length: last }, (_, i) => i + 1);
  const ids = new Set(await listedProposals(reader, ['general']));
  for (const list of word === undefined ? approvers.map((actor) => ({ actor })) : [{ word }])
    for await (const { records } of recordPages(reader, { ...list, limit: String(PAGE_MAX) }))
      for (const { leaf, transaction } of records) {
        const id = proposalOf(transaction.payload, leaf.result);
        // A refused ballot can name a proposal that does not exist.
        if (id !== null && leaf.result.decision === 'DONE') ids.add(id);
      }
  return [...ids].toSorted((a, b) => a - b);
}

/** A proposal keeps only each member's last ballot. If one was replaced, only the records have the earlier reason. */
function mayMention(filter: VoteFilter, proposal: Proposal): boolean {
  const hasReplacedBallot = ballotsOf(proposal).some(({ sequence }) => sequence > 1);
  return hasReplacedBallot || mentions(filter, textsOf(proposal));
}

const ballotsOf = ({ votes, laterVotes = [] }: Proposal): readonly Vote[] => [...votes, ...laterVotes];

/** The texts of this proposal that a row may show as its reason. */
const textsOf = (proposal: Proposal): readonly string[] => [
  ...reasonsOf(proposal),
  ...ballotsOf(proposal).map(({ reason }) => reason),
  ...proposal.config.flatMap((change) => (change.type === 'amendment-put' ? [change.text] : [])),
  proposal.source?.url ?? '',
];

const objectsIn = ({ transaction }: VerifiedRecord): readonly string[] =>
  changesOf(transaction.payload).map(auditKey.object);

function rollbackPeriod({ openedMs, deadlineExecutionMs, executionMs, rollbackMs = executionMs }: Proposal): Period {
  return { sinceMs: openedMs, untilMs: (deadlineExecutionMs ?? openedMs) + executionMs + rollbackMs + BRAKED_MS };
}

/** The index lists a rollback under the approval that comes back, so we look for it in the histories of the release's objects. */
export function rollbackLeads({ rollback }: Lead, records: readonly VerifiedRecord[]): readonly Lead[] {
  if (rollback === undefined) return [];
  const objects = records.filter(({ leaf }) => leaf.result.decision === 'ADMITTED').flatMap(objectsIn);
  return [...new Set(objects)].map((object) => ({ index: { object }, ...rollback }));
}

/** Joins the overlapping periods of each list, so that an object with many releases is read only once. */
export function joined(leads: readonly Lead[]): readonly Lead[] {
  return [...Map.groupBy(leads, ({ index }) => JSON.stringify(index)).values()].flatMap((ofList) => {
    const periods: Lead[] = [];
    for (const lead of ofList.toSorted((a, b) => (a.sinceMs ?? 0) - (b.sinceMs ?? 0))) {
      const [last, { sinceMs = 0, untilMs = Infinity }] = [periods.at(-1), lead];
      const endMs = last?.untilMs ?? Infinity;
      if (last === undefined || sinceMs > endMs) periods.push(lead);
      else periods.splice(-1, 1, { ...last, untilMs: Math.max(endMs, untilMs) });
    }
    return periods;
  });
}

/** The lists with these records. A ratification names only the first record of a change, and its decision may come a little later. */
async function around(reader: ChainReader, indexes: readonly number[]): Promise<readonly Lead[]> {
  const leaves = await reader.leaves([...new Set(indexes)]);
  const records = leaves.flatMap((leaf) => (leaf.decoded.kind === 'transaction' ? [recordOf(leaf)] : []));
  const times = await reader.times(records);
  return records.map((record) => {
    const [[object], sinceMs] = [objectsIn(record), times.get(record.leaf.height) ?? 0];
    const index: RecordQuery = object === undefined ? { kind: record.transaction.payload.kind } : { object };
    return { index, sinceMs, untilMs: sinceMs + LATE_USE_MS };
  });
}
