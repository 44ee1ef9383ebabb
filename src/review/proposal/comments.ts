import { recordOf } from '../../client/answer.ts';
import type { ChainReader } from '../../client/reader.ts';
import { timeOf } from '../../client/time-text.ts';
import { isSamePerson } from '../../governance/author.ts';
import type { Proposal } from '../../modules/proposals/types.ts';
import { orUndefined } from '../../errors/or-undefined.ts';
import { named, say, type Text } from '../../text/sentence.ts';
import { nameAmong } from '../../client/sentences/naming.ts';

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

/** It introduces the text, or says why there is none. */
export function commentTitle(
  { org, member, isAuthor, time, text }: CommentJson,
  electors: readonly string[] = [],
): Text {
  const title = say`Comment by ${named(nameAmong(electors, `${org}/${member}`))}${isAuthor ? ' (author)' : ''}, ${time}:`;
  return text === null ? say`${title} the text is not available from any reachable node` : title;
}
