import { Rbac } from '../../../../cmd/kubectl-chain/core/cluster/rbac.ts';
import type { Facts } from '../../../../cmd/kubectl-chain/core/who-can/facts.ts';
import type { ClusterId } from '../../../../src/types/brand.ts';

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
