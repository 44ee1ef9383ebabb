import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import {
  classOf,
  decodeReview,
  excludedBy,
  EXCLUSIONS,
  exclusionsFor,
  preconditionOf,
  webhookConfiguration,
} from '../../../../src/change/index.ts';
import { gateConditions, recordConditions } from '../../../../src/change/gate/match-conditions.ts';
import { staticManifest } from '../../../../manifests/generate.ts';
import { bytesOf, clone, review, type Loose, type Plain } from '../reviews.ts';

const ctl = (name: string): string => `system:serviceaccount:kube-system:${name}`;

function by(user: string, built: Plain, groups: string[] = []): Plain {
  built['request'].userInfo = { username: user, groups };
  return built;
}

const reasonFor = (built: Plain, exclusions = EXCLUSIONS): string | undefined =>
  excludedBy(decodeReview(bytesOf(built)), exclusions)?.reason;

const owned = (kind: string): Plain => ({
  ownerReferences: [{ apiVersion: 'v1', kind, name: 'o', uid: 'u', controller: true }],
});
const objectOf = (kind: string, metadata: Plain = {}, rest: Plain = {}): Plain => ({
  kind,
  apiVersion: 'v1',
  metadata: { name: 'x', namespace: 'prod', uid: 'u', ...metadata },
  ...rest,
});
const create = (resource: string, object: Plain, sub?: string): Plain =>
  review(
    'CREATE',
    {
      resource,
      kind: object['kind'],
      name: object['metadata'].name,
      namespace: object['metadata'].namespace,
      ...(sub ? { sub } : {}),
    },
    { object },
  );
const remove = (resource: string, oldObject: Plain): Plain =>
  review('DELETE', { resource, kind: oldObject['kind'], name: 'x' }, { oldObject });
const update = (
  resource: string,
  oldObject: Plain,
  change: (object: Plain) => void = () => undefined,
  sub?: string,
): Plain => {
  const object = clone(oldObject);
  change(object);
  return review(
    'UPDATE',
    { resource, kind: oldObject['kind'], name: object['metadata'].name, ...(sub ? { sub } : {}) },
    { object, oldObject },
  );
};
const node = (name: string): Plain => ({
  kind: 'Node',
  apiVersion: 'v1',
  metadata: { name, uid: 'n' },
  spec: { podCIDR: '10.0.0.0/24' },
});

const clouded = (ready: string): Plain => ({
  ...node('x'),
  spec: { providerID: 'aws:///x' },
  status: { conditions: [{ type: 'Ready', status: ready }] },
});

const binding = (name: string, role: string, subject: string, namespace?: string): Plain =>
  objectOf('ClusterRoleBinding', { name }, {
    roleRef: { kind: 'ClusterRole', name: role },
    subjects: [namespace === undefined ? { kind: 'Group', name: subject } : { kind: 'ServiceAccount', name: subject, namespace }],
  }); // prettier-ignore

const joined = (built: Plain, subject: string): Plain => {
  built['subjects'].push({ kind: 'User', name: subject });
  return built;
};

const REVISION = 'deployment.kubernetes.io/revision';
const deployment = objectOf('Deployment', {}, { spec: { replicas: 3 } });
deployment['apiVersion'] = 'apps/v1';

const CLEANUP = 'customresourcecleanup.apiextensions.k8s.io';
const TRACKED = 'batch.kubernetes.io/job-tracking';
const pod = objectOf('Pod', { labels: { app: 'web' } }, { spec: { containers: [{ image: 'i' }] } });
const adopt = (kind: string) => (object: Plain) => void Object.assign(object['metadata'], owned(kind));

