/**
 * The tables of the normal form. They are part of the published format of evidence: `test/vectors/contents` compares each of them with
 * docs/reference/evidence-contents.md and with the verifier in Go. A new entry needs new rules, because stored bodies are checked for ever.
 */
import { ARGO_HOOK_FINALIZER } from './recreated-objects.ts';

export type Path = readonly string[];

/** The result does not show whether these exist, so a request that removes them is a different change. */
export const LEFT_OUT: readonly Path[] = [['spec', 'replicas'], ['status']];

/** `kubectl rollout restart` sets it to the current time. */
export const RESTARTED: Path = ['spec', 'template', 'metadata', 'annotations', 'kubectl.kubernetes.io/restartedAt'];

/**
 * Kinds of hooks that may be deleted and created again with one approval. The deletion of none of them deletes other
 * objects.
 */
export const RECREATABLE = [
  '/configmaps',
  '/pods',
  '/secrets',
  '/serviceaccounts',
  'batch/jobs',
  'rbac.authorization.k8s.io/clusterrolebindings',
  'rbac.authorization.k8s.io/clusterroles',
  'rbac.authorization.k8s.io/rolebindings',
  'rbac.authorization.k8s.io/roles',
];

/** `*` stands for each element of a list. */
export const EACH = '*';

export const ALLOCATED: readonly Path[] = [
  ['spec', 'clusterIP'],
  ['spec', 'clusterIPs'],
  ['spec', 'healthCheckNodePort'],
  ['spec', 'ports', EACH, 'nodePort'],
];
/** Values that the cluster adds after the request that created the object, so that later requests repeat them. */
export const ASSIGNED: Readonly<Record<string, readonly Path[]>> = {
  '/persistentvolumeclaims': [['spec', 'volumeName']],
  '/pods': [['spec', 'nodeName']],
  '/services': ALLOCATED,
};
/** Certificate authorities, which controllers fill in. Without its authority a server is not trusted, so only a vote may remove one. */
export const CA_BUNDLES: Readonly<Record<string, readonly Path[]>> = {
  'admissionregistration.k8s.io/mutatingwebhookconfigurations': [['webhooks', EACH, 'clientConfig', 'caBundle']],
  'admissionregistration.k8s.io/validatingwebhookconfigurations': [['webhooks', EACH, 'clientConfig', 'caBundle']],
  'apiextensions.k8s.io/customresourcedefinitions': [['spec', 'conversion', 'webhook', 'clientConfig', 'caBundle']],
  'apiregistration.k8s.io/apiservices': [['spec', 'caBundle']],
};
/** What the cluster writes into a token Secret after its creation, and when the token is used. */
export const OF_TOKEN: readonly Path[] = [
  ...['ca.crt', 'namespace', 'token'].map((key) => ['data', key]),
  ['metadata', 'annotations', 'kubernetes.io/service-account.uid'],
  ['metadata', 'labels', 'kubernetes.io/legacy-token-last-used'],
];
export const TEMPLATE_COUNTER = 'deprecated.daemonset.template.generation';
export const ASSIGNED_ANNOTATIONS: readonly Path[] = [
  'autoscaling.alpha.kubernetes.io/conditions',
  'autoscaling.alpha.kubernetes.io/current-metrics',
  'deployment.kubernetes.io/revision',
  TEMPLATE_COUNTER,
  'pv.kubernetes.io/bind-completed',
  'pv.kubernetes.io/bound-by-controller',
  'pv.kubernetes.io/migrated-to',
  'volume.beta.kubernetes.io/storage-provisioner',
  'volume.kubernetes.io/selected-node',
  'volume.kubernetes.io/storage-provisioner',
].map((name) => ['metadata', 'annotations', name]);

/** Labels and annotations that tools write for themselves. For objects that a selector or the scheduler may match, every label counts. */
export const TOOL_ANNOTATIONS: readonly Path[] = [
  'argocd.argoproj.io/tracking-id',
  'meta.helm.sh/release-name',
  'meta.helm.sh/release-namespace',
].map((name) => ['metadata', 'annotations', name]);
export const ARGO_INSTALLATION: Path = ['metadata', 'annotations', 'argocd.argoproj.io/installation-id'];
export const TOOL_LABELS: readonly Path[] = [
  'app.kubernetes.io/managed-by',
  'argocd.argoproj.io/instance',
  'helm.toolkit.fluxcd.io/name',
  'helm.toolkit.fluxcd.io/namespace',
  'kustomize.toolkit.fluxcd.io/name',
  'kustomize.toolkit.fluxcd.io/namespace',
].map((name) => ['metadata', 'labels', name]);
export const SELECTED = ['/pods', '/namespaces', '/nodes'];
export const METADATA_MAPS: readonly Path[] = [
  ['metadata', 'annotations'],
  ['metadata', 'labels'],
  RESTARTED.slice(0, -1),
];

/** With this finalizer the service controller keeps a Service until its load balancer is deleted. */
export const BALANCER = 'service.kubernetes.io/load-balancer-cleanup';

/**
 * These only say how soon a hook is gone. Argo CD also removes its finalizer from a Job that the cluster is deleting already, and no request can set
 * the marks of that.
 */
export const HOOK_FINALIZERS = [ARGO_HOOK_FINALIZER, 'foregroundDeletion'];
export const DELETION_MARKS: readonly Path[] = [
  ['metadata', 'deletionTimestamp'],
  ['metadata', 'deletionGracePeriodSeconds'],
];

/** Keyed lists in which the position of a new element means nothing. */
export const UNORDERED = ['conditions', 'imagePullSecrets', 'ownerReferences', 'secrets', 'volumes'];
