/** Follows the owners of a created object, and says what they ask for. */
import { at, isTerminating, listAt, ownersOf, textAt } from '../../../change/index.ts';
import type { Owner } from '../../../modules/admission/types.ts';
import type { JsonObject } from '../../../types/json.ts';
import { folderOf, pluralOf } from '../keys.ts';
import { fieldsAt, type Draft } from './content.ts';
import {
  expectedExtendedClaim,
  expectedJob,
  expectedReplicaSet,
  expectedResourceClaim,
  expectedRevision,
  expectedVolumeClaim,
} from './expected-objects.ts';
import { expectedPod } from './expected-pod.ts';
import type { RecentObjects } from './recent-objects.ts';

/** Controllers shorten the name of an owner to make room for an index and a suffix, but never to less than this. */
const PREFIX_CHARS_MIN = 40;

interface Origin {
  /** As `group/Kind`. */
  readonly owners: readonly string[];
  /** Each object that this version of the owner could lead to. */
  readonly expected: (owner: JsonObject, made: JsonObject, recent: RecentObjects) => Iterable<Draft>;
}

/** By the kind of the created object. */
const ORIGINS: Readonly<Record<string, Origin>> = {
  Pod: {
    owners: ['apps/ReplicaSet', 'apps/StatefulSet', 'apps/DaemonSet', 'batch/Job', '/ReplicationController'],
    expected: podsOf,
  },
  ReplicaSet: { owners: ['apps/Deployment'], expected: (owner, made) => [expectedReplicaSet(owner, made)] },
  ControllerRevision: {
    owners: ['apps/StatefulSet', 'apps/DaemonSet'],
    expected: (owner, made) => [expectedRevision(owner, made)],
  },
  Job: {
    owners: ['batch/CronJob'],
    expected: (owner, made) =>
      isSuspended(owner) || Number.isNaN(ordinalIn(made, nameOf(owner))) ? [] : [expectedJob(owner, made)],
  },
  PersistentVolumeClaim: { owners: ['/Pod'], expected: volumeClaimsOf },
  ResourceClaim: { owners: ['/Pod'], expected: resourceClaimsOf },
};

const nameOf = (object: JsonObject): string => textAt(object, 'metadata', 'name');
export const namespaceOf = (object: JsonObject): string => textAt(object, 'metadata', 'namespace');
export const hasReplicas = (object: JsonObject): boolean => Number(at(object, 'spec', 'replicas') ?? 1) > 0;
export const isTemplated = (kind: string): boolean => Object.hasOwn(ORIGINS, kind);
const isSuspended = (object: JsonObject): boolean => at(object, 'spec', 'suspend') === true;

export const isFinished = (job: JsonObject): boolean =>
  listAt(job, 'status', 'conditions').some(
    (one) => ['Complete', 'Failed'].includes(textAt(one, 'type')) && at(one, 'status') === 'True',
  );

/** Nothing if no owner asks for an object with this name. */
export function* expectedObjects(made: JsonObject, recent: RecentObjects): Generator<Draft> {
  const kind = textAt(made, 'kind');
  // The claims of a StatefulSet name no owner.
  const isOfSet = kind === 'PersistentVolumeClaim' && at(made, 'metadata', 'ownerReferences') === undefined;
  for (const owner of isOfSet ? recent.all('statefulsets', namespaceOf(made)) : rootedOwners(made, recent))
    yield* ORIGINS[kind]?.expected(owner, made, recent) ?? [];
}

/**
 * The versions of the object's controller whose own controllers exist, up to a root. A root has no built-in controller, so it was stored with a
 * record, or before the policy. The content of each link was checked when it was created.
 */
export function* rootedOwners(object: JsonObject, recent: RecentObjects): Generator<JsonObject> {
  for (const owner of controllerVersions(object, recent))
    if (builtInController(owner) === undefined || rootedOwners(owner, recent).next().done !== true) yield owner;
}

