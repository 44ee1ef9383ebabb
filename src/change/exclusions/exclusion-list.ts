import type { OperatorWrites, ControlPlaneRole } from '../../types/chain.ts';
import type { Operation } from '../../types/change.ts';
import { MIRROR_GROUP, MIRROR_RESOURCES } from '../mirror-resources.ts';
import { API_SERVER_USER, BOOTSTRAP_WRITES } from './bootstrap-writes.ts';
import { BUILT_IN_RBAC } from './built-in-rbac.ts';
import { cloudExclusions } from './cloud-controllers.ts';
import { type Actor, type Exclusion, usersOf } from './exclusion.ts';
import {
  allOf,
  anyOf,
  controlledBy,
  hadCollectorFinalizer,
  hadLabel,
  hadOwner,
  hadSecretType,
  hadTimeToLive,
  isAggregated,
  isBoundToken,
  isKubeletCertificate,
  isLocalApiService,
  isMirrorPod,
  isOwnNode,
  isOnOwnNode,
  wasTerminating,
  type Condition,
} from './exclusion-conditions.ts';
import { KUBELET_METRICS } from './kubelet-metrics.ts';
import { operatorExclusion, hasToken } from './operator-writes.ts';
import {
  annotates,
  changesNothing,
  sameContentExcept,
  sameMetadataExcept,
  sameSpecExcept,
  type MetadataChanges,
} from './update-conditions.ts';

/**
 * Editions of the list, newest first. If an entry was removed or changed, every installed webhook configuration would become a finding. So each
 * edition only adds entries or writes them in cheaper CEL, and an installed configuration may have any edition.
 */
export const EDITIONS = [6, 5, 4, 3, 2, 1] as const;

/** Additions of an installation, from its configuration and by vote, never from a request. */
export interface ExclusionSettings {
  /** Default: the newest. */
  readonly edition?: number;
  /** Users that act as the kubelet of every node (kwok); none in production. */
  readonly nodeAgents?: readonly string[];
  /** Writes that the committee has exempted for the operators of the cluster. */
  readonly operators?: readonly OperatorWrites[];
  /** The gate covers only these. Absent: the whole cluster. */
  readonly namespaces?: readonly string[] | undefined;
}

/** The user under which Kubernetes itself plays each role. */
export const BUILT_IN_USERS: Readonly<Record<ControlPlaneRole, string>> = {
  scheduler: 'system:kube-scheduler',
  autoscaler: 'system:serviceaccount:kube-system:horizontal-pod-autoscaler',
};

const WRITE: readonly Operation[] = ['CREATE', 'UPDATE', 'DELETE'];
const anyone: Actor = { anyone: true };
const controller = (name: string): Actor => ({ user: `system:serviceaccount:kube-system:${name}` });
const kubelet: Actor = { userPrefix: 'system:node:', group: 'system:nodes' };
const apiServer: Actor = { user: API_SERVER_USER };
const controllerManager: Actor = { user: 'system:kube-controller-manager' };
const scheduler: Actor = { user: BUILT_IN_USERS.scheduler };

type Rule = Omit<Exclusion, 'class' | 'actor' | 'operations' | 'group' | 'resources'>;

const entryOf =
  (class_: Exclusion['class']) =>
  (
    actor: Actor,
    operations: readonly Operation[],
    group: string,
    resources: readonly string[],
    rule: Rule,
  ): Exclusion => ({
    class: class_,
    actor,
    operations,
    group,
    resources,
    ...rule,
  });

/** Recorded without a decision. */
const record = entryOf('record');
/** Too frequent, too early, or without effect: no webhook is called. */
const none = entryOf('none');

/**
 * Each of these controllers writes the status of these objects. For most kinds a write to `/status` can also change metadata, so only the metadata
 * that the controller maintains is allowed (STATUS_METADATA).
 */
