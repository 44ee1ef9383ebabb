// This file runs `kubectl chain audit`. It turns the arguments into a query, has audit-search.ts find the records, and
// prints them, either in a layout for people or as a table for scripts. It also tells the user whenever the list could
// not be proven complete.

import { queryOf, whyEmpty, type AuditOptions, type Query } from './audit-query.ts';
import { asRecorded, find, LIMIT_MAX, type SearchResult } from './audit-search.ts';
import { tolerantReader } from '../../core/chain/tolerant-reader.ts';
import { withReadSession, type Session } from '../../core/chain/session.ts';
import { isTable, printList, printOne } from '../../core/output/print.ts';
import { ProposalCache } from '../../../../src/review/records/proposal-cache.ts';
import { linesAt, parseReference, recordByIndex, type RecordReference } from '../../core/records/record-reference.ts';
import { amendmentText, describeRecords, type RecordJson } from '../../../../src/review/records/record.ts';
import { recordViewOf } from '../../core/records/record-view.ts';
import { poll } from '../../core/terminal/poll.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import type { Log } from './log/log.ts';
import { otherCompanyNote } from './other-company-note.ts';
import { undecidedNote } from './undecided-lines.ts';
import { tell } from '../../core/terminal/tell.ts';

const LIMIT_DEFAULT = 50;
const FOLLOW_EVERY_MS = 2_000;

