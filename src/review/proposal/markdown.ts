import { someOf } from '../../codec/english.ts';
import { codeBlock, codeSpan } from '../../text/markdown.ts';
import type { Review, ReviewedProposal } from '../review.ts';
import { noteLines, reviewLines } from '../terminal/review.ts';
import { sectionLines } from '../terminal/sections.ts';
import { nameAmong } from '../../client/sentences/naming.ts';

/** A comment on GitHub has 65,536 characters, and other forges allow more. The rest is for what a workflow adds. */
const MARKDOWN_BYTES_MAX = 60_000;
/** Less of a diff would show nothing. */
const DIFF_BYTES_MIN = 200;
const VOTERS_MAX = 20;

type Lines = readonly string[];

/** The review as a comment on a pull request. All text of other people is in one code block, where a forge makes no link, mention or HTML. */
export function reviewMarkdown(review: Review, hasDiffs = true): string {
  const { proposal } = review;
  const see = proposal === null ? 'the terminal' : codeSpan(`kubectl chain show proposal/${proposal.id}`);
  const page = (lines: Lines, remark: string): string =>
    `${[...(proposal ? heading(proposal) : []), codeBlock(lines, 'diff'), remark].filter((part) => part !== '').join('\n\n')}\n`;
  const sections = review.sections.map(sectionLines);
  const diffs = sections.map(({ lines }) => lines);
  const notes = noteLines(review);
  const linesOf = (shown: readonly Lines[]): Lines => [
    ...reviewLines(
      review,
      sections.flatMap(({ title }, i) => [...title, ...(shown[i] ?? [])]),
      hasDiffs ? undefined : [],
    ),
    ...(notes.length === 0 ? [] : ['', ...notes]),
  ];
  const fits = (text: string): boolean => Buffer.byteLength(text) <= MARKDOWN_BYTES_MAX;

  const whole = hasDiffs ? page(linesOf(diffs), '') : page(linesOf([]), `The diffs are left out: see ${see}.`);
  if (fits(whole)) return whole;
  // Each diff gets the same room, so that a long one pushes no other object out.
  for (let room = MARKDOWN_BYTES_MAX; hasDiffs && room >= DIFF_BYTES_MIN; room *= 0.75) {
    const shown = diffs.map((diff) => cut(diff, room));
    const count = shown.filter((diff, i) => diff !== diffs[i]).length;
    const text = page(linesOf(shown), `**Cut to fit:** the end of ${count} of ${diffs.length} diffs. See ${see}.`);
    if (fits(text)) return text;
  }
  const bare = linesOf([]);
  // The weakenings of a configuration can stand anywhere in its review.
  const riskRows = review.configuration.length > 0 ? bare.length : topLines(review).length;
  for (let room = MARKDOWN_BYTES_MAX; ; room *= 0.75) {
    const shown = cut(bare, room);
    const lost = shown.length <= riskRows ? ', **including risks**' : '';
    const rest = shown === bare ? '' : `, and the end of the review${lost}`;
    const text = page(shown, `**Cut to fit:** all diffs${rest}. See ${see}.`);
    if (fits(text)) return text;
  }
}

/** The review up to its last risk. */
const topLines = (review: Review): Lines => reviewLines({ ...review, comments: [], rights: [] }, [], []);

function heading({ id, state, execution, electors, waitingFor }: ReviewedProposal): Lines {
  if (state !== 'OPEN')
    return [`### proposal/${id}: ${state}${state === 'APPROVED' && execution !== '' ? ` (${execution})` : ''}`];
  return [
    `### proposal/${id} is waiting for votes`,
    waitingFor.length === 0
      ? ''
      : `Can still vote: ${someOf(
          waitingFor.map((one) => codeSpan(nameAmong(electors, one))),
          VOTERS_MAX,
        )}.`,
    'This comment is not signed. Vote in your terminal, which shows exactly what you sign:',
    codeBlock([`kubectl chain approve ${id}`], 'sh'),
  ];
}

/** The same array if it fits. */
function cut(lines: Lines, bytesMax: number): Lines {
  let bytes = 0;
  const end = lines.findIndex((line) => (bytes += Buffer.byteLength(line) + 1) > bytesMax);
  return end < 0 ? lines : [...lines.slice(0, end), `~ cut: ${lines.length - end} of ${lines.length} lines`];
}
