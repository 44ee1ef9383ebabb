/** The layout of the review of configuration changes and ratifications. */
import { allOf, counted } from '../../codec/english.ts';
import type { Proposal } from '../../modules/proposals/types.ts';
import { plainText, say, type Text } from '../../text/sentence.ts';
import { COLUMNS, inline, rows } from '../../text/terminal.ts';
import {
  notesOf,
  outcomeText,
  ratifiedCounts,
  warningsOf,
  when,
  type ChangeReview,
  type RatifiedObjects,
} from '../configuration/change-review.ts';
import { foldRows, isFolded } from '../diff/folds.ts';
import { diffLines } from './diff.ts';
import { objectLines, riskReminder } from './objects.ts';
import { remarkLines } from './remarks.ts';

/** Weakenings that are longer than this together get a line each. */
const JOINED_WEAKENINGS_MAX = 120;

interface Layout {
  readonly lines: readonly string[];
  /** For the screen with the question. */
  readonly notes: readonly string[];
  /** A further note, for a review that is longer than the screen. */
  readonly reminder?: string;
}

/** The weakenings of all changes, then each change. Of new configuration, only what the standard policy has is folded. */
export function configurationLines(given: readonly ChangeReview[], isFull: boolean, state?: Proposal['state']): Layout {
  const isJoined = !isFull && areIndependentExemptions(given);
  const reviews = (isJoined ? joinAlike(given) : given).map((review) =>
    review.objects && !isFull ? { ...review, weakenings: [], diff: [], records: [] } : review,
  );
  const records = reviews.flatMap((review) => review.records);
  const whole = records.map((one) => one.rows);
  const diffs = isFull ? whole : foldRows(whole);
  const weakenings = reviews.flatMap((review) => review.weakenings);
  const outcome = reviews.length === 0 ? undefined : outcomeText(state);
  const lines = [
    ...(outcome === undefined ? [] : ['', outcome]),
    ...(weakenings.length === 0 ? [] : ['', 'Weakenings:', ...reviews.flatMap(weakeningLines)]),
    ...reviews.flatMap((review) => [
      '',
      ...fitted(review, '', review.title, '  '),
      ...warningsOf(review).flatMap((text) => fitted(review, '! warning: ', text, '!     ')),
      ...notesOf(review, isJoined).flatMap((text) => fitted(review, 'note: ', text, '  ')),
      ...(review.objects ? ['', ...ratifiedLines(review.objects), ...when(isFull, '')] : []),
      ...documentLines(review, isFull),
      ...review.records.flatMap((one) => ['', inline(one.title), ...diffLines(diffs[records.indexOf(one)] ?? [])]),
    ]),
  ];
  const warnings = reviews.flatMap(warningsOf);
  const above = [
    ...when(weakenings.length > 0, counted(weakenings.length, 'weakening')),
    ...when(warnings.length > 0, counted(warnings.length, 'warning')),
  ];
  return {
    lines,
    notes: when(diffs.some(isFolded), 'parts are folded; --full shows everything'),
    ...(above.length > 0 && { reminder: `the review above has ${allOf(above)}, marked with !` }),
  };
}

/** An entry of the JSON field `review`, which has the lines of the terminal. Fields may be added, never removed. */
export function changeReviewJson(review: ChangeReview): object {
  const { title, objects, unchecked: _unchecked, exemptAccounts: _accounts, standIns: _standIns, ...same } = review;
  return {
    title: plainText(title),
    ...same,
    warnings: warningsOf(review).map(plainText),
    notes: notesOf(review).map(plainText),
    records: review.records.map((one) => ({ index: one.index, title: one.title, diff: diffLines(one.rows) })),
    ...(objects && { objects: ratifiedLines(objects) }),
  };
}

/** Whether the order of the changes cannot matter, because each is about the exemptions of another policy. */
const areIndependentExemptions = (reviews: readonly ChangeReview[]): boolean =>
  reviews.length > 1 && new Set(reviews.flatMap(({ exemptionsOf }) => exemptionsOf ?? [])).size === reviews.length;

/** A right in the whole cluster needs the same entry in every policy, and a review says it once. */
function joinAlike(reviews: readonly ChangeReview[]): readonly ChangeReview[] {
  const said = new Set<string>();
  const isNew = (text: string): boolean => !said.has(text) && Boolean(said.add(text));
  const groups = Map.groupBy(reviews, ({ weakenings, diff }) => JSON.stringify([weakenings, diff]));
  return [...groups.values()].map((alike) => ({
    ...(alike[0] as ChangeReview),
    ...(alike.length > 1 && {
      title: `change the exemptions of policies ${alike.map(({ exemptionsOf }) => exemptionsOf).join(', ')}`,
    }),
    warnings: [...new Set(alike.flatMap(({ warnings }) => warnings))],
    unchecked: alike.flatMap(({ unchecked }) => unchecked).filter(({ text }) => isNew(plainText(text))),
    exemptAccounts: alike.flatMap(({ exemptAccounts = [] }) => exemptAccounts).filter(isNew),
    notes: alike.flatMap(({ notes }) => notes).filter(isNew),
    standIns: alike.flatMap(({ standIns = [] }) => standIns),
  }));
}

function weakeningLines(review: ChangeReview): readonly string[] {
  const { title, weakenings, exemptionsOf, people } = review;
  if (weakenings.length === 0) return [];
  const line = inline(say`! ${title}: ${weakenings.join('; ')}`);
  if (people === undefined && line.length <= (exemptionsOf === undefined ? JOINED_WEAKENINGS_MAX : COLUMNS))
    return [line];
  const heading = fitted(review, '! ', say`${title}:`, '!     ');
  return [...heading, ...weakenings.flatMap((one) => fitted(review, '!   ', one, '!     '))];
}

function documentLines(review: ChangeReview, isFull: boolean): readonly string[] {
  const { diff, briefDiff = diff, isDiffOptional } = review;
  if (isFull) return diff.map(inline);
  if (isDiffOptional) return [`--full shows its ${counted(diff.length, 'line')}.`];
  // A further row repeats the sign of its line.
  return briefDiff.flatMap((line) => fitted(review, '', line, line.charAt(0).padEnd(8)));
}

/** Only an exemption and a summary of people are wrapped, because they list dozens of names. Further rows are indented, so that they cannot pass for an entry. */
const fitted = (
  { exemptionsOf, people }: ChangeReview,
  start: string,
  text: Text,
  nextStart: string,
): readonly string[] =>
  (exemptionsOf ?? people) === undefined ? [start + inline(text)] : rows(start, text, nextStart);

const ratifiedLines = (objects: RatifiedObjects): readonly string[] => [
  ratifiedCounts(objects),
  ...objectLines(objects.review),
  ...riskReminder(objects.review),
  ...remarkLines(objects.review.remarks),
  ...(objects.unstored ?? []).map(inline),
];