export async function audit(terminal: Terminal, words: readonly string[], options: AuditOptions): Promise<void> {
  const isLog = usesLogLayout(terminal, options);
  await withReadSession(terminal, options, async (session, isFresh) => {
    const [first = ''] = words;
    const reference = parseReference(first.replace(/^record\//, ''));
    if (reference !== null && words.length > 1)
      throw usageError(`"${words.slice(1).join(' ')}": audit takes only one record number, and nothing after it`);
    const log = isLog ? new (await import('./log/log.ts')).Log(session, options) : undefined;
    if (reference !== null) return auditOne(session, reference, options, log);
    const query = await queryOf(session, words, options, isLog);
    const limit = limitOf(options);
    const found = await find(session.reader, query, limit, options);
    const { count, hasMore } = await (log?.print(found, query, limit) ??
      printTable(session, query, found, options, isFresh));
    noteAmendments(terminal, found.lines);
    terminal.stderr(undecidedNote(found.lines) + otherCompanyNote(found.lines));
    const notes = [
      ...completenessNotes({ ...found, hasMore }, count, options, isLog),
      ...(count + found.leftOut === 0 ? await whyEmpty(session, query, options) : []),
    ];
    for (const note of notes) tell(terminal, `note: ${note}`);
    if (options.follow === true || options.watch === true) await follow(session, query, found, options, log);
  });
}

/**
 * True if the output should use the layout for people. That is the default on a terminal, unless a flag asks for output
 * for scripts. Throws CLI_USAGE if the flags conflict.
 */
function usesLogLayout(terminal: Terminal, { output, raw, sortBy, headers, diff }: AuditOptions): boolean {
  const asksForTable = output !== undefined || raw === true || sortBy !== undefined || headers === false;
  if (diff === true && asksForTable)
    throw usageError(
      '--diff cannot be combined with -o, --raw, --sort-by or --no-headers; for a diff in JSON: kubectl chain show INDEX -o json',
    );
  return diff === true || (terminal.isStdoutTerminal && !asksForTable);
}

async function auditOne(session: Session, reference: RecordReference, options: AuditOptions, log?: Log): Promise<void> {
  const { reader, terminal } = session;
  const record = await recordByIndex(session, reference.index);
  const proposals = new ProposalCache(reader);
  const lines = linesAt(asRecorded(await describeRecords(reader, [record], [record], proposals), options), reference);
  const [only] = lines;
  if (log !== undefined) await log.printLines(lines, { records: new Map([[record.index, record]]), proposals });
  else if (only !== undefined && lines.length === 1) await printOne(terminal, options, recordViewOf(lines), only);
  else await printList(terminal, options, recordViewOf(lines), lines);
  noteAmendments(terminal, lines);
  terminal.stderr(otherCompanyNote(lines));
}

/**
 * Records never change, so the table shows them as they were written. If a vote has amended one since, we say so in a
 * note.
 */
function noteAmendments(terminal: Terminal, lines: readonly RecordJson[]): void {
  const notes = lines.flatMap((line) =>
    line.amendment === null ? [] : `record ${line.index} was ${amendmentText(line)}`,
  );
  for (const note of new Set(notes)) tell(terminal, `note: ${note}`);
}

/**
 * True if the query depends on findings or on the reports of observers. Those are not linked into an object's history,
 * so a node could omit them unnoticed.
 */
const restsOnReports = ({ findings, persisted }: AuditOptions): boolean => findings === true || persisted !== undefined;

async function printTable(
  session: Session,
  query: Query,
  { lines, hasMore, isChained }: SearchResult,
  options: AuditOptions,
  isFresh: boolean,
): ReturnType<Log['print']> {
  const provenComplete = isChained && isFresh && !hasMore && !restsOnReports(options);
  await printList(session.terminal, options, recordViewOf(lines), lines, { provenComplete, truncated: hasMore });
  if (options.findings === true && isTable(options) && options.raw !== true)
    await (await import('./log/finding-rows.ts')).noteOpenFindings(session, query);
  return { count: lines.length, hasMore };
}

function completenessNotes(
  { leftOut, hasMore, isChained }: SearchResult,
  count: number,
  options: AuditOptions,
  isLog: boolean,
): readonly string[] {
  const hidden = isLog ? 'routine writes of controllers' : `${leftOut} updates of status and metadata by controllers`;
  const notes: string[] = [];
  if (leftOut > 0) notes.push(`${hidden} are hidden; use --all to show them`);
  if (hasMore && count === 0) notes.push('older records were not searched; use --since to search further back');
  else if (hasMore)
    notes.push(
      `only the newest ${count} records are shown${isChained ? ', with none missing in between' : ''}; use --limit to show more`,
    );
  // This list of findings is proven by the chain's state, so it needs none of the warnings below.
  if (isLog && options.findings === true) return notes;
  if (!isChained)
    notes.push(
      'a node could omit records from this list; only the history of one object or namespace is proven complete',
    );
  if (isChained && restsOnReports(options))
    notes.push('a node could omit reports about what it saw in the cluster, so this list is not proven complete');
  if (isChained && options.findings === true)
    notes.push('changes that bypassed the log are listed only for the whole cluster: kubectl chain audit --findings');
  return notes;
}

/** Keeps printing new records as they arrive, until the user interrupts the command. */
async function follow(
  session: Session,
  query: Query,
  found: SearchResult,
  options: AuditOptions,
  log?: Log,
): Promise<never> {
  let { newest } = found;
  const tryRead = tolerantReader(session);
  await session.terminal.sleep(FOLLOW_EVERY_MS);
  return poll<never>(session.terminal, FOLLOW_EVERY_MS, async () => {
    const next = await tryRead(() => find(session.reader, query, Infinity, options, newest));
    if (next === undefined) return;
    const fresh = next.lines.filter(({ index }) => index > newest);
    if (log !== undefined) {
      if ((await tryRead(() => log.print({ ...next, lines: fresh, hasMore: false }, query, Infinity))) === undefined)
        return;
    } else if (fresh.length > 0)
      await printList(session.terminal, { ...options, isContinued: true }, recordViewOf(fresh), fresh);
    session.terminal.stderr(otherCompanyNote(fresh));
    newest = Math.max(newest, next.newest);
  });
}

function limitOf({ limit }: AuditOptions): number {
  if (limit === undefined) return LIMIT_DEFAULT;
  const value = Number(limit);
  if (!/^\d+$/.test(limit) || value < 1 || value > LIMIT_MAX)
    throw usageError(`--limit ${limit}: must be from 1 to ${LIMIT_MAX}`);
  return value;
}
