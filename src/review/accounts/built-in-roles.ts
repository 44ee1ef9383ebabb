import { RBAC_GROUP } from '../../governance/rights.ts';
import type { JsonObject } from '../../types/json.ts';
import { BUILT_IN_WORKLOADS } from '../cluster/workloads.ts';

/** Other roles add their rules to these, with a label. People have them in most namespaces. */
export const USER_ROLES: readonly string[] = ['admin', 'edit', 'view'];

const ALL = ['get', 'list', 'watch', 'create', 'update', 'patch', 'delete', 'deletecollection'];
const rule = (verbs: readonly string[], group: string, ...resources: readonly string[]): JsonObject => ({
  verbs,
  apiGroups: [group],
  resources,
});
const labelFor = (role: string): JsonObject => ({ [`${RBAC_GROUP}/aggregate-to-${role}`]: 'true' });

const role = (name: string, rules: readonly JsonObject[], partOf?: string): JsonObject => ({
  metadata: { name, ...(partOf !== undefined && { labels: labelFor(partOf) }) },
  rules,
  ...(USER_ROLES.includes(name) && { aggregationRule: { clusterRoleSelectors: [{ matchLabels: labelFor(name) }] } }),
});

/** For a reader who may not list ClusterRoles: those of every cluster that charts bind, with the rules that matter to a review. */
export const BUILT_IN_ROLES: readonly JsonObject[] = [
  role('cluster-admin', [rule(['*'], '*', '*')]),
  role('admin', [rule(ALL, RBAC_GROUP, 'roles', 'rolebindings')]),
  role(
    'edit',
    [
      ...BUILT_IN_WORKLOADS.map(({ group, resource }) => rule(ALL, group, resource)),
      rule(ALL, '', 'secrets', 'configmaps', 'services', 'serviceaccounts', 'persistentvolumeclaims'),
      rule(ALL, '', 'pods/exec', 'pods/attach', 'pods/portforward', 'pods/proxy', 'services/proxy'),
      rule(ALL, 'networking.k8s.io', 'ingresses', 'networkpolicies'),
      rule(['create'], '', 'serviceaccounts/token'),
      rule(['impersonate'], '', 'serviceaccounts'),
    ],
    'admin',
  ),
  role('view', [], 'edit'),
  role('system:auth-delegator', []),
];

/** Webhooks and API servers bind it, to read one ConfigMap. */
export const AUTHENTICATION_READER: JsonObject = {
  metadata: { namespace: 'kube-system', name: 'extension-apiserver-authentication-reader' },
};