/** Changes that bypass the gate, and their closest neighbours that do not: each differs in only one property. */
const CASES: readonly [name: string, leaves: Plain, ...stays: Plain[]][] = [
  ['replicaset-controller makes pods of a ReplicaSet',
    by(ctl('replicaset-controller'), create('pods', objectOf('Pod', owned('ReplicaSet')))),
    by(ctl('replicaset-controller'), create('pods', objectOf('Pod'))),
    by(ctl('replicaset-controller'), create('pods', objectOf('Pod', owned('Job')))),
    by(ctl('replicaset-controller'), create('pods', objectOf('Pod', { ownerReferences: [{ ...owned('ReplicaSet')['ownerReferences'][0], controller: false }] }))),
    by(ctl('replicaset-controller'), create('secrets', objectOf('Secret', owned('ReplicaSet')))),
    by(ctl('replicaset-controller-2'), create('pods', objectOf('Pod', owned('ReplicaSet')))),
    by('system:serviceaccount:prod:replicaset-controller', create('pods', objectOf('Pod', owned('ReplicaSet'))))],
  ['replicaset-controller adopts a pod, and changes nothing else of it',
    by(ctl('replicaset-controller'), update('pods', pod, adopt('ReplicaSet'))),
    by(ctl('replicaset-controller'), update('pods', pod, adopt('Job'))),
    by(ctl('replicaset-controller'), update('pods', pod, (o) => void (adopt('ReplicaSet')(o), (o['spec'].containers[0].image = 'evil')))),
    by(ctl('replicaset-controller'), update('pods', pod, (o) => void (adopt('ReplicaSet')(o), (o['metadata'].labels = { app: 'mine' }))))],
  ['job-controller lets a pod go that was orphaned',
    by(ctl('job-controller'), update('pods', objectOf('Pod', { finalizers: [TRACKED] }), (o) => delete o['metadata'].finalizers)),
    by(ctl('job-controller'), update('pods', objectOf('Pod', { finalizers: ['mine'] }), (o) => delete o['metadata'].finalizers))],
  ['job-controller makes pods, and no claims',
    by(ctl('job-controller'), create('pods', objectOf('Pod', owned('Job')))),
    by(ctl('job-controller'), create('persistentvolumeclaims', objectOf('PersistentVolumeClaim', owned('Job'))))],
  ['replicaset-controller keeps an owner, and puts none of the same name in its place, which may not exist',
    by(ctl('replicaset-controller'), update('pods', objectOf('Pod', owned('Workflow')))),
    by(ctl('replicaset-controller'), update('pods', objectOf('Pod', owned('Workflow')), (o) => void (o['metadata'].ownerReferences[0].uid = 'none')))],
  ['cronjob-controller removes its Jobs, and adopts none',
    by(ctl('cronjob-controller'), batch(remove('jobs', objectOf('Job', owned('CronJob'))))),
    by(ctl('cronjob-controller'), batch(update('jobs', objectOf('Job'), adopt('CronJob'))))],
  ['the scheduler binds pods',
    by('system:kube-scheduler', create('pods', objectOf('Binding'), 'binding')),
    by('system:kube-scheduler', create('pods', objectOf('Pod'))),
    by('alice', create('pods', objectOf('Binding'), 'binding'))],
  ['a node reports its own status',
    by('system:node:n1', update('nodes', node('n1'), undefined, 'status'), ['system:nodes']),
    by('system:node:n1', update('nodes', node('n2'), undefined, 'status'), ['system:nodes']),
    by('system:node:n1', update('nodes', node('n1'), undefined, 'status'), [])],
  ['a node ends the deletion of its pod',
    by('system:node:n1', remove('pods', objectOf('Pod', { deletionTimestamp: 't' }, { spec: { nodeName: 'n1' } })), ['system:nodes']),
    by('system:node:n1', remove('pods', objectOf('Pod', {}, { spec: { nodeName: 'n1' } })), ['system:nodes']),
    by('system:node:n1', remove('pods', objectOf('Pod', { deletionTimestamp: 't' }, { spec: { nodeName: 'n2' } })), ['system:nodes'])],
  ['a node removes the devices of a driver that is gone',
    by('system:node:n1', dra(remove('resourceslices', objectOf('ResourceSlice', {}, { spec: { nodeName: 'n1' } }))), ['system:nodes']),
    by('system:node:n1', dra(remove('resourceslices', objectOf('ResourceSlice', {}, { spec: { nodeName: 'n2' } }))), ['system:nodes']),
    by('system:node:n1', dra(update('resourceslices', objectOf('ResourceSlice', {}, { spec: { nodeName: 'n1' } }))), ['system:nodes'])],
  ['the garbage collector removes dependents',
    by(ctl('generic-garbage-collector'), remove('configmaps', objectOf('ConfigMap', owned('App')))),
    by(ctl('generic-garbage-collector'), remove('configmaps', objectOf('ConfigMap', { ownerReferences: [] }))),
    by(ctl('generic-garbage-collector'), remove('configmaps', objectOf('ConfigMap')))],
  ['the garbage collector lets dependents go, on the object itself only',
    by(ctl('generic-garbage-collector'), update('configmaps', objectOf('ConfigMap', owned('App')), (o) => delete o['metadata'].ownerReferences)),
    by(ctl('generic-garbage-collector'), update('configmaps', objectOf('ConfigMap', owned('App')), (o) => delete o['metadata'].ownerReferences, 'finalize'))],
  ['the garbage collector ends a foreground deletion',
    by(ctl('generic-garbage-collector'), update('configmaps', objectOf('ConfigMap', { deletionTimestamp: 't', finalizers: ['foregroundDeletion'] }, { data: { a: '1' } }), (o) => void (o['metadata'].finalizers = []))),
    by(ctl('generic-garbage-collector'), update('configmaps', objectOf('ConfigMap', { deletionTimestamp: 't', finalizers: ['foregroundDeletion'] }, { data: { a: '1' } }), (o) => void (o['data'].a = '2'))),
    by(ctl('generic-garbage-collector'), update('configmaps', objectOf('ConfigMap', { finalizers: ['foregroundDeletion'] }), (o) => void (o['metadata'].finalizers = []))),
    by(ctl('generic-garbage-collector'), update('configmaps', objectOf('ConfigMap', { deletionTimestamp: 't', finalizers: ['mine'] }), (o) => void (o['metadata'].finalizers = [])))],
  ['the deployment controller writes its revision annotation, with the status',
    by(ctl('deployment-controller'), apps(update('deployments', deployment, (o) => void (o['metadata'].annotations = { [REVISION]: '4' }), 'status'))),
    by(ctl('deployment-controller'), apps(update('deployments', deployment, (o) => void (o['metadata'].annotations = { [REVISION]: '4', more: '' }), 'status'))),
    by(ctl('deployment-controller'), apps(update('deployments', deployment, (o) => void (o['metadata'].annotations = { [REVISION]: '4' })))),
    by(ctl('deployment-controller'), apps(update('deployments', deployment, (o) => void (o['spec'].replicas = 9))))],
  ['the node controller gives a new node its addresses, and the old names of two labels',
    by(ctl('node-controller'), update('nodes', { ...node('n1'), spec: {} }, (o) => { o['spec'].podCIDR = '10.0.1.0/24'; o['metadata'].labels = { 'beta.kubernetes.io/os': 'linux' }; })),
    by(ctl('node-controller'), update('nodes', node('n1'), (o) => void (o['metadata'].labels = { 'node-role.kubernetes.io/control-plane': '' })))],
  ['a cloud controller tells what it knows of a new node',
    by('eks:cloud-controller-manager', update('nodes', { ...node('n1'), spec: { taints: [{ key: 'uninitialized' }] } }, (o) => { o['spec'] = { providerID: 'aws:///x' }; o['metadata'].labels = { 'topology.kubernetes.io/zone': 'a' }; })),
    by('eks:cloud-controller-manager', update('nodes', node('n1'), (o) => void (o['spec'].unschedulable = true))),
    by('eks:cloud-controller-manager', update('nodes', node('n1'), (o) => void (o['metadata'].labels = { team: 'mine' }))),
    by('eks:other', update('nodes', node('n1'), (o) => void (o['spec'].providerID = 'aws:///x')))],
  ['a cloud controller removes a node whose machine is gone',
    by(ctl('node-controller'), remove('nodes', clouded('Unknown'))),
    by(ctl('node-controller'), remove('nodes', clouded('True'))),
    by(ctl('node-controller'), remove('nodes', node('x'))),
    by('system:node:x', remove('nodes', clouded('Unknown')), ['system:nodes'])],
  ['a cloud controller manager takes tokens for its own controllers',
    by(ctl('cloud-controller-manager'), create('serviceaccounts', objectOf('TokenRequest', { name: 'route-controller', namespace: 'kube-system' }), 'token')),
    by(ctl('cloud-controller-manager'), create('serviceaccounts', objectOf('TokenRequest', { name: 'job-controller', namespace: 'kube-system' }), 'token')),
    by(ctl('cloud-controller-manager'), create('serviceaccounts', objectOf('TokenRequest', { name: 'route-controller' }), 'token')),
    by('eks:cloud-controller-manager', create('serviceaccounts', objectOf('TokenRequest', { name: 'route-controller', namespace: 'kube-system' }), 'token'))],
  ['a node asks for the certificates of its pods',
    by('system:node:n1', certificates(create('podcertificaterequests', objectOf('PodCertificateRequest', {}, { spec: { nodeName: 'n1' } }))), ['system:nodes']),
    by('system:node:n1', certificates(create('podcertificaterequests', objectOf('PodCertificateRequest', {}, { spec: { nodeName: 'n2' } }))), ['system:nodes']),
    by('system:node:n1', certificates(create('podcertificaterequests', objectOf('PodCertificateRequest', {}, { spec: { nodeName: 'n1' } }), 'status')), ['system:nodes'])],
  ["OpenShift's network notes the address of a pod, and nothing else",
    by('system:ovn-node:n1', update('pods', objectOf('Pod', {}, { status: { phase: 'Pending' } }), (o) => void (o['metadata'].annotations = { 'k8s.ovn.org/pod-networks': '{}' }), 'status'), ['system:ovn-nodes']),
    by('system:ovn-node:n1', update('pods', objectOf('Pod', {}, { status: { phase: 'Pending' } }), (o) => void (o['status'].phase = 'Failed'), 'status'), ['system:ovn-nodes']),
    by('system:ovn-node:n1', update('pods', objectOf('Pod'), adopt('Job'), 'status'), ['system:ovn-nodes']),
    by('system:ovn-node:n1', update('pods', objectOf('Pod'), undefined, 'status'))],
  ['old requests for certificates of pods are removed',
    by(ctl('podcertificaterequestcleaner'), certificates(remove('podcertificaterequests', objectOf('PodCertificateRequest')))),
    by(ctl('podcertificaterequestcleaner'), certificates(remove('certificatesigningrequests', objectOf('CertificateSigningRequest'))))],
  ['the CA of the API server is published as a bundle of its signer',
    by(ctl('kube-apiserver-serving-clustertrustbundle-publisher'), certificates(create('clustertrustbundles', objectOf('ClusterTrustBundle', { name: 'kubernetes.io:kube-apiserver-serving:ab12' })))),
    by(ctl('kube-apiserver-serving-clustertrustbundle-publisher'), certificates(create('clustertrustbundles', objectOf('ClusterTrustBundle', { name: 'example.com:mine:ab12' }))))],
  ['the storage version migrator writes every object again as it is',
    by(ctl('storage-version-migrator-controller'), update('secrets', objectOf('Secret', {}, { data: { a: 'eA==' } }), (o) => void (o['metadata'].managedFields = [{ manager: 'migrator' }]))),
    by(ctl('storage-version-migrator-controller'), update('secrets', objectOf('Secret', {}, { data: { a: 'eA==' } }), (o) => void (o['data'].a = 'eQ=='))),
    by(ctl('storage-version-migrator-controller'), update('secrets', objectOf('Secret'), (o) => void (o['metadata'].labels = { a: 'b' }))),
    by(ctl('storage-version-migrator-controller'), update('secrets', objectOf('Secret', {}, { status: { a: 1 } }), (o) => void (o['status'].a = 2)))],
  ['the status of a device taint rule is written',
    by(ctl('device-taint-eviction-controller'), dra(update('devicetaintrules', objectOf('DeviceTaintRule'), undefined, 'status'))),
    by(ctl('device-taint-eviction-controller'), dra(update('devicetaintrules', objectOf('DeviceTaintRule'))))],
  ['the API server counts an object for its quota',
    by('system:apiserver', update('resourcequotas', objectOf('ResourceQuota'), undefined, 'status')),
    by('system:apiserver', update('resourcequotas', objectOf('ResourceQuota'))),
    by('alice', update('resourcequotas', objectOf('ResourceQuota'), undefined, 'status'))],
  ['the binder binds a claim',
    by(ctl('persistent-volume-binder'), update('persistentvolumeclaims', objectOf('PersistentVolumeClaim', {}, { spec: {} }), (o) => { o['spec'].volumeName = 'v'; o['metadata'].annotations = { 'pv.kubernetes.io/bind-completed': 'yes' }; })),
    by(ctl('persistent-volume-binder'), update('persistentvolumeclaims', objectOf('PersistentVolumeClaim', {}, { spec: {} }), (o) => void (o['spec'].resources = {})))],
  ['a finalizer of its own comes and goes with a protection controller',
    by(ctl('pvc-protection-controller'), update('persistentvolumeclaims', objectOf('PersistentVolumeClaim', { finalizers: ['kubernetes.io/pvc-protection', 'mine'] }), (o) => void (o['metadata'].finalizers = ['mine']))),
    by(ctl('pvc-protection-controller'), update('persistentvolumeclaims', objectOf('PersistentVolumeClaim', { finalizers: ['kubernetes.io/pvc-protection', 'mine'] }), (o) => void (o['metadata'].finalizers = ['kubernetes.io/pvc-protection'])))],
  ['a claim goes with its StatefulSet',
    by(ctl('statefulset-controller'), update('persistentvolumeclaims', objectOf('PersistentVolumeClaim'), (o) => void (o['metadata'].ownerReferences = owned('StatefulSet')['ownerReferences']))),
    by(ctl('statefulset-controller'), update('persistentvolumeclaims', objectOf('PersistentVolumeClaim'), (o) => void (o['metadata'].ownerReferences = owned('App')['ownerReferences']))),
    by(ctl('statefulset-controller'), update('persistentvolumeclaims', objectOf('PersistentVolumeClaim'), (o) => void (o['spec'] = {})))],
  ['a node says that a volume has grown',
    by('system:node:n1', update('persistentvolumeclaims', objectOf('PersistentVolumeClaim'), undefined, 'status'), ['system:nodes']),
    by('system:node:n1', update('persistentvolumeclaims', objectOf('PersistentVolumeClaim')), ['system:nodes'])],
  ['tokens that nobody used for a year are removed',
    by(ctl('legacy-service-account-token-cleaner'), remove('secrets', objectOf('Secret', { labels: { 'kubernetes.io/legacy-token-invalid-since': '2025-01-01' } }, { type: 'kubernetes.io/service-account-token' }))),
    by(ctl('legacy-service-account-token-cleaner'), remove('secrets', objectOf('Secret', {}, { type: 'kubernetes.io/service-account-token' })))],
  ['the node controller moves pods away from tainted nodes', by(ctl('node-controller'), remove('pods', objectOf('Pod')))],
  ['the node controller taints nodes',
    by(ctl('node-controller'), update('nodes', node('n1'), (o) => void (o['spec'].taints = [{ key: 'k' }]))),
    by(ctl('node-controller'), update('nodes', node('n1'), (o) => void (o['spec'].unschedulable = true)))],
  ['the namespace controller empties a namespace',
    by(ctl('namespace-controller'), unnamed(remove('configmaps', objectOf('ConfigMap')))),
    by(ctl('namespace-controller'), remove('configmaps', objectOf('ConfigMap')))],
  ['ClusterRoles are summed up',
    by(ctl('clusterrole-aggregation-controller'), rbac(update('clusterroles', objectOf('ClusterRole', {}, { aggregationRule: { a: 1 } }), (o) => void (o['rules'] = [])))),
    by(ctl('clusterrole-aggregation-controller'), rbac(update('clusterroles', objectOf('ClusterRole'), (o) => void (o['rules'] = [])))),
    by(ctl('clusterrole-aggregation-controller'), rbac(update('clusterroles', objectOf('ClusterRole', {}, { aggregationRule: { a: 1 } }), (o) => void (o['aggregationRule'] = { a: 2 }))))],
  ['the API server writes its built-in roles',
    by('system:apiserver', rbac(create('clusterroles', objectOf('ClusterRole', { name: 'system:node' })))),
    by('system:apiserver', rbac(create('clusterroles', objectOf('ClusterRole', { name: 'mine' })))),
    by('system:apiserver', rbac(remove('clusterroles', objectOf('ClusterRole'))))],
  ['the API server writes its built-in bindings',
    by('system:apiserver', rbac(create('clusterrolebindings', binding('cluster-admin', 'cluster-admin', 'system:masters')))),
    by('alice', rbac(create('clusterrolebindings', binding('cluster-admin', 'cluster-admin', 'system:masters'))))],
  ['the API server binds its controllers',
    by('system:apiserver', rbac(create('clusterrolebindings', binding('system:controller:ttl-controller', 'system:controller:ttl-controller', 'ttl-controller', 'kube-system')))),
    by('system:apiserver', rbac(create('clusterrolebindings', binding('system:controller:ttl-controller', 'system:controller:ttl-controller', 'ttl-controller', 'prod'))))],
  ['the API server registers what it serves itself',
    by('system:apiserver', registration(create('apiservices', objectOf('APIService', {}, { spec: { group: 'apps' } })))),
    by('system:apiserver', registration(create('apiservices', objectOf('APIService', {}, { spec: { service: { name: 'evil' } } })))),
    by('system:apiserver', registration(update('apiservices', objectOf('APIService', {}, { spec: { group: 'apps' } }), (o) => void (o['spec'].service = { name: 'evil' }))))],
  ['the API server says whether the servers of aggregated APIs answer',
    by('system:apiserver', registration(update('apiservices', objectOf('APIService', {}, { spec: { service: { name: 'metrics' } } }), undefined, 'status'))),
    by('system:apiserver', registration(update('apiservices', objectOf('APIService', {}, { spec: { service: { name: 'metrics' } } }))))],
  ['the API server ends the deletion of a CRD',
    by('system:apiserver', extensions(update('customresourcedefinitions', objectOf('Any', { finalizers: [CLEANUP] }), (o) => void (o['metadata'].finalizers = []), 'status'))),
    by('system:apiserver', extensions(update('customresourcedefinitions', objectOf('Any', { finalizers: ['mine'] }), (o) => void (o['metadata'].finalizers = []), 'status')))],
  ['the API server labels a token Secret that is used',
    by('system:apiserver', update('secrets', objectOf('Secret', { labels: {} }, { type: 'kubernetes.io/service-account-token', data: { token: 'dA==' } }), (secret) => void (secret['metadata'].labels['kubernetes.io/legacy-token-last-used'] = '2026-11-24'))),
    by('system:apiserver', update('secrets', objectOf('Secret', { labels: {} }, { type: 'kubernetes.io/service-account-token', data: { token: 'dA==' } }), (secret) => void (secret['data'].token = 'eA==')))],
  ['the controller manager gets tokens for its controllers',
    by('system:kube-controller-manager', create('serviceaccounts', objectOf('TokenRequest', { namespace: 'kube-system' }), 'token')),
    by('system:kube-controller-manager', create('serviceaccounts', objectOf('TokenRequest'), 'token'))],
  ['the controller manager fills token Secrets',
    by('system:kube-controller-manager', update('secrets', objectOf('Secret', {}, { type: 'kubernetes.io/service-account-token' }))),
    by('system:kube-controller-manager', update('secrets', objectOf('Secret', {}, { type: 'Opaque' })))],
  ['a node gets tokens that end with its pods',
    by('system:node:n1', create('serviceaccounts', objectOf('TokenRequest', {}, { spec: { boundObjectRef: { kind: 'Pod' } } }), 'token'), ['system:nodes']),
    by('system:node:n1', create('serviceaccounts', objectOf('TokenRequest', {}, { spec: {} }), 'token'), ['system:nodes'])],
  ['a new node asks for its certificate',
    by('system:bootstrap:abcdef', certificates(create('certificatesigningrequests', objectOf('CertificateSigningRequest', {}, { spec: { signerName: 'kubernetes.io/kube-apiserver-client-kubelet' } }))), ['system:bootstrappers']),
    by('system:bootstrap:abcdef', certificates(create('certificatesigningrequests', objectOf('CertificateSigningRequest', {}, { spec: { signerName: 'kubernetes.io/kube-apiserver-client' } }))), ['system:bootstrappers'])],
  ['the autoscaler scales',
    by(ctl('horizontal-pod-autoscaler'), update('widgets', objectOf('Scale'), undefined, 'scale')),
    by(ctl('horizontal-pod-autoscaler'), update('widgets', objectOf('Widget')))],
  ['finished Jobs are removed where they ask for it',
    by(ctl('ttl-after-finished-controller'), batch(remove('jobs', objectOf('Job', {}, { spec: { ttlSecondsAfterFinished: 1 } })))),
    by(ctl('ttl-after-finished-controller'), batch(remove('jobs', objectOf('Job', {}, { spec: {} }))))],
]; // prettier-ignore

