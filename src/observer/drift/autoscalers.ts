import { listAt } from '../../change/json.ts';
import { mayScale, type Scaling } from '../../change/index.ts';
import { pathOf } from '../../codec/object-path.ts';
import type { KubeHttp } from '../../kube/kube-http.ts';
import { revisionOf } from '../../kube/resource-version.ts';
import type { RecordReader } from '../log/record-reader.ts';
import { objectPairOf } from '../watch/normalised-object.ts';
import type { ObjectName, ObjectVersion, TrackedObject } from './tracked-object.ts';

const AUTOSCALERS = { group: 'autoscaling', resource: 'horizontalpodautoscalers' };
/** The controller may still act on an autoscaler that has just changed, and the record of its write comes later still. */
const IN_FLIGHT_MS = 15_000;

interface HistoryDeps {
  readonly records: RecordReader;
  /** Whether an exempt operator or an open zone lets writes of this object pass without an admitted record. */
  readonly mayLackRecords: (name: ObjectName) => boolean;
  /** Whether this user carries out autoscalers. */
  readonly isAutoscaler: (user: string) => boolean;
}

/** Whether a present autoscaler of the namespace may ask for this. */
export async function isScaled(http: KubeHttp, namespace: string, scaling: Scaling): Promise<boolean> {
  const list = await http.get(pathOf({ ...AUTOSCALERS, version: 'v2' }, namespace, ''));
  return listAt(list, 'items').some((autoscaler) => mayScale(autoscaler, scaling));
}

/**
 * The same for autoscalers that were changed or deleted after the object's last admitted change. The record of the controller's write is one node's
 * word. It says when the write was made, but does not overrule the target and the bounds that were admitted. `seenAtMs`: by the wall clock.
 */
export async function wasScaled(
  deps: HistoryDeps,
  tracked: TrackedObject,
  version: ObjectVersion,
  scaling: Scaling,
  seenAtMs: number,
): Promise<boolean> {
  const { records, mayLackRecords } = deps;
  const { since, isRecorded } = await lastWrites(deps, tracked, version);
  const fromMs = isRecorded || version.previous === null ? 0 : seenAtMs - IN_FLIGHT_MS;
  const { namespace } = tracked.name;
  const checked = new Set<string>();
  for await (const write of records.writes('namespace', tracked.name, since)) {
    if (write === null) return isRecorded;
    if (write.timeMs < fromMs) break;
    const { group, resource, subresource, name } = write.attributes;
    if (group !== AUTOSCALERS.group || resource !== AUTOSCALERS.resource || subresource !== '') continue;
    const autoscaler = { ...AUTOSCALERS, namespace, name };
    if (!write.isAdmitted && isRecorded && mayLackRecords(autoscaler)) return true;
    if (checked.has(name)) continue;
    checked.add(name);
    if ((await hadBounds(records, autoscaler, scaling, since)) ?? isRecorded) return true;
  }
  return false;
}

/** Whether the controller's scaling is recorded, and the leaf of the last admitted change before it. Later ones may never have been stored. */
async function lastWrites(
  { records, isAutoscaler }: HistoryDeps,
  { name, uid }: TrackedObject,
  version: ObjectVersion,
): Promise<{ readonly since: number; readonly isRecorded: boolean }> {
  const admitted: { readonly leaf: number; readonly base: bigint }[] = [];
  let scaledOn: bigint | undefined;
  for await (const write of records.writes('object', name)) {
    if (write?.attributes.uid !== uid) continue;
    const { operation, subresource, user, resourceVersion } = write.attributes;
    const base = revisionOf(resourceVersion) ?? 0n;
    if (operation === 'DELETE' || base >= version.resourceVersion || !['', 'scale'].includes(subresource)) continue;
    if (write.isAdmitted) admitted.push({ leaf: write.leaf, base });
    else if (isAutoscaler(user) && [null, resourceVersion].includes(version.previous)) scaledOn ??= base;
  }
  const limit = scaledOn ?? revisionOf(version.previous ?? '') ?? version.resourceVersion;
  return { since: admitted.find(({ base }) => base < limit)?.leaf ?? 0, isRecorded: scaledOn !== undefined };
}

/** Whether the autoscaler permitted the scaling at some time after this leaf; undefined if a body is not available. */
async function hadBounds(
  records: RecordReader,
  name: ObjectName,
  scaling: Scaling,
  since: number,
): Promise<boolean | undefined> {
  for await (const record of records.of(name)) {
    const body = record === null ? 'gone' : await records.body(record);
    if (record === null || typeof body === 'string') return undefined;
    const change = objectPairOf(body);
    if (mayScale(change.new, scaling)) return true;
    if (record.leaf < since) return false;
    if (mayScale(change.old, scaling)) return true;
  }
  return false;
}
