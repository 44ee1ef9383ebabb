/** The layout of the review of configuration changes and ratifications. */
import { allOf, counted } from '../../codec/english.ts';
import type { Proposal } from '../../modules/proposals/types.ts';
import { command, plainText, say, type Text } from '../../text/sentence.ts';
import { COLUMNS, inline, rows } from '../../text/terminal.ts';
import { when, type ChangeReview, type RatifiedObjects } from '../configuration/change-review.ts';
import { reviewLines } from '../objects/objects-review.ts';
import { foldRows, isFolded } from '../diff/folds.ts';
import { diffLines } from './diff.ts';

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
  const lines = [
    ...(reviews.length === 0 ? [] : outcomeLines(state)),
    ...(weakenings.length === 0 ? [] : ['', 'Weakenings:', ...reviews.flatMap(weakeningLines)]),
    ...reviews.flatMap((review) => [
      '',
      ...fitted(review, '', review.title, '  '),
      ...warningsOf(review).flatMap((text) => fitted(review, '! warning: ', text, '!     ')),
      ...notesOf(review, isJoined).flatMap((text) => fitted(review, 'note: ', text, '  ')),
      ...(review.objects ? ['', ...objectLines(review.objects), ...when(isFull, '')] : []),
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
    notes: notesOf(review, false).map(plainText),
    records: review.records.map((one) => ({ index: one.index, title: one.title, diff: diffLines(one.rows) })),
    ...(objects && { objects: objectLines(objects) }),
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

const warningsOf = ({ warnings, unchecked }: ChangeReview): readonly Text[] => [
  ...warnings,
  ...unchecked.map(({ text }) => text),
];

/** An exemption that comes with a release is easily taken for a part of it. Without --policy, one command removes it from all policies. */
function notesOf(review: ChangeReview, isJoined: boolean): readonly Text[] {
  const { exemptionsOf, exemptAccounts = [], notes, standIns = [] } = review;
  const policy = isJoined ? '' : ` --policy ${exemptionsOf}`;
  const lasting = exemptAccounts.map((account) => {
    const removal = `kubectl chain propose exemption --serviceaccount ${account}${policy} --remove`;
    return say`this exemption does not expire; to remove it: ${command(removal)}`;
  });
  return [...lasting, ...notes, ...standIns];
}

function weakeningLines(review: ChangeReview): readonly string[] {
  const { title, weakenings, exemptionsOf } = review;
  if (weakenings.length === 0) return [];
  const line = inline(say`! ${title}: ${weakenings.join('; ')}`);
  if (line.length <= (exemptionsOf === undefined ? JOINED_WEAKENINGS_MAX : COLUMNS)) return [line];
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

/** Only an exemption is wrapped, because an operator's lists dozens of kinds. Further rows are indented, so that they cannot pass for an entry. */
const fitted = ({ exemptionsOf }: ChangeReview, start: string, text: Text, nextStart: string): readonly string[] =>
  exemptionsOf === undefined ? [start + inline(text)] : rows(start, text, nextStart);

const objectLines = ({ counts, review, unstored = [] }: RatifiedObjects): readonly string[] => [
  `Objects: ${counts.map(({ action, count }) => `${count} ${action}`).join(', ') || 'none changed'}`,
  ...reviewLines(review).map(inline),
  ...review.note.split('\n').filter(Boolean),
  ...unstored.map(inline),
];

function outcomeLines(state: Proposal['state'] | undefined): readonly string[] {
  if (state === undefined || state === 'OPEN' || state === 'APPROVED') return [];
  const outcome =
    state === 'EXECUTED'
      ? 'This was executed. The diff compares it with the configuration at that time; later votes may have changed it again.'
      : `This ended as ${state} and changed nothing. The diff compares it with the configuration that it was proposed for.`;
  return ['', outcome];
}
