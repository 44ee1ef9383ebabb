import { isMutator, isObservedOnly } from '../../../change/index.ts';
import { freePathTest } from '../../../governance/free-paths.ts';
import { freesHarmlessMutators } from '../../../governance/match.ts';
import type { Policy } from '../../../governance/policy.ts';
import type { Hash } from '../../../types/brand.ts';
import type { AttestedChange, ChangeAttributes, ObjectPlace } from '../../../types/change.ts';
import { isFormOf, type ApprovedResult, type ApprovedRequirement } from './history.ts';
import type { ObjectState } from './reviewed-base.ts';
import { absentAt } from './witnessed.ts';
import { impliesApprovers } from '../../../governance/approvers.ts';

/** How often a Job or a Pod may be created again by one approval. */
const RUNS_MAX = 10;

/** The approved result to which a change leads, so that the change needs no votes. */
export function validResultOf(
  { results: { approved, untilMs }, witnessed }: ObjectState,
  change: AttestedChange,
  matched: readonly Policy[],
  timeMs: number,
): ApprovedResult | undefined {
  const isRecent = timeMs <= untilMs;
  const { restart, passing } = change.commitment;
  // Creating a Job or a Pod runs it: an approval must not allow somebody to run an old migration next year.
  const { operation, group } = change.attributes;
  if (restart || (!isRecent && (isRun(change) || (passing && operation === 'CREATE')))) return undefined;
  // The next release begins by deleting the Jobs of the last one.
  const isCleared = passing && operation === 'DELETE' && (isRecent || group === 'batch');
  const valid = isRecent ? approved : approved.slice(0, 1);
  const steps = isRecent ? [approved[0]?.step?.delta, approved[0]?.step?.undo] : [];
  return valid.find(
    (result, i) =>
      (isCleared ? result.passing : leadsTo(change, result, matched, steps[i])) &&
      (result.adopted === undefined || mayUseBaseline(change, matched, i > 0)) &&
      !(isRun(change) && (result.runs ?? 0) >= RUNS_MAX) &&
      // Its voters saw a new object. If there was one already, they did not see what an UPDATE would replace.
      (operation === 'CREATE' || absentAt(witnessed, change.attributes) >= (result.created ?? -1)) &&
      !(result.suspended !== undefined && result.suspended.afterMs < timeMs && timeMs <= result.suspended.untilMs) &&
      matched.every((policy) => isMet(policy, result.requirements)),
  );
}

/**
 * A baseline is only the target of a rollback, or anybody could revert a rotated Secret. Before the first release it admits what leaves the content as it
 * is, such as the labels of a tool.
 */
function mayUseBaseline(change: AttestedChange, matched: readonly Policy[], isRollback: boolean): boolean {
  const { base, result, replicas, passing } = change.commitment;
  if (isRun(change) || passing || !hasBaseline(change.attributes, matched)) return false;
  return isRollback || (base === result && replicas?.asked === replicas?.was);
}

/** Of the kinds for which the API server calls no webhook, only an updated mutator rolls back to one. */
export const hasBaseline = (change: ChangeAttributes, matched: readonly Policy[]): boolean =>
  !isObservedOnly(change.group) ||
  (isMutator(change) && change.operation === 'UPDATE' && matched.length > 0 && matched.every(freesHarmlessMutators));

export const isRunnable = ({ group, resource }: ObjectPlace): boolean =>
  ['batch/jobs', '/pods'].includes(`${group}/${resource}`);

export const isRun = ({ attributes }: AttestedChange): boolean =>
  attributes.operation === 'CREATE' && isRunnable(attributes);

/** Each value excludes more voters than the one before it. */
const EXCLUSIONS = ['none', 'person', 'org'];

export function isMet({ name, spec: { require } }: Policy, requirements: readonly ApprovedRequirement[]): boolean {
  const asked = requirements.find(({ policy }) => policy === name);
  return (
    asked !== undefined &&
    asked.approvals >= require.approvals &&
    impliesApprovers(asked.approvers, require.approvers) &&
    require.requiredOrgs.every((org) => asked.requiredOrgs.includes(org)) &&
    require.veto.every((org) => asked.veto.includes(org)) &&
    (asked.signedAuthor === true || require.signedAuthor !== true) &&
    EXCLUSIONS.indexOf(asked.excludeAuthor) >= EXCLUSIONS.indexOf(require.excludeAuthor)
  );
}

/**
 * Replicas may stay as they are (an autoscaler may have set them), or become the approved number. `step`: a difference that leads there too, and keeps
 * what others have added.
 */
export function leadsTo(
  change: AttestedChange,
  result: ApprovedResult,
  matched: readonly Policy[] = [],
  step?: Hash,
): boolean {
  const { replicas, delta, exact } = change.commitment;
  const isRight = replicas === undefined || replicas.asked === replicas.was || replicas.asked === result.replicas;
  const isThere =
    [objectOf(change), exact].some((form) => isFormOf(result, form)) || (step !== undefined && step === delta);
  return isRight && isThere && areStillFree(result.ignored ?? [], change, matched);
}

/** If a policy now protects a path that the approval left out, nobody has approved its value, or its absence. */
function areStillFree(ignored: readonly string[], { attributes }: AttestedChange, matched: readonly Policy[]): boolean {
  return ignored.every((path) => freePathTest(matched, attributes)(path));
}

/** The commitment to the object. For a deletion it is the digest, which contains the uid of the deleted object. */
export function objectOf({ attributes, commitment, digest }: AttestedChange): Hash {
  return (attributes.operation === 'DELETE' ? digest.result : commitment.result) as Hash;
}
