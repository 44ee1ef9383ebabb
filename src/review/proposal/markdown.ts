import { someOf } from '../../codec/english.ts';
import { printable } from '../../text/printable.ts';
import type { ProposalJson } from './proposal-json.ts';

/** A comment on GitHub has 65,536 characters, and other forges allow more. The rest is for what a workflow adds. */
const MARKDOWN_BYTES_MAX = 60_000;
/** Less of a diff would show nothing. */
const DIFF_BYTES_MIN = 200;
const VOTERS_MAX = 20;
/** Such a line could end the code block, or be a quick action or a quote on GitLab. */
const ACTIVE_LINE = /^ {0,3}(?:```|\/|>>>)/;

type Lines = readonly string[];
type Described = Pick<ProposalJson, 'id' | 'state' | 'execution' | 'missing'>;

/**
 * The terminal's review as a comment on a pull request. All text of other people is in one code block, where a forge makes no link, mention or HTML.
 * `review` makes that text from the diffs; `diffs` is undefined to leave them out.
 */
export function proposalMarkdown(
  proposal: Described,
  diffs: readonly Lines[] | undefined,
  review: (diffs: readonly Lines[]) => string,
): string {
  const show = `\`kubectl chain show proposal/${proposal.id}\``;
  const page = (lines: Lines, remark: string): string =>
    `${[...heading(proposal), block(lines, 'diff'), remark].filter((part) => part !== '').join('\n\n')}\n`;
  const linesOf = (shown: readonly Lines[]): Lines => review(shown).trimEnd().split('\n');
  const fits = (text: string): boolean => Buffer.byteLength(text) <= MARKDOWN_BYTES_MAX;

  const whole = page(linesOf(diffs ?? []), diffs === undefined ? `The diffs are left out: see ${show}.` : '');
  if (fits(whole)) return whole;
  // Each diff gets the same room, so that a long one pushes no other object out.
  for (let room = MARKDOWN_BYTES_MAX; diffs !== undefined && room >= DIFF_BYTES_MIN; room *= 0.75) {
    const shown = diffs.map((diff) => cut(diff, room));
    const count = shown.filter((diff, i) => diff !== diffs[i]).length;
    const text = page(linesOf(shown), `**Cut to fit:** the end of ${count} of ${diffs.length} diffs. See ${show}.`);
    if (fits(text)) return text;
  }
  const bare = linesOf([]);
  for (let room = MARKDOWN_BYTES_MAX; ; room *= 0.75) {
    const shown = cut(bare, room);
    const lost = bare.slice(shown.length - 1).some((line) => line.startsWith('!')) ? ', **including risks**' : '';
    const rest = shown === bare ? '' : `, and the end of the review${lost}`;
    const text = page(shown, `**Cut to fit:** all diffs${rest}. See ${show}.`);
    if (fits(text)) return text;
  }
}

function heading({ id, state, execution, missing: { people } }: Described): Lines {
  if (state !== 'OPEN')
    return [`### proposal/${id}: ${state}${state === 'APPROVED' && execution !== '' ? ` (${execution})` : ''}`];
  const names = people.map((name) => `\`${printable(name).replaceAll('`', "'")}\``);
  return [
    `### proposal/${id} is waiting for votes`,
    names.length === 0 ? '' : `Can still vote: ${someOf(names, VOTERS_MAX)}.`,
    'This comment is not signed. Vote in your terminal, which shows exactly what you sign:',
    block([`kubectl chain approve ${id}`], 'sh'),
  ];
}

/** A longer fence would not do: some parsers count only 255 of its characters. */
function block(lines: Lines, language: string): string {
  const inert = lines.map(printable).map((line) => (ACTIVE_LINE.test(line) ? `    ${line}` : line));
  return ['```' + language, ...inert, '```'].join('\n');
}

/** The same array if it fits. */
function cut(lines: Lines, bytesMax: number): Lines {
  let bytes = 0;
  const end = lines.findIndex((line) => (bytes += Buffer.byteLength(line) + 1) > bytesMax);
  return end < 0 ? lines : [...lines.slice(0, end), `~ cut: ${lines.length - end} of ${lines.length} lines`];
}
