import { allOf } from '../../codec/english.ts';
import { mapConcurrently } from '../chain/concurrency.ts';
import { policiesInForce } from '../chain/policies-in-force.ts';
import { uncheckedIf, when, type RatifiedObjects } from '../configuration/change-review.ts';
import type { ReviewContext } from '../configuration/review-context.ts';
import { bodyBetween, type ObjectChange } from '../objects/object-change.ts';
import { accountRisks } from '../accounts/account-risks.ts';
import { objectRisks } from '../risks/object-risks.ts';
import { reviewObjects } from '../objects/objects-review.ts';
import { ofCronJob } from '../objects/precedents.ts';
import type { Risk } from '../risks/risk.ts';
import { orUndefined } from '../../errors/or-undefined.ts';
import type { Use } from './break-glass-steps.ts';
import { openFindings } from './findings.ts';
import { incidentObjects, type IncidentObject } from './incident-objects.ts';
import {
  interimPaths,
  isRecreated,
  isRestart,
  netChanges,
  type NetChange,
  type Side,
  type Step,
} from './net-change.ts';
import { READ_AT_ONCE_MAX } from './recent-records.ts';
import { unreviewedChanges, unreviewedDeletion, type Unreviewed } from './unreviewed-changes.ts';
import type { Remark } from '../remark.ts';
import { objectName } from '../objects/names.ts';
import { sentenceRow } from '../diff/row.ts';

/** A change in the review, with the remark after its name and the sentences below it. */
interface Shown {
  readonly net: NetChange;
  readonly remark: string;
  readonly sentences: readonly string[];
}

const TAKEN_ALONG = 'this is not part of the incident, but is accepted along with the object';
const AWAITS_OTHER = `${TAKEN_ALONG} once the other emergency is ratified too`;
const STILL_COUNTS = 'it may never have been stored, but the log still counts it as made, so this vote can accept it';
const NOT_ALL_READ = 'not all of its records could be read, so this vote may also accept what others changed earlier';

/**
 * The review of a ratification, of break-glass as of a finding. An object is shown once, unless others wrote it between the steps.
 * `unstored`: writes that the vote accepts although the API server seems to have refused them.
 */
export async function reviewSteps(
  context: ReviewContext,
  steps: readonly Step[],
  moreRisks: readonly Risk[] = [],
  unstored: readonly Step[] = [],
): Promise<{ readonly objects: RatifiedObjects; readonly unchecked: readonly Remark[] }> {
  const objects = await incidentObjects(context.sources, steps);
  const policies = await policiesInForce(context.sources);
  const findings = await openFindings(context.sources.reader, [...new Set(steps.map(({ place }) => place.cluster))]);
  const partlyRead = new Set<IncidentObject>();
  const ofObjects = await mapConcurrently(objects, READ_AT_ONCE_MAX, async (object): Promise<readonly Shown[]> => {
    const { changes, isComplete } = await unreviewedChanges(context, object, policies, findings);
    if (!isComplete) partlyRead.add(object);
    const atEnd = context.isPending ? laterVote(object) : [];
    return object.changes
      .map((net, i, all): readonly Shown[] => [
        ...changes.filter(({ precedes }) => net.steps.includes(precedes)).map(takenAlong),
        { net, remark: orderRemark(object, net), sentences: i === all.length - 1 ? atEnd : [] },
      ])
      .toSorted((a, b) => (a.at(-1) as Shown).net.leaf - (b.at(-1) as Shown).net.leaf)
      .flat();
  });
  const deletions = await mapConcurrently(objects, READ_AT_ONCE_MAX, (object) =>
    unreviewedDeletion(context, object, policies),
  );
  const shown = [
    ...ofObjects.flat(),
    ...unstored
      .flatMap((step) => netChanges([asWhole(step)]))
      .map((net) => ({ net, remark: 'not stored', sentences: [STILL_COUNTS] })),
  ];
  const changes = await mapConcurrently(shown, READ_AT_ONCE_MAX, async ({ net, remark, sentences }) => {
    const change = await withPrecedent(context, net, objectChange(net, [...remarksOn(net), ...sentences]));
    // Otherwise the loss of a claim's data would read like an edit.
    const deletion = net.before && isRecreated(net) ? [{ place: net.place, body: bodyBetween(net.before, null) }] : [];
    return [...deletion, { ...change, ...(remark !== '' && { remark }) }];
  });
  const risks = [
    ...moreRisks,
    ...deletions.flatMap((use) => (use ? deletionRisks(use) : [])),
    ...shown.flatMap(({ net }) => interimRisks(net)),
  ];
  const review = reviewObjects(changes.flat(), false, risks, { groupsEdits: false });
  const { unchecked = [], note: remarks = [] } = Object.groupBy(review.remarks, ({ level }) =>
    level === 'unchecked' ? level : 'note',
  );
  const histories = objects.flatMap((object) => {
    const { place } = object.changes[0] as NetChange;
    return uncheckedIf(partlyRead.has(object), 'object-history', `${objectName(place)}: ${NOT_ALL_READ}`);
  });
  return {
    objects: { counts: countsOf(objects), review: { ...review, remarks } },
    unchecked: [...unchecked, ...histories],
  };
}

