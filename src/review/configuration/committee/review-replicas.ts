import { replicaCount } from '../../../governance/replicas.ts';
import { REPLICAS_KEY } from '../../../modules/committee/state-keys.ts';
import { yamlDiff, type ChangeOf, type PartialReview } from '../change-review.ts';
import type { ReviewContext } from '../review-context.ts';

const described = (count: number): string => (count === 1 ? 'a single node' : `${count} replicas`);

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
  const count = replicaCount(addresses);
  // After the vote, the state no longer says what it replaced.
  const before = context.isPending ? ((await context.document(REPLICAS_KEY))?.addresses ?? []) : undefined;
  const instead = before === undefined ? '' : ` instead of ${described(replicaCount(before))}`;
  return {
    title: `run ${described(count)}${instead}`,
    notes: replicaNotes(addresses),
    diff: yamlDiff(before && { addresses: before }, { addresses }),
  };
}
