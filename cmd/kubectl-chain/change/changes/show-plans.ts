import type { Identity } from '../../core/chain/identity.ts';
import type { Session } from '../../core/chain/session.ts';
import { someOf } from '../../core/coverage/listing.ts';
import { printPaged, type PagerOptions } from '../../core/output/pager.ts';
import { loadReview } from '../../core/proposals/load-review.ts';
import { reviewLines } from '../../core/proposals/review/objects-review.ts';
import { draftBases } from '../../core/proposals/stated-base.ts';
import { printable } from '../../core/terminal/printable.ts';
import { paintDiff } from '../../core/terminal/terminal.ts';
import { shortTitle } from './governed-changes.ts';
import { plannedTerms } from './planned-grants.ts';
import type { ProposalPlan } from './submit-proposal.ts';

/** The review for the proposer. A member gets that of the voters, because his signature can be a vote too. */
export async function showPlans(
  session: Session,
  identity: Identity | undefined,
  plans: readonly ProposalPlan[],
  options: PagerOptions & { readonly full?: boolean },
): Promise<void> {
  const { terminal } = session;
  const isFull = options.full === true;
  let [text, notes] = ['', ''];
  for (const plan of plans) {
    const { cluster, fresh, followUps = [] } = plan;
    const contents = [...fresh, ...followUps];
    const bases = identity?.member.roles.includes('member')
      ? await draftBases(session, identity, { cluster, ...(await plannedTerms(session, plan)) }, fresh, followUps)
      : [];
    if (contents.length === 0) continue;
    const review = await loadReview(session, identity, { contents, bases, isFull, ungoverned: plan.ungoverned });
    text += `${text && '\n'}${review.counts} in cluster ${cluster}\n\n${paintDiff(terminal, reviewLines(review))}`;
    notes += review.note + contents.flatMap(({ remarks }) => remarks.map((line) => `${printable(line)}\n`)).join('');
    for (const [warning, alike] of Map.groupBy(contents, (one) => one.warning))
      if (warning !== undefined)
        notes += `warning: ${someOf(alike.map(({ change }) => shortTitle(change)))}: ${printable(warning)}\n`;
  }
  await printPaged(terminal, options, 'stderr', text);
  terminal.stderr(notes);
}