const takenAlong = (net: Unreviewed): Shown => ({
  net,
  remark: [...when(net.authors.length > 0, `by ${allOf(net.authors)}`), 'not reviewed'].join(', '),
  sentences: [net.awaitsOther ? AWAITS_OTHER : TAKEN_ALONG],
});

/** Among the changes, the deletion would read as the first half of a recreation. */
function deletionRisks({ place, before }: Use): readonly Risk[] {
  const remark = `earlier, by ${place.user}, not reviewed; this vote accepts that it is gone`;
  return objectRisks({ place, body: before ? bodyBetween(before, null) : undefined, remark }, false);
}

/** No other step leads to the old object of a write that was not stored. */
const asWhole = (step: Step): Step =>
  step.place.subresource === '' && step.before && step.after ? { ...step, before: undefined } : step;

function countsOf(objects: readonly IncidentObject[]): RatifiedObjects['counts'] {
  const byVerb = Map.groupBy(objects, ({ changes }) => {
    const { place, after } = changes.at(-1) as NetChange;
    if (place.subresource === 'eviction') return 'deleted';
    return changes[0]?.before === null ? 'created' : after === null ? 'deleted' : 'changed';
  });
  return [...byVerb].map(([action, { length: count }]) => ({ action, count }));
}

/** Tells the changes of one object apart, by naming the writes of others between them. */
function orderRemark({ changes, others }: IncidentObject, net: NetChange): string {
  const series = changes.filter(({ place }) => ['', 'scale'].includes(place.subresource));
  const i = series.indexOf(net);
  const between = (earlier: NetChange | undefined, later: NetChange | undefined): string | undefined => {
    if (earlier === undefined || later === undefined) return undefined;
    const writes = others.filter(({ record: { index } }) => earlier.leaf < index && index < later.leaf);
    const named = writes.findLast((one) => one.isReviewed && one.setsContent) ?? writes.at(-1);
    // A step that cannot be read stays apart even if nobody else has written.
    return named?.name ?? (earlier.after === undefined || later.after === undefined ? undefined : 'another change');
  };
  const [previous, next] = i < 0 ? [] : [between(series[i - 1], net), between(net, series[i + 1])];
  return [previous && `after ${previous}`, next && `before ${next}`].filter(Boolean).join(', ');
}

/** A workload that was privileged for an hour must not read as unchanged. */
function interimRisks({ place, before = null, after, steps }: NetChange): readonly Risk[] {
  const risksOf = (state: Side): readonly Risk[] => {
    if (!state) return [];
    const change = { place, body: bodyBetween(before, state) };
    return [...objectRisks(change, false), ...accountRisks([change])];
  };
  const shown = after ?? (before === null ? steps.findLast((step) => step.after)?.after : null);
  const lasting = new Set(risksOf(shown).map(({ kind, text }) => kind + text));
  return steps
    .flatMap((step) => risksOf(step.after))
    .filter(({ kind, text }) => !lasting.has(kind + text))
    .map((risk) => ({ ...risk, text: `${risk.text} (temporarily)` }));
}

function objectChange({ place, before, after, steps }: NetChange, remarks: readonly string[]): ObjectChange {
  // What was created and deleted again has run meanwhile.
  const last = before === null && after === null ? steps.findLast((step) => step.after !== null)?.after : after;
  const extra = (sentences: readonly string[]) => [...remarks, ...sentences].map(sentenceRow);
  if (last === undefined || (last === null && !before)) {
    const operation = after === null ? 'DELETE' : before === null ? 'CREATE' : 'UPDATE';
    const why = "its content cannot be read: it was erased, no node has it, or you have no member's key";
    return { place: { ...place, operation }, body: undefined, extra: extra([why]) };
  }
  const interim = interimPaths(steps, before, last).filter((path) => !isRestart(path));
  return {
    place,
    body: bodyBetween(before ?? null, last),
    extra: extra([
      ...when(interim.length > 0, `had other values in between, which --full shows: ${interim.join(', ')}`),
    ]),
  };
}

function remarksOn(net: NetChange): readonly string[] {
  const { before, after } = net;
  return [
    ...when(before === null && after === null, 'was created, and deleted again'),
    ...when(isRecreated(net), 'was deleted, and created again'),
    ...when(before === undefined && Boolean(after), 'is shown in full, because its earlier content is unknown'),
  ];
}

/** A ratification does not replace a state that voters have accepted since, such as the way back. */
function laterVote({ changes, states: { voted, by, scaled } }: IncidentObject): readonly string[] {
  const { leaf } = changes.at(-1) as NetChange;
  const later = [{ leaf: voted, by }, scaled].find((one) => one?.by !== undefined && one.leaf > leaf);
  return when(later !== undefined, `proposal/${later?.by} has changed it too, and this vote does not undo that`);
}

/** A CronJob's run is shown as its difference to the template that voters have accepted. */
async function withPrecedent(
  context: ReviewContext,
  { place, before }: NetChange,
  change: ObjectChange,
): Promise<ObjectChange> {
  const [requester, created] = [await context.sources.requester(), change.body?.whole.new];
  if (before !== null || !requester || !created) return change;
  const precedent = await ofCronJob(context.sources, requester, place, created).catch(orUndefined);
  return { ...change, ...(precedent && { precedent }) };
}