const STATUS_WRITERS: readonly (readonly [controller: string, group: string, ...resources: readonly string[]])[] = [
  ['attachdetach-controller', '', 'nodes/status'],
  ['attachdetach-controller', 'storage.k8s.io', 'volumeattachments/status'],
  ['certificate-controller', 'certificates.k8s.io', 'certificatesigningrequests/status'],
  ['cronjob-controller', 'batch', 'cronjobs/status'],
  ['daemon-set-controller', 'apps', 'daemonsets/status'],
  ['deployment-controller', 'apps', 'deployments/status'],
  ['disruption-controller', 'policy', 'poddisruptionbudgets/status'],
  ['disruption-controller', '', 'pods/status'],
  ['expand-controller', '', 'persistentvolumeclaims/status', 'persistentvolumes/status'],
  ['horizontal-pod-autoscaler', 'autoscaling', 'horizontalpodautoscalers/status'],
  ['job-controller', 'batch', 'jobs/status'],
  ['namespace-controller', '', 'namespaces/status', 'namespaces/finalize'],
  ['node-controller', '', 'nodes/status', 'pods/status'],
  ['persistent-volume-binder', '', 'persistentvolumeclaims/status', 'persistentvolumes/status'],
  ['pvc-protection-controller', '', 'persistentvolumeclaims/status'],
  ['pod-garbage-collector', '', 'pods/status'],
  ['replicaset-controller', 'apps', 'replicasets/status'],
  ['replication-controller', '', 'replicationcontrollers/status'],
  ['resource-claim-controller', 'resource.k8s.io', 'resourceclaims/status'],
  ['resource-claim-controller', '', 'pods/status'],
  ['resourcequota-controller', '', 'resourcequotas/status'],
  ['route-controller', '', 'nodes/status'],
  ['service-cidrs-controller', 'networking.k8s.io', 'servicecidrs/status'],
  ['service-controller', '', 'services/status'],
  ['statefulset-controller', 'apps', 'statefulsets/status'],
  ['device-taint-eviction-controller', '', 'pods/status'],
];

const STATUS_METADATA: Readonly<Record<string, MetadataChanges>> = {
  'deployments/status': { annotations: ['deployment.kubernetes.io/revision'] },
  'services/status': { finalizers: ['service.kubernetes.io/load-balancer-cleanup'] },
};

/** The status of nodes and pods changes with every heartbeat of every node, whoever writes it. */
const HEARTBEATS: readonly string[] = ['nodes/status', 'pods/status'];

/** What a controller creates and deletes for the objects of one kind, which themselves went through the gate. */
const OWNERS: readonly (readonly [
  controller: string,
  kinds: readonly string[],
  group: string,
  ...resources: readonly string[],
])[] = [
  ['cronjob-controller', ['CronJob'], 'batch', 'jobs'],
  ['daemon-set-controller', ['DaemonSet'], '', 'pods'],
  ['daemon-set-controller', ['DaemonSet'], 'apps', 'controllerrevisions'],
  ['deployment-controller', ['Deployment'], 'apps', 'replicasets'],
  ['job-controller', ['Job'], '', 'pods'],
  ['replicaset-controller', ['ReplicaSet'], '', 'pods'],
  ['replication-controller', ['ReplicationController'], '', 'pods'],
  ['resource-claim-controller', ['Pod'], 'resource.k8s.io', 'resourceclaims'],
  ['statefulset-controller', ['StatefulSet'], '', 'pods'],
  ['statefulset-controller', ['StatefulSet'], 'apps', 'controllerrevisions'],
];

