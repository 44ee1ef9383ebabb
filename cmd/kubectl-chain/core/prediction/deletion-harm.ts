/** Where kubectl and Helm would only refuse a change, we delete the object unasked only if we know that this does no harm. */
import { at, isObject, textAt } from '../../../../src/change/json.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import type { ObjectWithLive } from './predict-request.ts';

/** Completes the sentence "Deleting it may ...". Undefined if the deletion does no harm. */
type Harm = (old: JsonObject | null, wanted: JsonObject) => string | undefined;

const harmless: Harm = () => undefined;

const stopsPods =
  (count: string): Harm =>
  (old) =>
    Number(at(old, 'status', count) ?? 0) > 0 ? 'stop all its Pods at once' : undefined;

const keysOf = (object: JsonObject | null): readonly string[] =>
  ['data', 'binaryData', 'stringData'].flatMap((field) => {
    const values = at(object, field);
    return isObject(values) ? Object.keys(values) : [];
  });

/** An update would keep the keys that somebody else has added, such as a generated password. */
const losesKeys: Harm = (old, wanted) =>
  keysOf(old).every((key) => keysOf(wanted).includes(key)) ? undefined : 'lose the keys that your files do not have';

const losesRights: Harm = () => 'take away rights that are in use, including your right to create it again';

const HARM: Readonly<Record<string, Harm>> = {
  '/configmaps': losesKeys,
  '/secrets': losesKeys,
  '/namespaces': () => 'delete everything in it',
  '/persistentvolumeclaims': () => 'delete the data on its volume',
  '/persistentvolumes': () => 'delete its data',
  '/pods': (old) =>
    ['Succeeded', 'Failed'].includes(textAt(old, 'status', 'phase')) ? undefined : 'stop its containers',
  '/services': () => 'interrupt its traffic, and release its addresses',
  'apiextensions.k8s.io/customresourcedefinitions': () => 'delete all objects of its kind',
  'apps/daemonsets': stopsPods('currentNumberScheduled'),
  'apps/deployments': stopsPods('replicas'),
  'apps/replicasets': stopsPods('replicas'),
  'apps/statefulsets': (old) =>
    deletesClaims(old)
      ? 'delete the data on its volumes'
      : 'stop all its Pods at once, while its existing claims would stay as they are',
  'batch/jobs': stopsPods('active'),
  'networking.k8s.io/ingressclasses': harmless,
  'rbac.authorization.k8s.io/clusterrolebindings': losesRights,
  'rbac.authorization.k8s.io/rolebindings': losesRights,
  'scheduling.k8s.io/priorityclasses': harmless,
  'storage.k8s.io/storageclasses': harmless,
};

export const deletesClaims = (statefulSet: JsonObject | null): boolean =>
  at(statefulSet, 'spec', 'persistentVolumeClaimRetentionPolicy', 'whenDeleted') === 'Delete';

export function harmOfDeletion({ resource: { group, resource }, old, object }: ObjectWithLive): string | undefined {
  const harm = HARM[`${group}/${resource}`];
  // An operator removes a database or a bucket together with its object, by a finalizer or by owner references.
  return harm === undefined ? 'delete what it owns, or what its operator manages' : harm(old, object);
}
