import { Rbac, userOf, type Subject } from '../../../../src/review/cluster/rbac.ts';
import type { Facts } from '../../../../src/review/who-can/facts.ts';
import type { ClusterId } from '../../../../src/types/brand.ts';
import type { JsonObject } from '../../../../src/types/json.ts';

export const FACTS: Facts = {
  rbac: new Rbac({}),
  rules: { cluster: { name: 'production' as ClusterId }, policies: [] },
  people: { orgs: [], bindings: [] },
  clusterScoped: new Set<string>(),
  namespaces: new Map<string, undefined>(),
  gate: undefined,
  chainNamespace: undefined,
  networkPolicies: [],
  mutatingWebhooks: [],
  tokenSecrets: new Map([['system:serviceaccount:ops:root', ['root-token']]]),
  unread: [],
};

/** These users may write the resources in the namespace. */
export function editors(namespace: string, resources: readonly string[], ...users: readonly string[]): Rbac {
  const metadata = { name: 'editor', namespace };
  const subjects = users.map((name) => ({ kind: 'User', name }));
  return new Rbac({
    roles: [{ metadata, rules: [{ apiGroups: ['', 'apps'], verbs: ['create', 'patch', 'delete'], resources }] }],
    rolebindings: [{ metadata, roleRef: { kind: 'Role', name: 'editor' }, subjects }],
  });
}

export const rule = (verb: string, group: string, resource: string, ...resourceNames: string[]): JsonObject => ({
  verbs: [verb],
  apiGroups: [group],
  resources: [resource],
  resourceNames,
});

/** Each subject has its rules in the whole cluster, through a role that is named after it, unless `roles` names another. */
export function rbacOf(
  rules: Readonly<Record<Subject, readonly JsonObject[]>>,
  roles: Readonly<Record<Subject, string>> = {},
): Rbac {
  const grants = Object.entries(rules).map(([subject, own]) => {
    const metadata = { name: roles[subject] ?? subject };
    const user = userOf(subject);
    const holder =
      user === undefined ? { kind: 'Group', name: subject.slice('Group '.length) } : { kind: 'User', name: user };
    return {
      role: { metadata, rules: own },
      binding: { metadata, roleRef: { kind: 'ClusterRole', ...metadata }, subjects: [holder] },
    };
  });
  return new Rbac({
    clusterroles: grants.map(({ role }) => role),
    clusterrolebindings: grants.map(({ binding }) => binding),
  });
}