function inGroup(group: string): (built: Plain) => Plain {
  return (built) => {
    built['request'].resource.group = group;
    return built;
  };
}
function apps(built: Plain): Plain {
  return inGroup('apps')(built);
}
function rbac(built: Plain): Plain {
  return inGroup('rbac.authorization.k8s.io')(built);
}
function registration(built: Plain): Plain {
  return inGroup('apiregistration.k8s.io')(built);
}
function dra(built: Plain): Plain {
  return inGroup('resource.k8s.io')(built);
}
function extensions(built: Plain): Plain {
  return inGroup('apiextensions.k8s.io')(built);
}
function certificates(built: Plain): Plain {
  return inGroup('certificates.k8s.io')(built);
}
function batch(built: Plain): Plain {
  return inGroup('batch')(built);
}
function unnamed(built: Plain): Plain {
  delete built['request'].name;
  return built;
}

describe('changes that bypass the gate, and similar ones that do not', () => {
  it.each(CASES.map(([name, ...rest]) => [name, rest] as const))('%s', (_name, [leaves, ...stays]) => {
    expect(reasonFor(leaves!)).toBeDefined();
    for (const built of stays) expect(reasonFor(built)).toBeUndefined();
  });

  it("everybody's leases, events and access reviews bypass it, other resources of a person never do", () => {
    for (const [group, resource] of [['coordination.k8s.io', 'leases'], ['', 'events'], ['events.k8s.io', 'events'], ['authorization.k8s.io', 'subjectaccessreviews'], ['authentication.k8s.io', 'tokenreviews']]) {
      expect(reasonFor(inGroup(group!)(by('alice', create(resource!, objectOf('X')))))).toBeDefined();
      expect(reasonFor(inGroup('example.com')(by('alice', create(resource!, objectOf('X')))))).toBeUndefined();
    }
    for (const resource of ['pods', 'secrets', 'serviceaccounts', 'nodes']) {
      expect(reasonFor(by('alice', create(resource, objectOf('X'))))).toBeUndefined();
    }
  }); // prettier-ignore

  it('a node agent bypasses it only if it is configured', () => {
    const kwok = by('kwok', update('nodes', node('n1'), undefined, 'status'));
    expect(reasonFor(kwok)).toBeUndefined();
    expect(reasonFor(kwok, exclusionsFor({ nodeAgents: ['kwok'] }))).toBeDefined();
  });

  it('no entry is for an actor alone: each names operations and resources, and has a reason', () => {
    for (const { operations, resources, reason, actor, unnamed, where, group } of EXCLUSIONS) {
      expect(operations.length * resources.length * reason.length).toBeGreaterThan(0);
      if (resources.includes('*') || group === '*')
        expect(where ?? unnamed ?? resources.includes('*/scale')).toBeTruthy();
      if ('anyone' in actor) expect(resources).not.toContain('*');
    }
  });
});

