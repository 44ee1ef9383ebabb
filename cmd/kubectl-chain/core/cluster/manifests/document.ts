import { ChainError } from '../../../../../src/errors/chain-error.ts';
import { lineAt } from '../../../../../src/files/text.ts';

/** A file, or a part of one. */
export interface ManifestDocument {
  readonly file: string;
  /** The line of the file in which `text` begins. */
  readonly line: number;
  readonly text: string;
}

/** Creates the errors for offsets in the text. */
export const refusalIn =
  ({ file, line, text }: ManifestDocument) =>
  (offset: number, reason: string): ChainError =>
    new ChainError('CLI_FILE', { file: `${file}:${line + lineAt(text, offset) - 1}`, reason });
