import { inline } from '../../text/terminal.ts';
import type { Remark } from '../remark.ts';

/** The screen says these already, at the object that they are about. */
const SAID_IN_PLACE = new Set(['no-key', 'unreadable-content', 'diff-gave-up']);

/** One line for each. */
export const remarkLines = (remarks: readonly Remark[]): readonly string[] =>
  remarks
    .filter(({ kind }) => !SAID_IN_PLACE.has(kind))
    .map(({ level, text }) => `${level === 'warning' ? 'warning' : 'note'}: ${inline(text)}`);