/** Objects that such a controller adopts because its selector matches, and releases. In a pod it changes only the metadata that it maintains. */
const ADOPTERS: readonly (readonly [controller: string, group: string, resource: string, where: Condition])[] = [
  ['daemon-set-controller', '', 'pods', samePodExcept('DaemonSet', { labels: ['controller-revision-hash'] })],
  ['daemon-set-controller', 'apps', 'controllerrevisions', controlledBy('DaemonSet')],
  ['deployment-controller', 'apps', 'replicasets', controlledBy('Deployment')],
  ['job-controller', '', 'pods', samePodExcept('Job', { finalizers: ['batch.kubernetes.io/job-tracking'] })],
  ['replicaset-controller', '', 'pods', samePodExcept('ReplicaSet')],
  ['replication-controller', '', 'pods', samePodExcept('ReplicationController')],
  ['statefulset-controller', '', 'pods', samePodExcept('StatefulSet', { labels: ['apps.kubernetes.io/pod-index', 'statefulset.kubernetes.io/pod-name'] })],
  ['statefulset-controller', 'apps', 'controllerrevisions', controlledBy('StatefulSet')],
  ['statefulset-controller', '', 'persistentvolumeclaims', allOf(sameContentExcept(), sameMetadataExcept({ owners: ['Pod', 'StatefulSet'] }))],
]; // prettier-ignore

function samePodExcept(owner: string, kept: MetadataChanges = {}): Condition {
  return allOf(sameContentExcept(), sameMetadataExcept({ ...kept, owners: [owner] }));
}

/** Bootstrap objects that a fresh API server must write before it is ready; by exact name where the names are fixed. */
const START_UP: readonly Exclusion[] = [
  none(apiServer, WRITE, 'networking.k8s.io', ['ipaddresses'], { reason: 'written before the Service it belongs to; a refusal breaks every Service' }),
  none(apiServer, ['CREATE', 'UPDATE'], 'networking.k8s.io', ['servicecidrs', 'servicecidrs/status'], { names: ['kubernetes'], reason: 'the default range of the API server' }),
  none(apiServer, ['CREATE'], '', ['namespaces'], { names: ['default', 'kube-node-lease', 'kube-public', 'kube-system'], reason: 'system namespaces at start-up' }),
  none(apiServer, WRITE, '', ['services', 'endpoints'], { names: ['kubernetes'], namespaces: ['default'], reason: 'address of the API server itself' }),
  none(apiServer, WRITE, 'discovery.k8s.io', ['endpointslices'], { names: ['kubernetes'], namespaces: ['default'], reason: 'address of the API server itself' }),
  none(apiServer, ['CREATE', 'UPDATE'], '', ['configmaps'], {
    names: ['extension-apiserver-authentication', 'kube-apiserver-legacy-service-account-token-tracking'],
    namespaces: ['kube-system'],
    reason: 'start-up',
  }),
  none(apiServer, ['CREATE'], 'scheduling.k8s.io', ['priorityclasses'], { names: ['system-cluster-critical', 'system-node-critical'], reason: 'start-up: without them the API server exits' }),
  none(apiServer, WRITE, 'flowcontrol.apiserver.k8s.io', ['flowschemas', 'flowschemas/status', 'prioritylevelconfigurations', 'prioritylevelconfigurations/status'], {
    names: [
      'catch-all', 'endpoint-controller', 'exempt', 'global-default', 'kube-controller-manager', 'kube-scheduler', 'kube-system-service-accounts',
      'leader-election', 'node-high', 'probes', 'service-accounts', 'system', 'system-leader-election', 'system-node-high', 'system-nodes',
      'workload-high', 'workload-leader-election', 'workload-low',
    ],
    reason: 'built-in flow control at start-up',
  }),
  ...BUILT_IN_RBAC.map(({ resource, ...rule }) =>
    none(apiServer, ['CREATE'], 'rbac.authorization.k8s.io', [resource], {
      ...rule,
      reason: 'built-in roles of a fresh cluster',
    }),
  ),
  none(apiServer, WRITE, 'apiregistration.k8s.io', ['apiservices'], { where: isLocalApiService, reason: 'registers the versions that it serves itself' }),
  none(apiServer, ['UPDATE'], 'apiregistration.k8s.io', ['apiservices/status'], { reason: 'whether the servers of aggregated APIs answer' }),
  record(apiServer, ['UPDATE'], '', ['secrets'], { where: allOf(hadSecretType('kubernetes.io/service-account-token'), sameContentExcept(), sameMetadataExcept({ labels: ['kubernetes.io/legacy-token-last-used'] })), reason: 'label with the date on which a token Secret was used last' }),
  record(apiServer, ['UPDATE'], 'policy', ['poddisruptionbudgets/status'], { where: sameMetadataExcept({}), reason: 'counts an eviction, which went through the gate' }),
  none(apiServer, ['UPDATE'], 'apiextensions.k8s.io', ['customresourcedefinitions/status'], { where: sameMetadataExcept({ finalizers: ['customresourcecleanup.apiextensions.k8s.io'] }), reason: 'conditions and finalizer of a CRD' }),
  none(apiServer, WRITE, 'internal.apiserver.k8s.io', ['storageversions', 'storageversions/status'], { reason: 'bookkeeping of API servers' }),
]; // prettier-ignore