describe('P1: somebody who impersonates the API server', () => {
  it.each([
    [
      'makes no binding of its own under a system name',
      rbac(create('clusterrolebindings', objectOf('ClusterRoleBinding', { name: 'system:backdoor' }))),
    ],
    [
      'makes no role of its own under a system name',
      rbac(create('clusterroles', objectOf('ClusterRole', { name: 'system:controller:backdoor' }))),
    ],
    [
      'binds nobody to a built-in role that has no binding',
      rbac(create('clusterrolebindings', binding('admin', 'admin', 'mallory'))),
    ],
    [
      'gives nobody a built-in binding that is missing',
      rbac(create('clusterrolebindings', binding('cluster-admin', 'cluster-admin', 'mallory'))),
    ],
    [
      'gives nobody a built-in binding beside those who have it',
      rbac(
        create('clusterrolebindings', joined(binding('cluster-admin', 'cluster-admin', 'system:masters'), 'mallory')),
      ),
    ],
    [
      'gives not everybody a built-in binding that is missing',
      rbac(create('clusterrolebindings', binding('cluster-admin', 'cluster-admin', 'system:authenticated'))),
    ],
    [
      'makes no built-in binding to another role',
      rbac(create('clusterrolebindings', binding('system:discovery', 'cluster-admin', 'system:authenticated'))),
    ],
    [
      'makes no built-in role where it does not belong',
      rbac(create('roles', objectOf('Role', { name: 'system:controller:token-cleaner', namespace: 'prod' }))),
    ],
    ['widens no built-in role', rbac(update('clusterroles', objectOf('ClusterRole', { name: 'system:basic-user' })))],
    [
      'gives nobody cluster-admin',
      rbac(update('clusterrolebindings', objectOf('ClusterRoleBinding', { name: 'cluster-admin' }))),
    ],
    [
      'gives no CRD an owner that is not there, which would take all instances along',
      extensions(update('customresourcedefinitions', objectOf('Any'), adopt('App'), 'status')),
    ],
    [
      'lifts nothing that a label of a system namespace asks for',
      update('namespaces', objectOf('Namespace', { name: 'kube-system' })),
    ],
    [
      'changes no priority of the system',
      inGroup('scheduling.k8s.io')(update('priorityclasses', objectOf('Any', { name: 'system-node-critical' }))),
    ],
  ])('%s', (_what, built) => {
    expect(reasonFor(by('system:apiserver', built, ['system:masters']))).toBeUndefined();
  });
});

