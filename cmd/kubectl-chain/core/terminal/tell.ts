import type { Text } from '../../../../src/text/sentence.ts';
import { inline } from '../../../../src/text/terminal.ts';
import type { Terminal } from './terminal.ts';

const lines = (texts: readonly Text[]): string => texts.map((text) => `${inline(text)}\n`).join('');

/** Writes each text as one line on standard error. */
export const tell = (terminal: Pick<Terminal, 'stderr'>, ...texts: readonly Text[]): void =>
  terminal.stderr(lines(texts));

/** The same on standard output. */
export const answer = (terminal: Pick<Terminal, 'stdout'>, ...texts: readonly Text[]): void =>
  terminal.stdout(lines(texts));
