/** Compares the observers' roles and the mirrors with the cluster. What is there already is not written again: a policy may govern it. */
import { at, canaryNamespace, jsonEqual, textAt } from '../../../../src/change/index.ts';
import { RBAC_GROUP } from '../../../../src/governance/rights.ts';
import type { CustomResourceDefinition, Namespace, RoleBinding } from '../../../../src/kube/objects.ts';
import type { ClusterRecord } from '../../../../src/types/chain.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import type { KubeApi } from '../../core/cluster/kube-api.ts';
import { nameOf } from '../../../../src/review/cluster/objects.ts';
import { itemsOf } from '../../../../src/review/cluster/configurations.ts';
import { metadataMap } from '../../core/installed-gate/gate-update.ts';
import { deleting, documents, type Write } from '../../core/installed-gate/writes.ts';
import { observerAccess, observerRole, type AccessManifest } from '../../../../src/review/cluster/observer-rbac.ts';

const RBAC = `/apis/${RBAC_GROUP}/v1`;
const CONTENT = [['kind'], ['rules'], ['roleRef'], ['subjects'], ['spec', 'versions']];

export type Manifest = AccessManifest | CustomResourceDefinition | Namespace;

export interface AccessChange {
  readonly manifest: Manifest;
  readonly undo: Write;
}

export async function accessChanges(
  kube: KubeApi,
  record: ClusterRecord,
  manifests: readonly Manifest[],
): Promise<readonly AccessChange[]> {
  const tolerated = formerRoles(record);
  const changeOf = async (manifest: Manifest): Promise<readonly AccessChange[]> => {
    const { apiVersion, kind, metadata } = manifest;
    const { name, namespace } = metadata;
    const within = namespace === undefined ? '' : `namespaces/${namespace}/`;
    const root = apiVersion === 'v1' ? 'api' : 'apis';
    const found = await kube.get(`/${root}/${apiVersion}/${within}${kind.toLowerCase()}s/${name}`);
    const isFound = (wanted: Manifest): boolean =>
      CONTENT.every((path) => jsonEqual(at(found, ...path) ?? null, at(wanted as JsonObject, ...path) ?? null));
    if ([manifest, ...tolerated].some(isFound)) return [];
    const place = namespace === undefined ? [] : [`--namespace=${namespace}`];
    return [
      {
        manifest,
        undo: found === undefined ? deleting('--wait=false', `${kind}/${name}`, ...place) : restoring(found),
      },
    ];
  };
  return (await Promise.all(manifests.map(changeOf))).flat();
}

/** What the Role has left from two zones or from a single namespace gives observers nothing more, and is not worth a vote. */
function formerRoles(record: ClusterRecord): readonly Manifest[] {
  const single = { ...record, ...(record.namespaces && { namespaces: record.namespaces.slice(0, 1) }) };
  return [record, single]
    .flatMap((one): ClusterRecord[] => [one, { ...one, failClosed: 'governed' }])
    .flatMap((one) => observerAccess(one, false).filter(({ kind }) => kind === 'Role'));
}

/** Nothing else creates the chain's namespace if all nodes run on hosts. */
export async function missingNamespace(kube: KubeApi, record: ClusterRecord): Promise<readonly Namespace[]> {
  const name = canaryNamespace(record);
  const isMissing = name === record.chainNamespace && (await kube.get(`/api/v1/namespaces/${name}`)) === undefined;
  return isMissing ? [{ apiVersion: 'v1', kind: 'Namespace', metadata: { name } }] : [];
}

function restoring(object: JsonObject): Write {
  const { resourceVersion: _, ...metadata } = object['metadata'] as JsonObject;
  return { args: ['replace', '--filename=-'], stdin: documents([{ ...object, metadata }]) };
}

/**
 * `init` and the chart bind each observer to both roles. After a vote on `chainNamespace`, its RoleBinding is in the wrong namespace. The new one
 * follows the ClusterRoleBinding, because the administrator of any namespace could have written a RoleBinding.
 */
export async function movedRoleBindings(kube: KubeApi, record: ClusterRecord): Promise<readonly RoleBinding[]> {
  if (record.chainNamespace === undefined || record.namespaces !== undefined) return [];
  const namespace = canaryNamespace(record);
  const bindings = async (path: string): Promise<readonly JsonObject[]> =>
    (await kube.items(`${RBAC}/${path}`)).filter(
      (binding) => textAt(binding, 'roleRef', 'name') === observerRole && nameOf(binding) !== observerRole,
    );
  const present = await bindings(`namespaces/${namespace}/rolebindings`);
  return (await bindings('clusterrolebindings'))
    .filter(({ subjects }) => subjects !== undefined && !present.some((one) => jsonEqual(one['subjects'], subjects)))
    .map((binding) => {
      // Helm adopts an object that has the labels and annotations of its release.
      const ofHelm = Object.entries(metadataMap(binding, 'annotations')).filter(([key]) =>
        key.startsWith('meta.helm.sh/'),
      );
      const labels = metadataMap(binding, 'labels');
      return {
        apiVersion: `${RBAC_GROUP}/v1`,
        kind: 'RoleBinding',
        metadata: { name: nameOf(binding), namespace, labels, annotations: Object.fromEntries(ofHelm) },
        roleRef: { apiGroup: RBAC_GROUP, kind: 'Role', name: observerRole },
        subjects: binding['subjects'] as NonNullable<RoleBinding['subjects']>,
      };
    });
}

/** The namespaces in which `install` created the canaries' Role; undefined without permission to list roles. */
export async function roleNamespaces(kube: KubeApi): Promise<readonly string[] | undefined> {
  const lists = await Promise.all(
    ['roles', 'rolebindings'].map((resource) =>
      kube.get(`${RBAC}/${resource}?fieldSelector=metadata.name%3D${observerRole}`).catch(() => undefined),
    ),
  );
  if (lists.every((list) => list === undefined)) return undefined;
  return [...new Set(lists.flatMap(itemsOf).map((item) => textAt(item, 'metadata', 'namespace')))];
}

/** For `kubectl delete`. */
export const roleIn = (namespace: string): readonly string[] => [
  `role/${observerRole}`,
  `rolebinding/${observerRole}`,
  `--namespace=${namespace}`,
];
