import { changeTitle } from '../../../../src/codec/change-title.ts';
import type { ProposalPlan } from './submit-proposal.ts';
import type { Session } from '../../core/chain/session.ts';
import { printPaged, type PagerOptions } from '../../core/output/pager.ts';
import { dependentsText } from '../../core/proposals/dependents.ts';
import { foldDiffs } from '../../core/proposals/fold.ts';
import { changeReview, followUpReview } from '../../core/proposals/proposal-review.ts';
import { summaryText } from '../../core/proposals/summary/summary.ts';
import { recreationLine } from '../../core/proposals/recreation-steps.ts';
import { printable } from '../../core/terminal/printable.ts';

/** The diffs for the proposer. */
export async function showPlans(
  session: Session,
  parts: readonly Pick<ProposalPlan, 'cluster' | 'fresh' | 'followUps'>[],
  options: PagerOptions & { readonly full?: boolean },
): Promise<void> {
  const { terminal } = session;
  const all = parts.flatMap(({ fresh, followUps = [] }) => [...fresh, ...followUps]);
  const { diffs, note } = foldDiffs(
    all.map(({ diff }) => diff),
    options.full === true,
    all.map(({ change }) => change.attributes),
  );
  const shown = parts.flatMap(({ cluster, fresh, followUps = [] }) => {
    const steps = fresh.map(({ change }) => change.attributes);
    const reviews = fresh.map((one) => {
      const { attributes } = one.change;
      const diff = diffs[all.indexOf(one)] ?? [];
      return changeReview(terminal, changeTitle(attributes), diff, recreationLine(steps, attributes));
    });
    const later = followUps.map((one) =>
      followUpReview(terminal, { ...one.change.attributes, grant: one.grant }, diffs[all.indexOf(one)] ?? []),
    );
    const summary = summaryText(
      [...fresh, ...followUps].flatMap(({ highlights }) => highlights),
      options.full === true,
    );
    return [parts.length > 1 ? `\nCluster ${cluster}\n` : '', summary, ...reviews, ...later];
  });
  await printPaged(terminal, options, 'stderr', shown.join(''));
  terminal.stderr(note + all.flatMap(({ remarks }) => remarks.map((line) => `${printable(line)}\n`)).join(''));
  for (const { cluster, fresh } of parts) {
    const changes = fresh.map(({ change }) => change.attributes);
    terminal.stderr(await dependentsText(session, cluster, changes, options.full === true));
  }
}
