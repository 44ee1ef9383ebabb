import type { Proposal } from '../../modules/proposals/types.ts';
import type { ChangeReview } from './change-review.ts';
import { configurationLines } from '../terminal/configuration.ts';
import { paintDiff, type Terminal } from '../../../cmd/kubectl-chain/core/terminal/terminal.ts';

export function configText(
  terminal: Terminal,
  given: readonly ChangeReview[],
  isFull: boolean,
  proposal?: Proposal,
): { readonly text: string; readonly note: string } {
  const { lines, notes, reminder } = configurationLines(given, isFull, proposal?.state);
  const all = [...notes, ...(reminder !== undefined && lines.length >= terminal.rows ? [reminder] : [])];
  return { text: paintDiff(terminal, lines), note: all.map((one) => `note: ${one}\n`).join('') };
}
