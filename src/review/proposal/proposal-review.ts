import { someOf } from '../../codec/english.ts';
import { printable } from '../../text/printable.ts';
import { paintDiff, type Terminal } from '../../../cmd/kubectl-chain/core/terminal/terminal.ts';
import { commentsText } from './comments.ts';
import type { ProposalJson } from './proposal-json.ts';
import { headingText } from './heading.ts';
import { reviewLines, reviewObjects, type ObjectsReview } from '../objects/objects-review.ts';
import { rows } from '../../text/terminal.ts';
import { brakeWarningsText, rightsText } from '../rights/rows.ts';

/** A review of so few lines needs no empty ones between its parts. */
const COMPACT_LINES_MAX = 4;
/** A longer reason would push the risks down. */
const REASON_ABOVE_RISKS_MAX = 160;

/**
 * Everything that a voter should know about a proposal, beginning with what decides: the counts, the risks, the changes, and the rights that an
 * approval gives. Without `objects`, the changes are only named. `config/` describes changes of the configuration.
 */
export function proposalReview(
  terminal: Terminal,
  proposal: ProposalJson,
  isFull: boolean,
  objects: ObjectsReview = withoutContent(proposal, isFull),
): string {
  const { grants = [], rights, changeCount } = proposal;
  const unnamed =
    proposal.changes.length === 0 && changeCount > 0 ? `${someOf([printable(proposal.title)], 1, changeCount)}\n` : '';
  const [above, reasons] = isFull || objects.risks.length === 0 ? [proposal, ''] : longReasonsApart(proposal);
  const parts = [
    headingText(above, objects.counts, terminal.nowMs(), isFull),
    brakeWarningsText(proposal),
    paintDiff(terminal, objects.risks),
    // Between the two, so that no comment pushes the risks off the first screen, or the changes off the last.
    reasons,
    commentsText(proposal.comments),
    paintDiff(terminal, reviewLines({ risks: [], sections: objects.sections })),
    unnamed,
    rights ? rightsText({ grants, rights }, isFull) : '',
  ];
  const isCompact = reviewLines(objects).length <= COMPACT_LINES_MAX && proposal.comments.length === 0;
  return parts
    .filter((part) => part !== '')
    .map((part) => part.replace(/^\n/, ''))
    .join(isCompact ? '' : '\n');
}

/** The proposal without the long reasons of its author and of those who approve, and these as quoted text. */
function longReasonsApart(proposal: ProposalJson): readonly [ProposalJson, string] {
  const isLong = (reason: string): boolean => printable(reason).length > REASON_ABOVE_RISKS_MAX;
  const moved = proposal.votes.filter(({ choice, reason }) => choice === 'approve' && isLong(reason));
  const lines = [
    ...(isLong(proposal.reason) ? rows('Reason: ', proposal.reason, '  | ') : []),
    ...moved.flatMap(({ org, member, reason }) => rows('', `${org}/${member} approves: ${reason}`, '  | ')),
  ];
  const rest = {
    ...proposal,
    reason: isLong(proposal.reason) ? '' : proposal.reason,
    votes: proposal.votes.map((vote) => (moved.includes(vote) ? { ...vote, reason: '' } : vote)),
  };
  return [rest, lines.map((line) => `${line}\n`).join('')];
}

function withoutContent({ changes, followUps = [] }: ProposalJson, isFull: boolean): ObjectsReview {
  const named = [
    ...changes.map((place) => ({ place, body: undefined })),
    ...followUps.map((place) => ({ place, body: undefined, role: place.grant })),
  ];
  return reviewObjects(named, isFull);
}

/** One change with its diff. */
export function changeReview(terminal: Terminal, title: string, diff: readonly string[]): string {
  return `\n${printable(title)}\n${paintDiff(terminal, diff)}`;
}
