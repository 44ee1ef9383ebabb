import { at, jsonEqual, textAt } from '../../../../src/change/json.ts';
import { ChainError, isChainError } from '../../../../src/errors/chain-error.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import { nameOf, qualifiedResource } from '../../../../src/review/cluster/objects.ts';
import { resourceType, typesAndNames } from '../../../../src/review/cluster/resource-types.ts';
import { failedWith } from '../../../../src/review/cluster/api-status.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import { predictInBatches, type Predict } from './batches.ts';
import { withWarning, type PredictedRequest } from './canonical.ts';
import { claimGrowth, growsInPlace, isStatefulSet } from './claim-growth.ts';
import { deletesClaims, harmOfDeletion } from './deletion-harm.ts';
import { deletionRequest } from './deletion.ts';
import { dryRunAsNew, manifestOf, writeRequest, type ApplyContext, type ObjectWithLive } from './predict-request.ts';

const titleOf = (one: ObjectWithLive): string => `${qualifiedResource(one.resource)}/${nameOf(one.object)}`;

/**
 * The requests that `predict` finds, and a DELETE and a CREATE for each object that no UPDATE can change as wanted. `contextOf` says how a single
 * object is applied. Throws CLI_RECREATION, CLI_CLAIM_TEMPLATE.
 */
export async function withRecreations(
  context: ApplyContext,
  objects: readonly ObjectWithLive[],
  predict: Predict,
  contextOf: (one: ObjectWithLive) => ApplyContext = () => context,
): Promise<readonly PredictedRequest[]> {
  const { recreate = [] } = context.recreation;
  const reasons = new Map(named(objects, recreate).map((one) => [one, '--recreate']));
  const requests = [...(await updates(context, objects, predict, reasons, contextOf))];
  for (const [own, some] of Map.groupBy(reasons, ([one]) => contextOf(one))) {
    const created = await dryRunAsNew(
      own,
      some.map(([one]) => one),
    );
    for (const [i, [one, why]] of some.entries())
      requests.push(...(await recreation(own, objects, one, created[i] as JsonObject, why)));
  }
  return requests;
}

/** Claims grow first, so that nothing is deleted if that fails. */
async function recreation(
  context: ApplyContext,
  objects: readonly ObjectWithLive[],
  one: ObjectWithLive,
  created: JsonObject,
  recreates: string,
): Promise<readonly PredictedRequest[]> {
  const { user } = context;
  const { cascade = 'background' } = context.recreation;
  const keepsPods = isStatefulSet(one) && cascade === 'orphan';
  const growth = keepsPods || !deletesClaims(one.old) ? await claimGrowth(context, one, objects) : undefined;
  const warnings = [...(growth?.obstacles ?? []), ...(keepsPods ? adoptionWarnings(one, created) : [])];
  const deletion: PredictedRequest = { ...deletionRequest(user, one, one.old as JsonObject, { cascade }), recreates };
  return [
    ...(growth?.requests ?? []),
    warnings.reduce(withWarning, deletion),
    { ...writeRequest(user, { ...one, old: null }, created), manifest: manifestOf(context, one), recreates },
  ];
}

/** An update keeps the fields that the files leave out. A new StatefulSet lacks them, and changes the Pods that it adopts. Throws CLI_USAGE. */
function adoptionWarnings(one: ObjectWithLive, created: JsonObject): readonly string[] {
  const replicas = Number(at(one.old, 'spec', 'replicas'));
  if (at(one.object, 'spec', 'replicas') === undefined && replicas > 1)
    throw usageError(
      `${titleOf(one)} has ${replicas} replicas, but would be created again with one; set spec.replicas in your files`,
    );
  const [before, after] = [one.old, created].map((set) => at(set, 'spec', 'template') ?? null);
  if (jsonEqual(before ?? null, after ?? null) || at(created, 'spec', 'updateStrategy', 'type') === 'OnDelete')
    return [];
  return [
    'its Pods will restart one at a time, because the Pod template in your files differs from the one in the cluster',
  ];
}

/** Without those that do not exist. Throws CLI_USAGE. */
function named(objects: readonly ObjectWithLive[], words: readonly string[]): readonly ObjectWithLive[] {
  return words.flatMap((word) =>
    typesAndNames([word]).flatMap(({ type, name }) => {
      const isOfType = ({ resource: { group, resource, kind } }: ObjectWithLive): boolean => {
        if ([resource, kind.toLowerCase()].includes(type.toLowerCase())) return true;
        const known = resourceType(type);
        return known.group === group && known.resource === resource;
      };
      const found = objects.filter((one) => nameOf(one.object) === name && isOfType(one));
      if (found.length === 0) throw usageError(`--recreate ${word}: the files contain no such object`);
      return found.filter(({ old }) => old !== null);
    }),
  );
}

