import { accessText } from '../../../client/config-title.ts';
import { counted } from '../../../codec/english.ts';
import { accessKey } from '../../../modules/access/state-keys.ts';
import type { AccessGrant } from '../../../modules/access/types.ts';
import { dateOf, when, yamlDiff, type PartialReview } from '../change-review.ts';
import type { ReviewContext } from '../review-context.ts';
import { exactDuration } from '../../../text/durations.ts';
import { matchesAnyGlob } from '../../../governance/pattern.ts';
import { periodsBetween } from '../../../modules/emergency/brake-periods.ts';
import { PLANNED_BRAKES_KEY } from '../../../modules/emergency/state-keys.ts';
import type { Scope } from '../../../modules/emergency/types.ts';

export const grantText = (grant: AccessGrant): string =>
  `for ${exactDuration(grant.forMs)} from the deciding vote, the Kubernetes user ${grant.user} needs no further votes to ${accessText(grant)}`;

export async function reviewAccess(context: ReviewContext, grant: AccessGrant): Promise<PartialReview> {
  const { type: _type, org, member, forMs, ...scope } = grant;
  const { verbs, replicas } = scope;
  return {
    known: { hasDetails: true },
    weakenings: [
      grantText(grant),
      ...when(
        verbs.includes('exec'),
        "a shell can use the Pod's Secrets and ServiceAccount, including any exemption of that account; commands typed in the shell are not recorded",
      ),
      ...when(
        verbs.includes('exec') || verbs.includes('port-forward'),
        'an open shell or port-forward stays open after the access ends, because a webhook cannot close connections',
      ),
      ...when(replicas?.min === 0, 'scaling to 0 stops a workload'),
    ],
    warnings: await brakeWarnings(context, grant),
    notes: [
      ...when(
        verbs.includes('delete-pod'),
        'deleting a Pod ignores disruption budgets and may be forced; a Pod without a controller does not come back',
      ),
      ...when(
        verbs.some((verb) => verb !== 'exec' && verb !== 'port-forward'),
        'a new Pod may pull another image if its tag has moved',
      ),
      'the access also allows actions that were rejected in other proposals',
      ...when(replicas !== undefined, 'a StatefulSet with whenScaled: Delete loses volumes when it is scaled down'),
      ...(await stateNotes(context)),
    ],
    diff: yamlDiff(undefined, { member: `${org}/${member}`, ...scope, for: exactDuration(forMs) }),
  };
}

async function brakeWarnings(context: ReviewContext, grant: AccessGrant): Promise<readonly string[]> {
  if (!context.isPending || grant.verbs.every((verb) => verb === 'exec' || verb === 'port-forward')) return [];
  const nowMs = context.sources.nowMs();
  const isThere = ({ namespaces = ['*'] }: Scope): boolean =>
    grant.namespaces.some((one) => matchesAnyGlob(namespaces, one));
  return ((await context.document(PLANNED_BRAKES_KEY)) ?? [])
    .filter(
      (brake) =>
        periodsBetween(brake, nowMs, nowMs + grant.forMs).length > 0 &&
        matchesAnyGlob(brake.clusters, grant.cluster) &&
        brake.match.some(isThere),
    )
    .map(({ id }) => `during the planned brake/${id}, this access allows only exec and port-forward`);
}

async function stateNotes(context: ReviewContext): Promise<readonly string[]> {
  const { id = 'ID', state } = context.proposal ?? {};
  const close = `to close it early: kubectl chain withdraw ${id}`;
  if (state !== 'EXECUTED') return when(context.isPending, `each use is recorded, and a brake stops it; ${close}`);
  const access = await context.document(accessKey(id));
  const list = `kubectl chain audit --proposal ${id}`;
  if (access === undefined) return [`the access has ended; to see how it was used: ${list}`];
  const { end, untilMs, useCount } = access;
  return [
    end === undefined
      ? `the access is open until ${dateOf(untilMs)}; ${close}`
      : `the access ended at ${dateOf(untilMs)} (${end})`,
    `${counted(useCount, 'use')}: ${list}`,
  ];
}
