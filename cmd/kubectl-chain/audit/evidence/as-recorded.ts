import {
  comparable,
  hasAllocations,
  isRedacted,
  mapAt,
  textAt,
  TOKEN_ACCOUNT,
  type WholeChange,
} from '../../../../src/change/index.ts';
import type { ChangeAttributes } from '../../../../src/types/change.ts';
import type { Json, JsonObject } from '../../../../src/types/json.ts';
import type { ServedResource } from '../../../../src/review/cluster/objects.ts';
import { reviewRequest } from '../../core/prediction/canonical.ts';

/** Annotations that controllers of the control plane write without a record. */
const controllerAnnotations = ['deployment.kubernetes.io/revision'];

/** A review of an object as it is now, in the terms of its recorded change, so that both have the same canonical form. */
export function reviewOf(
  object: JsonObject,
  { operation, version, namespace, name, user, groups }: ChangeAttributes,
  resource: ServedResource,
  recorded: WholeChange,
): Json {
  // For a Service, the values before the change show which ones the server chose.
  const before = hasAllocations(recorded.new ?? undefined) ? recorded.old : object;
  return reviewRequest({
    operation,
    resource: { ...resource, version },
    namespace,
    name,
    user: { username: user, groups },
    old: operation === 'CREATE' ? null : before,
    object,
    options: {},
  });
}

/** Whether the account of a token Secret is redacted depends on the rules. This gives the canonical form of a live object that of its record. */
export function withAccountAsRecorded(
  canonical: JsonObject | null,
  live: JsonObject,
  recorded: JsonObject | null,
): JsonObject | null {
  const path = ['metadata', 'annotations', TOKEN_ACCOUNT];
  const then = textAt(recorded, ...path);
  if (canonical === null || isRedacted(then) === isRedacted(textAt(canonical, ...path))) return canonical;
  return mapAt(canonical, path, () => (isRedacted(then) ? then : textAt(live, ...path)));
}

export const comparedForm = (object: JsonObject | null): JsonObject => comparable(withoutControllers(object) ?? {});

function withoutControllers(object: JsonObject | null): JsonObject | null {
  const metadata = object?.['metadata'] as JsonObject | undefined;
  // Null after a server-side apply has removed the last one from a custom resource.
  const annotations = metadata?.['annotations'] as JsonObject | null | undefined;
  if (object === null || metadata === undefined || annotations === undefined) return object;
  const kept = Object.fromEntries(
    Object.entries(annotations ?? {}).filter(([key]) => !controllerAnnotations.includes(key)),
  );
  const { annotations: _annotations, ...rest } = metadata;
  return { ...object, metadata: Object.keys(kept).length === 0 ? rest : { ...rest, annotations: kept } };
}
