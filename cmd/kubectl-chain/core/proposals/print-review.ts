import { reviewMarkdown } from '../../../../src/review/proposal/markdown.ts';
import type { Review } from '../../../../src/review/review.ts';
import { noteLines, reviewLines } from '../../../../src/review/terminal/review.ts';
import { printPaged, type PagerOptions } from '../output/pager.ts';
import { isTable, type OutputOptions } from '../output/print.ts';
import { tell } from '../terminal/tell.ts';
import { paintDiff, type Terminal } from '../terminal/terminal.ts';

export interface ReviewOptions extends OutputOptions, PagerOptions {
  /** False with --no-diff. */
  readonly diff?: boolean;
}

/** True for the formats that only a review has. */
export const isDocument = ({ output }: ReviewOptions): boolean => output === 'markdown' || output === 'html';

/** True if the output is for people. */
export const isReview = (options: ReviewOptions): boolean => isDocument(options) || isTable(options);

export async function printReview(terminal: Terminal, options: ReviewOptions, review: Review): Promise<void> {
  if (options.output === 'markdown') return terminal.stdout(reviewMarkdown(review, options.diff));
  // Only this format needs the HTML libraries, which would slow down every vote.
  if (options.output === 'html')
    return terminal.stdout((await import('../../../../src/review/html/page.ts')).reviewPage(review));
  await printPaged(terminal, options, 'stdout', paintDiff(terminal, reviewLines(review)));
  tell(terminal, ...noteLines(review, terminal.rows));
}