/** Other metadata may change, but not the owner: the garbage collector deletes an object whose owner does not exist. */
const addsNoOwner = sameMetadataExcept({ annotations: 'any', labels: 'any', finalizers: 'any', owners: [] });

const NODES: readonly Exclusion[] = [
  none(kubelet, ['UPDATE'], '', ['nodes/status'], { where: allOf(isOwnNode, addsNoOwner), reason: 'heartbeat' }),
  record(kubelet, ['CREATE'], '', ['nodes'], { where: isOwnNode, reason: 'registration at bootstrap' }),
  record(kubelet, ['UPDATE'], '', ['nodes'], { where: allOf(isOwnNode, addsNoOwner), reason: 'registration after a restart' }),
  none(kubelet, ['CREATE', 'UPDATE'], 'storage.k8s.io', ['csinodes'], { where: isOwnNode, reason: 'registration of storage drivers' }),
  none(kubelet, ['UPDATE'], '', ['pods/status'], { where: allOf(isOnOwnNode, sameMetadataExcept({})), reason: 'state of its pods' }),
  record(kubelet, ['UPDATE'], '', ['persistentvolumeclaims/status'], { where: sameMetadataExcept({}), reason: 'a volume has grown on its node' }),
  record(kubelet, ['DELETE'], '', ['pods'], { where: allOf(isOnOwnNode, anyOf(wasTerminating, isMirrorPod)), reason: 'last step of a deletion that went through the gate' }),
  record(kubelet, ['CREATE'], '', ['pods'], { where: allOf(isOnOwnNode, isMirrorPod), reason: 'shows a pod that runs from a file of the node' }),
  record(kubelet, ['DELETE'], 'resource.k8s.io', ['resourceslices'], { where: isOnOwnNode, reason: 'devices of a driver that is gone, which the scheduler would give out' }),
  record(kubelet, ['CREATE'], '', ['serviceaccounts/token'], { where: isBoundToken, reason: 'tokens of its pods, which end with them' }),
  none(kubelet, ['CREATE'], 'certificates.k8s.io', ['certificatesigningrequests'], { where: isKubeletCertificate, reason: 'renewal of its certificate' }),
  none({ userPrefix: 'system:bootstrap:', group: 'system:bootstrappers' }, ['CREATE'], 'certificates.k8s.io', ['certificatesigningrequests'], { where: isKubeletCertificate, reason: 'first certificate of a node' }),
]; // prettier-ignore

const SELECTED_NODE = 'volume.kubernetes.io/selected-node';
const CLAIM_ANNOTATIONS = [
  SELECTED_NODE,
  'pv.kubernetes.io/bind-completed',
  'pv.kubernetes.io/bound-by-controller',
  'pv.kubernetes.io/migrated-to',
  'volume.beta.kubernetes.io/storage-provisioner',
  'volume.kubernetes.io/storage-provisioner',
];
const CLAIM_FINALIZER = 'resource.kubernetes.io/delete-protection';
const INVALID_SINCE = 'kubernetes.io/legacy-token-invalid-since';
const finalizer = (name: string): Condition => allOf(sameContentExcept(), sameMetadataExcept({ finalizers: [name] }));

