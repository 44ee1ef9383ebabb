import { someOf } from '../../../../src/codec/english.ts';
import type { Identity } from '../../core/chain/identity.ts';
import type { Session } from '../../core/chain/session.ts';
import { printPaged, type PagerOptions } from '../../core/output/pager.ts';
import { loadReview } from '../../../../src/review/proposal/load-review.ts';
import { reviewLines } from '../../../../src/review/objects/objects-review.ts';
import { rows } from '../../../../src/text/terminal.ts';
import { draftBases } from '../../../../src/review/bases/stated-base.ts';
import { printable } from '../../../../src/text/printable.ts';
import { paintDiff } from '../../core/terminal/terminal.ts';
import { WARNING } from '../../core/terminal/warning-log.ts';
import { shortTitle } from './governed-changes.ts';
import { plannedList } from './planned-grants.ts';
import type { ProposalPlan } from './submit-proposal.ts';
import { sourcesOf } from '../../core/proposals/sources.ts';

/** After a longer review, the warnings above it have left the screen. */
const SCREEN_LINES = 24;

/**
 * The review for the proposer, below all warnings. A member gets that of the voters, because his signature can be a vote too. Returns a line that
 * recalls the warnings after a long review, for the question; otherwise nothing. `rights` ends the review.
 */
export async function showPlans(
  session: Session,
  identity: Identity | undefined,
  plans: readonly ProposalPlan[],
  options: PagerOptions & { readonly full?: boolean },
  rights = '',
): Promise<string> {
  const { terminal } = session;
  const isFull = options.full === true;
  let [text, notes] = ['', ''];
  for (const plan of plans) {
    const { cluster, fresh, followUps = [] } = plan;
    const contents = [...fresh, ...followUps];
    const bases = identity?.member.roles.includes('member')
      ? await draftBases(session, identity, { cluster, grants: plannedList(plan) }, fresh, followUps)
      : [];
    for (const warning of plan.warnings ?? []) notes += `warning: ${printable(warning)}\n`;
    if (contents.length === 0) continue;
    const review = await loadReview(sourcesOf(session, identity), {
      contents,
      bases,
      isFull,
      ungoverned: plan.ungoverned,
    });
    text += `${text && '\n'}${review.counts} in cluster ${cluster}\n\n${paintDiff(terminal, reviewLines(review))}`;
    notes += review.note + contents.flatMap(({ remarks }) => remarks.map((line) => `${printable(line)}\n`)).join('');
    for (const [warning, alike] of Map.groupBy(contents, (one) => one.warning))
      if (warning !== undefined)
        notes += `warning: ${someOf([...new Set(alike.map(({ change }) => shortTitle(change)))])}: ${printable(warning)}\n`;
  }
  const below = notes + rights;
  terminal.stderr(below.match(WARNING)?.join('') ?? '');
  const warnings = terminal.warnings?.() ?? [];
  await printPaged(
    terminal,
    options,
    'stderr',
    warnings.length > 0 && text !== '' ? `\n${text}` : text,
    warnings.join(''),
  );
  terminal.stderr(below.replaceAll(WARNING, ''));
  return (text + below).split('\n').length > SCREEN_LINES ? recalled(warnings) : '';
}

function recalled(warnings: readonly string[]): string {
  const [first, ...others] = warnings.map((warning) => warning.slice('warning: '.length, warning.indexOf('\n')));
  if (first === undefined) return '';
  const start = `note: see the ${others.length === 0 ? 'warning' : `${others.length + 1} warnings`} above the review: `;
  const [row, more] = rows(start, first);
  return `${row}${more === undefined && others.length === 0 ? '' : ' ...'}\n`;
}
