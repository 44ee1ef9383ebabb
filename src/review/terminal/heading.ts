import { joined, say, type Text } from '../../text/sentence.ts';
import { COLUMNS, inline, quotedRows, rows } from '../../text/terminal.ts';
import { commentTitle, type CommentJson } from '../proposal/comments.ts';
import type { Heading } from '../proposal/heading.ts';

const LABEL_COLUMNS = 18;
/** Of the further rows of a reason, so that they cannot pass for ours. */
const QUOTE = '  | ';

export const fieldLine = (label: string, text: Text): string =>
  inline(`${label}:`).padEnd(LABEL_COLUMNS) + inline(text);

/** The author chooses the reason, so nothing follows it on its line. */
export function headingLines({ title, reason, summary, fields }: Heading): readonly string[] {
  const whole = inline(joined(summary, '. '));
  return [
    ...(title === '' ? [] : rows(inline(title), reason && say`: ${reason}`, QUOTE)),
    ...(whole !== '' && whole.length <= COLUMNS ? [whole] : summary.flatMap((text) => rows('', text))),
    ...fields.map(({ label, text }) => fieldLine(label, text)),
  ];
}

export const longReasonLines = ({ longReasons }: Heading): readonly string[] =>
  longReasons.flatMap((text) => rows('', text, QUOTE));

/** Every row of the text is quoted, so that it cannot pass for a vote or a diff. */
export function commentLines(comment: CommentJson, electors?: readonly string[]): readonly string[] {
  const head = inline(commentTitle(comment, electors));
  return comment.text === null ? [head] : [head, ...quotedRows(comment.text)];
}