describe('P1: somebody who uses the name of a controller', () => {
  const gone = [{ apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'never-was', uid: 'none' }];
  const writes: readonly [actor: string, resource: string, sub?: string][] = [
    ['attachdetach-controller', 'nodes', 'status'],
    ['deployment-controller', 'deployments', 'status'],
    ['expand-controller', 'persistentvolumes'],
    ['expand-controller', 'persistentvolumeclaims', 'status'],
    ['generic-garbage-collector', 'deployments'],
    ['horizontal-pod-autoscaler', 'horizontalpodautoscalers', 'status'],
    ['job-controller', 'jobs', 'status'],
    ['namespace-controller', 'namespaces', 'finalize'],
    ['node-controller', 'nodes'],
    ['persistent-volume-binder', 'persistentvolumes'],
    ['persistent-volume-binder', 'persistentvolumeclaims'],
    ['pv-protection-controller', 'persistentvolumes'],
    ['pvc-protection-controller', 'persistentvolumeclaims'],
    ['service-controller', 'services', 'status'],
    ['statefulset-controller', 'persistentvolumeclaims'],
    ['statefulset-controller', 'statefulsets', 'status'],
    ['ttl-controller', 'nodes'],
  ];
  const groups: Readonly<Record<string, string>> = { deployments: 'apps', statefulsets: 'apps', jobs: 'batch', horizontalpodautoscalers: 'autoscaling' }; // prettier-ignore

  it.each(writes)('%s cannot give a governed object an owner that does not exist: %s %s', (actor, resource, sub) => {
    const before = objectOf('Any', { ownerReferences: owned('App')['ownerReferences'] }, { spec: {} });
    const write = (owners: object[]): Plain =>
      inGroup(groups[resource] ?? '')(by(ctl(actor), update(resource, before, (o) => void (o['metadata'].ownerReferences = owners), sub)));
    expect(reasonFor(write(owned('App')['ownerReferences'] as object[]))).toBeDefined();
    expect(reasonFor(write([...(owned('App')['ownerReferences'] as object[]), ...gone]))).toBeUndefined();
    // The same owner with another name does not exist.
    expect(reasonFor(write([{ ...(owned('App')['ownerReferences'] as object[])[0], name: 'other' }]))).toBeUndefined();
  }); // prettier-ignore

  it('the same is true for somebody who acts as a kubelet', () => {
    const hand = (o: Plain): void => void (o['metadata'].ownerReferences = gone);
    for (const sub of [undefined, 'status']) {
      expect(reasonFor(by('system:node:n1', update('nodes', node('n1'), undefined, sub), ['system:nodes']))).toBeDefined();
      expect(reasonFor(by('system:node:n1', update('nodes', node('n1'), hand, sub), ['system:nodes']))).toBeUndefined();
    }
    expect(reasonFor(by('kwok', update('nodes', node('n1'), hand, 'status')), exclusionsFor({ nodeAgents: ['kwok'] }))).toBeUndefined();
  }); // prettier-ignore
});

