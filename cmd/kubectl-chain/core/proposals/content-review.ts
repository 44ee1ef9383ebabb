import { renderDiff, type VerifiedBody } from '../../../../src/change/index.ts';
import { changeTitle } from '../../../../src/codec/change-title.ts';
import type { Proposal } from '../../../../src/modules/proposals/types.ts';
import { printable } from '../terminal/printable.ts';
import { contentWarningText } from './content-warnings.ts';
import { foldDiffs } from './folding/fold.ts';
import type { BoundChange, CheckedBase } from './stated-base.ts';
import { highlightsOf, summaryText } from './summary/summary.ts';

/** A change or a follow-up. */
export interface Content {
  readonly change: BoundChange;
  /** Undefined if it cannot be read. */
  readonly body: VerifiedBody | undefined;
  /** By default that of the body. */
  readonly diff?: readonly string[];
}

export interface ContentReview {
  /** One for each content. */
  readonly diffs: readonly (readonly string[])[];
  readonly summary: string;
  /** For the screen with the question. */
  readonly note: string;
}

/**
 * What a signature approves, for the author as for the voters and for `show`. `contents`: the changes, and then the follow-ups, each with its base.
 * `proposal`: absent for the author, who has read the old objects himself.
 */
export function contentReview(
  contents: readonly Content[],
  bases: readonly CheckedBase[],
  isFull: boolean,
  proposal?: Pick<Proposal, 'origin' | 'changeCount'>,
): ContentReview {
  const { diffs, note } = foldDiffs(
    contents.map(({ body, diff = body ? renderDiff(body) : [] }, i) => {
      const { lines = [], briefLines = lines } = bases[i] ?? {};
      return [...diff, ...(isFull ? lines : briefLines)];
    }),
    isFull,
    contents.map(({ change }) => change.attributes),
  );
  const summary = summaryText(
    contents.flatMap(({ change, body }, i) => (body ? highlightsOf(change.attributes, body, bases[i]) : [])),
    isFull,
  );
  const warnings = contents.map(({ change }, i) =>
    bases[i]?.warning ? `${printable(`warning: ${changeTitle(change.attributes)} ${bases[i].warning}`)}\n` : '',
  );
  return {
    diffs,
    summary: summary && summary + (proposal ? summaryCaveat(proposal, contents, bases) : ''),
    note: note + warnings.join('') + contentWarningText(contents.map(({ body }) => body)),
  };
}

function summaryCaveat(
  { origin, changeCount }: Pick<Proposal, 'origin' | 'changeCount'>,
  contents: readonly Content[],
  bases: readonly CheckedBase[],
): string {
  if (contents.some(({ body }) => body === undefined))
    return 'note: the summary lacks the changes whose content cannot be read\n';
  // The approval scope `diff` covers the changed fields alone, so only the proposer states the others.
  const isStated = ({ change: { attributes, binding } }: Content, i: number): boolean =>
    attributes.operation === 'UPDATE' && (binding === 'diff' || bases[i]?.checkedOld === null);
  return origin === 'propose' && contents.slice(0, changeCount).some(isStated)
    ? 'note: the summary may be incomplete: only the proposer states an old object\n'
    : '';
}
