import { printPaged, type PagerOptions } from '../output/pager.ts';
import { isTable, type OutputOptions } from '../output/print.ts';
import type { Terminal } from '../terminal/terminal.ts';
import { proposalMarkdown } from '../../../../src/review/proposal/markdown.ts';
import type { ProposalJson } from '../../../../src/review/proposal/proposal-json.ts';

export interface ReviewOptions extends OutputOptions, PagerOptions {
  /** False with --no-diff. */
  readonly diff?: boolean;
}

/** True if the output is for people. */
export const isReview = (options: ReviewOptions): boolean => options.output === 'markdown' || isTable(options);

interface ShownReview {
  readonly diffs: readonly (readonly string[])[];
  readonly text: (terminal: Terminal, diffs: ShownReview['diffs']) => string;
  readonly notes: string;
}

/** The terminal and a pull request get the same lines. */
export async function printReview(
  terminal: Terminal,
  options: ReviewOptions,
  proposal: ProposalJson,
  { diffs, text, notes }: ShownReview,
): Promise<void> {
  if (options.output === 'markdown') {
    const withoutColours = { ...terminal, isInteractive: false };
    const wanted = options.diff === false ? undefined : diffs;
    return terminal.stdout(proposalMarkdown(proposal, wanted, (shown) => `${text(withoutColours, shown)}\n${notes}`));
  }
  await printPaged(terminal, options, 'stdout', text(terminal, diffs));
  terminal.stderr(notes);
}
