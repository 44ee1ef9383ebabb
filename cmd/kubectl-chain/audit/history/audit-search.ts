// This file finds the records that `audit` shows, and turns them into lines of output. For one object or one namespace,
// it follows the links between the records, which proves that none is missing. Any other query uses the node's index.
// Each record is then still proven to be in the log, but the node could leave some out. Both kinds of search read
// through src/client/log-reader.ts. A search by votes reads only the newest records that way, and then follows the
// leads of vote-leads.ts.

import type { VerifiedRecord } from '../../../../src/client/answer.ts';
import type { ChainReader } from '../../../../src/client/reader.ts';
import { changesOf } from '../../../../src/ledger/audit-index.ts';
import { isFiltered, type AuditOptions, type Query } from './audit-query.ts';
import { recordPages } from '../../../../src/review/records/history.ts';
import { ProposalCache } from '../../../../src/review/records/proposal-cache.ts';
import {
  decisionRecords,
  describeRecords,
  referenceText,
  type RecordJson,
} from '../../../../src/review/records/record.ts';
import { mapConcurrently, READ_AT_ONCE_MAX } from '../../../../src/review/chain/concurrency.ts';
import { lostChanges, type IndexList } from './index-lists.ts';
import { Votes } from './log/vote-facts.ts';
import { passes, type VoteFilter } from './vote-filter.ts';
import { joined, leadsFor, rollbackLeads, type Lead } from './vote-leads.ts';
import { mergeUndecided } from './undecided-lines.ts';

export const LIMIT_MAX = 100_000;
/** The most records that a search requests at once. */
const PAGE_MAX = 500;
/**
 * The number of records to search for each requested line. Without a limit, the search for people's changes would read
 * through months in which only controllers wrote.
 */
const SEARCHED_PER_LINE_MAX = 40;
/** A search by reason or approver reads this much of a namespace's proven history, before it turns to the index. */
const PROVEN_RECORDS_MAX = 1_000;
/** The list of one proposal is short, and a node charges for the size of the page that is asked for. */
const LEAD_PAGE = 25;
const LEADS_AT_ONCE = 64;

interface Matches {
  readonly lines: readonly RecordJson[];
  readonly leftOut: number;
  /** True if it is proven that no record is missing between the newest and the oldest line. */
  readonly isChained: boolean;
  readonly hasMore: boolean;
  readonly newest: number;
}

/** The records and proposals that a search has read, so that printing need not fetch them again. */
export interface Sources {
  readonly records: Map<number, VerifiedRecord>;
  readonly proposals: ProposalCache;
  readonly votes: Votes;
}

export function newSources(reader: ChainReader): Sources {
  const proposals = new ProposalCache(reader);
  return { records: new Map(), proposals, votes: new Votes(reader, proposals) };
}

export type SearchResult = Matches & Sources;

interface Search extends Sources {
  readonly reader: ChainReader;
  readonly query: Query;
  readonly limit: number;
  readonly options: AuditOptions;
  readonly seen: number;
}

/**
 * Returns the newest `limit` lines that match the query. The caller already has everything up to the record `seen`, so
 * the search may stop there. With a limit of `Infinity`, it goes on until it gets there.
 */
export async function find(
  reader: ChainReader,
  query: Query,
  limit: number,
  options: AuditOptions,
  seen = -1,
): Promise<SearchResult> {
  const sources = newSources(reader);
  const search = { ...sources, reader, query, limit, options, seen };
  const findNewest = (asked: Search): Promise<Matches> =>
    query.chain === null ? findInLists(asked) : findInHistory(asked, query.chain);
  if (query.votes === undefined || !hasLeads(search)) return { ...sources, ...(await findNewest(search)) };
  // One more line shows whether the limit cuts the list.
  const recent = await findNewest({ ...search, limit: limit + 1 });
  const { lines, hasMore } = recent;
  if (hasMore && lines.length <= limit) return { ...sources, ...(await findByLeads(search, query.votes, recent)) };
  return { ...sources, ...recent, lines: lines.slice(0, limit), hasMore: lines.length > limit };
}

/** The history of one object is always read to its end, and so is that of a namespace for `--proposal`, so that they stay proven. */
function hasLeads({ query: { votes, chain }, limit }: Search): boolean {
  if (votes === undefined || limit === Infinity) return false;
  return chain === null || (chain.by === 'namespace' && (votes.reason ?? votes.approvers) !== undefined);
}