const SCHEDULER: readonly Exclusion[] = [
  none(scheduler, ['CREATE'], '', ['pods/binding'], { reason: 'places pods that went through the gate' }),
  none(scheduler, ['UPDATE'], '', ['pods/status'], { where: sameMetadataExcept({}), reason: 'says why a pod waits' }),
  record(scheduler, ['DELETE'], '', ['pods'], { where: hadOwner, reason: 'preemption; a pod without owner is gated' }),
  record(scheduler, ['UPDATE'], '', ['persistentvolumeclaims'], { where: allOf(sameContentExcept(), sameMetadataExcept({ annotations: [SELECTED_NODE] })), reason: 'names the node for a volume' }),
  record(scheduler, ['UPDATE'], '', ['persistentvolumes'], { where: allOf(sameContentExcept('spec'), sameSpecExcept('claimRef'), sameMetadataExcept({ annotations: ['pv.kubernetes.io/bound-by-controller'] })), reason: 'binds a volume' }),
  record(scheduler, ['UPDATE'], 'resource.k8s.io', ['resourceclaims', 'resourceclaims/status'], { where: allOf(sameContentExcept(), sameMetadataExcept({ finalizers: [CLAIM_FINALIZER] })), reason: 'allocates devices' }),
  record(scheduler, ['CREATE', 'DELETE'], 'resource.k8s.io', ['resourceclaims'], { where: controlledBy('Pod'), reason: 'devices that a pod asks for as extended resources' }),
]; // prettier-ignore

