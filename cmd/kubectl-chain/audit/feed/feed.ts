import type { ChainReader } from '../../../../src/client/reader.ts';
import { LIVE_PROPOSALS_KEY } from '../../../../src/modules/proposals/state-keys.ts';
import { readDocument } from '../../../../src/review/chain/state-documents.ts';
import { listedProposals } from '../../../../src/review/records/topics.ts';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import type { CertifiedHead } from '../../../../src/ledger/index.ts';
import { notePeriod, periodOf } from '../history/period.ts';
import { tolerantReader } from '../../core/chain/tolerant-reader.ts';
import { followCommittee, withSession, type Session } from '../../core/chain/session.ts';
import type { GlobalOptions } from '../../core/output/options.ts';
import { Decisions } from '../report/decisions.ts';
import { RETRY_MS } from '../history/log/retries.ts';
import { NodeSource } from '../report/source/node-source.ts';
import { poll } from '../../core/terminal/poll.ts';
import type { Terminal } from '../../core/terminal/terminal.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import { FeedFolder, lockFolder } from './feed-folder.ts';
import { isAfter, parseCursor, type Cursor, type Line } from './lines.ts';
import { Narrator } from './narrator.ts';
import { warn } from '../../core/terminal/tell.ts';

export interface FeedOptions extends GlobalOptions {
  readonly out?: string;
  readonly after?: string;
  readonly since?: string;
  readonly follow?: boolean;
}

const FOLLOW_EVERY_MS = 1_000;
/** Lines for one sync of the disk. */
const BATCH_MAX = 1_000;
/** A handover that is stuck must not stop the feed. */
const DUE_WAIT_MAX_MS = 60_000;

interface Position {
  readonly source: NodeSource;
  readonly decisions: Decisions;
  readonly narrator: Narrator;
  /** The first leaf of the next block. */
  next: number;
}

/** Reads the log leaf by leaf, so that no node can leave out a record. */
export async function feed(terminal: Terminal, options: FeedOptions): Promise<void> {
  const { out, after, since } = options;
  const given = after === undefined ? undefined : parseCursor(after);
  if (after !== undefined && given === undefined)
    throw usageError(`--after ${after}: must be the cursor of a line, such as b8a551406cd10372:42:0`);
  if (after !== undefined && since !== undefined) throw usageError('give --after or --since, not both');
  const { sinceMs } = periodOf(options, terminal.nowMs());
  const lock = out === undefined ? undefined : await lockFolder(out);
  try {
    const folder = out === undefined ? undefined : new FeedFolder(out);
    const cursor = folder?.cursor ?? given;
    const fromMs = cursor !== undefined || sinceMs === null ? null : (folder?.beginAt(sinceMs) ?? sinceMs);
    notePeriod(terminal, { sinceMs: fromMs, untilMs: null });
    const write = async (lines: readonly Line[]): Promise<void> => {
      if (folder !== undefined) return folder.append(lines);
      terminal.stdout(lines.map(({ text }) => text).join(''));
      await terminal.drained?.();
    };
    await withSession(terminal, options, (session) => stream(session, cursor, fromMs, write, options));
  } finally {
    lock?.close();
  }
}

async function stream(
  session: Session,
  after: Cursor | undefined,
  sinceMs: number | null,
  write: (lines: readonly Line[]) => Promise<void>,
  { follow }: FeedOptions,
): Promise<void> {
  const { terminal, reader } = session;
  let cursor = after;
  const chain = session.chain.genesisHash.slice(0, 16);
  if (cursor !== undefined && cursor.chain !== chain)
    throw usageError(`the cursor belongs to the chain ${cursor.chain}, not to ${chain}`);
  let position: Position | undefined;
  const catchUp = async (): Promise<void> => {
    const head = await reader.head();
    if (head === undefined) return;
    const { logSize } = head.state;
    if (cursor !== undefined && cursor.index >= logSize)
      throw new ChainError('CLIENT_BEHIND', { height: head.header.height, seen: head.header.height + 1 });
    if (position?.next === logSize) return;
    const at = position ?? (await positionAt(session, head, cursor, sinceMs));
    // A node may fail in the middle of a batch. The next call then begins again at the cursor.
    position = undefined;
    at.source.head = head;
    const { dueMs } = await at.decisions.read(head.header.timeMs);
    at.narrator.plan();
    const batch: Line[] = [];
    const flush = async (): Promise<void> => {
      await write(batch);
      cursor = batch.splice(0).at(-1) ?? cursor;
    };
    for await (const logged of at.source.blocks({ from: at.next, to: logSize })) {
      const { timeMs } = logged.block;
      // The outcome of a vote belongs to the block at which it was due.
      if (timeMs >= dueMs && head.header.timeMs - dueMs < DUE_WAIT_MAX_MS) break;
      const lines = await at.narrator.linesOf(logged);
      if (timeMs >= (sinceMs ?? 0))
        batch.push(...lines.filter((line) => cursor === undefined || isAfter(line, cursor)));
      if (batch.length >= BATCH_MAX) await flush();
      at.next = logged.index + 1;
    }
    await flush();
    position = at;
    await followCommittee(session);
  };
  if (follow !== true) return catchUp();
  const tryRead = tolerantReader(session);
  return poll<never>(terminal, FOLLOW_EVERY_MS, async () => {
    await tryRead(catchUp);
  });
}

/** A little before the first wanted line, so that a retry is known as one. */
async function positionAt(
  { terminal, reader, chain }: Session,
  head: CertifiedHead,
  cursor: Cursor | undefined,
  sinceMs: number | null,
): Promise<Position> {
  const source = new NodeSource(reader, head);
  let startMs = sinceMs;
  for await (const { block } of cursor === undefined
    ? []
    : source.blocks({ from: cursor.index, to: head.state.logSize })) {
    startMs = block.timeMs;
    break;
  }
  const before = startMs === null ? undefined : await reader.blockAt(head, startMs - RETRY_MS - 1);
  const unusual = before === undefined ? undefined : () => liveOrUnusual(reader);
  const decisions = await new Decisions(source, unusual).read(head.header.timeMs);
  if (decisions.missing.size > 0)
    warn(
      terminal,
      `no node has proposal/${[...decisions.missing][0]}, so approvers, policies and outcomes may be missing from some lines`,
    );
  const narrator = new Narrator(chain.genesisHash.slice(0, 16), source, decisions, before?.header.timeMs ?? -1);
  return { source, decisions, narrator, next: before?.state.logSize ?? 0 };
}

/** The live ones are read first: one that ends in between is then in at least one of the two answers, if it matters. */
async function liveOrUnusual(reader: ChainReader): Promise<readonly number[]> {
  const live = (await readDocument(reader, LIVE_PROPOSALS_KEY)) ?? [];
  const ids = new Set([...live, ...(await listedProposals(reader, ['general', 'troubled']))]);
  return [...ids].toSorted((a, b) => a - b);
}
