/** Why Helm would fail although the API server accepts all its objects. Its own dry run finds little of this. */
import { deletePolicyOf } from '../../../../src/change/index.ts';
import { textAt } from '../../../../src/change/json.ts';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import { nameOf } from '../../../../src/review/cluster/objects.ts';
import type { PredictedRequest } from './canonical.ts';
import { isTerminating } from './deletion.ts';
import { helmConflicts } from './helm-server-side.ts';
import { keyOf } from './hooks-and-removals.ts';
import type { ApplyContext, LocatedObject, ObjectWithLive } from './predict-request.ts';

interface Obstacle {
  readonly about: LocatedObject;
  readonly problem: string;
  readonly remedy: string;
}

const LISTED_MAX = 10;

export const TAKE_OWNERSHIP =
  "To adopt such an object, add --take-ownership to Helm's arguments (Helm 3.17 or later). Otherwise give it another name in the chart.";
const FORCE_CONFLICTS =
  "To take these fields over, add --force-conflicts to Helm's arguments. To leave them as they are, remove them from the chart, or give them their current values.";

/** See `helmConflicts`. */
export async function conflictObstacles(
  context: ApplyContext,
  objects: readonly ObjectWithLive[],
  migrates: boolean,
): Promise<readonly Obstacle[]> {
  const conflicts = await helmConflicts(context, objects, migrates);
  return objects.flatMap((about) => {
    const owners = conflicts.get(about.object);
    if (owners === undefined) return [];
    return [{ about, problem: `there is a conflict, because ${owners}`, remedy: FORCE_CONFLICTS }];
  });
}

/** `checkOwnership` in pkg/action/validate.go. `objects` have Helm's labels and annotations; `before` are those of the release. */
export function ownershipObstacles(
  objects: readonly ObjectWithLive[],
  before: readonly LocatedObject[],
): readonly Obstacle[] {
  const marks = [
    ['labels', 'app.kubernetes.io/managed-by'],
    ['annotations', 'meta.helm.sh/release-name'],
    ['annotations', 'meta.helm.sh/release-namespace'],
  ];
  const known = new Set(before.map(keyOf));
  const isForeign = ({ object, old }: ObjectWithLive): boolean =>
    old !== null && marks.some((path) => textAt(old, 'metadata', ...path) !== textAt(object, 'metadata', ...path));
  return objects
    .filter((one) => !known.has(keyOf(one)) && isForeign(one))
    .map((about) => ({ about, problem: 'it exists, and does not belong to this release', remedy: TAKE_OWNERSHIP }));
}

const isDefinition = ({ resource }: LocatedObject): boolean => resource.kind === 'CustomResourceDefinition';

/** A hook that exists, and that Helm does not delete before it runs it. Helm never deletes a definition. */
export const isLeftOver = (hook: ObjectWithLive): boolean =>
  hook.old !== null &&
  !isTerminating(hook.old) &&
  (isDefinition(hook) || !/^$|before-hook-creation/.test(deletePolicyOf(hook.object)));

/** Nor does Helm delete it after it has succeeded. */
export const isLasting = (hook: ObjectWithLive): boolean =>
  isDefinition(hook) || !deletePolicyOf(hook.object).includes('hook-succeeded');

export const leftOverObstacle = (about: ObjectWithLive): Obstacle => ({
  about,
  problem: 'this hook is left over from an earlier run, and Helm does not delete it first',
  remedy: isDefinition(about)
    ? 'Make the CustomResourceDefinition an ordinary template, or run Helm with --no-hooks.'
    : 'Add before-hook-creation to its annotation helm.sh/hook-delete-policy, or first run kubectl chain propose delete TYPE/NAME --apply.',
});

/** Throws CLI_HELM_WOULD_FAIL, unless there are none. */
export function checkObstacles(obstacles: readonly Obstacle[]): void {
  if (obstacles.length === 0) return;
  const lines = obstacles.map(({ about, problem }) => `${about.resource.resource}/${nameOf(about.object)}: ${problem}`);
  const more = lines.length > LISTED_MAX ? [`and ${lines.length - LISTED_MAX} more`] : [];
  throw new ChainError('CLI_HELM_WOULD_FAIL', {
    problems:
      lines.length === 1
        ? lines.join()
        : [`${lines.length} objects`, ...lines.slice(0, LISTED_MAX), ...more].join('\n  '),
    remedy: [...new Set(obstacles.map(({ remedy }) => remedy))].join('\n'),
  });
}

/** For obstacles that the real command may not meet. */
export function withObstacleWarnings(
  requests: readonly PredictedRequest[],
  obstacles: readonly Obstacle[],
): readonly PredictedRequest[] {
  const byKey = new Map(obstacles.map((one) => [keyOf(one.about), one]));
  return requests.map((one) => {
    const found = one.object && byKey.get(keyOf({ ...one, object: one.object }));
    return found ? { ...one, warning: `Helm may fail: ${found.problem}. ${found.remedy}` } : one;
  });
}
