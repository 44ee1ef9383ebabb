import type { VerifiedRecord } from '../../../../src/client/answer.ts';
import type { RecordQuery } from '../../../../src/client/history.ts';
import type { ChainReader } from '../../../../src/client/reader.ts';
import { changesOf } from '../../../../src/ledger/audit-index.ts';
import { isFiltered, type AuditOptions, type Query } from './audit-query.ts';
import { recordPages } from '../../core/records/history.ts';
import { ProposalCache } from '../../core/records/proposal-cache.ts';
import { decisionRecords, describeRecords, referenceText, type RecordJson } from '../../core/records/record.ts';
import { mergeUndecided } from './undecided-lines.ts';

export const LIMIT_MAX = 100_000;
/** Records that are requested at once while searching for lines. */
export const PAGE_MAX = 500;
/** Where only controllers have written for months, the search for people's changes must end. */
const SEARCHED_PER_LINE_MAX = 40;

interface Matches {
  readonly lines: readonly RecordJson[];
  readonly leftOut: number;
  /** Proven complete between the newest and the oldest line. */
  readonly isChained: boolean;
  readonly hasMore: boolean;
  readonly newest: number;
}

/** What a search has read for its lines. */
export interface Sources {
  readonly records: Map<number, VerifiedRecord>;
  readonly proposals: ProposalCache;
}

export type SearchResult = Matches & Sources;

interface Search extends Sources {
  readonly reader: ChainReader;
  readonly query: Query;
  readonly limit: number;
  readonly options: AuditOptions;
  readonly seen: number;
}

/** The newest `limit` lines that match the query. The search may end at the record `seen`. */
export async function find(
  reader: ChainReader,
  query: Query,
  limit: number,
  options: AuditOptions,
  seen = -1,
): Promise<SearchResult> {
  const sources: Sources = { records: new Map(), proposals: new ProposalCache(reader) };
  const search = { ...sources, reader, query, limit, options, seen };
  if (query.chain !== null) return { ...sources, ...(await findInHistory(search, query.chain)) };
  const lists: Matches[] = [];
  for (const api of query.api) lists.push(await findInIndex(search, api));
  // A record with several entries may be in more than one list.
  const unique = new Map(lists.flatMap(({ lines }) => lines.map((line) => [referenceText(line), line])));
  const lines = [...unique.values()].toSorted((a, b) => b.index - a.index);
  return {
    ...sources,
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
  let length = hasPeriod(options) || isFiltered(options) ? LIMIT_MAX : recordsFor(limit);
  const wanted = (read: readonly VerifiedRecord[]): number => {
    if (!query.hidesControlPlane || read.length < length || reachesSeen(search, read)) return length;
    // Reads on in the same walk, as far as the share of visible records so far suggests.
    const visible = decisionRecords(read).filter((record) => !isOnlyOfControlPlane(record)).length;
    return visible > limit ? length : Math.min(lengthMax, Math.ceil((read.length * (limit + 4)) / (visible + 1)));
  };
  // A line may need one record per witness. Requests all of them at once, because a longer page of the same chain starts at the newest record again.
  for (;;) {
    const { records, isProvenComplete } = await reader.history(by, key, latestKey, wanted);
    const { lines, leftOut } = await select(search, records);
    const hasMore = lines.length > limit || !isProvenComplete;
    if (lines.length > limit || isProvenComplete || records.length >= lengthMax || reachesSeen(search, records))
      return { lines: lines.slice(0, limit), leftOut, isChained: true, hasMore, newest: records[0]?.index ?? -1 };
    length = Math.min(lengthMax, 4 * records.length);
  }
}

async function findInIndex(search: Search, api: RecordQuery): Promise<Matches> {
  const { reader, query, limit } = search;
  const lines: RecordJson[] = [];
  const witnesses = new Set<number>();
  let [leftOut, searched, newest, hasMore] = [0, 0, -1, false];
  const pageSize = Math.min(PAGE_MAX, recordsFor(limit));
  for await (const page of recordPages(reader, { ...api, blocks: '1', limit: String(pageSize) })) {
    if (newest < 0) newest = page.records[0]?.index ?? -1;
    const selected = await select(search, page.records, witnesses);
    lines.push(...selected.lines);
    leftOut += selected.leftOut;
    searched += page.records.length;
    hasMore = page.next !== null;
    if (lines.length >= limit || reachesSeen(search, page.records)) break;
    if (query.hidesControlPlane && searched >= searchedMax(search)) break;
  }
  return { lines, leftOut, isChained: false, hasMore, newest };
}

const reachesSeen = ({ seen }: Search, records: readonly VerifiedRecord[]): boolean =>
  (records.at(-1)?.index ?? Infinity) <= seen;

const hasPeriod = ({ since, until }: AuditOptions): boolean => since !== undefined || until !== undefined;

function searchedMax({ query, limit, options }: Search): number {
  if (!query.hidesControlPlane || hasPeriod(options)) return LIMIT_MAX;
  return Math.min(LIMIT_MAX, Math.max(4 * PAGE_MAX, SEARCHED_PER_LINE_MAX * limit));
}

/** A line usually needs a record for each of two webhooks. */
function recordsFor(lines: number): number {
  return 2 * lines + 16;
}

/** Such a record may have hundreds of entries, so it pays to skip it before they are described. */
function isOnlyOfControlPlane({ transaction: { payload } }: VerifiedRecord): boolean {
  return (
    payload.kind === 'spooled-record' &&
    payload.entries.every(
      (one) => !('gap' in one) && !('undecided' in one) && one.attributes.user.startsWith('system:'),
    )
  );
}

async function select(
  { reader, query, options, proposals, records: kept }: Search,
  records: readonly VerifiedRecord[],
  witnesses?: Set<number>,
): Promise<Pick<Matches, 'lines' | 'leftOut'>> {
  const skipped = new Set(query.hidesControlPlane ? records.filter(isOnlyOfControlPlane) : []);
  const decided = decisionRecords(records, witnesses).filter((record) => !skipped.has(record));
  const described =
    options.raw === true
      ? asRecorded(await describeRecords(reader, records), options)
      : mergeUndecided(await describeRecords(reader, decided, records, proposals), records);
  const fitting = described.filter((record) => query.fits(record, described));
  const lines = fitting.filter((record) => !query.isLeftOut(record));
  const shown = new Set(lines.map(({ index }) => index));
  for (const record of records) if (shown.has(record.index)) kept.set(record.index, record);
  const skippedWrites = [...skipped].flatMap(({ transaction }) => changesOf(transaction.payload)).length;
  return { lines, leftOut: fitting.length - lines.length + skippedWrites };
}

/** --raw shows only what was recorded. */
export function asRecorded(lines: readonly RecordJson[], { raw }: AuditOptions): readonly RecordJson[] {
  return raw === true ? lines.map((line) => ({ ...line, amendment: null })) : lines;
}
