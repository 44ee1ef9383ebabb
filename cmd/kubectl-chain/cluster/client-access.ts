/** The RBAC with which somebody who is no administrator reaches nodes that are pods. */
export const CLIENT_ROLE = 'kubectl-chain-client';

const RBAC = 'rbac.authorization.k8s.io';

/** Exactly what `kubectl port-forward service/NAME` needs. It covers the namespace, so that it also holds for nodes that join later. */
export function clientAccess(namespace: string, users: readonly string[]): readonly object[] {
  const apiVersion = `${RBAC}/v1`;
  const metadata = { name: CLIENT_ROLE, namespace, labels: { 'app.kubernetes.io/name': 'kubectl-chain' } };
  const rules = [
    { apiGroups: [''], resources: ['services'], verbs: ['get'] },
    { apiGroups: [''], resources: ['pods'], verbs: ['get', 'list', 'watch'] },
    // A WebSocket upgrade is a `get`, one of SPDY a `create`.
    { apiGroups: [''], resources: ['pods/portforward'], verbs: ['get', 'create'] },
  ];
  const roleRef = { apiGroup: RBAC, kind: 'Role', name: CLIENT_ROLE };
  const subjects = users.map((name) => ({ apiGroup: RBAC, kind: 'User', name }));
  return [
    { apiVersion, kind: 'Role', metadata, rules },
    { apiVersion, kind: 'RoleBinding', metadata, roleRef, subjects },
  ];
}
