import {
  isMap,
  isScalar,
  isSeq,
  LineCounter,
  visit,
  type Document,
  type Node,
  type Scalar,
  type YAMLError,
  type YAMLMap,
} from 'yaml';
import { ChainError, isChainError } from '../errors/chain-error.ts';
import { lineAt } from './text.ts';
import { AliasBudget, parseLimited, resolveAliases, type RefusalAt } from './yaml-limits.ts';

export interface FilePlace {
  readonly file: string;
  readonly line: number;
  readonly column: number;
}

type Path = readonly PropertyKey[];
/** Creates the error: the two binaries use different codes. */
export type Refusal = (place: FilePlace, problem: string) => ChainError;

/** `as-text`: a number is the text that was written, for values that must not pass through floating point. */
export type Numbers = 'parsed' | 'as-text';

const HAS_NUL = 'the file contains NUL bytes, as UTF-16 without a byte order mark does: save it in UTF-8';

/** One document of a file, with the positions of its fields. */
export class FileDocument {
  readonly value: unknown;
  readonly #placeOf: (path: Path) => FilePlace;

  constructor(value: unknown, placeOf: (path: Path) => FilePlace) {
    this.value = value;
    this.#placeOf = placeOf;
  }

  /** Of the field, or of the nearest one around it that is there. A text is a path as refusals name it: `spec.match[0]` or `/spec/match/0`. */
  placeOf(path: Path | string): FilePlace {
    return this.#placeOf(typeof path === 'string' ? stepsOf(path) : path);
  }

  /** Runs `body`, and adds the position in the file to its errors: the position of the path in the error, below `at`. */
  check<T>(body: () => T, at: Path = []): T {
    try {
      return body();
    } catch (error) {
      if (!isChainError(error)) throw error;
      const { path } = error.payload as { readonly path?: unknown };
      const { file, line, column } = this.placeOf([...at, ...(typeof path === 'string' ? stepsOf(path) : [])]);
      throw new ChainError(error.code, error.payload, { cause: error, place: `${file}:${line}:${column}` });
    }
  }
}

/**
 * All documents of a file: YAML or JSON, several with `---` between them, and what a list holds (`kind: List`, or what a command printed with
 * `-o yaml`). Empty ones are passed over, so a file without content has none.
 */
export function documentsIn(
  file: string,
  text: string,
  refusal: Refusal,
  numbers: Numbers = 'parsed',
  budget = new AliasBudget(),
): readonly FileDocument[] {
  const counter = new LineCounter();
  const at = (offset: number): FilePlace => {
    const { line, col } = counter.linePos(offset);
    return { file, line: Math.max(1, line), column: Math.max(1, col) };
  };
  // The library does not take a carriage return alone for a line break.
  const yaml = text.replaceAll(/\r\n?/g, '\n');
  const refusalAt = (offset: number, problem: string): ChainError => refusal(at(offset), problem);
  if (yaml.includes('\0')) throw refusal({ file, line: lineAt(yaml, yaml.indexOf('\0')), column: 1 }, HAS_NUL);
  return parseLimited(yaml, counter.addNewLine, refusalAt).flatMap((document) => {
    const [error] = document.errors;
    if (error !== undefined)
      throw refusalAt(startOf(error, document), error.message + unseenIn(yaml.slice(...error.pos)));
    resolveAliases(document, budget, refusalAt);
    visit(document, {
      Map: (_key, node) => checkKeys(node, refusalAt),
      Scalar: (_key, node) => {
        if (numbers === 'as-text' && typeof node.value === 'number') node.value = node.source;
        const problem = oddityOf(node);
        if (problem !== undefined) throw refusalAt(node.range?.[0] ?? 0, problem);
      },
    });
    return itemsOf(valueOf(document, refusalAt)).map(
      ({ path, value }) => new FileDocument(value, (below) => at(offsetOf(document, [...path, ...below]))),
    );
  });
}

/** Of a file that holds one document; undefined if it has no content. */
export function onlyDocumentIn(file: string, text: string, refusal: Refusal): FileDocument | undefined {
  const [document, second] = documentsIn(file, text, refusal);
  if (second !== undefined)
    throw refusal(second.placeOf([]), 'a second YAML document starts here, but only one is allowed');
  return document;
}

/** The library reports a missing quotation mark where the document ends, but the fault is where the string begins. */
function startOf({ code, pos: [offset] }: YAMLError, document: Document): number {
  let start = offset;
  visit(document, {
    Scalar: (_key, { type, range }) => {
      if (code === 'MISSING_CHAR' && type?.startsWith('QUOTE') && range?.[1] === offset) [start] = range;
    },
  });
  return start;
}

