import { allOf, counted } from '../../codec/english.ts';
import { isLive } from '../../governance/transitions.ts';
import type { Proposal } from '../../modules/proposals/types.ts';
import { joinAlikeExemptions } from './alike-exemptions.ts';
import { when, type ChangeReview } from './change-review.ts';
import { COLUMNS, foldDiffs } from '../diff/fold.ts';
import { changeReview } from '../proposal/proposal-review.ts';
import { COLUMNS as ROW_COLUMNS } from '../../text/terminal.ts';
import { rows } from '../../text/terminal.ts';
import { printable } from '../../text/printable.ts';
import { paintDiff, type Terminal } from '../../../cmd/kubectl-chain/core/terminal/terminal.ts';

/**
 * The reviews for a terminal: the weakenings of all changes, then each change. Of new configuration, only what the standard policy has is folded. `note` belongs on the
 * screen with the question.
 */
export function configText(
  terminal: Terminal,
  given: readonly ChangeReview[],
  isFull: boolean,
  proposal?: Proposal,
): { readonly text: string; readonly note: string } {
  const reviews = (isFull ? given : joinAlikeExemptions(given)).map((review) =>
    review.objects && !isFull ? { ...review, weakenings: [], diff: [], records: [] } : review,
  );
  const records = reviews.flatMap((review) => review.records);
  const folded = foldDiffs(
    records.map(({ diff }) => diff),
    isFull,
  );
  const paint = (lines: readonly string[]): string => paintDiff(terminal, lines.map(printable));
  const weakenings = reviews.flatMap((review) => review.weakenings);
  const sections = reviews.flatMap((review) => [
    `\n${fitted(review, [printable(review.title)]).join('\n')}\n`,
    paint(
      fitted(review, [
        ...review.warnings.map((one) => `! warning: ${one}`),
        ...review.notes.map((one) => `note: ${one}`),
      ]),
    ),
    review.objects ? `\n${paintDiff(terminal, review.objects)}${isFull ? '\n' : ''}` : '',
    review.isDiffOptional && !isFull
      ? `--full shows its ${counted(review.diff.length, 'line')}.\n`
      : paintDiff(terminal, isFull ? review.diff : fitted(review, review.briefDiff ?? review.diff)),
    ...review.records.map((one) => changeReview(terminal, one.title, folded.diffs[records.indexOf(one)] ?? [])),
  ]);
  const text = [
    reviews.length === 0 ? '' : outcomeOf(proposal),
    weakenings.length === 0
      ? ''
      : `\nWeakenings:\n${paint(reviews.flatMap((one) => fitted(one, weakeningLines(one))))}`,
    ...sections,
  ].join('');
  const warnings = reviews.flatMap((review) => review.warnings);
  const above = [
    ...when(weakenings.length > 0, counted(weakenings.length, 'weakening')),
    ...when(warnings.length > 0, counted(warnings.length, 'warning')),
  ];
  const isOffScreen = above.length > 0 && text.split('\n').length > terminal.rows;
  const reminder = isOffScreen ? `note: the review above has ${allOf(above)}, marked with !\n` : '';
  return { text, note: folded.note + reminder };
}

function weakeningLines({ title, weakenings, exemptionsOf }: ChangeReview): readonly string[] {
  const line = `! ${title}: ${weakenings.join('; ')}`;
  if (weakenings.length === 0) return [];
  const columns = exemptionsOf === undefined ? COLUMNS : ROW_COLUMNS;
  return line.length <= columns ? [line] : [`! ${title}:`, ...weakenings.map((one) => `!   ${one}`)];
}

/** An operator's exemption lists dozens of kinds. Further rows are indented so that they cannot pass for an entry, and a command stays whole. */
function fitted({ exemptionsOf }: ChangeReview, lines: readonly string[]): readonly string[] {
  if (exemptionsOf === undefined) return lines;
  return lines.flatMap((line) => {
    if (line.length <= ROW_COLUMNS) return line;
    const [, note, command] = /^(note: .*?:) (kubectl chain .*)$/.exec(line) ?? [];
    if (note !== undefined) return [note, `  ${command}`];
    return rows('', line, /^[-+ ]/.test(line) ? line.charAt(0).padEnd(8) : line.startsWith('!') ? '!     ' : '  ');
  });
}

function outcomeOf(proposal: Proposal | undefined): string {
  if (proposal === undefined || isLive(proposal)) return '';
  return proposal.state === 'EXECUTED'
    ? '\nThis was executed. The diff compares it with the configuration at that time; later votes may have changed it again.\n'
    : `\nThis ended as ${proposal.state} and changed nothing. The diff compares it with the configuration that it was proposed for.\n`;
}
