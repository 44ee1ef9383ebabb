import {
  contentPaths,
  difference,
  normalForm,
  pathsOfChanges,
  pointerOf,
  withChanges,
  type Change,
} from '../../change/index.ts';
import { at, isList, isObject } from '../../change/json.ts';
import { newestVersionFirst } from '../../execution/resource-version.ts';
import { governsObject } from '../../governance/governed-object.ts';
import type { Policy } from '../../governance/policy.ts';
import type { Finding } from '../../modules/findings/types.ts';
import { auditKey } from '../../schema/audit-keys.ts';
import type { JsonObject } from '../../types/json.ts';
import type { ReviewContext } from '../configuration/review-context.ts';
import { acceptedContent } from './accepted-content.ts';
import { readUses, type Use } from './break-glass-steps.ts';
import { isKubernetes, type IncidentObject } from './incident-objects.ts';
import { changesContent, netChanges, withReplicas, type NetChange, type Side, type Step } from './net-change.ts';

/** What the object had at the beginning of a step, although no vote and no earlier step had put it there. */
export interface Unreviewed extends NetChange {
  readonly precedes: Step;
  /** Who has written the object meanwhile, as far as the log says. */
  readonly authors: readonly string[];
  /** One of them did so in another emergency, whose ratification is needed too. */
  readonly awaitsOther: boolean;
}

const REPLICAS = '/spec/replicas';

/**
 * A ratification accepts the whole object. So its review must lead without a gap from the accepted content to the last step. Contents say what the
 * gaps are; records only say who wrote them, and whether there can be one where a content is unknown. `isComplete` is false if they cannot.
 */
export async function unreviewedChanges(
  context: ReviewContext,
  object: IncidentObject,
  policies: readonly Policy[],
  findings: readonly Finding[],
): Promise<{ readonly changes: readonly Unreviewed[]; readonly isComplete: boolean }> {
  const { states, others, readFrom } = object;
  const own = object.changes
    .flatMap(({ steps }) => steps)
    .filter(({ place }) => place.subresource === '')
    .toSorted(byLeaf);
  // The ratification of a finding accepts its version even if that was only scaled or restarted.
  const last = own.findLast((step) => step.resourceVersion !== undefined || changesContent(step));
  if (last === undefined || last.after === null || (states.accepted?.leaf ?? -1) >= last.leaf)
    return { changes: [], isComplete: true };
  const accepted = await acceptedContent(context, object, last.leaf);
  const steps = own.slice(0, own.indexOf(last) + 1).filter(({ leaf }) => leaf > accepted.leaf);
  const deletion = steps.findLastIndex(({ after }) => after === null);
  const writes = [...unreviewedWrites(object, last, policies, accepted.leaf < 0), ...otherBypasses(findings, own)];
  const changes = steps.flatMap((step, i): readonly Unreviewed[] => {
    if (!step.before || i <= deletion) return [];
    const previous = steps[i - 1];
    const from = previous?.leaf ?? (accepted.isExact ? accepted.leaf : -1);
    const between = writes.filter(({ leaf }) => leaf > from && leaf < step.leaf);
    const earlier = previous ? previous.after : accepted.content;
    // Only the API server can convert between versions.
    const known = earlier && earlier['apiVersion'] !== step.before['apiVersion'] ? undefined : earlier;
    // A later vote on the replicas is the accepted number. What an autoscaler sets is nobody's change.
    const scaled = others.findLast(
      ({ record, isReviewed, place }) => isReviewed && place.paths.includes(REPLICAS) && record.index < step.leaf,
    );
    const isScaled = between.some(({ leaf, paths }) => paths.includes(REPLICAS) && leaf > (scaled?.record.index ?? -1));
    if (!known && !isScaled && between.every(({ paths }) => paths.join() === REPLICAS)) return [];
    const [gap] = netChanges([{ ...step, before: known, after: step.before }]) as [NetChange];
    const votedReplicas = (scaled?.record.index ?? -1) > from ? scaled?.place.scaleTo : undefined;
    const sides =
      gap.before && gap.after ? writtenBetween(object, gap.before, gap.after, between, isScaled, votedReplicas) : gap;
    const rest = { ...gap, ...sides, after: remainsOf(sides.before, sides.after, last.after) };
    if (rest.before && rest.after && difference(rest.before, rest.after).length === 0) return [];
    const authors = [...new Set(between.map(({ user }) => user))];
    const awaitsOther =
      last.resourceVersion === undefined && between.some(({ leaf }) => states.unratified?.leaves.includes(leaf));
    return [{ ...rest, steps: [rest], precedes: step, authors, awaitsOther }];
  });
  return {
    changes,
    isComplete: accepted.content !== undefined || readFrom <= (accepted.isExact ? accepted.leaf + 1 : 0),
  };
}

/**
 * An object that the incident created and deleted again seems to leave no trace. But if somebody had deleted an object of
 * that name before, the vote accepts that it is gone.
 */