const CONTROLLER_MANAGER: readonly Exclusion[] = [
  record(controllerManager, ['CREATE'], '', ['serviceaccounts/token', 'serviceaccounts'], { namespaces: ['kube-system'], reason: 'identities of its own controllers' }),
  record(controllerManager, ['UPDATE', 'DELETE'], '', ['secrets'], { where: hadSecretType('kubernetes.io/service-account-token'), reason: 'fills and removes token Secrets, whose CREATE is gated' }),
  record(controller('certificate-controller'), ['UPDATE'], 'certificates.k8s.io', ['certificatesigningrequests/approval'], { where: isKubeletCertificate, reason: 'approves kubelets by the built-in rule' }),
  record(controller('certificate-controller'), ['DELETE'], 'certificates.k8s.io', ['certificatesigningrequests'], { reason: 'removes old requests' }),
  record(controller('clusterrole-aggregation-controller'), ['UPDATE'], 'rbac.authorization.k8s.io', ['clusterroles'], { where: allOf(isAggregated, sameContentExcept('rules'), sameMetadataExcept({})), reason: 'sum of ClusterRoles that went through the gate' }),
  record(controller('ephemeral-volume-controller'), ['CREATE'], '', ['persistentvolumeclaims'], { where: controlledBy('Pod'), reason: 'claims from the templates of a pod that went through the gate' }),
  record(controller('endpoint-controller'), WRITE, '', ['endpoints'], { reason: 'addresses of Services' }),
  record(controller('endpointslice-controller'), WRITE, 'discovery.k8s.io', ['endpointslices'], { reason: 'addresses of Services' }),
  record(controller('endpointslicemirroring-controller'), WRITE, 'discovery.k8s.io', ['endpointslices'], { reason: 'addresses of Services' }),
  record(controller('generic-garbage-collector'), ['DELETE'], '*', ['*'], { where: hadOwner, precondition: 'cascade', reason: 'follows the deletion of an owner, which counts as its dependents\'' }),
  record(controller('generic-garbage-collector'), ['UPDATE'], '*', ['*'], { where: allOf(sameContentExcept(), sameMetadataExcept({ finalizers: ['foregroundDeletion', 'orphan'], owners: [] }), anyOf(hadCollectorFinalizer, hadOwner)), precondition: 'cascade', reason: 'ends a foreground or orphaning deletion' }),
  record(controller('horizontal-pod-autoscaler'), ['UPDATE'], '*', ['*/scale'], { reason: 'within the bounds of an autoscaler that went through the gate' }),
  record(controller('namespace-controller'), ['DELETE'], '*', ['*'], { unnamed: true, precondition: 'namespace-deletion', reason: 'empties a Terminating namespace; the DELETE of the namespace counts as that of its content' }),
  record(controller('node-controller'), ['UPDATE'], '', ['nodes'], { where: allOf(sameContentExcept('spec'), sameSpecExcept('podCIDR', 'podCIDRs', 'taints'), sameMetadataExcept({ labels: ['beta.kubernetes.io/arch', 'beta.kubernetes.io/os'] })), reason: 'taints of nodes that are not ready, addresses for the pods of a new one' }),
  record(controller('persistent-volume-binder'), ['CREATE', 'DELETE'], '', ['persistentvolumes'], { reason: 'makes and reclaims volumes' }),
  record(controller('persistent-volume-binder'), ['UPDATE'], '', ['persistentvolumes'], { where: addsNoOwner, reason: 'binds and releases volumes' }),
  record(controller('persistent-volume-binder'), ['UPDATE'], '', ['persistentvolumeclaims'], { where: allOf(sameContentExcept('spec'), sameSpecExcept('storageClassName', 'volumeName'), sameMetadataExcept({ annotations: CLAIM_ANNOTATIONS })), reason: 'binds claims' }),
  record(controller('expand-controller'), ['UPDATE'], '', ['persistentvolumes'], { where: allOf(sameContentExcept('spec'), sameSpecExcept('capacity'), sameMetadataExcept({ annotations: ['volume.alpha.kubernetes.io/pre-resize-capacity'] })), reason: 'a volume has grown' }),
  record(controller('pod-garbage-collector'), ['DELETE'], '', ['pods'], { reason: 'removes pods that ended or whose node is gone' }),
  record(controller('pv-protection-controller'), ['UPDATE'], '', ['persistentvolumes'], { where: finalizer('kubernetes.io/pv-protection'), reason: 'finalizer' }),
  record(controller('pvc-protection-controller'), ['UPDATE'], '', ['persistentvolumeclaims'], { where: finalizer('kubernetes.io/pvc-protection'), reason: 'finalizer' }),
  record(controller('volumeattributesclass-protection-controller'), ['UPDATE'], 'storage.k8s.io', ['volumeattributesclasses'], { where: finalizer('kubernetes.io/vac-protection'), reason: 'finalizer' }),
  record(controller('resource-claim-controller'), ['UPDATE'], 'resource.k8s.io', ['resourceclaims'], { where: finalizer(CLAIM_FINALIZER), reason: 'finalizer' }),
  record(controller('root-ca-cert-publisher'), ['CREATE', 'UPDATE'], '', ['configmaps'], { names: ['kube-root-ca.crt'], reason: 'CA of the cluster in each namespace' }),
  record(controller('service-account-controller'), ['CREATE'], '', ['serviceaccounts'], { names: ['default'], reason: 'one in each namespace' }),
  record(controller('service-cidrs-controller'), ['UPDATE'], 'networking.k8s.io', ['servicecidrs'], { where: finalizer('networking.k8s.io/service-cidr-finalizer'), reason: 'finalizer' }),
  record(controller('statefulset-controller'), ['CREATE'], '', ['persistentvolumeclaims'], { reason: 'claims from its templates, which carry no owner' }),
  // The taint eviction controller uses the name of the node controller (kubernetes 1.36, cmd/kube-controller-manager/app/core.go).
  record(controller('node-controller'), ['DELETE'], '', ['pods'], { reason: 'moves pods away from nodes that are not ready, or tainted' }),
  record(controller('device-taint-eviction-controller'), ['DELETE'], '', ['pods'], { reason: 'moves pods away from devices that are tainted' }),
  record(controller('token-cleaner'), ['DELETE'], '', ['secrets'], { namespaces: ['kube-system'], where: hadSecretType('bootstrap.kubernetes.io/token'), reason: 'expired bootstrap tokens' }),
  record(controller('legacy-service-account-token-cleaner'), ['UPDATE'], '', ['secrets'], { where: allOf(hadSecretType('kubernetes.io/service-account-token'), sameContentExcept(), sameMetadataExcept({ labels: [INVALID_SINCE] })), reason: 'label of a token that nobody used for a year' }),
  record(controller('legacy-service-account-token-cleaner'), ['DELETE'], '', ['secrets'], { where: allOf(hadSecretType('kubernetes.io/service-account-token'), hadLabel(INVALID_SINCE)), reason: 'a token that nobody used for a year' }),
  record(controller('bootstrap-signer'), ['UPDATE'], '', ['configmaps'], { names: ['cluster-info'], namespaces: ['kube-public'], reason: 'signature for joining nodes' }),
  record(controller('ttl-after-finished-controller'), ['DELETE'], 'batch', ['jobs'], { where: hadTimeToLive, reason: 'removal that the Job asked for' }),
  record(controller('ttl-controller'), ['UPDATE'], '', ['nodes'], { where: allOf(sameContentExcept(), sameMetadataExcept({ annotations: ['node.alpha.kubernetes.io/ttl'] })), reason: 'an annotation' }),
  record(controller('attachdetach-controller'), WRITE, 'storage.k8s.io', ['volumeattachments'], { reason: 'volumes follow their pods' }),
]; // prettier-ignore

