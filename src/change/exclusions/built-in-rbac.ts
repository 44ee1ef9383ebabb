import { celTest } from './cel-test.ts';
import type { Condition } from './exclusion-conditions.ts';
import { at, isList, textAt } from '../json.ts';

/**
 * Roles and bindings that a new API server 1.36 creates (plugin/pkg/auth/authorizer/rbac/bootstrappolicy of kubernetes), by kind, exact name and, for
 * bindings, subjects. `bootstrap-writes.ts` has their updates, and those of later versions.
 */
export interface BuiltInRbac {
  readonly resource: 'clusterroles' | 'clusterrolebindings' | 'roles' | 'rolebindings';
  readonly names: readonly string[];
  readonly namespaces?: readonly string[];
  readonly where?: Condition;
}

const CONTROLLER = 'system:controller:';
const words = (text: string): readonly string[] => text.trim().split(/\s+/);

/** Each has a role and a binding with its own name, for the ServiceAccount with the same name in kube-system. */
const CONTROLLERS = words(`
  attachdetach-controller certificate-controller clusterrole-aggregation-controller cronjob-controller daemon-set-controller deployment-controller
  device-taint-eviction-controller disruption-controller endpoint-controller endpointslice-controller endpointslicemirroring-controller
  ephemeral-volume-controller expand-controller generic-garbage-collector horizontal-pod-autoscaler job-controller
  kube-apiserver-serving-clustertrustbundle-publisher legacy-service-account-token-cleaner namespace-controller node-controller persistent-volume-binder
  pod-garbage-collector podcertificaterequestcleaner podgroup-protection-controller pv-protection-controller pvc-protection-controller
  replicaset-controller replication-controller resource-claim-controller resourcepoolstatusrequest-controller resourcequota-controller
  root-ca-cert-publisher route-controller selinux-warning-controller service-account-controller service-cidrs-controller service-controller
  statefulset-controller storage-version-garbage-collector storage-version-migrator-controller ttl-after-finished-controller ttl-controller
  validatingadmissionpolicy-status-controller volumeattributesclass-protection-controller
`);

/** The same for roles in a namespace. */
const SIGNER = 'bootstrap-signer';
const KUBE_SYSTEM = [SIGNER, 'cloud-provider', 'token-cleaner'];

/** Subjects of the other bindings: names of users, groups and ServiceAccounts. */
const SUBJECTS: Readonly<Record<string, readonly string[]>> = {
  'cluster-admin': ['system:masters'],
  'system:basic-user': ['system:authenticated'],
  'system:cluster-trust-bundle-discovery': ['system:serviceaccounts'],
  'system:discovery': ['system:authenticated'],
  'system:kube-controller-manager': ['system:kube-controller-manager'],
  'system:kube-dns': ['kube-dns'],
  'system:kube-scheduler': ['system:kube-scheduler'],
  'system:monitoring': ['system:monitoring'],
  'system:node': [],
  'system:node-proxier': ['system:kube-proxy'],
  'system:public-info-viewer': ['system:authenticated', 'system:unauthenticated'],
  'system:service-account-issuer-discovery': ['system:serviceaccounts'],
  'system:volume-scheduler': ['system:kube-scheduler'],
  'system::extension-apiserver-authentication-reader': ['system:kube-controller-manager', 'system:kube-scheduler'],
  'system::leader-locking-kube-controller-manager': ['system:kube-controller-manager', 'kube-controller-manager', 'leader-election-controller'],
  'system::leader-locking-kube-scheduler': ['system:kube-scheduler', 'kube-scheduler'],
}; // prettier-ignore

const ROLES_ONLY = words(`
  admin edit view system:aggregate-to-admin system:aggregate-to-edit system:aggregate-to-view system:auth-delegator
  system:certificates.k8s.io:certificatesigningrequests:nodeclient system:certificates.k8s.io:certificatesigningrequests:selfnodeclient
  system:certificates.k8s.io:kube-apiserver-client-approver system:certificates.k8s.io:kube-apiserver-client-kubelet-approver
  system:certificates.k8s.io:kubelet-serving-approver system:certificates.k8s.io:legacy-unknown-approver system:heapster system:kube-aggregator
  system:kubelet-api-admin system:node-bootstrapper system:node-problem-detector system:persistent-volume-provisioner
`);

