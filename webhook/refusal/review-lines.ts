import { allOf, counted } from '../../src/codec/english.ts';
import { inline } from '../../src/text/terminal.ts';
import { currentVotes } from '../../src/governance/progress/later-votes.ts';
import type { Proposal } from '../../src/modules/proposals/types.ts';

/** The commands that follow must still fit into the message. */
const REJECTIONS_MAX = 4;
const REASON_CHARS_MAX = 400;
const NAME_CHARS_MAX = 100;

const cut = (text: string, max: number): string => (text.length > max ? `${text.slice(0, max)}...` : text);

/** What reviewers said about a proposal. An author who only uses kubectl learns it nowhere else. */
export function reviewLines(proposal: Proposal, isCurrent: boolean): readonly string[] {
  const { id, state, comments = [], executed } = proposal;
  // An earlier proposal that was used is no news.
  if (!isCurrent && executed > 0) return [];
  const rejections = currentVotes(proposal).filter(({ choice, frozen }) => choice === 'reject' && frozen !== true);
  const lines = rejections.slice(-REJECTIONS_MAX).map(({ org, member, reason }) => {
    const why = reason.trim() === '' ? 'no reason given' : `"${cut(inline(reason), REASON_CHARS_MAX)}"`;
    const verb = state === 'OPEN' ? 'votes against' : state === 'REJECTED' ? 'rejected' : 'voted against';
    const who = (proposal.electors.length === 1 ? '' : `${org}/`) + cut(inline(member), NAME_CHARS_MAX);
    return `${who} ${verb} proposal/${id}: ${why}`;
  });
  const more = [
    ...(rejections.length > lines.length ? [`${rejections.length} rejections`] : []),
    ...(comments.length > 0 ? [counted(comments.length, 'comment')] : []),
  ];
  const all =
    more.length === 0 ? lines : [...lines, `proposal/${id} has ${allOf(more)}: kubectl chain show proposal/${id}`];
  return all.length === 0 ? [] : [all.join('; ')];
}