function checkKeys({ items, range }: YAMLMap, refusalAt: RefusalAt): void {
  const seen = new Set<string>();
  for (const { key } of items) {
    const [offset = 0] = (key as Node | null)?.range ?? range ?? [];
    if (!isScalar(key)) throw refusalAt(offset, 'a key must be text; if this is a template, render it first');
    // `<<` is a symbol, and may be repeated.
    if (typeof key.value === 'symbol') continue;
    const name = String(key.value);
    if (seen.has(name)) throw refusalAt(offset, `Map keys must be unique: "${name}" is repeated`);
    seen.add(name);
  }
}

function valueOf(document: Document, refusalAt: RefusalAt): unknown {
  try {
    return document.toJS();
  } catch (cause) {
    // For example, `<<` with something else than a mapping.
    throw refusalAt(document.contents?.range?.[0] ?? 0, (cause as Error).message);
  }
}

function itemsOf(value: unknown, path: Path = []): readonly { readonly path: Path; readonly value: unknown }[] {
  if (value === null) return [];
  const { kind, items } = value as { readonly kind?: unknown; readonly items?: unknown };
  if (typeof kind !== 'string' || !kind.endsWith('List') || !Array.isArray(items)) return [{ path, value }];
  return items.flatMap((item: unknown, i) => itemsOf(item, [...path, 'items', i]));
}

const QUOTES = '\u00ab\u00b4\u00bb\u2018-\u201f\u2032\u2033\u2039\u203a\uff02\uff07';
const INVISIBLE = '\u00a0\u00ad\u2000-\u200f\u2028-\u202f\u205f-\u206f\u3000\ufeff';
const quoted = new RegExp(`^[${QUOTES}]\\S*$|^\\S*[${QUOTES}]$`);
const padded = new RegExp(`^[${INVISIBLE}]|[${INVISIBLE}]$`);

/** Nobody could find this cause by looking at the line. */
function unseenIn(text: string): string {
  const [odd] = new RegExp(`[${INVISIBLE}]`).exec(text) ?? [];
  return odd === undefined ? '' : `; the text contains the invisible character ${codeOf(odd)}`;
}

/** Characters that word processors, chats and web pages add to copied text. YAML treats them as part of the value, which is then wrong. */
function oddityOf({ value, type }: Scalar): string | undefined {
  if (typeof value !== 'string') return undefined;
  if (/[\0-\x08\x0b\x0c\x0e-\x1f\x7f\ufffd]/.test(value))
    return `${JSON.stringify(value)} contains invalid characters: save the file in UTF-8`;
  // Text in quotation marks is intentional.
  if (type !== 'PLAIN') return undefined;
  const [odd] = new RegExp(`[${INVISIBLE}]`).exec(value) ?? [];
  if (odd !== undefined && padded.test(value))
    return `"${value}" contains the invisible character ${codeOf(odd)}: replace it with a space, or delete it`;
  if (quoted.test(value)) {
    const bare = value.replaceAll(new RegExp(`[${QUOTES}]`, 'g'), '');
    return `${value} has typographic quotation marks, which YAML treats as part of the text: write "${bare}"`;
  }
  return /^[\u2010-\u2015\u2022\u2212]\s/.test(value)
    ? `"${value.charAt(0)}" (${codeOf(value)}) does not start a list entry: write a hyphen, -`
    : undefined;
}

function codeOf(text: string): string {
  return `U+${text.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0')}`;
}

/** `/spec/match/0/users` and `spec.match[0].users`. */
function stepsOf(path: string): Path {
  return path
    .split(/[/.[\]]+/)
    .filter((step) => step !== '')
    .map((step) => step.replaceAll('~1', '/').replaceAll('~0', '~'));
}

function offsetOf(document: Document, path: Path): number {
  let node: unknown = document.contents;
  let offset = document.contents?.range?.[0] ?? 0;
  for (const step of path) {
    if (isMap(node)) {
      const pair = node.items.find((item) => isScalar(item.key) && String(item.key.value) === String(step));
      if (pair === undefined) break;
      if (isScalar(pair.key) && pair.key.range) offset = pair.key.range[0];
      node = pair.value;
    } else if (isSeq(node)) {
      node = node.items[Number(step)];
      const range = (node as { range?: readonly number[] } | undefined)?.range;
      if (range?.[0] === undefined) break;
      offset = range[0];
    } else break;
  }
  return offset;
}
