/**
 * Built-in objects are stored as they were reviewed, but defaulted again on every read. This table has the defaults that can then be new: because their
 * inputs came after the request was decoded, or because Kubernetes added them to an existing kind (1.25 to 1.36, with those behind feature gates).
 * Sources: pkg/apis/<group>/v1/defaults.go, and the `Decorator` of Services and claims.
 */
import { quantityThousandths } from '../../codec/quantity.ts';
import type { Json, JsonObject } from '../../types/json.ts';
import { withEmptyBytes } from '../canonical/normalise.ts';
import { at, isObject, listAt, mapAt, textAt, withMember, without } from '../json.ts';

type Rule = (object: JsonObject) => JsonObject;

/** Sets the fields that the map at this path lacks. */
const fill =
  (path: readonly string[], defaults: (object: JsonObject) => Readonly<Record<string, Json | undefined>>): Rule =>
  (object) =>
    mapAt(object, path, (map) =>
      isObject(map)
        ? Object.entries(defaults(object)).reduce(
            (result, [key, value]) => withMember(result, key, at(map, key) ?? value),
            map,
          )
        : map,
    );

/** Removes keys from the map at this path, and the map if nothing is left. */
function drop(object: JsonObject, path: readonly string[], keys: readonly string[]): JsonObject {
  const [field = '', ...rest] = path;
  const inner = at(object, field);
  if (!isObject(inner)) return object;
  if (rest.length > 0) return withMember(object, field, drop(inner, rest, keys));
  const left = without(inner, keys);
  return withMember(object, field, Object.keys(left).length === 0 ? undefined : left);
}

const templateLabels = fill(['metadata'], (object) => ({
  labels: at(object, 'spec', 'template', 'metadata', 'labels'),
}));

/** autoscaling/v1 has no fields for these parts of the status. */
const STATUS_ANNOTATIONS = [
  'autoscaling.alpha.kubernetes.io/conditions',
  'autoscaling.alpha.kubernetes.io/current-metrics',
];

const RULES: Readonly<Record<string, readonly Rule[]>> = {
  'v1 ConfigMap': [(map) => withEmptyBytes(map, 'binaryData')],
  'v1 PersistentVolumeClaim': [
    fill(['spec'], ({ spec }) => ({
      dataSourceRef: at(spec, 'dataSource'),
      dataSource: textAt(spec, 'dataSourceRef', 'namespace') === '' ? at(spec, 'dataSourceRef') : undefined,
    })),
  ],
  'v1 Namespace': [(namespace) => drop(namespace, ['metadata', 'labels'], ['kubernetes.io/metadata.name'])],
  'v1 Pod': [withoutDerivedResources],
  'v1 ReplicationController': [templateLabels],
  'v1 Service': [
    (service) =>
      textAt(service, 'spec', 'type') === 'ExternalName' ? drop(service, ['spec'], ['internalTrafficPolicy']) : service,
  ],
  'apps/v1 StatefulSet': [
    fill(['spec'], () => ({ persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Retain', whenScaled: 'Retain' } })),
    fill(['spec', 'updateStrategy', 'rollingUpdate'], () => ({ maxUnavailable: 1 })),
  ],
  'autoscaling/v1 HorizontalPodAutoscaler': [(scaler) => drop(scaler, ['metadata', 'annotations'], STATUS_ANNOTATIONS)],
  'batch/v1 Job': [
    templateLabels,
    fill(['spec'], ({ spec }) => ({
      manualSelector: false,
      podReplacementPolicy: at(spec, 'podFailurePolicy') === undefined ? 'TerminatingOrFailed' : 'Failed',
    })),
  ],
  'resource.k8s.io/v1 ResourceClaim': [fill(['spec', 'devices'], () => ({ requests: [] }))],
  'resource.k8s.io/v1 ResourceClaimTemplate': [fill(['spec', 'spec', 'devices'], () => ({ requests: [] }))],
  'storage.k8s.io/v1 CSIDriver': [
    fill(['spec'], () => ({ seLinuxMount: false, preventPodSchedulingIfMissing: false })),
  ],
};

/** One form for an object with and without these defaults. Any other value in their place remains a difference. */
export function withUniformDefaults(object: JsonObject): JsonObject {
  const rules = RULES[`${textAt(object, 'apiVersion')} ${textAt(object, 'kind')}`] ?? [];
  return rules.reduce((result, rule) => rule(result), object);
}

/** A Pod's own resources default to the total of its containers, which a LimitRange raises later (`defaultPodRequests`, `defaultHugePagePodLimits`). */
function withoutDerivedResources(pod: JsonObject): JsonObject {
  const spec = pod['spec'];
  const limits = at(spec, 'resources', 'limits');
  if (!isObject(limits) || Object.keys(limits).length === 0) return pod;
  const isTotal = (part: string, name: string): boolean => {
    const own = amountOf(spec, part, name);
    return own !== undefined && own === totalOf(spec, part, name);
  };
  const pages = Object.keys(limits).filter(
    (name) => name.startsWith('hugepages-') && isTotal('limits', name) && isTotal('requests', name),
  );
  const requests = ['cpu', 'memory'].filter((name) => isTotal('requests', name));
  return drop(
    drop(pod, ['spec', 'resources', 'requests'], [...requests, ...pages]),
    ['spec', 'resources', 'limits'],
    pages,
  );
}

const amountOf = (owner: Json | undefined, part: string, name: string): bigint | undefined =>
  quantityThousandths(textAt(owner, 'resources', part, name));

/** The peak over a Pod's life: init containers run one at a time, beside the sidecars that started before them. */
function totalOf(spec: Json | undefined, part: string, name: string): bigint {
  const containers = listAt(spec, 'containers');
  let [running, peak] = [0n, 0n];
  for (const container of [...listAt(spec, 'initContainers'), ...containers]) {
    const used = running + (amountOf(container, part, name) ?? 0n);
    if (containers.includes(container) || textAt(container, 'restartPolicy') === 'Always') running = used;
    if (used > peak) peak = used;
  }
  return peak;
}
