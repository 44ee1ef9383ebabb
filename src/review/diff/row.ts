/** A diff as plain data. Nothing in it is escaped or wrapped, and whatever is left out is a `Fold` or a `Cut`. */
import type { Text } from '../../text/sentence.ts';

export type Sign = '+' | '-' | ' ';

/** Field names, and positions in a list or a text. An element of a list with keys is written as in `[name=web]`. */
export type Path = readonly (string | number)[];

/** One line of YAML, or of a text. */
export interface Line {
  readonly kind: 'line';
  readonly sign: Sign;
  /** Of the value that the line shows. If several objects share an edit, it is the path in the first of them. */
  readonly path: Path;
  /** The spaces of YAML, with the dashes of the list elements that begin in this line. */
  readonly indent: string;
  readonly text: string;
  readonly cuts?: readonly Cut[];
}

/** Characters that are left out of a line, before the position `at` of its text. */
export interface Cut {
  readonly reason: 'unchanged' | 'long';
  readonly at: number;
  readonly count: number;
}

/** Lines that are left out. A full review has only those that are `unchanged`. */
export type Fold = { readonly kind: 'fold' } & (
  | { readonly reason: 'unchanged' | 'defaults'; readonly count: number }
  | { readonly reason: 'long'; readonly count: number; readonly depth: number; readonly names: readonly string[] }
  | { readonly reason: 'schema'; readonly depth: number }
  | { readonly reason: 'harmless' }
);

/** What the lines of a diff do not show by themselves. */
export interface Notice {
  readonly kind: 'notice';
  readonly about: 'line-ends' | 'final-newline' | 'gave-up';
  readonly text: Text;
}

/** A field whose values each fit into a line. If one is absent, the field did not or does not exist. */
export interface ShortEdit {
  readonly kind: 'edit';
  readonly field: string;
  readonly old?: string;
  readonly new?: string;
  readonly remark?: string;
}

export type Row =
  | Line
  | Fold
  | Notice
  | ShortEdit
  /** The diff of a field, under the name that people use for it. */
  | { readonly kind: 'field'; readonly field: string; readonly rows: readonly Row[] }
  /** The diff of a field, under its JSON pointer. `remark` follows the pointer. */
  | { readonly kind: 'hunk'; readonly pointer: string; readonly remark?: Text; readonly rows: readonly Row[] }
  /** What a review says about an object, with the rows that it introduces. */
  | { readonly kind: 'sentence'; readonly text: Text; readonly rows?: readonly Row[] }
  /** A `detail` belongs to the row above it. A `reason` says why there is no diff. */
  | { readonly kind: 'detail' | 'reason'; readonly text: Text };

export const sentenceRow = (text: Text): Row => ({ kind: 'sentence', text });
export const reasonRow = (text: Text): Row => ({ kind: 'reason', text });

/** Each row, followed by those that it contains. */
export const allRows = (rows: readonly Row[]): readonly Row[] =>
  rows.flatMap((row) => ('rows' in row ? [row, ...allRows(row.rows)] : row));

export const startsWith = (path: Path, start: Path): boolean => start.every((step, i) => path[i] === step);
