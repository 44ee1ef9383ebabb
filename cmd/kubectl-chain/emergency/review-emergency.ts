import { configTitle } from '../../../src/client/config-title.ts';
import { BRAKES_KEY, breakGlassKey } from '../../../src/modules/emergency/state-keys.ts';
import { scopeText } from '../core/cluster/scope.ts';
import {
  counted,
  dateOf,
  when,
  yamlContext,
  yamlDiff,
  type ChangeOf,
  type PartialReview,
} from '../core/config/change-review.ts';
import { staleWarning, versionOf } from '../core/config/comparison.ts';
import { recordAt, reviewRecord } from '../core/config/record-review.ts';
import type { ReviewContext } from '../core/config/review-context.ts';
import { exactDuration } from '../core/output/age.ts';
import { overriddenVotes } from './overridden-votes.ts';

export async function reviewBrake(context: ReviewContext, change: ChangeOf<'brake-set'>): Promise<PartialReview> {
  const { org, untilMs, replaces } = change;
  const brake = (await context.document(BRAKES_KEY))?.find((one) => one.org === org && versionOf(one) === replaces);
  const until = untilMs === 0 ? 'the end of the vote' : dateOf(untilMs);
  const title = untilMs === 0 ? configTitle(change) : `move the end of the brake of ${org}`;
  if (brake === undefined) {
    return {
      title,
      warnings: when(context.isPending, staleWarning(`the brake of ${org}`)),
      diff: yamlDiff(undefined, { until }),
    };
  }
  const { member, clusters, match, reason, sinceMs } = brake;
  const stops = `${scopeText(match)} on ${clusters.join(', ')}`;
  const facts = { by: `${org}/${member}`, reason, since: dateOf(sinceMs), stops };
  return {
    title,
    weakenings: when(untilMs < brake.untilMs, `the brake ends early: changes of ${stops} are admitted again`),
    diff: yamlDiff({ ...facts, until: dateOf(brake.untilMs) }, { ...facts, until }),
  };
}

export function reviewTickets(change: ChangeOf<'tickets-put'>): PartialReview {
  const { org, member, cluster, match, untilMs, count } = change;
  const until = dateOf(untilMs);
  return {
    title: configTitle(change),
    weakenings: [
      `until ${until}, ${org}/${member} may make ${counted(count, 'change')} of ${scopeText(match)} on ${cluster} without votes while the chain has no quorum`,
    ],
    notes: ['the committee votes on each use afterwards'],
    diff: yamlDiff(undefined, { member: `${org}/${member}`, cluster, match, until, count }),
  };
}

export async function reviewBreakGlass(
  context: ReviewContext,
  change: ChangeOf<'breakglass-ratify'>,
): Promise<PartialReview> {
  const { org, id, uses } = change;
  const waiting = (await context.document(breakGlassKey(org)))?.unratified.find((one) => one.id === id);
  const records = [];
  for (const index of uses) records.push(await reviewRecord(context, index));
  return {
    title: configTitle(change),
    warnings: [
      ...(await overriddenVotes(context, uses)),
      ...when(
        context.isPending && waiting?.uses.join() !== uses.join(),
        `breakglass/${id} does not wait for this decision any more, so the proposal will fail`,
      ),
    ],
    notes: [`these changes were made already; if they are not accepted, ${org} may not open break-glass again`],
    diff: yamlContext(await permissionAt(context, id)),
    records,
  };
}

/** The record that opened the break-glass, or that used a ticket. */
async function permissionAt(context: ReviewContext, index: number): Promise<unknown> {
  const payload = (await recordAt(context, index))?.transaction.payload;
  if (payload?.kind === 'mutation' && payload.ticket !== undefined)
    return { ticket: `${payload.ticket.id}.${payload.ticket.number}`, issuedBy: `proposal/${payload.ticket.id}` };
  if (payload?.kind !== 'breakglass' || payload.open === null) return undefined;
  const { cluster, match, incident, forMs, uses } = payload.open;
  return {
    incident,
    openedBy: `${payload.org}/${payload.member}`,
    openedFor: `${counted(uses, 'change')} of ${scopeText(match)} on ${cluster} within ${exactDuration(forMs)}`,
  };
}
