import { followsTemplate, TEMPLATED, textAt, withoutNullTimestamps, type AttestContext } from '../../change/index.ts';
import type { JsonObject } from '../../types/json.ts';
import type { AdmittedRecord, BodyAnswer } from './admitted-record.ts';
import { normalisedOrNull, objectPairOf } from '../watch/normalised-object.ts';
import type { ApiResource } from '../../kube/discovery.ts';
import { controllerOf, type TraceDeps } from './owner-chain.ts';
import type { ObjectName, ObjectVersion, WatchedObject } from './tracked-object.ts';

export interface TemplateDeps extends Pick<TraceDeps, 'records' | 'resourceOf' | 'live'> {
  /** A body that matches its commitment in the attestation. */
  readonly body: (record: AdmittedRecord) => Promise<BodyAnswer>;
  readonly context: () => AttestContext | undefined;
  /** Whether a policy is about the object, so that the log keeps the values of its writes from now on. */
  readonly isConcerned?: (name: ObjectName) => boolean;
  /** The last judged version of a watched object. */
  readonly lastJudged: (uid: string) => WatchedObject | undefined;
  /** Whether an approved or adopted mutator explains the difference; undefined while that is not known yet. */
  readonly isExcused: (mutated: MutatedObject) => Promise<boolean | undefined>;
}

/** An object that differs from every template that its owner had. */
export interface MutatedObject {
  readonly name: ObjectName;
  readonly object: JsonObject;
  readonly version: Pick<ObjectVersion, 'resourceVersion' | 'isNew'>;
  /** Versions of its owner. */
  readonly owners: readonly JsonObject[];
}

/** `unknown`: there is nothing to compare with, or a difference would prove nothing. */
export type TemplateMatch = 'same' | 'other' | 'unknown' | 'waiting';

/**
 * Whether an object that a controller made matches the template of its owner. Somebody who writes in a controller's name can
 * name any approved owner, but then the Pod does not run what was approved. The owner may have changed since, so any
 * version of it that was admitted will do.
 */
export async function matchTemplate(
  deps: TemplateDeps,
  name: ObjectName,
  { resource, object }: WatchedObject,
  version: ObjectVersion,
): Promise<TemplateMatch> {
  const controller = controllerOf(resource, name.name, object);
  const context = deps.context();
  if (!isTemplated(resource) || controller?.uid === undefined || context === undefined) return 'same';
  const served = deps.resourceOf(controller.apiVersion, controller.kind);
  if (served === undefined) return 'unknown';
  const child = normalisedOrNull(resource, object, 'CREATE', context);
  if (child === null) return 'unknown';
  const owners: JsonObject[] = [];
  const owner = { group: served.group, resource: served.resource, namespace: name.namespace, name: controller.name };
  for await (const made of ownerVersions(deps, served, owner, controller.uid, context, version.isNew)) {
    if (made === 'unknown') return 'unknown';
    if (followsTemplate(withoutNullTimestamps(child), withoutNullTimestamps(made))) return 'same';
    owners.push(made);
  }
  const isExcused = owners.length === 0 || (await deps.isExcused({ name, object, version, owners }));
  return isExcused === undefined ? 'waiting' : isExcused ? 'unknown' : 'other';
}

const isTemplated = ({ group, resource }: ApiResource): boolean =>
  (TEMPLATED as readonly string[]).includes(`${group}/${resource}`);

/** The owner as it was last seen, as it is now, and before and after each admitted change. */
async function* ownerVersions(
  deps: TemplateDeps,
  served: ApiResource,
  owner: ObjectName,
  uid: string,
  context: AttestContext,
  isChildNew: boolean,
): AsyncGenerator<JsonObject | 'unknown'> {
  const seen = deps.lastJudged(uid);
  const last = seen === undefined ? null : normalisedOrNull(seen.resource, seen.object, 'UPDATE', context);
  if (last !== null) yield last;
  const live = await deps.live(served, owner);
  const isLive = live !== undefined && textAt(live, 'metadata', 'uid') === uid;
  const now = isLive ? normalisedOrNull(served, live, 'UPDATE', context) : null;
  if (now !== null) yield now;
  // A controller makes a new object from a recent template, so writes from before the policy, which have no values,
  // must not excuse it. Only a StatefulSet in the middle of a rollout uses an earlier one.
  const isRollingOut = textAt(live, 'status', 'currentRevision') !== textAt(live, 'status', 'updateRevision');
  const isFromRecent = isChildNew && !isRollingOut && deps.isConcerned?.(owner) === true;
  for await (const record of deps.records(owner)) {
    if (record === null) return yield 'unknown';
    const { uid: target, operation, subresource } = record.attestation.attributes;
    if (target !== uid || subresource !== '') continue;
    const body = await deps.body(record);
    if (body === 'gone' && isFromRecent) continue;
    if (typeof body === 'string') return yield 'unknown';
    const change = objectPairOf(body);
    for (const side of [change.new, change.old]) if (side !== null) yield side;
    if (operation === 'CREATE') return;
  }
}
