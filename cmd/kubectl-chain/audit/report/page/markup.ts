import { htmlText, jsonElement, markup, type Content } from '../../../../../src/text/html.ts';
import { jsonText } from '../../../core/output/json.ts';

export const divisions = (texts: readonly string[]): readonly Content[] =>
  texts.filter((text) => text !== '').map((text) => markup`<div>${text}</div>`);

export const headerRow = (headers: readonly string[]): Content =>
  markup`<thead><tr>${headers.map((header) => markup`<th>${header}</th>`)}</tr></thead>`;

/** Each cell repeats its header, which a narrow screen shows in place of the first line. */
export function table(style: string, headers: readonly string[], rows: readonly (readonly Content[])[]): Content {
  const lines = rows.map(
    (cells) => markup`<tr>${cells.map((cell, i) => markup`<td data-label=${headers[i]}>${cell}</td>`)}</tr>`,
  );
  return markup`<table class=${style}>${headerRow(headers)}<tbody>${lines}</tbody></table>`;
}

const [DIFF_START, DATA_END] = ['<script type="application/json" class="diff">', '</script>'];

export const dataLine = (value: unknown, className?: string): string =>
  htmlText(jsonElement(jsonText(value), className));

export const diffLine = (diff: readonly string[]): string => dataLine(diff, 'diff');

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
