import type { VerifiedRecord } from '../../../../src/client/answer.ts';
import type { RecordQuery } from '../../../../src/client/history.ts';
import { isFiltered, queryOf, whyEmpty, type AuditOptions, type Query } from './audit-query.ts';
import { tolerantReader } from '../../core/chain/tolerant-reader.ts';
import { withReadSession, type Session } from '../../core/chain/session.ts';
import { printList, printOne } from '../../core/output/print.ts';
import { recordPages } from '../../core/records/history.ts';
import { linesAt, parseReference, recordByIndex, type RecordReference } from '../../core/records/record-reference.ts';
import {
  amendmentText,
  decisionRecords,
  describeRecords,
  recordView,
  referenceText,
  type RecordJson,
} from '../../core/records/record.ts';
import { poll } from '../../core/terminal/poll.ts';
import { printable } from '../../core/terminal/printable.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { usageError } from '../../core/terminal/usage-error.ts';
import { mergeUndecided, undecidedNote } from './undecided-lines.ts';

const limitDefault = 50;
const limitMax = 100_000;
/** Records that are requested at once while searching for lines. */
const pageMax = 500;
const FOLLOW_EVERY_MS = 2_000;
export async function audit(terminal: Terminal, words: readonly string[], options: AuditOptions): Promise<void> {
  await withReadSession(terminal, options, async (session, isFresh) => {
    const [first = ''] = words;
    const reference = parseReference(first.replace(/^record\//, ''));
    if (reference !== null && words.length > 1)
      throw usageError(`"${words.slice(1).join(' ')}": audit shows one record by its number`);
    if (reference !== null) return auditOne(session, reference, options);
    const query = await queryOf(session, words, options);
    const found = await find(session, query, limitOf(options), options);
    await show(session, found, options, isFresh);
    if (found.lines.length + found.leftOut === 0)
      for (const note of await whyEmpty(session, query, options)) terminal.stderr(`note: ${printable(note)}\n`);
    if (options.follow === true || options.watch === true) await follow(session, query, found, options);
  });
}

async function auditOne(session: Session, reference: RecordReference, options: AuditOptions): Promise<void> {
  const described = linesAt(
    asRecorded(await describeRecords(session.reader, [await recordByIndex(session, reference.index)]), options),
    reference,
  );
  const [only] = described;
  if (only !== undefined && described.length === 1) await printOne(session.terminal, options, recordView, only);
  else await printList(session.terminal, options, recordView, described);
  noteAmendments(session.terminal, described);
}

/** --raw shows only what was recorded. */
function asRecorded(lines: readonly RecordJson[], { raw }: AuditOptions): readonly RecordJson[] {
  return raw === true ? lines.map((line) => ({ ...line, amendment: null })) : lines;
}

/** The table shows the records, which never change. */
function noteAmendments(terminal: Terminal, lines: readonly RecordJson[]): void {
  const notes = lines.flatMap((line) =>
    line.amendment === null ? [] : `record ${line.index} was ${amendmentText(line)}`,
  );
  for (const note of new Set(notes)) terminal.stderr(`note: ${printable(note)}\n`);
}

interface SearchResult {
  readonly lines: readonly RecordJson[];
  readonly leftOut: number;
  /** Proven complete between the newest and the oldest line. */
  readonly isChained: boolean;
  readonly hasMore: boolean;
  readonly newest: number;
}

async function find({ reader }: Session, query: Query, limit: number, options: AuditOptions): Promise<SearchResult> {
  if (query.chain !== null) return findInHistory(reader, query, query.chain, limit, options);
  const lists: SearchResult[] = [];
  for (const api of query.api) lists.push(await findInIndex(reader, query, api, limit, options));
  // A record with several entries may be in more than one list.
  const unique = new Map(lists.flatMap(({ lines }) => lines.map((line) => [referenceText(line), line])));
  const lines = [...unique.values()].toSorted((a, b) => b.index - a.index);
  return {
    lines: lines.slice(0, limit),
    leftOut: lists.reduce((sum, { leftOut }) => sum + leftOut, 0),
    isChained: false,
    hasMore: lines.length > limit || lists.some(({ hasMore }) => hasMore),
    newest: Math.max(...lists.map(({ newest }) => newest)),
  };
}

async function findInHistory(
  reader: Session['reader'],
  query: Query,
  { by, key, latestKey }: NonNullable<Query['chain']>,
  limit: number,
  options: AuditOptions,
): Promise<SearchResult> {
  // A line may need one record per witness. Requests all of them at once, because a longer page of the same chain starts at the newest record again.
  for (let length = chainLength(limit, options); ; length = Math.min(limitMax, 4 * length)) {
    const { records, isProvenComplete } = await reader.history(by, key, latestKey, length);
    const { lines, leftOut } = await select(reader, query, records, options);
    if (lines.length <= limit && !isProvenComplete && length < limitMax) continue;
    const hasMore = lines.length > limit || !isProvenComplete;
    return { lines: lines.slice(0, limit), leftOut, isChained: true, hasMore, newest: records[0]?.index ?? -1 };
  }
}

async function findInIndex(
  reader: Session['reader'],
  query: Query,
  api: RecordQuery,
  limit: number,
  options: AuditOptions,
): Promise<SearchResult> {
  const lines: RecordJson[] = [];
  const witnesses = new Set<number>();
  let [leftOut, newest, hasMore] = [0, -1, false];
  const pageSize = Math.min(pageMax, recordsFor(limit));
  for await (const page of recordPages(reader, { ...api, blocks: '1', limit: String(pageSize) })) {
    if (newest < 0) newest = page.records[0]?.index ?? -1;
    const selected = await select(reader, query, page.records, options, witnesses);
    lines.push(...selected.lines);
    leftOut += selected.leftOut;
    hasMore = page.next !== null;
    if (lines.length >= limit) break;
  }
  return { lines, leftOut, isChained: false, hasMore, newest };
}

function chainLength(limit: number, options: AuditOptions): number {
  const isBounded = options.since !== undefined || options.until !== undefined;
  return isBounded || isFiltered(options) ? limitMax : recordsFor(limit);
}

/** A line usually needs a record for each of two webhooks. */
function recordsFor(lines: number): number {
  return 2 * lines + 16;
}

async function select(
  reader: Session['reader'],
  query: Query,
  records: readonly VerifiedRecord[],
  options: AuditOptions,
  witnesses?: Set<number>,
): Promise<Pick<SearchResult, 'lines' | 'leftOut'>> {
  const described =
    options.raw === true
      ? asRecorded(await describeRecords(reader, records), options)
      : mergeUndecided(await describeRecords(reader, decisionRecords(records, witnesses), records), records);
  const fitting = described.filter((record) => query.fits(record, described));
  const lines = fitting.filter((record) => !query.isLeftOut(record));
  return { lines, leftOut: fitting.length - lines.length };
}

async function show(session: Session, found: SearchResult, options: AuditOptions, isFresh: boolean): Promise<void> {
  const { terminal } = session;
  const { lines, leftOut, hasMore, isChained } = found;
  // Findings and the reports of observers are not part of a history.
  const restsOnReports = options.findings === true || options.persisted !== undefined;
  const provenComplete = isChained && isFresh && !hasMore && !restsOnReports;
  await printList(terminal, options, recordView, lines, { provenComplete, truncated: hasMore });
  noteAmendments(terminal, lines);
  terminal.stderr(undecidedNote(lines));
  if (leftOut > 0)
    terminal.stderr(
      `note: ${leftOut} updates of status and metadata by controllers are hidden; use --all to show them\n`,
    );
  if (hasMore)
    terminal.stderr(
      `note: only the newest ${lines.length} records are shown${isChained ? ', without a gap' : ''}; use --limit to show more\n`,
    );
  if (!isChained)
    terminal.stderr(
      'note: a node could omit records from this list; only the history of one object or namespace is proven complete\n',
    );
  if (isChained && restsOnReports)
    terminal.stderr('note: a node could omit reports of observers, so this list is not proven complete\n');
  if (isChained && options.findings === true)
    terminal.stderr(
      'note: changes that bypassed the log are findings of the whole cluster: kubectl chain audit --findings\n',
    );
}

/** Prints records that are newer than the shown ones, until it is interrupted. */
async function follow(session: Session, query: Query, found: SearchResult, options: AuditOptions): Promise<never> {
  let { newest } = found;
  const tryRead = tolerantReader(session);
  await session.terminal.sleep(FOLLOW_EVERY_MS);
  return poll<never>(session.terminal, FOLLOW_EVERY_MS, async () => {
    const next = await tryRead(() => find(session, query, pageMax, options));
    if (next === undefined) return;
    const fresh = next.lines.filter(({ index }) => index > newest);
    if (fresh.length > 0) await printList(session.terminal, { ...options, isContinued: true }, recordView, fresh);
    if (next.hasMore && fresh.length === pageMax)
      session.terminal.stderr(
        `warning: records between ${newest} and ${fresh.at(-1)?.index} came too fast, and are not shown\n`,
      );
    newest = Math.max(newest, next.newest);
  });
}

function limitOf({ limit }: AuditOptions): number {
  if (limit === undefined) return limitDefault;
  const value = Number(limit);
  if (!/^\d+$/.test(limit) || value < 1 || value > limitMax)
    throw usageError(`--limit ${limit}: must be from 1 to ${limitMax}`);
  return value;
}
