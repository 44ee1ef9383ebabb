import { someOf } from '../../../codec/english.ts';
import { at, excludedWrites, listAt, textAt } from '../../../change/index.ts';
import { enforcesTemplates } from '../../../governance/match.ts';
import type { Policy } from '../../../governance/policy.ts';
import type { JsonObject } from '../../../types/json.ts';
import type { ObjectWrite } from '../object-write.ts';
import { differingPaths } from './content.ts';
import { expectedReplicaSet, expectedRevision } from './expected-objects.ts';
import { unvotedDifferences, type TemplateContext } from './mutations.ts';
import {
  currentRevisions,
  expectedObjects,
  hasReplicas,
  isFinished,
  isTemplated,
  namespaceOf,
  rootedOwners,
} from './origins.ts';
import type { RecentObjects } from './recent-objects.ts';

const DIFFERENCES_SHOWN_MAX = 5;

type Rule = (context: TemplateContext, policy: Policy) => string | undefined;

/**
 * Why a write in the shape of a controller's does not lead back to an approved template; undefined if it does, or if no policy asks.
 * `isCurrent`: the caller has waited for the read barrier.
 */
export function templateProblem(context: TemplateContext, write: ObjectWrite, isCurrent: boolean): string | undefined {
  const rule = ruleFor(write);
  if (rule === undefined) return undefined;
  for (const policy of context.governance.policies) {
    if (!enforcesTemplates(policy.spec, context.cluster, write.key.namespace)) continue;
    const problem = isCurrent ? rule(context, policy) : 'its owner may have changed';
    if (problem !== undefined && !isOfOperator(context, write))
      return `policy ${policy.name} enforces templates, and ${problem}`;
  }
  return undefined;
}

/** The committee has exempted it, and its templates are unknown. */
function isOfOperator({ governance }: TemplateContext, { operation, resource, before, after }: ObjectWrite): boolean {
  return excludedWrites(governance.operators, operation, resource, after, before).next().done !== true;
}

/** Beside creations, three updates decide from which template a controller makes Pods. */
function ruleFor(write: ObjectWrite): Rule | undefined {
  const { resource, custom, before, after } = write;
  if (custom !== undefined || after === null) return undefined;
  if (before === null)
    return isTemplated(resource.kind) ? (context, policy) => creationProblem(context, policy, write, after) : undefined;
  if (resource.kind === 'ReplicaSet' && !hasReplicas(before) && hasReplicas(after))
    return ({ recent }) => (mayStart(after, recent) ? undefined : 'no Deployment has the template of this ReplicaSet');
  if (resource.kind === 'StatefulSet' && revisionOf(after) !== revisionOf(before))
    return ({ recent }) => (isUpToDate(after, recent) ? undefined : 'the new currentRevision has another template');
  if (resource.kind === 'Job' && isFinished(before) && !isFinished(after)) return () => 'this Job has finished';
  return undefined;
}

function creationProblem(
  context: TemplateContext,
  { spec }: Policy,
  write: ObjectWrite,
  made: JsonObject,
): string | undefined {
  if (at(made, 'metadata', 'annotations', 'kubernetes.io/config.mirror') !== undefined) return 'a mirror Pod has none';
  // The garbage collector would keep it for the other owner, when the committee has deleted its controller.
  if (listAt(made, 'metadata', 'ownerReferences').length > 1) return 'a controller names only one owner';
  let fewest: readonly string[] | undefined;
  for (const expected of expectedObjects(made, context.recent)) {
    const differences = unvotedDifferences(context, write, expected, spec.mutations);
    if (differences.length === 0) return undefined;
    if (fewest === undefined || differences.length < fewest.length) fewest = differences;
  }
  if (fewest === undefined) return `no approved or adopted workload asks for this ${write.resource.kind}`;
  const shown = someOf(fewest, DIFFERENCES_SHOWN_MAX);
  return `this ${write.resource.kind} differs from its template in ${shown}; what a mutator changes belongs in the policy's \`mutations\``;
}

/** To start an old ReplicaSet is a rollback. But a paused Deployment makes no new one, and scales the one that it has. */
function mayStart(set: JsonObject, recent: RecentObjects): boolean {
  return rootedOwners(set, recent).some(
    (deployment) =>
      hasReplicas(deployment) &&
      (at(deployment, 'spec', 'paused') === true ||
        !differingPaths(expectedReplicaSet(deployment, set), set).some((path) => path.startsWith('/spec/template'))),
  );
}

const revisionOf = (set: JsonObject): string => textAt(set, 'status', 'currentRevision');

/** The controller only ever moves `currentRevision` to the revision of the template. */
function isUpToDate(set: JsonObject, recent: RecentObjects): boolean {
  return currentRevisions(set, recent).some((revision) =>
    recent
      .named('statefulsets', namespaceOf(set), textAt(set, 'metadata', 'name'))
      .some(
        (seen) => !differingPaths(expectedRevision(seen, revision), revision).some((path) => path.startsWith('/data')),
      ),
  );
}
