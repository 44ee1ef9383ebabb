/** A value as lines of YAML, each of which knows its path. */
import { isRedacted } from '../../change/index.ts';
import { isList, isObject } from '../../change/json.ts';
import { canonicalText, isJsonNumberText } from '../../codec/index.ts';
import type { Json } from '../../types/json.ts';
import type { Line, Path, Sign } from './row.ts';

/** A text needs no quotes in YAML if it matches PLAIN and not RESERVED. */
const PLAIN = /^[A-Za-z_/.][A-Za-z0-9_/.@+-]*$/;
const RESERVED = /^(?:true|false|null|yes|no|on|off|y|n|~|\.inf|\.nan)$/i;
/** In a list, a shorter text stays in one quoted line, even if it has line breaks. */
const QUOTED_CHARS_MAX = 200;

/** A value on one line; a list or a map as JSON. */
export function yamlScalar(value: Json): string {
  // Always shown completely, so that a value that only looks redacted cannot hide behind the mark.
  if (isRedacted(value)) return value as string;
  if (isJsonNumberText(value)) return value.numberText;
  if (typeof value !== 'string') return canonicalText(value);
  return PLAIN.test(value) && !RESERVED.test(value) ? value : JSON.stringify(value);
}

export const isMultiline = (value: Json | undefined): value is string =>
  typeof value === 'string' && value.includes('\n');

export const containsMultiline = (value: Json): boolean =>
  isObject(value) || isList(value) ? Object.values(value).some(containsMultiline) : isMultiline(value);

export const hasOnlyCrlf = (text: string): boolean => text.includes('\n') && !/(?<!\r)\n/.test(text);

const isNested = (value: Json): boolean => (isObject(value) || isList(value)) && Object.keys(value).length > 0;

export function yamlLines(whole: Json, sign: Sign, start: Path = [], margin = ''): readonly Line[] {
  const lines: Line[] = [];
  const add = (path: Path, indent: string, text: string): void => {
    lines.push({ kind: 'line', sign, path, indent, text });
  };
  const addText = (label: string, text: string, path: Path, first: string, indent: string): void => {
    const isCrlf = hasOnlyCrlf(text);
    add(path, first, isCrlf ? `${label} # its lines end with CRLF` : label);
    for (const [i, line] of text.split(isCrlf ? '\r\n' : '\n').entries()) add([...path, i], indent, line);
  };
  const addField = (name: string, value: Json, path: Path, first: string, indent: string): void => {
    if (isMultiline(value)) return addText(`${name}: |`, value, path, first, `${indent}  `);
    if (!isNested(value)) return add(path, first, `${name}: ${yamlScalar(value)}`);
    add(path, first, `${name}:`);
    const inner = isList(value) ? indent : `${indent}  `;
    addValue(value, path, inner, inner);
  };
  // The first line of a value has its own indentation, because it holds the dash of an element.
  const addValue = (value: Json, path: Path, first: string, indent: string): void => {
    const indentAt = (i: number): string => (i === 0 ? first : indent);
    if (isMultiline(value) && value.length > QUOTED_CHARS_MAX) addText('|', value, path, first, indent);
    else if (!isNested(value)) add(path, first, yamlScalar(value));
    else if (isList(value))
      for (const [i, element] of value.entries()) addValue(element, [...path, i], `${indentAt(i)}- `, `${indent}  `);
    else if (isObject(value))
      for (const [i, key] of Object.keys(value).sort().entries())
        addField(yamlScalar(key), value[key] as Json, [...path, key], indentAt(i), indent);
  };
  addValue(whole, start, margin, margin);
  return lines;
}