/**
 * Features that are on by default in Kubernetes 1.37 (pkg/features/kube_features.go; permissions: plugin/pkg/auth/authorizer/rbac/bootstrappolicy),
 * and writes that clouds need.
 */
const SECOND_EDITION: readonly Exclusion[] = [
  record(kubelet, ['CREATE'], 'certificates.k8s.io', ['podcertificaterequests'], { since: 2, where: isOnOwnNode, reason: 'certificates that its pods ask for' }),
  record(controller('podcertificaterequestcleaner'), ['DELETE'], 'certificates.k8s.io', ['podcertificaterequests'], { since: 2, reason: 'removes old requests' }),
  record(controller('kube-apiserver-serving-clustertrustbundle-publisher'), WRITE, 'certificates.k8s.io', ['clustertrustbundles'], { since: 2, namePrefixes: ['kubernetes.io:kube-apiserver-serving:'], reason: 'CA of the API server' }),
  none(controller('storage-version-migrator-controller'), ['UPDATE'], '*', ['*'], { since: 2, where: changesNothing, reason: 'has an object stored again as it is, in another version' }),
  record(controller('storage-version-migrator-controller'), ['UPDATE'], 'apiextensions.k8s.io', ['customresourcedefinitions/status'], { since: 2, where: sameMetadataExcept({}), reason: 'reports status' }),
  record(controller('storage-version-migrator-controller'), ['UPDATE'], 'storagemigration.k8s.io', ['storageversionmigrations/status'], { since: 2, where: sameMetadataExcept({}), reason: 'reports status' }),
  record(controller('device-taint-eviction-controller'), ['UPDATE'], 'resource.k8s.io', ['devicetaintrules/status'], { since: 2, where: sameMetadataExcept({}), reason: 'reports status' }),
  // OpenShift's networks have a separate identity for each node, so no vote can name them (openshift/cluster-network-operator,
  // bindata/network/ovn-kubernetes/common/002-rbac-node.yaml; k8snetworkplumbingwg/multus-cni, pkg/k8sclient).
  none({ userPrefix: 'system:ovn-node:', group: 'system:ovn-nodes' }, ['UPDATE'], '', ['nodes/status', 'pods/status'], { since: 2, where: annotates, reason: 'addresses of nodes and new pods' }),
  none({ userPrefix: 'system:multus:', group: 'system:multus' }, ['UPDATE'], '', ['pods/status'], { since: 2, where: annotates, reason: 'networks of new pods' }),
  ...cloudExclusions(2),
]; // prettier-ignore

const THIRD_EDITION: readonly Exclusion[] = [
  // Without it, a policy for a whole namespace refuses every object that a quota counts there, with all its votes.
  record(apiServer, ['UPDATE'], '', ['resourcequotas/status'], {
    since: 3,
    where: sameMetadataExcept({}),
    reason: 'counts an object that went through the gate',
  }),
];

