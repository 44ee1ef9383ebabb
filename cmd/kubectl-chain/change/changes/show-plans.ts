import { someOf } from '../../../../src/codec/english.ts';
import type { Identity } from '../../core/chain/identity.ts';
import type { Session } from '../../core/chain/session.ts';
import { printPaged, type PagerOptions } from '../../core/output/pager.ts';
import { rows, screen } from '../../../../src/text/terminal.ts';
import { paintDiff, type Warning } from '../../core/terminal/terminal.ts';
import { shortTitle } from './governed-changes.ts';
import { deadlineWarnings, plannedList, plannedTerms } from './planned-grants.ts';
import type { ProposalPlan, ShownChange } from './submit-proposal.ts';
import { sourcesOf } from '../../core/proposals/sources.ts';
import { tell, warn } from '../../core/terminal/tell.ts';
import { buildReview } from '../../../../src/review/build-review.ts';
import { headingLines } from '../../../../src/review/terminal/heading.ts';
import { objectLines } from '../../../../src/review/terminal/objects.ts';
import { noteLines } from '../../../../src/review/terminal/review.ts';
import { rightsLines } from '../../../../src/review/terminal/rights.ts';
import type { Text } from '../../../../src/text/sentence.ts';

/** After a longer review, the warnings above it have left the screen. */
const SCREEN_LINES = 24;

/**
 * The review for the proposer, below all warnings. A member gets that of the voters, because an author's signature can be a vote too. Returns a line that
 * recalls the warnings after a long review, for the question; otherwise nothing. `replaces` are the earlier releases that these plans end.
 */
export async function showPlans(
  session: Session,
  identity: Identity | undefined,
  plans: readonly ProposalPlan[],
  options: PagerOptions & { readonly full?: boolean },
  replaces: readonly number[] = [],
): Promise<string> {
  const { terminal } = session;
  const texts: string[] = [];
  const notes: Text[] = [];
  const rights: string[] = [];
  for (const plan of plans) {
    const { cluster, fresh: changes, followUps = [], ungoverned } = plan;
    const contents = [...changes, ...followUps];
    const granting = identity && (await plannedTerms(session, plan, identity.org));
    const own = [
      ...(plan.warnings ?? []),
      ...contentWarnings(contents),
      ...(granting ? deadlineWarnings(granting) : []),
    ];
    for (const text of own) warn(terminal, text);
    if (contents.length === 0) continue;
    const isByVoter = identity?.member.roles.includes('member') === true;
    const draft = { cluster, changes, followUps, ungoverned, grants: plannedList(plan), isByVoter, granting, replaces };
    const review = await buildReview(sourcesOf(session, identity), draft, { isFull: options.full });
    // The author's other warnings stand above the review too, and are recalled together with these.
    const { warning = [], note = [] } = Object.groupBy([...review.context, ...review.notes], ({ level }) => level);
    for (const { text } of warning) warn(terminal, text);
    texts.push(paintDiff(terminal, [...headingLines(review.heading), '', ...objectLines(review)]));
    notes.push(...noteLines({ ...review, context: [], notes: note }), ...contents.flatMap(({ remarks }) => remarks));
    if (granting !== undefined) rights.push('', ...rightsLines(review.rights));
  }
  const text = texts.join('\n');
  const warnings = terminal.warnings ?? [];
  await printPaged(
    terminal,
    options,
    'stderr',
    warnings.length > 0 && text !== '' ? `\n${text}` : text,
    screen(warnings.flatMap(({ lines }) => lines)),
  );
  tell(terminal, ...notes, ...rights);
  return text.split('\n').length + notes.length + rights.length > SCREEN_LINES ? recalled(warnings) : '';
}

const contentWarnings = (contents: readonly ShownChange[]): readonly string[] =>
  [...Map.groupBy(contents, ({ warning }) => warning)].flatMap(([warning, alike]) =>
    warning === undefined ? [] : `${someOf([...new Set(alike.map(({ change }) => shortTitle(change)))])}: ${warning}`,
  );

function recalled([first, ...others]: readonly Warning[]): string {
  if (first === undefined) return '';
  const start = `note: see the ${others.length === 0 ? 'warning' : `${others.length + 1} warnings`} above the review: `;
  const [row, more] = rows(start, first.text);
  return `${row}${more === undefined && others.length === 0 ? '' : ' ...'}\n`;
}
