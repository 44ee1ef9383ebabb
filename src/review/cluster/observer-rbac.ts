import { canaryName, canaryNamespace, soleNamespace } from '../../change/index.ts';
import { MIRROR_GROUP, MIRROR_RESOURCES } from '../../change/mirror-resources.ts';
import { RBAC_GROUP } from '../../governance/rights.ts';
import { START_TIME_PATH } from '../../kube/api-server-process.ts';
import type { ClusterRole, ClusterRoleBinding, Role, RoleBinding } from '../../kube/objects.ts';
import type { ClusterRecord } from '../../types/chain.ts';

export const observerRole = 'kubectl-chain-observer';
/** Every observer's identity is in this group. */
export const observersGroup = 'kubectl-chain-observers';
const labels = { 'app.kubernetes.io/name': 'kubectl-chain' };

/** A role or binding in the applied form. */
export type AccessManifest = ClusterRole | ClusterRoleBinding | Role | RoleBinding;

/** Gives the observers' ClusterRole or Role to an account; by default, to their group. */
export const observerBinding = (
  kind: 'ClusterRole' | 'Role',
  metadata: RoleBinding['metadata'],
  account?: { readonly name: string; readonly namespace: string },
): ClusterRoleBinding | RoleBinding => ({
  apiVersion: `${RBAC_GROUP}/v1`,
  kind: `${kind}Binding`,
  metadata,
  roleRef: { apiGroup: RBAC_GROUP, kind, name: observerRole },
  subjects: [
    account ? { kind: 'ServiceAccount', ...account } : { apiGroup: RBAC_GROUP, kind: 'Group', name: observersGroup },
  ],
});

const READ = ['list', 'watch'];
const EVERYTHING = { apiGroups: ['*'], resources: ['*'], verbs: READ };
const MIRRORS = {
  apiGroups: [MIRROR_GROUP],
  resources: MIRROR_RESOURCES,
  verbs: [...READ, 'create', 'update', 'delete'],
};
/** Objects that observers read outside of the covered namespaces: the gate itself, and objects that can change its answers. */
const OUTSIDE = [
  { apiGroups: [''], resources: ['namespaces', 'nodes'], verbs: READ },
  { apiGroups: ['admissionregistration.k8s.io'], resources: ['*'], verbs: READ },
  { apiGroups: ['apiextensions.k8s.io'], resources: ['customresourcedefinitions'], verbs: READ },
  { apiGroups: ['apiregistration.k8s.io'], resources: ['apiservices'], verbs: READ },
  { apiGroups: ['certificates.k8s.io'], resources: ['certificatesigningrequests'], verbs: READ },
];

/**
 * Allows listing and watching everything, because a policy can govern anything. Without `get`: with `*` it would also allow subresources
 * (`pods/exec`, `pods/log`, `nodes/proxy`). This includes Secrets: their contents are compared by HMAC, and a node that answers a webhook sees them in
 * every review anyway. The only allowed writes are Events about findings, and the mirrors.
 */
export function observerAccess(record: ClusterRecord, hasMirrors: boolean): readonly AccessManifest[] {
  const { hooks, namespaces, failClosed } = record;
  const zones = failClosed === 'governed' ? (['closed', 'open'] as const) : (['closed'] as const);
  const isOfOne = soleNamespace(namespaces) !== undefined;
  const namespace = canaryNamespace(record);
  const metadata = { name: observerRole, labels };
  const apiVersion = 'rbac.authorization.k8s.io/v1';
  return [
    {
      apiVersion,
      kind: 'ClusterRole',
      metadata,
      rules: [
        ...(isOfOne ? OUTSIDE : [EVERYTHING]),
        { apiGroups: ['events.k8s.io'], resources: ['events'], verbs: ['create'] },
        { nonResourceURLs: [START_TIME_PATH], verbs: ['get'] },
        ...(hasMirrors ? [MIRRORS] : []),
      ],
    },
    observerBinding('ClusterRole', metadata),
    // The canaries, each by its exact name: they are only used in dry runs, and never stored.
    {
      apiVersion,
      kind: 'Role',
      metadata: { ...metadata, namespace },
      rules: [
        ...(isOfOne ? [EVERYTHING] : []),
        {
          apiGroups: [''],
          resources: ['configmaps'],
          resourceNames: zones.flatMap((zone) => hooks.map(({ name }) => canaryName(name, zone))),
          verbs: ['create', 'patch'],
        },
      ],
    },
    observerBinding('Role', { ...metadata, namespace }),
  ];
}
