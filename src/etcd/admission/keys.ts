import type { ApiResource } from '../../kube/discovery.ts';
import type { Key } from '../ports.ts';

/** The default of the API server's `--etcd-prefix`. */
export const REGISTRY = '/registry/';

/** A resource without its version, which only a value has. */
export type StoredResource = Omit<ApiResource, 'version'>;

/** The place of an object. */
export interface ObjectKey {
  /** The part between `/registry/` and the namespace or name. */
  readonly folder: string;
  /** Empty for a cluster-scoped object. */
  readonly namespace: string;
  readonly name: string;
}

/** Kinds by group: those in namespaces, and the others (kubernetes, test/integration/etcd/data.go). */
const KINDS: Readonly<Record<string, readonly [namespaced: string, clusterScoped: string]>> = {
  '': ['ConfigMap Endpoints Event LimitRange PersistentVolumeClaim Pod PodTemplate ReplicationController ResourceQuota Secret Service ServiceAccount', 'Namespace Node PersistentVolume'],
  'admissionregistration.k8s.io': ['', 'MutatingAdmissionPolicy MutatingAdmissionPolicyBinding MutatingWebhookConfiguration ValidatingAdmissionPolicy ValidatingAdmissionPolicyBinding ValidatingWebhookConfiguration'],
  'apiextensions.k8s.io': ['', 'CustomResourceDefinition'],
  'apiregistration.k8s.io': ['', 'APIService'],
  apps: ['ControllerRevision DaemonSet Deployment ReplicaSet StatefulSet', ''],
  autoscaling: ['HorizontalPodAutoscaler', ''],
  batch: ['CronJob Job', ''],
  'certificates.k8s.io': ['PodCertificateRequest', 'CertificateSigningRequest ClusterTrustBundle'],
  'coordination.k8s.io': ['Lease LeaseCandidate', ''],
  'discovery.k8s.io': ['EndpointSlice', ''],
  'flowcontrol.apiserver.k8s.io': ['', 'FlowSchema PriorityLevelConfiguration'],
  'internal.apiserver.k8s.io': ['', 'StorageVersion'],
  'networking.k8s.io': ['Ingress NetworkPolicy', 'IPAddress IngressClass ServiceCIDR'],
  'node.k8s.io': ['', 'RuntimeClass'],
  policy: ['PodDisruptionBudget', ''],
  'rbac.authorization.k8s.io': ['Role RoleBinding', 'ClusterRole ClusterRoleBinding'],
  'resource.k8s.io': ['ResourceClaim ResourceClaimTemplate', 'DeviceClass DeviceTaintRule ResourcePoolStatusRequest ResourceSlice'],
  'scheduling.k8s.io': ['PodGroup Workload', 'PriorityClass'],
  'storage.k8s.io': ['CSIStorageCapacity', 'CSIDriver CSINode StorageClass VolumeAttachment VolumeAttributesClass'],
  'storagemigration.k8s.io': ['', 'StorageVersionMigration'],
}; // prettier-ignore

/** All other built-in resources are in the directory with their name (kubernetes, pkg/kubeapiserver/default_storage_factory_builder.go). */
const OTHER_FOLDERS: Readonly<Record<string, string>> = {
  apiservices: 'apiregistration.k8s.io/apiservices',
  customresourcedefinitions: 'apiextensions.k8s.io/customresourcedefinitions',
  endpoints: 'services/endpoints',
  ingresses: 'ingress',
  nodes: 'minions',
  replicationcontrollers: 'controllers',
  services: 'services/specs',
};

/** By directory. */
export const BUILT_IN: ReadonlyMap<string, StoredResource> = new Map(
  Object.entries(KINDS).flatMap(([group, scopes]) =>
    scopes.flatMap((kinds, scope) =>
      (kinds.match(/\S+/g) ?? []).map((kind) => {
        const resource = pluralOf(kind);
        return [OTHER_FOLDERS[resource] ?? resource, { group, resource, kind, namespaced: scope === 0 }] as const;
      }),
    ),
  ),
);

/** For built-in kinds. */
export function pluralOf(kind: string): string {
  const word = kind.toLowerCase();
  return word === 'endpoints' ? word : `${word.replace(/y$/, 'ie').replace(/s$/, 'se')}s`;
}

/** Undefined if no object can have this key below `/registry/`. */
export function parseKey(key: Key): ObjectKey | undefined {
  const text = Buffer.from(key, 'latin1').toString('utf8');
  if (toKey(text) !== key) return undefined;
  const parts = text.slice(REGISTRY.length).split('/');
  const [first = ''] = parts;
  // The group of a custom resource has a dot.
  const depth = first === 'services' || first.includes('.') ? 2 : 1;
  const names = parts.slice(depth);
  if (parts.includes('') || names.length < 1 || names.length > 2) return undefined;
  return { folder: parts.slice(0, depth).join('/'), namespace: names.at(-2) ?? '', name: names.at(-1) ?? '' };
}

export function keyOf({ folder, namespace, name }: ObjectKey): Key {
  return toKey(`${REGISTRY}${folder}/${namespace === '' ? '' : `${namespace}/`}${name}`);
}

export function folderOf({ group, resource }: Pick<StoredResource, 'group' | 'resource'>): string {
  const folder = OTHER_FOLDERS[resource] ?? resource;
  return BUILT_IN.get(folder)?.group === group ? folder : `${group}/${resource}`;
}

const toKey = (text: string): Key => Buffer.from(text, 'utf8').toString('latin1');
