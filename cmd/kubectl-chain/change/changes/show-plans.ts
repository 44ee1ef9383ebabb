import { changeTitle } from '../../../../src/codec/change-title.ts';
import type { Identity } from '../../core/chain/identity.ts';
import type { Session } from '../../core/chain/session.ts';
import { printPaged, type PagerOptions } from '../../core/output/pager.ts';
import { contentReview } from '../../core/proposals/content-review.ts';
import { dependentsText } from '../../core/proposals/dependents.ts';
import { cascadeWarning, changeReview, followUpReview } from '../../core/proposals/proposal-review.ts';
import { recreationLine } from '../../core/proposals/recreation-steps.ts';
import { draftBases } from '../../core/proposals/stated-base.ts';
import { printable } from '../../core/terminal/printable.ts';
import { plannedTerms } from './planned-grants.ts';
import type { ProposalPlan } from './submit-proposal.ts';

/** The diffs for the proposer. A member gets those of the voters, because his signature can be a vote too. */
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
    const { diffs, summary, note } = contentReview(contents, bases, isFull);
    const steps = fresh.map(({ change }) => change.attributes);
    text += [
      plans.length > 1 ? `\nCluster ${cluster}\n` : '',
      summary,
      ...steps.map((step, i) =>
        changeReview(terminal, changeTitle(step), diffs[i] ?? [], recreationLine(steps, step) + cascadeWarning(step)),
      ),
      ...followUps.map(({ change, grant }, i) =>
        followUpReview(terminal, { ...change.attributes, grant }, diffs[steps.length + i] ?? []),
      ),
    ].join('');
    notes += note + contents.flatMap(({ remarks }) => remarks.map((line) => `${printable(line)}\n`)).join('');
  }
  await printPaged(terminal, options, 'stderr', text);
  terminal.stderr(notes);
  for (const { cluster, fresh } of plans) {
    const changes = fresh.map(({ change }) => change.attributes);
    terminal.stderr(await dependentsText(session, cluster, changes, isFull));
  }
}
