// This file runs `kubectl chain audit`. It turns the arguments into a query, has audit-search.ts find the records, and
// prints them, either in a layout for people or as a table for scripts. It also tells the user whenever the list could
// not be proven complete.

import { queryOf, type AuditOptions, type Query } from './audit-query.ts';
import { asRecorded, find, LIMIT_MAX, newSources, type SearchResult } from './audit-search.ts';
import { tolerantReader } from '../../core/chain/tolerant-reader.ts';
import { withReadSession, type Session } from '../../core/chain/session.ts';
import { linesAt, parseReference, recordByIndex, type RecordReference } from '../../core/records/record-reference.ts';
import { amendmentText, describeRecords, type RecordJson } from '../../../../src/review/records/record.ts';
import { poll } from '../../core/terminal/poll.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import { counted } from '../../../../src/codec/english.ts';
import { whyEmpty } from './empty-answer.ts';
import { Log } from './log/log.ts';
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
    const log = new Log(session, options, isLog);
    if (reference !== null) return auditOne(session, reference, options, log);
    const query = await queryOf(session, words, options, isLog);
    const limit = limitOf(options);
    const found = await find(session.reader, query, limit, options);
    // Without its proposal, we cannot tell whether a record matches a search by votes.
    const unread = query.votes === undefined ? 0 : found.proposals.unread;
    const provenComplete = found.isChained && isFresh && !found.hasMore && unread === 0 && !restsOnReports(options);
    const { count, hasMore } = await log.print(found, query, limit, { provenComplete, truncated: found.hasMore });
    noteAmendments(terminal, found.lines);
    terminal.stderr(undecidedNote(found.lines) + otherCompanyNote(found.lines));
    const notes = [
      ...(count === 0 ? await whyEmpty(session, query, options) : []),
      ...completenessNotes({ ...found, hasMore, unread }, query, count, options, isLog),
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

async function auditOne(session: Session, reference: RecordReference, options: AuditOptions, log: Log): Promise<void> {
  const { reader, terminal } = session;
  const record = await recordByIndex(session, reference.index);
  const sources = newSources(reader);
  sources.records.set(record.index, record);
  const described = await describeRecords(reader, [record], [record], sources.proposals);
  const lines = linesAt(asRecorded(described, options), reference);
  await log.printLines(lines, sources);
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

function completenessNotes(
  { leftOut, hasMore, isChained, unread }: SearchResult & { readonly unread: number },
  { chain }: Query,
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
  if (unread > 0) notes.push(`no node has ${counted(unread, 'old proposal')} any more, so they could not be searched`);
  // This list of findings is proven by the chain's state, so it needs none of the warnings below.
  if (isLog && options.findings === true) return notes;
  if (!isChained && chain !== null)
    notes.push(
      `the history of this namespace is long, so the node's index was searched, which could omit records; for proof, name the object: kubectl chain audit TYPE/NAME`,
    );
  else if (!isChained)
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
  log: Log,
): Promise<never> {
  let { newest } = found;
  const tryRead = tolerantReader(session);
  await session.terminal.sleep(FOLLOW_EVERY_MS);
  return poll<never>(session.terminal, FOLLOW_EVERY_MS, async () => {
    const next = await tryRead(() => find(session.reader, query, Infinity, options, newest));
    if (next === undefined) return;
    const fresh = next.lines.filter(({ index }) => index > newest);
    const list = { ...next, lines: fresh, hasMore: false };
    if ((await tryRead(() => log.print(list, query, Infinity))) === undefined) return;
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
