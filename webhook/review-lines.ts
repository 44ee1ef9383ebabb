import { visibleText } from '../src/codec/visible-text.ts';
import { currentVotes } from '../src/governance/progress/later-votes.ts';
import type { Proposal } from '../src/modules/proposals/types.ts';
import type { ChangeAttributes } from '../src/types/change.ts';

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
    const why = reason.trim() === '' ? 'no reason given' : `"${cut(visibleText(reason), REASON_CHARS_MAX)}"`;
    const verb = state === 'OPEN' ? 'votes against' : state === 'REJECTED' ? 'rejected' : 'voted against';
    return `${org}/${cut(visibleText(member), NAME_CHARS_MAX)} ${verb} proposal/${id}: ${why}`;
  });
  const more = [
    ...(rejections.length > lines.length ? [`${rejections.length} rejections`] : []),
    ...(comments.length > 0 ? [`${comments.length} comment${comments.length === 1 ? '' : 's'}`] : []),
  ];
  if (more.length === 0) return lines;
  return [...lines, `proposal/${id} has ${more.join(' and ')}: kubectl chain show proposal/${id}`];
}

export function standingLines({ rejectedUntilMs }: Proposal): readonly string[] {
  if (rejectedUntilMs === undefined) return [];
  return [
    `correct or revert the change: until ${new Date(rejectedUntilMs).toISOString()}, repeating it opens no proposal`,
  ];
}

/** Of a list, only this object is proposed: voters may have objected to another one. */
export function reopeningCommands(
  { id, changeCount, release, stop }: Proposal,
  { resource, name, generatedName }: ChangeAttributes,
): readonly { who: string; command: string }[] {
  // People paste this into a shell, and the names of some kinds may contain any character.
  const object = changeCount > 1 && !generatedName && /^[\w.:-]+$/.test(name) ? ` ${resource}/${name}` : '';
  // `again` leaves out what was applied before a stop.
  const what = release === undefined && stop === undefined ? `again ${id}${object}` : 'change -f FILE';
  return [{ who: 'a member can ask for another vote', command: `kubectl chain propose ${what}` }];
}
