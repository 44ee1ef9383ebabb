/**
 * kubectl's last-applied-configuration is in no digest and in no review. But the next `kubectl apply` removes only fields
 * that it finds there, so whoever takes a field out of it keeps that field against a later vote.
 */
import type { Json, JsonObject } from '../types/json.ts';
import { LAST_APPLIED } from './canonical/normalise.ts';
import { at, isList, isObject, listAt, member, textAt, without } from './json.ts';
import type { Review } from './review.ts';

export interface LastAppliedChange {
  readonly kind: 'readable' | 'malformed' | 'removed';
  /** A field that stays in the object, and that the annotation no longer lists. */
  readonly forgotten?: string;
  /** The object is applied on the server side, which keeps a field of a file for as long as another manager owns it. */
  readonly isServerSide: boolean;
}

/** The API server sets these again if a file no longer has them. */
// prettier-ignore
const DEFAULTED: ReadonlySet<string> = new Set([
  'allocateLoadBalancerNodePorts', 'apiGroup', 'apiVersion', 'backoffLimit', 'behavior', 'clusterIP', 'clusterIPs',
  'completionMode', 'completions', 'concurrencyPolicy', 'conversion', 'default', 'defaultMode', 'defaultRequest',
  'divisor', 'dnsPolicy', 'enableServiceLinks', 'expirationSeconds', 'externalTrafficPolicy', 'failedJobsHistoryLimit',
  'failureThreshold', 'healthCheckNodePort', 'imagePullPolicy', 'internalTrafficPolicy', 'ipFamilies', 'ipFamilyPolicy',
  'finalizers', 'kind', 'listKind', 'manualSelector', 'metrics', 'minReplicas', 'nodePort', 'parallelism', 'path', 'periodSeconds',
  'persistentVolumeClaimRetentionPolicy', 'persistentVolumeReclaimPolicy', 'podManagementPolicy', 'podReplacementPolicy',
  'policyTypes', 'preemptionPolicy', 'progressDeadlineSeconds', 'protocol', 'reclaimPolicy', 'replicas', 'restartPolicy',
  'revisionHistoryLimit', 'schedulerName', 'scheme', 'service', 'serviceAccount', 'serviceAccountName', 'sessionAffinity',
  'sessionAffinityConfig', 'singular', 'status', 'storageClassName', 'strategy', 'successThreshold', 'successfulJobsHistoryLimit',
  'targetPort', 'terminationGracePeriodSeconds', 'terminationMessagePath', 'terminationMessagePolicy',
  'timeoutSeconds', 'updateStrategy', 'volumeBindingMode', 'volumeMode',
]);
/** Fields that are set again only to these values. Any other one is worth keeping for an editor. */
const DEFAULT_VALUES: ReadonlyMap<string, readonly Json[]> = new Map<string, readonly Json[]>([
  ['suspend', [false]],
  ['type', ['', 'ClusterIP', 'Opaque']],
]);
/** Their keys are the user's words, and never the names of fields. */
const MAPS = ['annotations', 'binaryData', 'data', 'labels', 'nodeSelector'];
/** An exported file has them, but the cluster keeps them whatever a file says. */
const KEPT_BY_CLUSTER =
  /^(?:kubernetes\.io\/metadata\.name|deployment\.kubernetes\.io\/revision|deprecated\.daemonset\.|(?:pv|volume(?:\.beta)?)\.kubernetes\.io\/|kubectl\.kubernetes\.io\/last-applied)/;
/** The fields by which kubectl tells the items of a list apart. */
const ITEM_KEYS = ['mountPath', 'containerPort', 'port', 'name'];

