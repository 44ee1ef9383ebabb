import { configChangeSchema } from '../../../ledger/payload-schemas.ts';
import type { ConfigChange } from '../../../types/config-change.ts';
import { policiesInForce } from '../../chain/policies-in-force.ts';
import { clusterRecords } from '../../chain/state-documents.ts';
import { withRemarks, type ChangeOf, type PartialReview } from '../change-review.ts';
import type { ReviewContext } from '../review-context.ts';
import { reviewHoles } from '../../coverage/review-holes.ts';
import { canonical, reviewPolicy } from './review-policy.ts';

/** The review of a policy, with the holes that are left after the whole proposal. They follow from proven state, so all voters see the same. */
export async function reviewPolicyWithHoles(
  context: ReviewContext,
  change: ChangeOf<'policy-put' | 'policy-delete'>,
  all: readonly ConfigChange[],
): Promise<PartialReview | undefined> {
  const records = context.isPending ? await clusterRecords(context.sources.reader) : [];
  const clusters = new Map(records.map((record) => [record.name, record]));
  const specs = new Map((await policiesInForce(context.sources)).map(({ name, spec }) => [name, spec]));
  const before = specs.get(change.name);
  for (const one of all.filter((each) => configChangeSchema.safeParse(each).success)) {
    if (one.type === 'cluster-put') clusters.set(one.cluster.name, one.cluster);
    if (one.type === 'policy-delete') specs.delete(one.name);
    if (one.type === 'policy-put') for (const spec of canonical(one.spec)) specs.set(one.name, spec);
  }
  const review = await reviewPolicy(context, change, specs);
  if (review === undefined || !context.isPending) return review;
  const policies = [...specs].map(([name, spec]) => ({ name, spec }));
  return withRemarks(review, reviewHoles([...clusters.values()], policies, change.name, before));
}
