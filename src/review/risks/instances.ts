/** A deleted CRD takes all objects of its kind with it. Only the cluster knows whether there are any. */
import { at, listAt, textAt } from '../../change/json.ts';
import { counted } from '../../codec/english.ts';
import { orUndefined } from '../../errors/or-undefined.ts';
import { mapConcurrently } from '../chain/concurrency.ts';
import { isDefinition, nameOf, namespaceOf } from '../cluster/objects.ts';
import type { ClusterReader } from '../cluster/reader.ts';
import { isOfRelease, type ObjectChange } from '../objects/object-change.ts';
import type { Remark } from '../remark.ts';

const NAMED_MAX = 3;
const READ_AT_ONCE_MAX = 4;

/** The first objects of each kind that could be listed, by the name of its CRD. `more` is unknown if the API server does not count the rest. */
export type Instances = ReadonlyMap<string, { readonly names: readonly string[]; readonly more: number | 'unknown' }>;

/** `open` is called only if a CRD is deleted. */
export async function readInstances(
  open: () => ClusterReader | undefined,
  changes: readonly ObjectChange[],
): Promise<{ readonly instances: Instances; readonly remarks: readonly Remark[] }> {
  // What a rollback will find is not known yet.
  const deleted = changes.filter((one) => isDefinition(one.place) && isOfRelease(one) && one.body?.whole.new === null);
  const found = await mapConcurrently(deleted, READ_AT_ONCE_MAX, (one) => listed(open, one).catch(orUndefined));
  const known = found.filter((one) => one !== undefined);
  const unknown = deleted.length - known.length;
  const text = `you cannot see in the cluster whether ${counted(unknown, 'deleted CRD has', 'deleted CRDs have')} any objects`;
  return { instances: new Map(known), remarks: unknown === 0 ? [] : [{ kind: 'instances', level: 'unchecked', text }] };
}

async function listed(open: () => ClusterReader | undefined, { place: { name }, body }: ObjectChange) {
  const kube = open();
  // The proposer chooses the name, and it becomes part of a path.
  if (kube === undefined || !/^[a-z\d][-a-z\d.]*$/.test(name)) return undefined;
  const live = await kube.get(`/apis/apiextensions.k8s.io/v1/customresourcedefinitions/${name}`);
  const uid = textAt(live, 'metadata', 'uid');
  const served = listAt(live, 'spec', 'versions').find((one) => at(one, 'served') === true);
  // The reader's context may lead to another cluster, where the same CRD has no objects.
  if (served === undefined || uid !== textAt(body?.whole.old, 'metadata', 'uid')) return undefined;
  const path = [textAt(live, 'spec', 'group'), textAt(served, 'name'), textAt(live, 'spec', 'names', 'plural')];
  const list = await kube.get(`/apis/${path.join('/')}?limit=${NAMED_MAX}`);
  if (list === undefined) return undefined;
  const names = listAt(list, 'items').map((one) => [namespaceOf(one), nameOf(one)].filter(Boolean).join('/'));
  const remaining = at(list, 'metadata', 'remainingItemCount');
  const more = typeof remaining === 'number' ? remaining : textAt(list, 'metadata', 'continue') === '' ? 0 : 'unknown';
  return [name, { names, more }] as const;
}
