import { ChainError } from '../../../../src/errors/chain-error.ts';
import { jsonPath, textOf, valuesAt } from './json-path.ts';
import { jsonText } from './json.ts';
import { columnWidths, table } from './table.ts';
import type { Terminal } from '../terminal/terminal.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import type { Text } from '../../../../src/text/sentence.ts';
import { multiline, screen } from '../../../../src/text/terminal.ts';

export const apiVersion = 'kubectl-chain.dev/v1alpha1';

/** How one kind of object is printed. The object itself is the JSON for scripts. */
export interface View<T> {
  readonly kind: string;
  /** For example `proposal/7`. */
  readonly name: (object: T) => string;
  readonly columns: readonly Column<T>[];
}

export interface Column<T> {
  readonly header: string;
  readonly cell: (object: T, nowMs: number) => Text;
  /** Only with -o wide. */
  readonly isWide?: boolean;
  /** Room that it keeps with --watch, for the longer cells that usually follow. */
  readonly watchWidth?: number;
}

export interface OutputOptions {
  readonly output?: string;
  /** False with --no-headers. */
  readonly headers?: boolean;
  readonly sortBy?: string;
  readonly watch?: boolean;
  /** The rows belong to the table that was printed last. */
  readonly isContinued?: boolean;
}

const lastWidths = new WeakMap<Terminal, readonly number[]>();

const plain = ['table', 'wide', 'json', 'yaml', 'name'] as const;

interface Format {
  readonly kind: (typeof plain)[number] | 'jsonpath' | 'custom-columns';
  readonly template: string;
}

/** Throws CLI_USAGE for an unknown one. */
export function formatOf(output: string | undefined): Format {
  const text = output ?? 'table';
  const known = plain.find((name) => name === text);
  if (known !== undefined) return { kind: known, template: '' };
  const [name, template] = [text.slice(0, Math.max(0, text.indexOf('='))), text.slice(text.indexOf('=') + 1)];
  if (name === 'jsonpath' || name === 'custom-columns') return { kind: name, template };
  throw usageError(
    `unknown output format "${text}": use table, wide, json, yaml, name, jsonpath=TEMPLATE or custom-columns=SPEC`,
  );
}

/** Refuses an invalid format before anything is signed or sent. Throws CLI_USAGE, CLI_TEMPLATE. */
export function checkOutput(output: string): void {
  const { kind, template } = formatOf(output);
  if (kind === 'jsonpath') jsonPath(template);
  if (kind === 'custom-columns') customColumns(template);
}

/** True if the output is for people. */
export function isTable(options: OutputOptions): boolean {
  const { kind } = formatOf(options.output);
  return kind === 'table' || kind === 'wide';
}

/** True if a person reads the output, who asked for no format. Only then may it differ from the table that scripts know. */
export const isForPerson = (terminal: Pick<Terminal, 'isStdoutTerminal'>, options: OutputOptions): boolean =>
  terminal.isStdoutTerminal && options.output === undefined && options.headers !== false;

/** False for the formats of `printDocument`. */
export const hasRows = ({ kind }: Format): boolean => kind !== 'json' && kind !== 'yaml' && kind !== 'jsonpath';

/** A list: `{apiVersion, kind: "<Kind>List", items}`. An empty one says so on stderr. */
export async function printList<T extends object>(
  terminal: Terminal,
  options: OutputOptions,
  view: View<T>,
  objects: readonly T[],
  extra: object = {},
): Promise<void> {
  const format = formatOf(options.output);
  const items = options.sortBy === undefined ? objects : sorted(objects, options.sortBy);
  if (hasRows(format)) return printRows(terminal, format, options, view, items);
  const list = { apiVersion, kind: `${view.kind}List`, ...extra, items: items.map((item) => typed(view, item)) };
  await printDocument(terminal, format, list);
}

/** One object: `{apiVersion, kind, ...}`. */
export async function printOne<T extends object>(
  terminal: Terminal,
  options: OutputOptions,
  view: View<T>,
  object: T,
): Promise<void> {
  const format = formatOf(options.output);
  if (hasRows(format)) return printRows(terminal, format, options, view, [object]);
  await printDocument(terminal, format, typed(view, object));
}

function typed<T extends object>(view: View<T>, object: T): object {
  return { apiVersion, kind: view.kind, ...object };
}

function printRows<T extends object>(
  terminal: Terminal,
  format: Format,
  options: OutputOptions,
  view: View<T>,
  items: readonly T[],
): void {
  if (items.length === 0) return terminal.stderr('No resources found\n');
  if (format.kind === 'name') return terminal.stdout(screen(items.map((item) => view.name(item))));
  const columns: readonly Column<T>[] =
    format.kind === 'custom-columns'
      ? customColumns(format.template)
      : view.columns.filter((column) => format.kind === 'wide' || column.isWide !== true);
  const nowMs = terminal.nowMs();
  const rows = items.map((item) => columns.map(({ cell }) => cell(item, nowMs)));
  const headers = columns.map(({ header }) => header);
  const hasHeaders = options.headers !== false;
  const before = options.isContinued === true ? lastWidths.get(terminal) : undefined;
  const least = before ?? columns.map(({ watchWidth = 0 }) => (options.watch === true ? watchWidth : 0));
  const widths = columnWidths(headers, rows, hasHeaders).map((width, i) => Math.max(width, least[i] ?? 0));
  // If a row does not fit, a person gets the headers again. A script gets them once.
  const hasMoved = terminal.isStdoutTerminal && widths.slice(0, -1).some((width, i) => width !== least[i]);
  lastWidths.set(terminal, widths);
  terminal.stdout(table(headers, rows, hasHeaders && (before === undefined || hasMoved), widths));
}

/** In JSON, unless the format is YAML or a template. */
export async function printDocument(terminal: Terminal, format: Format, document: object): Promise<void> {
  switch (format.kind) {
    case 'jsonpath':
      // A script needs the exact text.
      return terminal.stdout(jsonPath(format.template, terminal.isStdoutTerminal ? multiline : undefined)(document));
    case 'yaml':
      // With --watch, more documents follow.
      return terminal.stdout(`---\n${(await import('./yaml.ts')).stringify(document)}`);
    default:
      return terminal.stdout(`${jsonText(document, 2)}\n`);
  }
}

function customColumns(spec: string): readonly Column<unknown>[] {
  return spec.split(',').map((column) => {
    const colon = column.indexOf(':');
    if (colon < 1) throw new ChainError('CLI_TEMPLATE', { template: spec, problem: `"${column}" is not HEADER:.path` });
    const values = valuesAt(column.slice(colon + 1));
    return { header: column.slice(0, colon), cell: (object) => values(object).map(textOf).join(',') };
  });
}

/** Sorts by the value at a path: numbers by size, everything else as text. */
function sorted<T>(objects: readonly T[], path: string): readonly T[] {
  const values = valuesAt(path);
  const keyed = objects.map((object) => ({ object, key: values(object)[0] ?? '' }));
  return keyed
    .sort(({ key: a }, { key: b }) => {
      if (typeof a === 'number' && typeof b === 'number') return a - b;
      const [left, right] = [textOf(a), textOf(b)];
      return left < right ? -1 : Number(left > right);
    })
    .map(({ object }) => object);
}

export function withoutKind(text: string, kind: string): string {
  return text.startsWith(`${kind}/`) ? text.slice(kind.length + 1) : text;
}
