import { isOpenFinding } from '../../change/index.ts';
import { counted } from '../../codec/english.ts';
import { nativeBackend } from '../../crypto/index.ts';
import { observersNeeded } from '../../execution/active-config.ts';
import { clusterKey, KEY } from '../../execution/state-keys.ts';
import { decidersOfObjects } from '../../modules/findings/deciders.ts';
import { factsHash, factsOf } from '../../modules/findings/finding-facts.ts';
import { findingKey } from '../../modules/findings/state-keys.ts';
import type { FindingFacts } from '../../modules/findings/types.ts';
import { auditKey } from '../../schema/audit-keys.ts';
import { FINDING_OBJECTS_MAX } from '../../schema/limits.ts';
import { evaluateOnState } from '../chain/state-documents.ts';
import {
  uncheckedIf,
  when,
  type ChangeOf,
  type PartialReview,
  type RecordReview,
} from '../configuration/change-review.ts';
import { staleWarning } from '../configuration/comparison.ts';
import type { ReviewContext } from '../configuration/review-context.ts';
import { withAllWrites } from './all-writes.ts';
import { describeFinding, findingLines } from './findings.ts';
import { marked } from '../diff/line-diff.ts';
import { objectName } from '../objects/names.ts';
import { bodyBetween } from '../objects/object-change.ts';
import { foundSteps, type FoundStep } from './found-steps.ts';
import { reviewSteps } from './review-changes.ts';
import { diffOf } from '../diff/body-diff.ts';

const NO_CONTENTS =
  'no contents were recorded (that needs version 10 of the rules), so inspect these objects in the cluster before you vote';

export async function reviewFinding(
  context: ReviewContext,
  { cluster: name, finding: id, replaces }: ChangeOf<'finding-ratify'>,
): Promise<PartialReview> {
  const subject = `finding/${id} of cluster ${name}`;
  const finding = await context.document(findingKey(name, id));
  const cluster = await context.document(clusterKey(name));
  if (finding === undefined || cluster === undefined) return { warnings: [`there is no ${subject}`] };
  const validators = (await context.document(KEY.validators)) ?? [];
  const facts = factsOf(finding, cluster.observers, observersNeeded(validators.length, cluster));
  const isSame = factsHash(nativeBackend.sha256, facts) === replaces;
  const onlyListed = isOpenFinding(finding)
    ? await evaluateOnState(context.sources.reader, (docs) => decidersOfObjects(docs, finding) !== 'committee')
    : finding.onlyListed;
  const accepted = acceptedFacts(facts, onlyListed);
  const since = `${subject} has changed since this was proposed; its current state is shown below`;
  const review = {
    warnings: context.isPending
      ? when(!isSame || !isOpenFinding(finding), staleWarning(subject))
      : when(!isSame, since),
    weakenings: findingWeakenings(isSame && finding.confirmedMs !== null ? accepted : undefined),
    diff: marked(' ', findingLines(describeFinding(finding))),
  };
  if (finding.kind !== 'unattributed' || facts.objects.length === 0) return review;
  if (finding.snapshots === undefined)
    return { ...review, unchecked: [{ kind: 'content', level: 'unchecked', text: NO_CONTENTS }] };
  const whole = await withAllWrites(context.sources, finding);
  const shown = whole ?? finding;
  const steps = await foundSteps(context.sources, await context.sources.requester(), shown);
  // An observer counts all writes before it has named them.
  const isCut =
    whole === undefined || (finding.objects.length >= FINDING_OBJECTS_MAX && steps.length < facts.objectCount);
  const cut = `only ${steps.length} writes can be read, and this vote also accepts later ones, which are not shown`;
  const unconfirmed = shown.objects.length - steps.length;
  const unshown = `this vote may also accept ${counted(unconfirmed, 'write')} that too few nodes have confirmed: see --full`;
  const count = new Set(steps.map(({ place }) => auditKey.object(place))).size;
  const { objects, unchecked } = await reviewSteps(context, steps);
  return {
    ...review,
    ...(!isCut && { weakenings: acceptedWith({ ...accepted, objectCount: count }) }),
    unchecked: [
      ...uncheckedIf(isCut, 'later-writes', cut),
      ...uncheckedIf(unconfirmed > 0, 'unconfirmed-writes', unshown),
      ...unchecked,
    ],
    notes: [
      'these changes were already made, without votes; the log does not say by whom',
      ...when(
        facts.objects.some(({ reason }) => reason === 'unjustified'),
        finding.detail,
      ),
    ],
    objects,
    records: steps.map(reviewVersion),
  };
}

function reviewVersion({ place, resourceVersion, before = null, after }: FoundStep): RecordReview {
  const rows = after === undefined || (before ?? after) === null ? [] : diffOf(bodyBetween(before, after));
  return { index: null, title: `${objectName(place)} at resourceVersion ${resourceVersion}`, rows };
}

/** Only a vote of the committee accepts older versions that the finding does not list. */
export const acceptedFacts = (facts: FindingFacts, onlyListed = false): FindingFacts =>
  onlyListed ? { ...facts, throughVersion: '' } : facts;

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