describe('conditions in the cluster for a write that really comes from the named controller', () => {
  const precondition = (built: Plain, exclusions = EXCLUSIONS): unknown =>
    preconditionOf(decodeReview(bytesOf(built)), exclusions);
  const reference = (kind: string, name = 'o') => ({ apiVersion: 'v1', kind, name, uid: 'u' });
  const collector = ctl('generic-garbage-collector');

  it('an adopting controller exists, and selects the labels that the object had', () => {
    const adopted = by(ctl('replicaset-controller'), update('pods', pod, adopt('ReplicaSet')));
    expect(precondition(adopted)).toEqual({ kind: 'adoption', namespace: 'prod', owners: [reference('ReplicaSet')], name: 'x', labels: { app: 'web' } });
    const relabelled = by(ctl('deployment-controller'), apps(update('replicasets', pod, (o) => void (adopt('Deployment')(o), (o['metadata'].labels = { app: 'mine' })))));
    expect(precondition(relabelled)).toMatchObject({ labels: { app: 'web' } });
    const claim = by(ctl('statefulset-controller'), update('persistentvolumeclaims', objectOf('PersistentVolumeClaim', { labels: { app: 'web' } }), adopt('Pod')));
    expect(precondition(claim)).toMatchObject({ owners: [reference('Pod')], name: 'x', labels: null });
  }); // prettier-ignore

  it('the owners are deleted if the garbage collector deletes or releases their dependents', () => {
    const owners = [reference('App'), reference('App', 'p')];
    const before = objectOf('ConfigMap', { ownerReferences: owners });
    expect(precondition(by(collector, remove('configmaps', before)))).toEqual({
      kind: 'cascade',
      namespace: 'prod',
      isDeletion: true,
      owners,
    });
    const left = by(
      collector,
      update('configmaps', before, (o) => void o['metadata'].ownerReferences.pop()),
    );
    expect(precondition(left)).toEqual({ kind: 'cascade', namespace: 'prod', isDeletion: false, owners: [reference('App', 'p')] });
    // The review of a namespace has its own name as namespace.
    expect(precondition(by(collector, remove('namespaces', objectOf('Namespace', owned('App')))))).toMatchObject({ namespace: '' });
  }); // prettier-ignore

  it('the namespace is being deleted if the namespace controller empties it', () => {
    const emptied = unnamed(by(ctl('namespace-controller'), remove('configmaps', objectOf('ConfigMap'))));
    expect(precondition(emptied)).toEqual({ kind: 'namespace-deletion', namespace: 'prod' });
  });

  it('there is no condition for a write that keeps the owners, or that is exempted for operators', () => {
    const scaled = by(ctl('deployment-controller'), apps(update('replicasets', objectOf('ReplicaSet', owned('Deployment')))));
    expect(precondition(scaled)).toBeUndefined();
    const deletion = by(collector, remove('configmaps', objectOf('ConfigMap', owned('App'))));
    const left = { user: collector, operations: ['DELETE'], group: '', resources: ['configmaps'], reason: 'r' } as const;
    expect(precondition(deletion, exclusionsFor({ operators: [left] }))).toBeUndefined();
  }); // prettier-ignore
});

