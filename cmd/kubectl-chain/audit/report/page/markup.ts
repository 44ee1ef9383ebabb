import { visibleLines } from '../../../../../src/codec/visible-text.ts';
import { jsonText } from '../../../core/output/json.ts';

/** Every text that is not a constant of this directory goes through `html` or `dataLine`. */
export const html = (text: string): string =>
  visibleLines(text).replace(/[&<>"']/g, (sign) => `&#${sign.charCodeAt(0)};`);

export const htmlLines = (texts: readonly string[]): string =>
  texts.map((text) => (text === '' ? '' : `<div>${html(text)}</div>`)).join('');

/** `rows` are markup. Each cell repeats its header, which a narrow screen shows in place of the first line. */
export function table(style: string, headers: readonly string[], rows: readonly (readonly string[])[]): string {
  const lines = rows.map(
    (cells) => `<tr>${cells.map((cell, i) => `<td data-label="${headers[i]}">${cell}`).join('')}</tr>\n`,
  );
  return `<table class="${style}"><thead><tr>${headers.map((header) => `<th>${header}`).join('')}</thead><tbody>\n${lines.join('')}</tbody></table>`;
}

const [DIFF_START, DATA_END] = ['<script type="application/json" class="diff">', '</script>'];

/** Without `<`, nothing can end the element or begin a comment in it. */
export const dataLine = (value: unknown, start = '<script type="application/json">'): string =>
  `${start}${jsonText(value).replaceAll('<', '\\u003c')}${DATA_END}`;

export const diffLine = (diff: readonly string[]): string => dataLine(diff, DIFF_START);

/** Undefined unless the line is exactly what `diffLine` makes, and so contains nothing else. */
export function diffIn(line: string): readonly string[] | undefined {
  if (!line.startsWith(DIFF_START)) return undefined;
  try {
    const diff = (JSON.parse(line.slice(DIFF_START.length, -DATA_END.length)) as readonly unknown[]).map(String);
    return diffLine(diff) === line ? diff : undefined;
  } catch {
    return undefined;
  }
}