/** Adds older matches to the `recent` ones. Ignores the records after those, because `--follow` goes on from there. */
async function findByLeads(search: Search, filter: VoteFilter, recent: Matches): Promise<Matches> {
  const { reader, query, limit } = search;
  const { newest } = recent;
  const leads = await leadsFor(reader, search.proposals, filter);
  const [waiting, witnesses, known] = [[...leads], new Set<number>(), new Set<number>()];
  const rollbacks: Lead[] = [];
  let { lines } = recent;
  while (waiting.length > 0) {
    // Once the list is full, only newer records can still get in, such as repetitions of an old approval.
    const oldest = lines[limit];
    const sinceMs = oldest === undefined ? 0 : Date.parse(oldest.time);
    const lists = await mapConcurrently(waiting.splice(0, LEADS_AT_ONCE), READ_AT_ONCE_MAX, async (lead) => {
      const records = await recordsOf(search, lead, sinceMs);
      rollbacks.push(...rollbackLeads(lead, records));
      return records;
    });
    if (waiting.length === 0) waiting.push(...joined(rollbacks.splice(0)));
    const unique = new Map(lists.flat().map((record) => [record.index, record]));
    const fresh = [...unique.values()].filter(
      ({ index }) => index <= newest && index > (oldest?.index ?? -1) && !known.has(index),
    );
    for (const { index } of fresh) known.add(index);
    if (fresh.length === 0) continue;
    const selected = (await select(search, fresh, witnesses)).lines;
    const inScope = selected.filter(({ cluster }) => cluster === (query.chain?.cluster ?? cluster));
    lines = newestFirst([...lines, ...inScope]);
  }
  return { lines: lines.slice(0, limit), leftOut: 0, isChained: false, hasMore: lines.length > limit, newest };
}

async function recordsOf({ reader, query }: Search, lead: Lead, fromMs: number): Promise<readonly VerifiedRecord[]> {
  const neededMs = Math.max(fromMs, query.sinceMs ?? 0, lead.sinceMs ?? 0);
  // The changes of a release lead to its rollback, which may be new enough even if they are not.
  const since = neededMs <= (lead.rollback?.untilMs ?? -1) ? 0 : neededMs;
  const until = Math.min(query.untilMs ?? Number.MAX_SAFE_INTEGER, lead.untilMs ?? Infinity);
  if (since > until) return [];
  const asked = { ...lead.index, since: String(since), until: String(until), blocks: '1' };
  const { records, next } = await reader.records({ ...asked, limit: String(LEAD_PAGE) });
  if (next === null) return records;
  const rest = await Array.fromAsync(recordPages(reader, { ...asked, limit: String(PAGE_MAX), before: String(next) }));
  return [...records, ...rest.flatMap((page) => page.records)];
}

/** Sorts the lines, and keeps each only once. */
function newestFirst(lines: readonly RecordJson[]): readonly RecordJson[] {
  const unique = new Map(lines.map((line) => [referenceText(line), line]));
  return [...unique.values()].toSorted((a, b) => b.index - a.index);
}

async function findInLists(search: Search): Promise<Matches> {
  const { query, limit } = search;
  const lists = await mapConcurrently(query.api, READ_AT_ONCE_MAX, (list) => findInIndex(search, list));
  // A record with several entries may be in more than one list.
  const lines = newestFirst(lists.flatMap((list) => list.lines));
  return {
    lines: lines.slice(0, limit),
    leftOut: lists.reduce((sum, { leftOut }) => sum + leftOut, 0),
    isChained: false,
    hasMore: lines.length > limit || lists.some(({ hasMore }) => hasMore),
    newest: Math.max(...lists.map(({ newest }) => newest)),
  };
}

async function findInHistory(search: Search, { by, key, latestKey }: NonNullable<Query['chain']>): Promise<Matches> {
  const { reader, query, limit, options } = search;
  const lengthMax = searchedMax(search);
  let length =
    hasPeriod(options) || isFiltered(options) || hasLeads(search) ? Math.min(LIMIT_MAX, lengthMax) : recordsFor(limit);
  const wanted = (read: readonly VerifiedRecord[]): number => {
    if (limit === Infinity) return read.length + (reachesSeen(search, read) ? 0 : PAGE_MAX);
    if (!query.hidesControlPlane || read.length < length || reachesSeen(search, read)) return length;
    // If too few records are visible, we continue the same walk. The share of visible records so far tells us roughly
    // how many more to read.
    const visible = decisionRecords(read).filter((record) => !isOnlyOfControlPlane(record)).length;
    return visible > limit ? length : Math.min(lengthMax, Math.ceil((read.length * (limit + 4)) / (visible + 1)));
  };
  // One line may need a record from each webhook. We ask for all the records at once, because a second, longer request
  // has to start again from the newest record.
  for (;;) {
    const { records, isProvenComplete } = await reader.history(by, key, latestKey, wanted);
    const { lines, leftOut } = await select(search, records);
    const hasMore = lines.length > limit || !isProvenComplete;
    if (lines.length > limit || isProvenComplete || records.length >= lengthMax || reachesSeen(search, records))
      return { lines: lines.slice(0, limit), leftOut, isChained: true, hasMore, newest: records[0]?.index ?? -1 };
    length = Math.min(lengthMax, 4 * records.length);
  }
}