export function* controllerVersions(object: JsonObject, recent: RecentObjects): Generator<JsonObject> {
  const controller = builtInController(object);
  if (controller === undefined) return;
  const folder = folderOf({ group: controller.group, resource: pluralOf(controller.kind) });
  yield* recent
    .named(folder, namespaceOf(object), controller.name)
    .filter((owner) => textAt(owner, 'metadata', 'uid') === controller.uid);
}

export function builtInController(object: JsonObject): Owner | undefined {
  const kinds = ORIGINS[textAt(object, 'kind')]?.owners ?? [];
  return ownersOf({ object, oldObject: null }).find(
    (one) => one.controller && kinds.includes(`${one.group}/${one.kind}`),
  );
}

/** The ControllerRevision from which a StatefulSet makes the Pods that it has not updated yet. */
export const currentRevisions = (set: JsonObject, recent: RecentObjects): Generator<JsonObject> =>
  recent.named('controllerrevisions', namespaceOf(set), textAt(set, 'status', 'currentRevision'));

function* podsOf(owner: JsonObject, pod: JsonObject, recent: RecentObjects): Generator<Draft> {
  const isSet = owner['kind'] === 'StatefulSet';
  const isNamed = isSet
    ? hasOrdinal(owner, ordinalIn(pod, nameOf(owner)))
    : nameOf(pod).startsWith(`${nameOf(owner)}-`.slice(0, PREFIX_CHARS_MIN));
  const hasStopped = owner['kind'] === 'Job' && (isSuspended(owner) || isFinished(owner));
  if (!isNamed || !hasReplicas(owner) || hasStopped || isTerminating(owner)) return;
  const mountsToken = (name: string): boolean =>
    recent
      .named('serviceaccounts', namespaceOf(pod), name)
      .some((one) => one['automountServiceAccountToken'] !== false);
  yield expectedPod({ owner, template: fieldsAt(owner, 'spec', 'template'), mountsToken }, pod);
  for (const revision of isSet ? currentRevisions(owner, recent) : [])
    if (builtInController(revision)?.uid === textAt(owner, 'metadata', 'uid'))
      yield expectedPod({ owner, template: fieldsAt(revision, 'data', 'spec', 'template'), mountsToken }, pod);
}

function* volumeClaimsOf(owner: JsonObject, claim: JsonObject): Generator<Draft> {
  for (const template of listAt(owner, 'spec', 'volumeClaimTemplates'))
    if (hasOrdinal(owner, ordinalIn(claim, `${textAt(template, 'metadata', 'name')}-${nameOf(owner)}`)))
      yield expectedVolumeClaim(template, fieldsAt(owner, 'spec', 'selector', 'matchLabels'), claim);
  for (const volume of listAt(owner, 'spec', 'volumes')) {
    const template = at(volume, 'ephemeral', 'volumeClaimTemplate');
    if (template !== undefined && nameOf(claim) === `${nameOf(owner)}-${textAt(volume, 'name')}`)
      yield expectedVolumeClaim(template, {}, claim);
  }
}

function* resourceClaimsOf(pod: JsonObject, claim: JsonObject, recent: RecentObjects): Generator<Draft> {
  const name = at(claim, 'metadata', 'annotations', 'resource.kubernetes.io/pod-claim-name');
  if (name === undefined) return yield expectedExtendedClaim(claim);
  const asked = listAt(pod, 'spec', 'resourceClaims').find((one) => at(one, 'name') === name);
  yield* recent
    .named('resourceclaimtemplates', namespaceOf(pod), textAt(asked, 'resourceClaimTemplateName'))
    .map((template) => expectedResourceClaim(template, claim));
}

/** The number in the name `STEM-NUMBER`; NaN for any other name. */
export function ordinalIn(object: JsonObject, stem: string): number {
  const [, found, ordinal] = /^(.+)-(0|[1-9]\d*)$/.exec(nameOf(object)) ?? [];
  return found === stem ? Number(ordinal) : NaN;
}

export function hasOrdinal(set: JsonObject, ordinal: number): boolean {
  const start = Number(at(set, 'spec', 'ordinals', 'start') ?? 0);
  return ordinal >= start && ordinal < start + Number(at(set, 'spec', 'replicas') ?? 1);
}
