import { textAt } from '../../../../src/change/json.ts';
import type { DeleteOptions } from '../../../../src/kube/objects.ts';
import type { ChangeAttributes } from '../../../../src/types/change.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import type { UserInfo } from '../cluster/kube-api.ts';
import type { ServedResource } from '../../../../src/review/cluster/objects.ts';
import { usageError } from '../../../../src/errors/usage-error.ts';
import type { PredictedRequest } from './canonical.ts';

/** The options of `kubectl delete`. */
export interface DeletionOptions {
  readonly cascade?: string;
  readonly gracePeriod?: string;
}

/** The options of `propose change` for objects that are deleted and created again. */
export interface RecreationOptions {
  /** As TYPE/NAME; besides those that the API server refuses to update, and whose deletion does no harm. */
  readonly recreate?: readonly string[];
  readonly cascade?: string;
  readonly appliedBy?: string;
}

/** The request to delete an existing object. Throws CLI_USAGE. */
export function deletionRequest(
  user: UserInfo,
  { resource, namespace }: { readonly resource: ServedResource; readonly namespace: string },
  old: JsonObject,
  options: DeletionOptions = {},
): PredictedRequest {
  const name = textAt(old, 'metadata', 'name');
  return {
    operation: 'DELETE',
    resource,
    namespace,
    name,
    user,
    old,
    object: null,
    options: deleteOptions(options, old),
  };
}

/**
 * The options as kubectl sends them and the API server completes them: it sets the grace period of a Pod before it calls the webhooks. That is 0 if no
 * container can run (`CheckGracefulDelete` of pkg/registry/core/pod).
 */
function deleteOptions({ cascade = 'background', gracePeriod }: DeletionOptions, old: JsonObject): JsonObject {
  const policies: Readonly<Record<string, string>> = {
    background: 'Background',
    foreground: 'Foreground',
    orphan: 'Orphan',
  };
  const propagationPolicy = policies[cascade];
  if (propagationPolicy === undefined)
    throw usageError(`--cascade=${cascade}: must be background, foreground or orphan`);
  if (gracePeriod !== undefined && !/^\d{1,9}$/.test(gracePeriod))
    throw usageError(`--grace-period=${gracePeriod}: must be a number of seconds`);
  const spec = (isPod(old) ? old['spec'] : undefined) as JsonObject | undefined;
  const requested = gracePeriod === undefined ? spec?.['terminationGracePeriodSeconds'] : Number(gracePeriod);
  const gracePeriodSeconds = hasNoContainers(old) ? 0 : requested;
  return {
    kind: 'DeleteOptions',
    apiVersion: 'meta.k8s.io/v1',
    ...(gracePeriodSeconds === undefined ? {} : { gracePeriodSeconds }),
    propagationPolicy,
  };
}

/** The DeleteOptions for an approved deletion. `old`: the object of the approval. */
export function optionsApproved({ uid, options }: ChangeAttributes, old: JsonObject | null): DeleteOptions {
  const approved = JSON.parse(options) as { readonly gracePeriodSeconds?: number };
  // The API server adds the 0 of a Pod without a Node itself. Meanwhile the Pod may run, and must not be killed.
  const { gracePeriodSeconds: _seconds, ...others } = approved;
  return {
    kind: 'DeleteOptions',
    apiVersion: 'v1',
    ...(old !== null && isUnscheduled(old) ? others : approved),
    // Another object may have its name by now. Preconditions are not part of the digest.
    ...(uid !== '' && { preconditions: { uid } }),
  };
}

export const isTerminating = (object: JsonObject | null | undefined): boolean =>
  textAt(object, 'metadata', 'deletionTimestamp') !== '';

const isPod = (object: JsonObject): boolean => object['kind'] === 'Pod' && object['apiVersion'] === 'v1';

const isUnscheduled = (object: JsonObject): boolean => isPod(object) && textAt(object, 'spec', 'nodeName') === '';

/** A Pod that has no node yet, or whose containers have ended. */
const hasNoContainers = (object: JsonObject): boolean =>
  isUnscheduled(object) || (isPod(object) && ['Succeeded', 'Failed'].includes(textAt(object, 'status', 'phase')));
