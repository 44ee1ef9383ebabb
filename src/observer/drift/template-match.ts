import { canonicalText } from '../../codec/index.ts';
import { TEMPLATED, textAt, type AttestContext } from '../../change/index.ts';
import type { Json, JsonObject } from '../../types/json.ts';
import type { AdmittedRecord, BodyAnswer } from './admitted-record.ts';
import { withoutNullTimestamps } from '../watch/comparable.ts';
import { normalisedOrNull, objectPairOf } from '../watch/normalised-object.ts';
import type { ApiResource } from '../../kube/discovery.ts';
import { controllerOf, type TraceDeps } from './owner-chain.ts';
import type { ObjectName, WatchedObject } from './tracked-object.ts';

export interface TemplateDeps extends Pick<TraceDeps, 'records' | 'resourceOf' | 'live'> {
  /** A body that matches its commitment in the attestation. */
  readonly body: (record: AdmittedRecord) => Promise<BodyAnswer>;
  readonly context: () => AttestContext | undefined;
  /** The last judged version of a watched object. */
  readonly lastJudged: (uid: string) => WatchedObject | undefined;
  /**
   * Whether a webhook or a policy may change such objects on creation. Then a difference does not show who made them.
   */
  readonly mayBeMutated: (group: string, resource: string) => Promise<boolean>;
}

/** `unknown`: there is nothing to compare with, or a difference would prove nothing. */
export type TemplateMatch = 'same' | 'other' | 'unknown';

/**
 * Fields of a container that say what runs, with what rights and on which data. Left out are ports, and what plugins of
 * the API server fill in: resources and pull policy.
 */
const CONTAINER = [
  ...['name', 'image', 'command', 'args', 'workingDir', 'env', 'envFrom', 'securityContext', 'volumeMounts'],
  ...['volumeDevices', 'lifecycle', 'livenessProbe', 'readinessProbe', 'startupProbe'],
];
/** The same for a pod, without the fields that decide where and when it runs: schedulers, quotas, classes and the DaemonSet controller set these. */
const POD = [
  ...['hostNetwork', 'hostPID', 'hostIPC', 'hostUsers', 'shareProcessNamespace', 'securityContext', 'runtimeClassName'],
  ...['automountServiceAccountToken', 'hostAliases', 'dnsPolicy', 'dnsConfig', 'os'],
];
/**
 * The name of the server's own token volume in a normalised object. Under another name, or with other content, it is an
 * ordinary volume.
 */
const TOKEN_VOLUME = 'kube-api-access-*****';
/** Each Pod of an indexed Job has one. */
const JOB_INDEX = 'JOB_COMPLETION_INDEX';

/**
 * Whether an object that a controller made matches the template of its owner. Somebody who writes in a controller's name can
 * name any approved owner, but then the Pod does not run what was approved. The owner may have changed since, so any
 * version of it that was admitted will do.
 */
export async function matchTemplate(
  deps: TemplateDeps,
  { namespace, name }: ObjectName,
  resource: ApiResource,
  object: JsonObject,
): Promise<TemplateMatch> {
  const controller = controllerOf(resource, name, object);
  const context = deps.context();
  if (!isTemplated(resource) || controller?.uid === undefined || context === undefined) return 'same';
  const served = deps.resourceOf(controller.apiVersion, controller.kind);
  if (served === undefined) return 'unknown';
  const child = normalisedOrNull(resource, object, 'CREATE', context);
  if (child === null) return 'unknown';
  let isCompared = false;
  const owner = { group: served.group, resource: served.resource, namespace, name: controller.name };
  for await (const made of ownerVersions(deps, served, owner, controller.uid, context)) {
    if (made === 'unknown') return 'unknown';
    isCompared = true;
    if (workloadOf(resource, child, made) === templateWorkload(resource, made)) return 'same';
  }
  if (!isCompared || (await deps.mayBeMutated(resource.group, resource.resource))) return 'unknown';
  return 'other';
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
): AsyncGenerator<JsonObject | 'unknown'> {
  const seen = deps.lastJudged(uid);
  const last = seen === undefined ? null : normalisedOrNull(seen.resource, seen.object, 'UPDATE', context);
  if (last !== null) yield last;
  const live = await deps.live(served, owner);
  const isLive = live !== undefined && textAt(live, 'metadata', 'uid') === uid;
  const now = isLive ? normalisedOrNull(served, live, 'UPDATE', context) : null;
  if (now !== null) yield now;
  for await (const record of deps.records(owner)) {
    if (record === null) return yield 'unknown';
    const { uid: target, operation, subresource } = record.attestation.attributes;
    if (target !== uid || subresource !== '' || (operation !== 'CREATE' && operation !== 'UPDATE')) continue;
    const body = await deps.body(record);
    if (typeof body === 'string') return yield 'unknown';
    const change = objectPairOf(body);
    for (const side of [change.new, change.old]) if (side !== null) yield side;
    if (operation === 'CREATE') return;
  }
}

