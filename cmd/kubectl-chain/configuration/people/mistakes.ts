import type * as z from 'zod';
import { ChainError, isChainError } from '../../../../src/errors/chain-error.ts';
import type { FileDocument, FilePlace } from '../../../../src/files/documents.ts';
import { inline } from '../../../../src/text/terminal.ts';

export type Path = readonly (string | number)[];

/** Collects the mistakes of one file, so that its author sees all of them at once. */
export class Mistakes {
  readonly #document: FileDocument;
  readonly #found: (FilePlace & { readonly problem: string })[] = [];
  readonly #firstUses = new Map<string, Path>();

  constructor(document: FileDocument) {
    this.#document = document;
  }

  add(path: Path, problem: string | undefined): void {
    if (problem !== undefined) this.#found.push({ ...this.#document.placeOf(path), problem });
  }

  /** Undefined if the value does not fit. `expected` completes "must be". */
  read<T>(path: Path, schema: z.ZodType<T>, value: unknown, expected: string): T | undefined {
    const { success, data } = schema.safeParse(value);
    const field = path.findLast((step) => typeof step === 'string') ?? 'the file';
    if (!success) this.add(path, `${field} ${value === undefined ? 'is missing: it ' : ''}must be ${expected}`);
    return data;
  }

  /** Undefined if `body` throws a ChainError, whose message then follows `prefix`. */
  async attempt<T>(path: Path, prefix: string, body: () => T | Promise<T>): Promise<T | undefined> {
    try {
      return await body();
    } catch (error) {
      if (!isChainError(error)) throw error;
      this.add(path, prefix + error.message);
      return undefined;
    }
  }

  /** Reports every use of `value` but the first. `what` names it for the reader. */
  once(path: Path, value: string, what = value): void {
    const first = this.#firstUses.get(value);
    if (first === undefined) this.#firstUses.set(value, path);
    else this.add(path, `${what} is already in line ${this.#document.placeOf(first).line}`);
  }

  /** Throws CLI_MISTAKES. */
  throwIfAny(): void {
    if (this.#found.length > 0) throw this.error();
  }

  error(): ChainError {
    const mistakes = this.#found
      .toSorted((a, b) => a.line - b.line || a.column - b.column)
      .map(({ file, line, column, problem }) => inline(`${file}:${line}:${column}: ${problem}`));
    return new ChainError('CLI_MISTAKES', { mistakes });
  }
}
