/** The RBAC with which somebody who is no administrator reaches nodes that are pods. */
export const CLIENT_ROLE = 'kubectl-chain-client';

const RBAC = 'rbac.authorization.k8s.io';
const API_VERSION = `${RBAC}/v1`;

const metadataIn = (namespace: string): object => ({
  name: CLIENT_ROLE,
  namespace,
  labels: { 'app.kubernetes.io/name': 'kubectl-chain' },
});

/** What `kubectl port-forward service/NAME` needs, and what tells `status` why a node is down. It covers the namespace, so that it also holds for nodes that join later. */
export function clientRole(namespace: string): object {
  const rules = [
    { apiGroups: [''], resources: ['services'], verbs: ['get'] },
    { apiGroups: [''], resources: ['pods'], verbs: ['get', 'list', 'watch'] },
    // A WebSocket upgrade is a `get`, one of SPDY a `create`.
    { apiGroups: [''], resources: ['pods/portforward'], verbs: ['get', 'create'] },
    { apiGroups: [''], resources: ['events', 'persistentvolumeclaims'], verbs: ['list'] },
    { apiGroups: ['apps'], resources: ['statefulsets'], verbs: ['list'] },
  ];
  return { apiVersion: API_VERSION, kind: 'Role', metadata: metadataIn(namespace), rules };
}

export function clientBinding(namespace: string, users: readonly string[]): object {
  const roleRef = { apiGroup: RBAC, kind: 'Role', name: CLIENT_ROLE };
  const subjects = users.map((name) => ({ apiGroup: RBAC, kind: 'User', name }));
  return { apiVersion: API_VERSION, kind: 'RoleBinding', metadata: metadataIn(namespace), roleRef, subjects };
}

export interface ClientBinding {
  readonly metadata: { readonly name: string };
  readonly roleRef: { readonly kind: string; readonly name: string };
  readonly subjects?: readonly { readonly apiGroup?: string; readonly kind: string; readonly name: string }[];
}

export type UserChange = Readonly<Record<'granted' | 'revoked', readonly string[]>>;

/** Users join the binding that `init` made, and leave every binding of the role. The same object if nothing changes. */
export function withUsers(binding: ClientBinding, { granted, revoked }: UserChange): ClientBinding {
  const { metadata, roleRef, subjects = [] } = binding;
  if (roleRef.kind !== 'Role' || roleRef.name !== CLIENT_ROLE) return binding;
  const kept = subjects.filter(({ kind, name }) => kind !== 'User' || !revoked.includes(name));
  const isNew = (user: string): boolean => !kept.some(({ kind, name }) => kind === 'User' && name === user);
  const added = metadata.name === CLIENT_ROLE ? granted.filter(isNew) : [];
  if (added.length === 0 && kept.length === subjects.length) return binding;
  return { ...binding, subjects: [...kept, ...added.map((name) => ({ apiGroup: RBAC, kind: 'User', name }))] };
}
