import { plainText, type Sentence } from '../../text/sentence.ts';
import { ungovernedJson } from '../objects/ungoverned.ts';
import type { Review } from '../review.ts';
import { proposalHighlights } from '../risks/summary.ts';
import type { ReadProposal } from './contents.ts';
import { describeProposal, type ProposalJson } from './proposal-json.ts';
import { changeReviewJson } from '../terminal/configuration.ts';
import { diffLines } from '../terminal/diff.ts';

/** The same data, with each sentence as a string. */
type Plain<T> = T extends Sentence ? string : T extends string | number ? T : { readonly [K in keyof T]: Plain<T[K]> };

export interface ShownJson extends ProposalJson {
  /** Of a configuration, as before there was `voterReview`. */
  readonly review?: readonly object[];
  readonly voterReview: Plain<Review>;
}

/** A proposal with its contents and its review, for scripts; fields may be added, never removed. */
export function shownJson(read: ReadProposal, review: Review): ShownJson {
  const described = describeProposal(read);
  const voterReview = withPlainTexts(review);
  if (described.type === 'configuration')
    return { ...described, review: review.configuration.map(changeReviewJson), voterReview };
  const { contents, bases, appliedBy, ungoverned } = read;
  const bodies = contents.map(({ body }) => body);
  const highlights = proposalHighlights(described, bodies, bases);
  const contentAt = (i: number): object => {
    const { body, rows = [], reason = '' } = contents[i] ?? {};
    const diff = body ? diffLines([...rows, ...(bases[i]?.rows ?? [])]) : null;
    return { summary: highlights[i] ?? null, diff, diffUnavailable: reason };
  };
  const changes = described.changes.map((change, i) => ({
    ...change,
    ...(appliedBy[i]?.length && { appliedBy: appliedBy[i] }),
    ...contentAt(i),
  }));
  const followUps = described.followUps?.map((one, i) => ({ ...one, ...contentAt(changes.length + i) }));
  return {
    ...described,
    changes,
    ...(followUps && { followUps }),
    ...(ungoverned && { ungoverned: ungovernedJson(ungoverned) }),
    voterReview,
  };
}

const isSentence = (value: unknown): value is Sentence =>
  typeof value === 'object' && value !== null && 'parts' in value;

const withPlainTexts = (review: Review): Plain<Review> =>
  JSON.parse(
    JSON.stringify(review, (_key, value: unknown) => (isSentence(value) ? plainText(value) : value)),
  ) as Plain<Review>;
