import { blocksIn } from '../../../src/client/log-range.ts';
import { ChainError } from '../../../src/errors/chain-error.ts';
import { periodOf } from '../audit/audit-filters.ts';
import { poller } from '../chain/poll.ts';
import { followCommittee, withSession, type Session } from '../chain/session.ts';
import type { GlobalOptions } from '../output/options.ts';
import { printable } from '../terminal/printable.ts';
import type { Terminal } from '../terminal/terminal.ts';
import { FeedFolder, lockFolder } from './feed-folder.ts';
import { isAfter, linesOf, parseCursor, type Cursor, type Line } from './lines.ts';

export interface FeedOptions extends GlobalOptions {
  readonly out?: string;
  readonly after?: string;
  readonly since?: string;
  readonly follow?: boolean;
}

const followEveryMs = 1_000;
/** Lines for one sync of the disk. */
const batchMax = 1_000;

/** Reads the log leaf by leaf, so that no node can leave out a record. */
export async function feed(terminal: Terminal, options: FeedOptions): Promise<void> {
  const { out, after, since } = options;
  const given = after === undefined ? undefined : parseCursor(after);
  if (after !== undefined && given === undefined)
    throw new ChainError('CLI_USAGE', {
      problem: `--after ${after}: must be the cursor of a line, such as b8a551406cd10372:42:0`,
    });
  if (after !== undefined && since !== undefined)
    throw new ChainError('CLI_USAGE', { problem: 'give --after or --since, not both' });
  const { sinceMs } = periodOf(options, terminal.nowMs());
  const lock = out === undefined ? undefined : await lockFolder(out);
  try {
    const folder = out === undefined ? undefined : new FeedFolder(out);
    const cursor = folder?.cursor ?? given;
    const fromMs = cursor !== undefined || sinceMs === null ? null : (folder?.beginAt(sinceMs) ?? sinceMs);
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
  cursor: Cursor | undefined,
  sinceMs: number | null,
  write: (lines: readonly Line[]) => Promise<void>,
  { follow }: FeedOptions,
): Promise<void> {
  const { terminal, reader } = session;
  const chain = session.chain.genesisHash.slice(0, 16);
  if (cursor !== undefined && cursor.chain !== chain)
    throw new ChainError('CLI_USAGE', { problem: `the cursor belongs to the chain ${cursor.chain}, not to ${chain}` });
  let next = cursor?.index;
  const catchUp = async (): Promise<void> => {
    const head = await reader.head();
    if (head === undefined) return;
    const { logSize } = head.state;
    if (cursor !== undefined && cursor.index >= logSize)
      throw new ChainError('CLIENT_BEHIND', { height: head.header.height, seen: head.header.height + 1 });
    next ??= sinceMs === null ? 0 : ((await reader.blockAt(head, sinceMs - 1))?.state.logSize ?? 0);
    let batch: Line[] = [];
    for await (const { index, block, records } of blocksIn(reader.range(head, { from: next, to: logSize }))) {
      for (const record of block.timeMs < (sinceMs ?? 0) ? [] : records)
        batch.push(
          ...linesOf(chain, record, block.timeMs).filter((line) => cursor === undefined || isAfter(line, cursor)),
        );
      if (batch.length < batchMax && index < logSize - 1) continue;
      await write(batch);
      // Only now, because a node may fail before a batch is full.
      [batch, next] = [[], index + 1];
    }
    await followCommittee(session);
  };
  const { isFresh, reason } = await reader.freshness();
  if (!isFresh) terminal.stderr(`note: cannot confirm that this is the newest state: ${printable(reason)}\n`);
  if (follow !== true) return catchUp();
  const poll = poller(session);
  for (;;) {
    await poll(catchUp);
    await terminal.sleep(followEveryMs);
  }
}