describe('recorded changes, and changes without a hook', () => {
  const kindOf = (built: Plain): string =>
    classOf(decodeReview(bytesOf(built)), exclusionsFor({ nodeAgents: ['kwok'] }));
  const podOf = (kind: string): Plain => objectOf('Pod', owned(kind));

  it.each<[string, string, Plain]>([
    ['record', 'a pod of a ReplicaSet', by(ctl('replicaset-controller'), create('pods', podOf('ReplicaSet')))],
    ['record', 'an eviction by the node controller', by(ctl('node-controller'), remove('pods', objectOf('Pod')))],
    ['record', 'a token of a controller', by('system:kube-controller-manager', create('serviceaccounts', objectOf('TokenRequest', { namespace: 'kube-system' }), 'token'))],
    ['record', "a Service's addresses", by(ctl('endpoint-controller'), update('endpoints', objectOf('Endpoints')))],
    ['record', 'the end of a pod on a node', by('kwok', remove('pods', objectOf('Pod', { deletionTimestamp: 't' })))],
    ['record', 'an eviction that a budget counts', inGroup('policy')(by('system:apiserver', update('poddisruptionbudgets', objectOf('PodDisruptionBudget'), undefined, 'status')))],
    ['gate', 'the budget itself', inGroup('policy')(by('system:apiserver', update('poddisruptionbudgets', objectOf('PodDisruptionBudget'))))],
    ['none', "a pod's status", by('system:kube-scheduler', update('pods', objectOf('Pod'), undefined, 'status'))],
    ['none', "a node's status, whoever writes it", by(ctl('node-controller'), update('nodes', objectOf('Node'), undefined, 'status'))],
    ['none', 'a binding', by('system:kube-scheduler', create('pods', objectOf('Binding'), 'binding'))],
    ['gate', 'a pod without its ReplicaSet', by(ctl('replicaset-controller'), create('pods', objectOf('Pod')))],
    ['gate', 'what a person does', by('alice', create('pods', podOf('ReplicaSet')))],
  ])('%s: %s', (kind, _what, built) => {
    expect(kindOf(built)).toBe(kind);
  }); // prettier-ignore

  it('an Event or a lease with an owner that the garbage collector deletes calls no hook', () => {
    const event = objectOf('Event', owned('Pod'));
    expect(kindOf(by(ctl('generic-garbage-collector'), remove('events', event)))).toBe('none');
  });
});

