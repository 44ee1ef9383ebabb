import { counted } from '../../../codec/english.ts';
import { BRAKES_KEY } from '../../../modules/emergency/state-keys.ts';
import { scopeText } from '../../cluster/scope.ts';
import { dateOf, when, yamlDiff, type ChangeOf, type PartialReview } from '../change-review.ts';
import { staleWarning, versionOf } from '../comparison.ts';
import type { ReviewContext } from '../review-context.ts';

export async function reviewBrake(context: ReviewContext, change: ChangeOf<'brake-set'>): Promise<PartialReview> {
  const { org, untilMs, replaces } = change;
  const brake = (await context.document(BRAKES_KEY))?.find((one) => one.org === org && versionOf(one) === replaces);
  const until = untilMs === 0 ? 'the end of the vote' : dateOf(untilMs);
  if (brake === undefined) {
    return {
      warnings: when(context.isPending, staleWarning(`the brake of ${org}`)),
      diff: yamlDiff(undefined, { until }),
    };
  }
  const { member, team, clusters, match, reason, sinceMs } = brake;
  const stops = `${scopeText(match)} on ${clusters.join(', ')}`;
  const facts = { by: `${org}/${member}`, ...(team !== undefined && { team }), reason, since: dateOf(sinceMs), stops };
  return {
    weakenings: when(untilMs < brake.untilMs, `the brake ends early: changes of ${stops} are admitted again`),
    diff: yamlDiff({ ...facts, until: dateOf(brake.untilMs) }, { ...facts, until }),
  };
}

export function reviewTickets(change: ChangeOf<'tickets-put'>): PartialReview {
  const { org, member, cluster, match, untilMs, count } = change;
  const until = dateOf(untilMs);
  return {
    weakenings: [
      `until ${until}, ${org}/${member} may make ${counted(count, 'change')} of ${scopeText(match)} on ${cluster} without votes while the chain has no quorum`,
    ],
    notes: ['each use of a ticket is voted on afterwards'],
    diff: yamlDiff(undefined, { member: `${org}/${member}`, cluster, match, until, count }),
  };
}
