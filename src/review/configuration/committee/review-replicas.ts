import { replicaCount } from '../../../governance/replicas.ts';
import { REPLICAS_KEY } from '../../../modules/committee/state-keys.ts';
import { yamlDiff, type ChangeOf, type PartialReview } from '../change-review.ts';
import type { ReviewContext } from '../review-context.ts';

export const replicaNotes = (addresses: readonly string[]): readonly string[] =>
  replicaCount(addresses) === 1
    ? ['governed changes will be refused whenever that node restarts']
    : [
        'replicas keep the gate running while one of them is down; they add no votes, and do not verify the log independently',
      ];

export async function reviewReplicas(
  context: ReviewContext,
  { addresses }: ChangeOf<'replicas-put'>,
): Promise<PartialReview> {
  // After the vote, the state no longer says what it replaced.
  const before = context.isPending ? ((await context.document(REPLICAS_KEY))?.addresses ?? []) : undefined;
  return {
    known: before ? { replicas: replicaCount(before) } : {},
    notes: replicaNotes(addresses),
    diff: yamlDiff(before && { addresses: before }, { addresses }),
  };
}