const isLocal = (name: string): boolean => name.startsWith('system::');
const LOCAL = Object.keys(SUBJECTS).filter(isLocal);
const GLOBAL = Object.keys(SUBJECTS).filter((name) => !isLocal(name));
export const READER = 'extension-apiserver-authentication-reader';

const PAIRS = Object.entries(SUBJECTS).flatMap(([name, subjects]) => subjects.map((subject) => `${name}/${subject}`));
const BUILT_IN_SUBJECTS_CEL =
  `object.roleRef.name in [request.name, '${READER}'] && object.?subjects.orValue([]).all(s, '${CONTROLLER}%s'.format([s.name]) == request.name ? ` +
  `has(s.namespace) && s.namespace == 'kube-system' : '%s/%s'.format([object.metadata.name, s.name]) in '${PAIRS.join()}'.split(',') && ` +
  `(s.kind != 'ServiceAccount' || s.namespace == 'kube-system'))`;

/** A binding to the role with the same name, and only to the subjects that the API server itself uses. */
const bindsBuiltInSubjects: Condition = {
  cel:
    `((object.roleRef.name == object.metadata.name || object.roleRef.name == '${READER}') && (!has(object.subjects) || object.subjects.all(s, ` +
    `('${CONTROLLER}' + s.name == object.metadata.name && has(s.namespace) && s.namespace == 'kube-system') || ` +
    `(${Object.entries(SUBJECTS)
      .flatMap(([name, subjects]) =>
        subjects.length === 0
          ? []
          : [
              `(object.metadata.name == '${name}' && s.name in [${subjects.map((subject) => `'${subject}'`).join(', ')}])`,
            ],
      )
      .join(' || ')}) && ` +
    `(s.kind != 'ServiceAccount' || s.namespace == 'kube-system'))))`,
  alternatives: [[celTest('built-in-subjects', BUILT_IN_SUBJECTS_CEL)]],
  holds: ({ object }) => {
    const name = textAt(object ?? undefined, 'metadata', 'name');
    const subjects = at(object ?? undefined, 'subjects');
    return (
      [name, READER].includes(textAt(object ?? undefined, 'roleRef', 'name')) &&
      (!isList(subjects) ||
        subjects.every((subject) => {
          const who = textAt(subject, 'name');
          const isSystems = textAt(subject, 'namespace') === 'kube-system';
          return (
            (`${CONTROLLER}${who}` === name && isSystems) ||
            (SUBJECTS[name]?.includes(who) === true && (textAt(subject, 'kind') !== 'ServiceAccount' || isSystems))
          );
        }))
    );
  },
};

const controllers = (names: readonly string[]): readonly string[] => names.map((name) => `${CONTROLLER}${name}`);

export const BUILT_IN_RBAC: readonly BuiltInRbac[] = [
  { resource: 'clusterroles', names: [...GLOBAL, ...ROLES_ONLY, ...controllers(CONTROLLERS)] },
  { resource: 'clusterrolebindings', names: [...GLOBAL, ...controllers(CONTROLLERS)], where: bindsBuiltInSubjects },
  { resource: 'roles', names: [READER, ...LOCAL.filter((name) => !name.endsWith(READER)), ...controllers(KUBE_SYSTEM)], namespaces: ['kube-system'] },
  { resource: 'roles', names: controllers([SIGNER]), namespaces: ['kube-public'] },
  { resource: 'rolebindings', names: [...LOCAL, ...controllers(KUBE_SYSTEM)], namespaces: ['kube-system'], where: bindsBuiltInSubjects },
  { resource: 'rolebindings', names: controllers([SIGNER]), namespaces: ['kube-public'], where: bindsBuiltInSubjects },
]; // prettier-ignore
