/** A diff as HTML. Each row is an element of its own, and its class comes from its kind, so no value can pass for another row. */
import { markup, type Content } from '../../text/html.ts';
import type { Row } from '../diff/row.ts';
import { foldText, lineText, valueLines } from '../terminal/diff.ts';

/** A line that begins with its sign. */
export function signedLine(line: string): Content {
  const [sign, text] = [line.charAt(0), line.slice(1)];
  if (sign === '+') return markup`<ins>+${text}</ins>`;
  return sign === '-' ? markup`<del>-${text}</del>` : markup`<div>${line}</div>`;
}

export const diffHtml = (lines: readonly Content[]): Content =>
  lines.length > 0 && markup`<div class="diff">${lines}</div>`;

export function rowHtml(row: Row): Content {
  const headed = (title: Content, below: Content): Content => [markup`<div class="path">${title}</div>`, below];
  switch (row.kind) {
    case 'line':
      return signedLine(`${row.sign} ${lineText(row)}`);
    case 'fold':
      return markup`<div class="fold">${foldText(row, '')}</div>`;
    case 'edit':
      return headed(row.field, valueLines(row).map(signedLine));
    case 'field':
      return headed(row.field, row.rows.map(rowHtml));
    case 'hunk':
      return headed([row.pointer, row.remark], row.rows.map(rowHtml));
    case 'sentence':
      return headed(row.text, row.rows?.map(rowHtml));
    case 'notice':
    case 'detail':
    case 'reason':
      return markup`<div class=${row.kind}>${row.text}</div>`;
  }
}
