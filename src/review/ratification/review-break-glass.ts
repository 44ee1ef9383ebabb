import { counted } from '../../codec/english.ts';
import { holderName, teamField } from '../../modules/emergency/holders.ts';
import { breakGlassKey } from '../../modules/emergency/state-keys.ts';
import { mapConcurrently } from '../chain/concurrency.ts';
import { scopeText } from '../cluster/scope.ts';
import { when, withRemarks, yamlContext, type ChangeOf, type PartialReview } from '../configuration/change-review.ts';
import { recordAt, recordTitle } from '../configuration/record-review.ts';
import type { ReviewContext } from '../configuration/review-context.ts';
import { exactDuration } from '../../text/durations.ts';
import { objectName } from '../objects/names.ts';
import { risk, type Risk } from '../risks/risk.ts';
import { readUses, stillCounted, storedWrites, type Use } from './break-glass-steps.ts';
import { hasLeaf } from './net-change.ts';
import { overriddenVotes } from './overridden-votes.ts';
import { READ_AT_ONCE_MAX } from './recent-records.ts';
import { reviewSteps } from './review-changes.ts';

export async function reviewBreakGlass(
  context: ReviewContext,
  change: ChangeOf<'breakglass-ratify'>,
): Promise<PartialReview> {
  const { org, id, uses: indexes } = change;
  const waiting = (await context.document(breakGlassKey(org)))?.unratified.find((one) => one.id === id);
  const uses = await readUses(context.sources, await context.sources.requester(), indexes);
  const writes = await storedWrites(context.sources, uses);
  const connections = uses.filter(({ place }) => place.operation === 'CONNECT');
  const unstored = uses.filter(
    (use) => !writes.some((write) => hasLeaf(write, use.leaf)) && !connections.includes(use),
  );
  const permission = await permissionAt(context, id);
  const users = [...new Set(uses.map(({ place }) => place.user))];
  const why = permission?.['incident'] === undefined ? 'with a ticket' : `for ${permission['incident']}`;
  const counting = await stillCounted(context.sources, unstored);
  const { objects, unchecked } = await reviewSteps(context, writes, connections.map(connectionRisk), counting);
  const overridden = await overriddenVotes(context, indexes);
  return {
    ...withRemarks(overridden, {
      warnings: when(
        context.isPending && waiting?.uses.join() !== indexes.join(),
        `breakglass/${id} is no longer waiting for this decision, so the proposal will fail`,
      ),
      unchecked,
    }),
    known: { users },
    notes: [
      `${users.join(', ')} has already made these changes, ${why}`,
      ...when(
        context.isPending,
        `rejecting leaves them in place, and blocks break-glass for ${holderName({ ...waiting, org })} until a later vote accepts them`,
      ),
    ],
    objects: { ...objects, unstored: [...new Set(unstored.map(unstoredLine))] },
    diff: yamlContext(permission),
    records: await mapConcurrently(uses, READ_AT_ONCE_MAX, async ({ record, rows }) => {
      return { index: record.index, title: await recordTitle(context, record), rows };
    }),
  };
}

const connectionRisk = ({ place }: Use): Risk =>
  risk('connection', `${place.subresource}; the log does not show what was done there`, { ...place, subresource: '' });

const unstoredLine = ({ place }: Use): string =>
  `tried to ${place.operation.toLowerCase()} ${objectName(place)}, which the API server did not store`;

/** The record that opened the break-glass, or that used a ticket. Later records may have widened or extended it. */
async function permissionAt(context: ReviewContext, index: number): Promise<Record<string, string> | undefined> {
  const payload = (await recordAt(context.sources, index))?.transaction.payload;
  if (payload?.kind === 'mutation' && payload.ticket !== undefined)
    return { ticket: `${payload.ticket.id}.${payload.ticket.number}`, issuedBy: `proposal/${payload.ticket.id}` };
  if (payload?.kind !== 'breakglass' || payload.open === null) return undefined;
  const { cluster, match, incident, forMs, uses } = payload.open;
  return {
    incident,
    openedBy: `${payload.org}/${payload.member}`,
    ...teamField(payload.team),
    openedFor: `initially ${counted(uses, 'change')} of ${scopeText(match)} on ${cluster} within ${exactDuration(forMs)}`,
  };
}