const FOURTH_EDITION: readonly Exclusion[] = [
  none(anyone, WRITE, MIRROR_GROUP, MIRROR_RESOURCES, { since: 4, reason: 'mirrors of the log, which nothing reads' }),
];

/** The list for an installation. It is in code, so that exceptions from the gate are reviewed like code. */
export function exclusionsFor(settings: ExclusionSettings = {}): readonly Exclusion[] {
  const { edition = EDITIONS[0], nodeAgents = [], operators = [] } = settings;
  const agents = nodeAgents.flatMap((user) => [
    none({ user }, ['UPDATE'], '', ['nodes/status', 'pods/status'], {
      where: addsNoOwner,
      reason: 'plays the kubelet',
    }),
    record({ user }, ['DELETE'], '', ['pods'], {
      where: wasTerminating,
      reason: 'plays the kubelet: last step of a deletion',
    }),
  ]);
  const builtIn = EXCLUSIONS.filter(({ since = 1 }) => since <= edition);
  return [...builtIn, ...agents, ...operators.flatMap(votedExclusions)];
}

/** What one entry of `operators` excludes. Installed gates are compared with this, so a role has no entries of later editions. */
export function votedExclusions(writes: OperatorWrites): readonly Exclusion[] {
  const { user, role, credential } = writes;
  if (role === undefined) return [operatorExclusion(writes)];
  return EXCLUSIONS.filter(
    ({ actor, since }) => since === undefined && usersOf(actor).includes(BUILT_IN_USERS[role]),
  ).map((entry) => ({
    ...entry,
    actor: { user },
    ...(credential && { where: entry.where === undefined ? hasToken : allOf(entry.where, hasToken) }),
  }));
}

/** The entries that every installation has. */
export const EXCLUSIONS: readonly Exclusion[] = [
  none(anyone, [...WRITE], 'coordination.k8s.io', ['leases'], { reason: 'heartbeats and leader election, many a second' }),
  none(anyone, [...WRITE], '', ['events'], { reason: 'messages about changes, not changes' }),
  none(anyone, [...WRITE], 'events.k8s.io', ['events'], { reason: 'messages about changes, not changes' }),
  none(anyone, ['CREATE'], 'authorization.k8s.io', ['localsubjectaccessreviews', 'selfsubjectaccessreviews', 'selfsubjectrulesreviews', 'subjectaccessreviews'], {
    reason: 'questions; nothing is stored',
  }),
  none(anyone, ['CREATE'], 'authentication.k8s.io', ['selfsubjectreviews', 'tokenreviews'], { reason: 'questions; nothing is stored' }),
  ...START_UP,
  ...NODES,
  ...SCHEDULER,
  ...STATUS_WRITERS.flatMap(([name, group, ...resources]) =>
    resources.map((resource) => {
      const class_ = group === '' && HEARTBEATS.includes(resource) ? none : record;
      return class_(controller(name), ['UPDATE'], group, [resource], { where: sameMetadataExcept(STATUS_METADATA[resource] ?? {}), reason: 'reports status' });
    }),
  ),
  ...OWNERS.map(([name, kinds, group, ...resources]) =>
    record(controller(name), ['CREATE', 'DELETE'], group, resources, { where: controlledBy(...kinds), reason: `carries out a ${kinds.join(' or ')} that went through the gate` }),
  ),
  ...ADOPTERS.map(([name, group, resource, where]) =>
    record(controller(name), ['UPDATE'], group, [resource], { where, precondition: 'adoption', reason: 'adopts and releases by its selector, and keeps its own marks there' }),
  ),
  ...CONTROLLER_MANAGER,
  ...SECOND_EDITION,
  ...THIRD_EDITION,
  ...FOURTH_EDITION,
  ...BOOTSTRAP_WRITES,
  KUBELET_METRICS,
]; // prettier-ignore
