/** The layout of a whole review for a terminal. The plugin only colours these lines. */
import { inline, rows } from '../../text/terminal.ts';
import type { Review } from '../review.ts';
import { configurationLines } from './configuration.ts';
import { commentLines, headingLines, longReasonLines } from './heading.ts';
import { changeLines, riskReminder, summaryLines } from './objects.ts';
import { remarkLines } from './remarks.ts';
import { rightsLines } from './rights.ts';

type Lines = readonly string[];

/** A review of so few lines needs no empty ones between its parts. */
const COMPACT_LINES_MAX = 4;

const configurationOf = ({ configuration, isFull, proposal }: Review): ReturnType<typeof configurationLines> =>
  configurationLines(configuration, isFull, proposal?.state);

/** It begins with what decides: the counts, the warnings and the risks. Markdown passes `changes` and `configuration` to shorten them. */
export function reviewLines(
  review: Review,
  changes: Lines = changeLines(review),
  configuration: Lines = configurationOf(review).lines,
): Lines {
  const { heading, context, comments } = review;
  const risks = summaryLines(review);
  const parts = [
    [...headingLines(heading), ...context.flatMap(({ text }) => rows('! ', text, '!   '))],
    risks,
    // Between the two, so that no comment pushes the risks off the first screen, or the changes off the last.
    longReasonLines(heading),
    ...comments.map((comment) => commentLines(comment, review.proposal?.electors)),
    changes[0] === '' ? changes.slice(1) : changes,
    heading.unlisted === '' ? [] : [inline(heading.unlisted)],
    rightsLines(review.rights),
  ].filter((part) => part.length > 0);
  const length = risks.length + Number(risks.length > 0 && Boolean(changes[0])) + changes.length;
  const isCompact = length <= COMPACT_LINES_MAX && comments.length === 0;
  return [...parts.flatMap((part, i) => (i === 0 || isCompact ? part : ['', ...part])), ...configuration];
}

/** The lines for the screen with the question, which a pager does not cover. `screenRows` is the height of that screen. */
export function noteLines(review: Review, screenRows = Infinity): Lines {
  const { isFull, context, configuration, notes, unchecked } = review;
  const { lines, notes: folds, reminder } = configurationOf(review);
  const reminders = [
    ...(context.length > 0
      ? [`see the ${context.length === 1 ? 'warning' : `${context.length} warnings`} at the top of the review`]
      : []),
    ...(reminder === undefined ? [] : [reminder]),
  ];
  const isOffScreen = reminders.length > 0 && reviewLines(review, changeLines(review), lines).length >= screenRows;
  // These stand under their change already.
  const shown = new Set(configuration.flatMap((one) => one.unchecked).map(({ kind }) => kind));
  // Many voters never have access to the cluster. A check that misses it says so itself.
  const special = unchecked.filter(({ kind }) => !shown.has(kind) && (isFull || kind !== 'cluster-not-read'));
  return [
    ...[...(isOffScreen ? reminders : []), ...folds].map((text) => `note: ${inline(text)}`),
    ...riskReminder(review),
    ...remarkLines([...notes, ...special]),
  ];
}