export async function unreviewedDeletion(
  context: ReviewContext,
  object: IncidentObject,
  policies: readonly Policy[],
): Promise<Use | undefined> {
  const net = object.changes.findLast(({ place }) => place.subresource === '');
  if (net?.before !== null || net.after !== null) return undefined;
  const accepted = await acceptedContent(context, object, net.leaf);
  if (accepted.content === null || accepted.leaf >= net.leaf) return undefined;
  const deletion = unreviewedWrites(object, net, policies, accepted.leaf < 0).findLast(
    ({ leaf, operation }) => operation === 'DELETE' && leaf > accepted.leaf && leaf < net.leaf,
  );
  return deletion && (await readUses(context.sources, await context.sources.requester(), [deletion.index]))[0];
}

const byLeaf = (a: Step, b: Step): number => a.leaf - b.leaf;

interface Write {
  readonly leaf: number;
  readonly user: string;
  readonly paths: readonly string[];
}

interface RecordedWrite extends Write {
  /** Of its record. */
  readonly index: number;
  readonly operation: string;
}

/** The recorded writes that no vote has covered, except those of Kubernetes itself. */
function unreviewedWrites(
  { others, withoutBodies, states: { accepted } }: IncidentObject,
  { place }: Step,
  policies: readonly Policy[],
  isBaseline: boolean,
): readonly RecordedWrite[] {
  // Earlier writes are part of the baseline.
  const governedFrom = Math.min(
    ...policies
      .filter(({ spec }) => spec.mode !== 'warn' && governsObject(spec, place))
      .map(({ sinceHeight = 0, firstHeight = sinceHeight }) => firstHeight),
  );
  return [
    ...others
      .filter((one) => !one.isReviewed && (one.setsContent || one.place.paths.includes(REPLICAS)))
      .map(({ record, place: write }) => ({ record, write })),
    ...withoutBodies.filter(({ write }) => !isKubernetes(write.user)),
  ]
    .filter(({ record }) => !isBaseline || record.leaf.height >= governedFrom)
    .map(({ record: { index }, write }) => {
      // Observers report a version some time after it was written, and its ratification accepts no write in between.
      const followsFound =
        accepted !== undefined &&
        index < accepted.leaf &&
        !others.some(({ record }) => record.index === accepted.leaf) &&
        write.operation !== 'CREATE' &&
        newestVersionFirst(accepted.resourceVersion, write.resourceVersion) >= 0;
      const { user, paths, operation } = write;
      return { leaf: followsFound ? accepted.leaf + 0.5 : index, index, user, paths, operation };
    });
}

function otherBypasses(findings: readonly Finding[], own: readonly Step[]): readonly Write[] {
  const key = auditKey.object((own[0] as Step).place);
  return findings.flatMap(({ id, kind, cluster, objects, openedLeaf }) =>
    objects
      .filter((one) => kind === 'unattributed' && auditKey.object({ ...one, cluster }) === key)
      .filter((one) => own.every(({ resourceVersion }) => resourceVersion !== one.resourceVersion))
      .map(() => ({ leaf: openedLeaf, user: `the bypass of finding ${id}`, paths: [] })),
  );
}

/** Both objects as an approval compares them, without what only Kubernetes' controllers have written, such as a finalizer or an owner. */
function writtenBetween(
  { changes, withoutBodies }: IncidentObject,
  from: JsonObject,
  to: JsonObject,
  writes: readonly Write[],
  isScaled: boolean,
  votedReplicas: number | undefined,
): { readonly before: Side; readonly after: Side } {
  const { place } = changes[0] as NetChange;
  const formOf = (object: JsonObject, replicas = at(object, 'spec', 'replicas')): JsonObject =>
    isScaled && replicas !== undefined ? withReplicas(normalForm(object, place), replicas) : normalForm(object, place);
  const [before, after] = [formOf(from, votedReplicas), formOf(to)];
  const routine = withoutBodies.flatMap(({ write }) => (isKubernetes(write.user) ? contentPaths(write) : []));
  const byOthers = writes.flatMap(({ paths }) => paths);
  const isRoutine = (path: string): boolean =>
    routine.some((one) => isWithin(path, one)) && !byOthers.some((one) => isWithin(path, one) || isWithin(one, path));
  const written = difference(before, after).filter((change) => {
    const { paths, pathsTruncated } = pathsOfChanges([change]);
    return pathsTruncated || paths.length === 0 || !paths.every(isRoutine);
  });
  return { before, after: withChanges(before, written) ?? after };
}

const isWithin = (path: string, parent: string): boolean => `${path}/`.startsWith(`${parent}/`);

/** `after` without the values that were replaced later, which the vote does not accept. */
function remainsOf(before: Side, after: Side, accepted: Side): Side {
  if (!before || !after || !accepted) return after;
  const isValue = (one: Change) => 'old' in one || 'new' in one;
  const replaced = new Set(
    difference(after, accepted)
      .filter(isValue)
      .map(({ path }) => pointerOf(path)),
  );
  const left = difference(before, after).filter((one) => {
    const value = 'new' in one ? one.new : undefined;
    // A later edit of a list or of a text may have kept a part of it.
    const hasParts = isList(value) || isObject(value) || (typeof value === 'string' && value.includes('\n'));
    return !isValue(one) || hasParts || !replaced.has(pointerOf(one.path));
  });
  return withChanges(before, left) ?? after;
}
