import { say, type Text } from '../../../../src/text/sentence.ts';
import { screen } from '../../../../src/text/terminal.ts';
import type { Terminal } from './terminal.ts';
import { withoutOrg } from '../../../../src/client/sentences/naming.ts';

/** A sentence about people as one company reads it, without its own name. */
export const plainly = ({ known }: Pick<Terminal, 'known'>, text: string): string =>
  withoutOrg(text, known?.orgs ?? []);

/** Writes each text as one line on standard error. */
export const tell = (terminal: Pick<Terminal, 'stderr'>, ...texts: readonly Text[]): void =>
  terminal.stderr(screen(texts));

/** The same on standard output. */
export const answer = (terminal: Pick<Terminal, 'stdout'>, ...texts: readonly Text[]): void =>
  terminal.stdout(screen(texts));

/** `details` begin with two spaces, so that they read as a part of the warning. */
export function warn(terminal: Pick<Terminal, 'stderr' | 'warnings'>, text: Text, ...details: readonly Text[]): void {
  const lines = [say`warning: ${text}`, ...details];
  terminal.warnings?.push({ text, lines });
  tell(terminal, ...lines);
}
