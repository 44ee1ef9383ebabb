import { isOpenFinding } from '../../../../src/change/index.ts';
import { nativeBackend } from '../../../../src/crypto/index.ts';
import { observersNeeded } from '../../../../src/execution/active-config.ts';
import { clusterKey, KEY } from '../../../../src/execution/state-keys.ts';
import { factsHash, factsOf } from '../../../../src/modules/findings/finding-facts.ts';
import { findingKey } from '../../../../src/modules/findings/state-keys.ts';
import type { FindingFacts } from '../../../../src/modules/findings/types.ts';
import { counted, when, type ChangeOf, type PartialReview } from '../../core/config/change-review.ts';
import { staleWarning } from '../../core/config/comparison.ts';
import type { ReviewContext } from '../../core/config/review-context.ts';
import { describeFinding, findingText } from './findings.ts';
import { marked } from '../../core/output/line-diff.ts';

export async function reviewFinding(
  context: ReviewContext,
  { cluster: name, finding: id, replaces }: ChangeOf<'finding-ratify'>,
): Promise<PartialReview> {
  const subject = `finding/${id} of cluster ${name}`;
  const title = `accept ${subject}`;
  const finding = await context.document(findingKey(name, id));
  const cluster = await context.document(clusterKey(name));
  if (finding === undefined || cluster === undefined) return { title, warnings: [`there is no ${subject}`] };
  const validators = (await context.document(KEY.validators)) ?? [];
  const facts = factsOf(finding, cluster.observers, observersNeeded(validators.length, cluster));
  const isSame = factsHash(nativeBackend.sha256, facts) === replaces;
  const since = `${subject} has changed since; below is its present state`;
  return {
    title,
    warnings: context.isPending
      ? when(!isSame || !isOpenFinding(finding), staleWarning(subject))
      : when(!isSame, since),
    weakenings: findingWeakenings(isSame && finding.confirmedMs !== null ? facts : undefined),
    diff: marked(' ', findingText(describeFinding(finding)).trimEnd().split('\n')),
  };
}

/** `facts`: of a confirmed finding. */
export function findingWeakenings(facts: FindingFacts | undefined): readonly string[] {
  return ['the finding is closed without a repair', ...(facts === undefined ? [] : acceptedWith(facts))];
}

function acceptedWith({ kind, subject, value, objectCount, throughVersion }: FindingFacts): readonly string[] {
  const entry =
    value === ''
      ? `nothing is expected of webhook ${subject} until observers find it again`
      : `the changed entry of webhook ${subject} (hash ${value}) becomes the expected one`;
  return [
    ...when(kind === 'webhook', entry),
    ...when(objectCount > 0, `it accepts ${counted(objectCount, 'object')} that bypassed the log`),
    ...when(
      kind === 'unattributed' && throughVersion !== '',
      `every object that has not changed since resourceVersion ${throughVersion} is accepted as it is, unless observers have confirmed it in another open finding`,
    ),
  ];
}