/** Predicts all objects that are not in `reasons`, and adds those to it that turn out to be immutable. */
async function updates(
  context: ApplyContext,
  objects: readonly ObjectWithLive[],
  predict: Predict,
  reasons: Map<ObjectWithLive, string>,
  contextOf: (one: ObjectWithLive) => ApplyContext,
): Promise<readonly PredictedRequest[]> {
  const others = objects.filter((one) => !reasons.has(one));
  try {
    return await predictInBatches(others, predict, context.counter);
  } catch (error) {
    const message = validationError(error);
    const known = reasons.size;
    // One dry run has all objects, and its error names the refused ones.
    for (const one of others.filter((it) => it.old !== null && message.includes(`"${nameOf(it.object)}"`))) {
      const reason = await whyImmutable(context, one, predict);
      if (reason === undefined) continue;
      // A mistake in the object is the better answer.
      await dryRunAsNew(contextOf(one), [one]);
      const harm = isForced(context, one) ? undefined : harmOfDeletion(one);
      if (harm !== undefined) throw await refusal(context, one, reason, harm);
      reasons.set(one, reason);
    }
    if (reasons.size === known) throw error;
    return updates(context, objects, predict, reasons, contextOf);
  }
}

/** With these annotations, the author has asked Argo CD or Flux to recreate the object. */
function isForced({ recreation: { appliedBy = '' } }: ApplyContext, { object }: ObjectWithLive): boolean {
  const note = (name: string): string => textAt(object, 'metadata', 'annotations', name);
  if (appliedBy.startsWith('argocd/')) return note('argocd.argoproj.io/sync-options').includes('Force=true');
  return appliedBy.startsWith('flux/') && note('kustomize.toolkit.fluxcd.io/force').toLowerCase() === 'enabled';
}

/** Names the flags with which the author can ask for the recreation. */
async function refusal(context: ApplyContext, one: ObjectWithLive, reason: string, harm: string): Promise<ChainError> {
  const [object, name] = [titleOf(one), nameOf(one.object)];
  const flag = `--recreate ${one.resource.resource}/${name}`;
  if (!growsInPlace(one)) {
    const orphan = isStatefulSet(one) ? ' To keep its Pods running, also add --cascade orphan.' : '';
    const remedy = `Keep the field as it is, or give the new object another name. To delete it and create it again anyway, add ${flag} to this command.${orphan}`;
    return new ChainError('CLI_RECREATION', { object, reason, harm, remedy });
  }
  const { requests, obstacles } = await claimGrowth(context, one, []);
  const claims = requests.length === 0 ? '' : `grow ${requests.map((claim) => claim.name).join(', ')}, and `;
  const remedy = [
    ...obstacles.map((obstacle) => `Even with a new template, ${obstacle}.`),
    `One proposal can ${claims}replace the StatefulSet while its Pods keep running.`,
    `To propose that, add these flags after \`propose change\`: ${flag} --cascade orphan`,
  ].join('\n');
  return new ChainError('CLI_CLAIM_TEMPLATE', { object, remedy });
}

/**
 * The messages of validators differ, and custom resources have their own. So an object counts as immutable if it can be neither patched nor replaced. If
 * only the patch fails, it has kept a field that the new object must remove, which is no reason for a deletion.
 */
async function whyImmutable(
  { kube }: ApplyContext,
  one: ObjectWithLive,
  predict: Predict,
): Promise<string | undefined> {
  const patched = await predict([one]).then(() => '', validationError);
  if (patched === '' || (await kube.dryRun('replace', [one.object]).then(() => '', validationError)) === '')
    return undefined;
  const reason = patched.replace(/^.*?(is invalid|denied the request):\s*/s, '');
  // The API server quotes the value, which may be a whole template, or a secret.
  return reason.replace(/Invalid value: .*: /g, '').replace(/\s+/g, ' ');
}

/** The message with which validation refused an object; empty for other errors. */
function validationError(error: unknown): string {
  return isChainError(error, 'CLI_KUBECTL') && failedWith(error, 'invalid') ? error.payload.reason : '';
}
