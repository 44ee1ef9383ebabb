/** The edits of a text with several lines. A change of its line ends is said once, instead of marking every line. */
import { words } from '../../text/sentence.ts';
import { editedLines, linesOf } from './edited-lines.ts';
import type { Notice, Path, Row } from './row.ts';
import { hasOnlyCrlf } from './yaml.ts';

const CONTEXT_LINES = 2;
/** So few unchanged lines at the beginning are left out without a mark, as are all at the end. */
const UNMARKED_LINES_MAX = 20;
const NAMES = { '\n': 'LF', '\r\n': 'CRLF' };

type LineEnd = keyof typeof NAMES;

const notice = (about: Notice['about'], text: string): Notice => ({ kind: 'notice', about, text: words(text) });

export function textDiff(old: string, changed: string, path: Path): readonly Row[] {
  const end = usualEnd(changed.includes('\n') ? changed : old);
  const terminated = (text: string): string => (lacksNewline(text) ? text + end : text);
  const [stated, after] = [terminated(old), terminated(changed)];
  // After the conversion, each line that still ends differently is an edit like any other.
  const converted = terminated(old.replace(/\r?\n/g, end));
  const isConverted = converted !== stated && unmatched(converted, after) < unmatched(stated, after);
  const before = isConverted ? converted : stated;
  const isCrlf = [before, after].every((text) => text === '' || hasOnlyCrlf(text));

  const notices: Notice[] = [];
  if (isConverted) notices.push(notice('line-ends', conversionOf(old, end)));
  else if (isCrlf) notices.push(notice('line-ends', 'the lines end with CRLF'));
  if (changed !== '' && lacksNewline(old) !== lacksNewline(changed))
    notices.push(
      notice('final-newline', `the text ${lacksNewline(old) ? 'now ends' : 'no longer ends'} with a newline`),
    );

  const split = (text: string): readonly string[] => text.split(isCrlf ? '\r\n' : '\n').slice(0, -1);
  const rows = editedLines(linesOf(split(before), '-', path), linesOf(split(after), '+', path), {
    around: CONTEXT_LINES,
  });
  const isUnmarked = (row: Row, at: number): boolean =>
    row.kind === 'fold' &&
    row.reason === 'unchanged' &&
    (at === rows.length - 1 || (at === 0 && row.count <= UNMARKED_LINES_MAX));
  return [...notices, ...rows.filter((row, at) => !isUnmarked(row, at))];
}

const lacksNewline = (text: string): boolean => text !== '' && !text.endsWith('\n');

const countOf = (text: string, part: string): number => text.split(part).length - 1;

const usualEnd = (text: string): LineEnd => (2 * countOf(text, '\r\n') > countOf(text, '\n') ? '\r\n' : '\n');

function conversionOf(old: string, end: LineEnd): string {
  const [all, crlf] = [countOf(old, '\n'), countOf(old, '\r\n')];
  const count = end === '\n' ? crlf : all - crlf;
  const which = count === all ? 'the line ends change' : `${count} of ${all} line ends change`;
  return `${which} from ${NAMES[end === '\n' ? '\r\n' : '\n']} to ${NAMES[end]}`;
}

/** How many lines of `changed` have no equal line in `old`. */
function unmatched(old: string, changed: string): number {
  const left = new Map<string, number>();
  for (const line of changed.split('\n')) left.set(line, (left.get(line) ?? 0) + 1);
  for (const line of old.split('\n')) left.set(line, (left.get(line) ?? 0) - 1);
  return left.values().reduce((sum, count) => sum + Math.max(0, count), 0);
}