function templateOf(owner: JsonObject): JsonObject {
  const spec = part(withoutNullTimestamps(owner), 'spec');
  return owner['kind'] === 'CronJob'
    ? part(part(part(spec, 'jobTemplate'), 'spec'), 'template')
    : part(spec, 'template');
}

function templateWorkload({ resource }: ApiResource, owner: JsonObject): string {
  const template = templateOf(owner);
  return resource === 'pods'
    ? canonicalText(podWorkload(part(template, 'spec'), owner, undefined))
    : templateText(template);
}

function workloadOf({ resource }: ApiResource, child: JsonObject, owner: JsonObject): string {
  const spec = part(withoutNullTimestamps(child), 'spec');
  return resource === 'pods'
    ? canonicalText(podWorkload(spec, owner, textAt(child, 'metadata', 'name')))
    : templateText(part(spec, 'template'));
}

/** Controllers add labels to what they copy. */
function templateText(template: JsonObject): string {
  const annotations = part(template, 'metadata')['annotations'] ?? null;
  return canonicalText({ spec: template['spec'] ?? null, annotations });
}

/** `name` of the Pod; undefined for a template. */
function podWorkload(spec: JsonObject, owner: JsonObject, name: string | undefined): Json {
  const claims = list(part(owner, 'spec')['volumeClaimTemplates']).map((claim) => textAt(claim, 'metadata', 'name'));
  const isClaim = (volume: JsonObject): boolean => {
    const called = textAt(volume, 'name');
    const claimed = textAt(volume, 'persistentVolumeClaim', 'claimName');
    return claims.includes(called) && (name === undefined || claimed === `${called}-${name}`);
  };
  const isToken = (value: JsonObject): boolean => textAt(value, 'name') === TOKEN_VOLUME;
  const containers = (key: string): Json =>
    list(spec[key]).map((container) => ({
      ...picked(container, CONTAINER),
      volumeMounts: list(container['volumeMounts']).filter((mount) => !isToken(mount)),
      env: list(container['env']).filter((one) => owner['kind'] !== 'Job' || textAt(one, 'name') !== JOB_INDEX),
    }));
  return {
    ...picked(spec, POD),
    serviceAccountName: textAt(spec, 'serviceAccountName') || 'default',
    containers: containers('containers'),
    initContainers: containers('initContainers'),
    volumes: list(spec['volumes']).filter((volume) => !isToken(volume) && !isClaim(volume)),
  };
}

function picked(object: JsonObject, keys: readonly string[]): Readonly<Record<string, Json>> {
  return Object.fromEntries(keys.map((key) => [key, object[key] ?? null]));
}

function part(object: JsonObject, key: string): JsonObject {
  const value = object[key];
  return value !== null && typeof value === 'object' && !Array.isArray(value) ? (value as JsonObject) : {};
}

function list(value: Json | undefined): readonly JsonObject[] {
  return Array.isArray(value) ? (value as JsonObject[]) : [];
}