/** Undefined if the request leaves the annotation alone. The object of a Scale or an Eviction is not stored. */
export function lastAppliedChange({
  operation,
  subresource,
  object,
  oldObject,
}: Review): LastAppliedChange | undefined {
  const isStored = operation === 'UPDATE' ? subresource !== 'scale' : operation === 'CREATE' && subresource === '';
  const [was = '', is = ''] = [oldObject, object].map((one) => textAt(one, 'metadata', 'annotations', LAST_APPLIED));
  if (!isStored || object === null || was === is) return undefined;
  const after = parsed(is);
  const isServerSide = listAt(object, 'metadata', 'managedFields').some((one) => textAt(one, 'operation') === 'Apply');
  if (after === undefined) return { kind: 'malformed', isServerSide };
  // The API server stores the keys of `stringData` under `data`, so `kubectl apply` never removes them.
  const before = without(parsed(was) ?? {}, ['stringData']);
  const path =
    forgottenPath(appliedPart(before), appliedPart(after), object, '') ??
    (is === '' ? undefined : unlistedData(after, object, oldObject));
  return { kind: is === '' ? 'removed' : 'readable', isServerSide, ...(path && { forgotten: path.join('.') }) };
}

function parsed(text: string): JsonObject | undefined {
  try {
    const json = JSON.parse(text || '{}') as Json;
    return isObject(json) ? json : undefined;
  } catch {
    return undefined;
  }
}

/** What `kubectl apply` can remove. */
function appliedPart({
  apiVersion: _version,
  kind: _kind,
  status: _status,
  metadata,
  ...rest
}: JsonObject): JsonObject {
  const maps = { labels: member(metadata, 'labels') ?? {}, annotations: member(metadata, 'annotations') ?? {} };
  // A key that moves from `data` to `stringData` is still in the file.
  const data = [rest['data'], rest['stringData']].filter(isObject);
  return { ...rest, metadata: maps, ...(data.length > 0 && { data: Object.assign({}, ...data) as JsonObject }) };
}

/** The first value that `before` lists and `after` does not, although it is still in `live`. `field` is the name of these three. */
function forgottenPath(
  before: Json,
  after: Json | undefined,
  live: Json | undefined,
  field: string,
): readonly string[] | undefined {
  if (before === null || live === undefined || live === null) return undefined;
  const isGone = after === undefined || after === null;
  if (!isObject(before) && !isList(before)) return isGone ? [] : undefined;
  const parts = isList(before) ? itemsOf(before, after, live) : membersOf(before, after, live, field);
  for (const [key, ...three] of parts) {
    const rest = forgottenPath(...three, key);
    if (rest !== undefined) return [key, ...rest];
  }
  return isList(before) && before.length > 0 && parts.length === 0 && isGone ? [] : undefined;
}

type Part = readonly [key: string, before: Json, after: Json | undefined, live: Json | undefined];

function membersOf(before: JsonObject, after: Json | undefined, live: Json, field: string): readonly Part[] {
  const isMap = MAPS.includes(field);
  const isDefault = (key: string): boolean =>
    DEFAULTED.has(key) || DEFAULT_VALUES.get(key)?.includes(member(live, key) ?? null) === true;
  return Object.keys(before)
    .filter((key) => !(isMap ? KEPT_BY_CLUSTER.test(key) : isDefault(key)))
    .map((key) => [key, before[key] as Json, member(after, key), member(live, key)]);
}

/** None for a list that kubectl replaces as a whole. */
function itemsOf(before: readonly Json[], after: Json | undefined, live: Json): readonly Part[] {
  const key = ITEM_KEYS.find((name) =>
    before.every((item) => ['string', 'number'].includes(typeof member(item, name))),
  );
  if (key === undefined) return [];
  const [inAfter, inLive] = [after, live].map(
    (list) => new Map(isList(list) ? list.map((item) => [member(item, key), item]) : []),
  );
  return before.map((item) => {
    const id = member(item, key) as string | number;
    return [String(id), item, inAfter?.get(id), inLive?.get(id)];
  });
}

/** A key that the request adds to a ConfigMap or a Secret comes from the file. Other new fields may be defaults. */
function unlistedData(after: JsonObject, object: JsonObject, old: JsonObject | null): readonly string[] | undefined {
  if (object['apiVersion'] !== 'v1') return undefined;
  const [data, listed] = [member(object, 'data'), member(appliedPart(after), 'data')];
  const key = Object.keys(isObject(data) ? data : {}).find(
    (one) => at(old, 'data', one) === undefined && member(listed, one) === undefined,
  );
  return key === undefined ? undefined : ['data', key];
}
