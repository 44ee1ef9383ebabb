import { canonicalText, isJsonNumberText } from '../../codec/index.ts';
import { visibleText } from '../../codec/visible-text.ts';
import type { Json } from '../../types/json.ts';
import type { VerifiedBody } from '../body.ts';
import type { Change, ElementKey, Segment } from './difference.ts';
import { isList, isObject } from '../json.ts';
import { pointerOf } from './paths.ts';
import { isRedacted } from '../canonical/redact.ts';

/** Lines of unchanged text around a change inside a multi-line value. */
const CONTEXT_LINES = 2;

/**
 * The change as lines for a terminal: `@@` names a path, `-` and `+` show the old and new value in YAML; a whole object has only `+` or only `-`. The
 * text comes from the author of the change, so control and direction characters are escaped, and no value can overwrite another line.
 */
export function renderDiff(body: VerifiedBody): readonly string[] {
  const { unknown = {} } = body.whole;
  return [
    ...renderObjects(body),
    ...Object.keys(unknown).flatMap((path) => [
      `@@ ${visibleText(path)}: the API server sent this, and this version of kubectl-chain does not know what it means`,
      ...yamlOf(unknown[path] as Json, '').map((line) => `+ ${line}`),
    ]),
  ];
}

function renderObjects({ whole, changes }: VerifiedBody): readonly string[] {
  if (whole.old !== null && whole.new !== null) return changes.flatMap(renderChange);
  if (whole.new !== null) return yamlOf(whole.new, '').map((line) => `+ ${line}`);
  const options = whole.options === '{}' ? [] : [`@@ options ${visibleText(whole.options)}`];
  return [...options, ...yamlOf(whole.old ?? {}, '').map((line) => `- ${line}`)];
}

function renderChange(change: Change): readonly string[] {
  const title = `@@ ${visibleText(titleOf(change.path))}`;
  if ('order' in change) {
    return [`${title} (order)`, `- ${keyList(change.order.old)}`, `+ ${keyList(change.order.new)}`];
  }
  if ('added' in change) {
    const placed = change.added.filter(({ before }) => before !== null);
    return placed.map(
      ({ key, before }) =>
        `@@ ${visibleText(titleOf(change.path))}: ${keyText(key)} goes before ${keyText(before ?? {})}`,
    );
  }
  const { old, new: changed } = change;
  if (typeof old === 'string' && typeof changed === 'string' && (old.includes('\n') || changed.includes('\n'))) {
    return [title, ...lineDiff(old.split('\n'), changed.split('\n'))];
  }
  return [
    title,
    ...(old === undefined ? [] : yamlOf(old, '').map((line) => `- ${line}`)),
    ...(changed === undefined ? [] : yamlOf(changed, '').map((line) => `+ ${line}`)),
  ];
}

function titleOf(path: readonly Segment[]): string {
  return path.length === 0 ? '/' : pointerOf(path);
}

function keyText(key: ElementKey): string {
  return visibleText(pointerOf([key]).slice(1));
}

function keyList(keys: readonly ElementKey[]): string {
  return keys.map(keyText).join(' ');
}

/** The lines between the common beginning and the common end. This takes linear time, and every shown line is correct. */
function lineDiff(old: readonly string[], changed: readonly string[]): readonly string[] {
  const shorter = Math.min(old.length, changed.length);
  let head = 0;
  while (head < shorter && old[head] === changed[head]) head++;
  let tail = 0;
  while (tail < shorter - head && old.at(-1 - tail) === changed.at(-1 - tail)) tail++;
  const from = Math.max(0, head - CONTEXT_LINES);
  const oldEnd = old.length - tail;
  return [
    ...old.slice(from, head).map((line) => `  ${visibleText(line)}`),
    ...old.slice(head, oldEnd).map((line) => `- ${visibleText(line)}`),
    ...changed.slice(head, changed.length - tail).map((line) => `+ ${visibleText(line)}`),
    ...old.slice(oldEnd, oldEnd + CONTEXT_LINES).map((line) => `  ${visibleText(line)}`),
  ];
}

function yamlOf(value: Json, indent: string): readonly string[] {
  if (isObject(value) && Object.keys(value).length > 0) {
    return Object.keys(value)
      .sort()
      .flatMap((key) => memberLines(`${indent}${yamlScalar(key)}:`, value[key] as Json, indent));
  }
  if (isList(value) && value.length > 0) {
    return value.flatMap((element) => {
      const lines = yamlOf(element, `${indent}  `);
      return [`${indent}- ${(lines[0] ?? '').slice(indent.length + 2)}`, ...lines.slice(1)];
    });
  }
  return [indent + yamlScalar(value)];
}

function memberLines(start: string, value: Json, indent: string): readonly string[] {
  if (typeof value === 'string' && value.includes('\n')) {
    return [`${start} |`, ...value.split('\n').map((line) => `${indent}  ${visibleText(line)}`)];
  }
  const isNested = (isObject(value) && Object.keys(value).length > 0) || (isList(value) && value.length > 0);
  if (!isNested) return [`${start} ${yamlScalar(value)}`];
  return [start, ...yamlOf(value, isList(value) ? indent : `${indent}  `)];
}

/** A text needs no quotes in YAML if it matches PLAIN and not RESERVED. */
const PLAIN = /^[A-Za-z_/.][A-Za-z0-9_/.@+-]*$/;
const RESERVED = /^(?:true|false|null|yes|no|on|off|y|n|~|\.inf|\.nan)$/i;

/** A value on one line; a list or a map as JSON. */
export function yamlScalar(value: Json): string {
  // Always shown completely, so that a value that only looks redacted cannot hide behind the mark.
  if (isRedacted(value)) return value as string;
  if (isJsonNumberText(value)) return value.numberText;
  if (typeof value !== 'string') return visibleText(canonicalText(value));
  return PLAIN.test(value) && !RESERVED.test(value) ? value : visibleText(JSON.stringify(value));
}