async function findInIndex(search: Search, { index, lost }: IndexList): Promise<Matches> {
  const { reader, query, limit } = search;
  const { sinceMs, untilMs } = query;
  let lines: RecordJson[] = [];
  const witnesses = new Set<number>();
  let [leftOut, searched, newest, hasMore] = [0, 0, -1, false];
  const asked = {
    ...index,
    ...(sinceMs !== null && { since: String(sinceMs) }),
    // The report about a change of the period may come after it.
    ...(untilMs !== null && lost === undefined && { until: String(untilMs) }),
    blocks: '1',
    limit: String(Math.min(PAGE_MAX, recordsFor(limit))),
  };
  for await (const { records, next } of recordPages(reader, asked)) {
    if (newest < 0) newest = records[0]?.index ?? -1;
    const fresh = records.filter((record) => record.index > search.seen);
    const reported = lost === undefined ? [] : await lostChanges(reader, fresh, lost);
    const selected = await select(search, [...records, ...reported], witnesses);
    lines.push(...selected.lines);
    if (lost !== undefined) lines = [...newestFirst(lines)];
    leftOut += selected.leftOut;
    searched += records.length;
    hasMore = next !== null;
    // A lost change is older than its report, so a later page may still have lines that come before it.
    const isFull = (lines[limit - 1]?.index ?? -1) >= (next ?? 0);
    if (isFull || reachesSeen(search, records)) break;
    if (hasLeads(search)) break;
    if (query.hidesControlPlane && searched >= searchedMax(search)) break;
  }
  return { lines, leftOut, isChained: false, hasMore, newest };
}

const reachesSeen = ({ seen }: Search, records: readonly VerifiedRecord[]): boolean =>
  (records.at(-1)?.index ?? Infinity) <= seen;

const hasPeriod = ({ since, until }: AuditOptions): boolean => since !== undefined || until !== undefined;

function searchedMax(search: Search): number {
  const { query, limit, options } = search;
  if (hasLeads(search)) return PROVEN_RECORDS_MAX;
  if (limit === Infinity) return Infinity;
  if (!query.hidesControlPlane || hasPeriod(options)) return LIMIT_MAX;
  return Math.min(LIMIT_MAX, Math.max(4 * PAGE_MAX, SEARCHED_PER_LINE_MAX * limit));
}

/**
 * Estimates how many records we need for this many lines. It allows for a cluster with two webhooks, where each change
 * has two records.
 */
function recordsFor(lines: number): number {
  return 2 * lines + 16;
}

/**
 * True if the record holds only writes of the control plane. Such a record may have hundreds of entries, so it pays to
 * skip it before they are turned into lines.
 */
function isOnlyOfControlPlane({ transaction: { payload } }: VerifiedRecord): boolean {
  return (
    payload.kind === 'spooled-record' &&
    payload.entries.every(
      (one) => !('gap' in one) && !('undecided' in one) && one.attributes.user.startsWith('system:'),
    )
  );
}

async function select(
  { reader, query, options, proposals, votes, records: kept }: Search,
  records: readonly VerifiedRecord[],
  witnesses?: Set<number>,
): Promise<Pick<Matches, 'lines' | 'leftOut'>> {
  const skipped = new Set(query.hidesControlPlane ? records.filter(isOnlyOfControlPlane) : []);
  const decided = decisionRecords(records, witnesses).filter((record) => !skipped.has(record));
  const described =
    options.raw === true
      ? asRecorded(await describeRecords(reader, records), options)
      : mergeUndecided(await describeRecords(reader, decided, records, proposals), records);
  let fitting = described.filter((record) => query.fits(record, described));
  if (query.votes !== undefined) {
    const byIndex = new Map(records.map((record) => [record.index, record]));
    const passed: RecordJson[] = [];
    await votes.prepare(fitting);
    for (const line of fitting) {
      const facts = await votes.ofRecord(byIndex.get(line.index) as VerifiedRecord, line);
      if (passes(query.votes, { ...line, ...facts }, proposals)) passed.push(line);
    }
    fitting = passed;
  }
  const lines = fitting.filter((record) => !query.isLeftOut(record));
  const shown = new Set(lines.map(({ index }) => index));
  for (const record of records) if (shown.has(record.index)) kept.set(record.index, record);
  const skippedWrites = [...skipped].flatMap(({ transaction }) => changesOf(transaction.payload)).length;
  return { lines, leftOut: fitting.length - lines.length + skippedWrites };
}

/**
 * Removes later amendments from the lines if `--raw` is given, because that flag shows only what was originally
 * recorded.
 */
export function asRecorded(lines: readonly RecordJson[], { raw }: AuditOptions): readonly RecordJson[] {
  return raw === true ? lines.map((line) => ({ ...line, amendment: null })) : lines;
}
