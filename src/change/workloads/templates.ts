/** Compares what a controller made with the template of its owner. Observers and `verify` must agree on this. */
import { canonicalText } from '../../codec/index.ts';
import type { Json, JsonObject } from '../../types/json.ts';
import { replaceTokenVolume } from '../canonical/server-made.ts';
import { isObject, jsonEqual, textAt, without } from '../json.ts';
import { APP_ARMOR, appArmorProfileOf } from './app-armor.ts';

/** Resources that are compared with the template of their owner, as `group/resource`. */
export const TEMPLATED = ['/pods', 'apps/replicasets', 'batch/jobs'] as const;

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

/** Labels that controllers give a Pod beside those of its template. */
const CONTROLLER_LABELS = [
  ...['controller-revision-hash', 'pod-template-generation', 'statefulset.kubernetes.io/pod-name'],
  ...['apps.kubernetes.io/pod-index', 'batch.kubernetes.io/job-completion-index'],
];

/** The compared parts of a Pod, ReplicaSet or Job: as its owner asks for them, and as they are. */
export function workloadPair(child: JsonObject, owner: JsonObject): readonly [asked: JsonObject, made: JsonObject] {
  if (child['kind'] !== 'Pod') return [copiedPart(templateOf(owner)), copiedPart(templateOf(child))];
  return [
    podWorkload(part(templateOf(owner), 'spec'), owner, undefined),
    podWorkload(part(replaceTokenVolume(child), 'spec'), owner, textAt(child, 'metadata', 'name')),
  ];
}

export function followsTemplate(child: JsonObject, owner: JsonObject): boolean {
  return jsonEqual(...workloadPair(child, owner));
}

/** The containers of a Pod, or of a workload's template, with the init containers. */
export function containersOf(object: JsonObject): readonly JsonObject[] {
  const spec = part(object['kind'] === 'Pod' ? object : templateOf(object), 'spec');
  return [...list(spec['initContainers']), ...list(spec['containers'])].filter(isObject);
}

/** Whether each container of the owner still has its image and command line, as after the injection of a sidecar. */
export function keepsPrograms(child: JsonObject, owner: JsonObject): boolean {
  const programs = (object: JsonObject): ReadonlySet<string> =>
    new Set(containersOf(object).map((one) => canonicalText(picked(one, ['name', 'image', 'command', 'args']))));
  return programs(owner).isSubsetOf(programs(child));
}

/** The labels that the controller asked for. Whoever changed the rest of the object could also choose its labels. */
export function requestedLabels(child: JsonObject, owner: JsonObject): JsonObject {
  const labelsOf = (object: JsonObject): JsonObject => part(part(object, 'metadata'), 'labels');
  const added = child['kind'] === 'Pod' ? CONTROLLER_LABELS : ['pod-template-hash'];
  return {
    ...labelsOf(templateOf(owner)),
    ...labelsOf(part(part(owner, 'spec'), 'jobTemplate')),
    ...Object.fromEntries(Object.entries(labelsOf(child)).filter(([key]) => added.includes(key))),
  };
}

function templateOf(owner: JsonObject): JsonObject {
  const spec = part(owner, 'spec');
  return part(owner['kind'] === 'CronJob' ? part(part(spec, 'jobTemplate'), 'spec') : spec, 'template');
}

/** Controllers add labels to what they copy. */
function copiedPart(template: JsonObject): JsonObject {
  return { spec: template['spec'] ?? null, annotations: part(template, 'metadata')['annotations'] ?? null };
}

/** `name` of the Pod; undefined for a template. */
function podWorkload(spec: JsonObject, owner: JsonObject, name: string | undefined): JsonObject {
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
      securityContext: securityContextOf(container, owner),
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

/** Without the AppArmor profile that an annotation of the template asks for. */
function securityContextOf(container: JsonObject, owner: JsonObject): Json {
  const context = part(container, 'securityContext');
  const annotation = textAt(templateOf(owner), 'metadata', 'annotations', APP_ARMOR + textAt(container, 'name'));
  const isAsked = jsonEqual(context['appArmorProfile'], appArmorProfileOf(annotation));
  const rest = without(context, isAsked ? ['appArmorProfile'] : []);
  return Object.keys(rest).length === 0 ? null : rest;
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