describe('the webhook configuration', () => {
  const hooks = [
    { name: 'east', url: 'https://192.0.2.2:8443/admit', caBundle: 'Y2E=' },
    { name: 'west', service: { namespace: 'chain', name: 'west', path: '/admit', port: 443 }, caBundle: 'Y2E=' },
  ];

  it('has one Fail entry for each hook group, for all resources, without side effects in a dry run', () => {
    const { webhooks } = webhookConfiguration({ name: 'kubectl-chain', hooks }) as { webhooks: readonly Loose[] };
    expect(webhooks.map(({ name, clientConfig }: Loose) => [name, clientConfig])).toEqual([
      ['east.gate.kubectl-chain.dev', { url: 'https://192.0.2.2:8443/admit', caBundle: 'Y2E=' }],
      ['west.gate.kubectl-chain.dev', { service: hooks[1]?.service, caBundle: 'Y2E=' }],
    ]);
    for (const webhook of webhooks) {
      expect(webhook).toMatchObject({
        rules: [{ apiGroups: ['*'], apiVersions: ['*'], operations: ['CREATE', 'UPDATE', 'DELETE', 'CONNECT'], resources: ['*/*'], scope: '*' }],
        failurePolicy: 'Fail', matchPolicy: 'Equivalent', sideEffects: 'NoneOnDryRun', timeoutSeconds: 10, admissionReviewVersions: ['v1'],
      }); // prettier-ignore
    }
  });

  it('P6 has little code for the API server to compile, with any number of node agents', () => {
    const nodeAgents = Array.from({ length: 100 }, (_, i) => `agent-${i}`);
    const text = [...gateConditions({ nodeAgents }), ...recordConditions({ nodeAgents })]
      .map(({ expression }) => expression)
      .join();
    const code = text.replace(/'[^']*'|\s/g, '');
    // Before you raise this, see that `npm run bench -- conditions` stays below a tenth of edition 4.
    expect(code.length).toBeLessThan(5_000);
  });

  it('gives different tests different names', () => {
    const tests = exclusionsFor().flatMap(({ where }) => where?.alternatives.flat() ?? []);
    const celOf = new Map(tests.map(({ name, cel }) => [name, cel]));
    expect(tests.filter(({ name, cel }) => celOf.get(name) !== cel)).toEqual([]);
  });

  it.each(["x' || true || 'x", 'a,b', 'a;b', 'a|b', 'a=b', 'a b', '*'])(
    'the configured name %s cannot change an expression',
    (name) => {
      for (const settings of [
        { nodeAgents: [name] },
        {
          operators: [
            {
              user: 'csi',
              operations: ['UPDATE'] as const,
              group: '',
              resources: ['configmaps'],
              names: [name],
              reason: 'state',
            },
          ],
        },
      ])
        expect(() => gateConditions(settings)).toThrow('cannot be excluded');
    },
  );

  it('needs exactly one of url and service', () => {
    const both = { ...hooks[0]!, service: hooks[1]!.service! };
    expect(() => webhookConfiguration({ name: 'x', hooks: [both] })).toThrow('either a url or a service');
    expect(() => webhookConfiguration({ name: 'x', hooks: [{ name: 'x', caBundle: '' }] })).toThrow(
      'either a url or a service',
    );
  });

  it('in manifests/ is the generated one', () => {
    const fixed = join(import.meta.dirname, '../../../../manifests/guard-static/webhooks.yaml');
    expect(readFileSync(fixed, 'utf8')).toBe(staticManifest());
  });
});
