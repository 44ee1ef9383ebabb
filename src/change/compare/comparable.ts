import { isList, isObject } from '../json.ts';
import { canonicalText } from '../../codec/index.ts';
import type { Json, JsonObject } from '../../types/json.ts';

/** autoscaling/v1 shows these as annotations, because it has no fields for them. Both are status. */
const STATUS_ANNOTATIONS = [
  'autoscaling.alpha.kubernetes.io/conditions',
  'autoscaling.alpha.kubernetes.io/current-metrics',
];

/** A normalised object without the parts that differ between its review and later reads although nobody changed it. */
export function comparable(object: Json): Json {
  const { kind, apiVersion, metadata } = (object ?? {}) as { kind?: Json; apiVersion?: Json; metadata?: Json };
  if (metadata === null || typeof metadata !== 'object') return object;
  const shown = withoutNullTimestamps(object as JsonObject);
  const { annotations, labels, ...kept } = metadata as Record<string, Json>;
  // Which annotations of a Secret are redacted depends on its values before and after a review, and here only one side
  // is known. So they are left out, and the rest of the Secret is compared.
  const keptAnnotations = kind === 'Secret' ? undefined : withoutStatus(apiVersion, annotations);
  const keptLabels = isTemplateLabels(shown, labels) ? undefined : labels;
  const rest = {
    ...(keptAnnotations === undefined ? {} : { annotations: keptAnnotations }),
    ...(keptLabels === undefined ? {} : { labels: keptLabels }),
  };
  return { ...shown, metadata: { ...kept, ...rest } };
}

/** Until 1.33, Kubernetes shows `creationTimestamp: null` in the metadata of every template; later versions show the same object without it. */
export function withoutNullTimestamps(object: JsonObject): JsonObject {
  const strip = (value: Json, key?: string): Json => {
    if (isList(value)) return value.map((item) => strip(item));
    if (!isObject(value)) return value;
    const isUnset = (name: string): boolean =>
      key === 'metadata' && name === 'creationTimestamp' && value[name] === null;
    return Object.fromEntries(
      Object.entries(value).flatMap(([name, field]) => (isUnset(name) ? [] : [[name, strip(field, name)]])),
    );
  };
  return strip(object) as JsonObject;
}

/**
 * The API server gives objects without labels those of their template; for some kinds (Job) only when it reads them
 * from its store.
 */
function isTemplateLabels(object: JsonObject, labels: Json | undefined): boolean {
  const template = ((object['spec'] as JsonObject | null | undefined)?.['template'] ?? null) as JsonObject | null;
  const given = (template?.['metadata'] as JsonObject | null | undefined)?.['labels'];
  return labels !== undefined && given !== undefined && canonicalText(labels) === canonicalText(given);
}

function withoutStatus(apiVersion: Json | undefined, annotations: Json | undefined): Json | undefined {
  if (apiVersion !== 'autoscaling/v1' || annotations === undefined) return annotations;
  const kept = Object.entries(annotations as JsonObject).filter(([key]) => !STATUS_ANNOTATIONS.includes(key));
  return kept.length === 0 ? undefined : Object.fromEntries(kept);
}
