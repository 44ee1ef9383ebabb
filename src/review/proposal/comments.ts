import { recordOf } from '../../client/answer.ts';
import type { ChainReader } from '../../client/reader.ts';
import { timeOf } from '../../client/time-text.ts';
import { isSamePerson } from '../../governance/author.ts';
import type { Proposal } from '../../modules/proposals/types.ts';
import { wrap } from '../../text/wrap.ts';
import { orUndefined } from '../../errors/or-undefined.ts';
import { printable } from '../../text/printable.ts';

export interface CommentJson {
  readonly org: string;
  readonly member: string;
  readonly isAuthor: boolean;
  readonly time: string;
  readonly record: number;
  /** Null if no answering node has its record. */
  readonly text: string | null;
}

/** Texts by the index of their record. The proposal lists these, so no node can hide one. */
export async function commentTexts(
  reader: ChainReader,
  { comments = [] }: Proposal,
): Promise<ReadonlyMap<number, string>> {
  // A node that began with a snapshot lacks older records. That must not prevent a vote.
  const leaves = await reader.leaves(comments.map(({ leaf }) => leaf)).catch(orUndefined);
  return new Map(
    (leaves ?? [])
      .map((leaf) => recordOf(leaf))
      .flatMap(({ index, transaction: { payload } }) =>
        payload.kind === 'comment' ? [[index, payload.text] as const] : [],
      ),
  );
}

export function describeComments(
  { comments = [], requester, claims }: Proposal,
  texts: ReadonlyMap<number, string> | undefined,
): readonly CommentJson[] {
  return comments.map((comment) => ({
    org: comment.org,
    member: comment.member,
    isAuthor: [requester, ...claims].some((author) => isSamePerson(author, comment)),
    time: timeOf(comment.atMs),
    record: comment.leaf,
    text: texts?.get(comment.leaf) ?? null,
  }));
}

/** With its prefix, a row fits a terminal of 80 columns, which therefore never wraps it. */
const ROW_COLUMNS = 75;

/** Every row of a text is quoted, so that it cannot pass for a vote or a diff. */
export function commentsText(comments: readonly CommentJson[]): string {
  return comments
    .map(({ org, member, isAuthor, time, text }) => {
      const head = `Comment by ${printable(`${org}/${member}`)}${isAuthor ? ' (author)' : ''}, ${time}`;
      if (text === null) return `\n${head}: the text is not available from any reachable node\n`;
      const lines = text.replaceAll(/\n\s*\n/g, '\n\n').split('\n');
      const rows = lines.flatMap((line) => wrap(printable(line), ROW_COLUMNS));
      return `\n${head}:\n${rows.map((row) => `${`  | ${row}`.trimEnd()}\n`).join('')}`;
    })
    .join('');
}
