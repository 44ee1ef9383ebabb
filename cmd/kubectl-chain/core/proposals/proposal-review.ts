import { printable } from '../terminal/printable.ts';
import { paintDiff, type Terminal } from '../terminal/terminal.ts';
import { commentsText } from './comments.ts';
import { grantsText } from './grant-lines.ts';
import type { ProposalJson } from './proposal-json.ts';
import { headingText } from './review/heading.ts';
import { reviewLines, reviewObjects, type ObjectsReview } from './review/objects-review.ts';
import { rightsText } from './rights/rows.ts';

/** A review of so few lines needs no empty ones between its parts. */
const COMPACT_LINES_MAX = 4;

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
    proposal.changes.length === 0 && changeCount > 0
      ? `${printable(proposal.title)}${changeCount > 1 ? ` and ${changeCount - 1} more` : ''}\n`
      : '';
  const parts = [
    headingText(proposal, objects.counts, terminal.nowMs(), isFull),
    paintDiff(terminal, objects.risks),
    // Between the two, so that no comment pushes the risks off the first screen, or the changes off the last.
    commentsText(proposal.comments),
    rights ? '' : grantsText(grants, isFull),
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
