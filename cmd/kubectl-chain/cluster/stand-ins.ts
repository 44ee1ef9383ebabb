import { EXCLUSIONS, usersOf } from '../../../src/change/index.ts';
import { ACCOUNT_PREFIX, accountOf, shortUser } from '../../../src/governance/accounts.ts';
import { matchesGlob } from '../../../src/governance/pattern.ts';
import { allows, type Permission, type Rbac } from './rbac.ts';

export const CONTROL_PLANE_USERS: ReadonlySet<string> = new Set(EXCLUSIONS.flatMap(({ actor }) => usersOf(actor)));

const WRITE = ['create', 'update', 'patch'];
const core = (verbs: readonly string[], ...resources: readonly string[]): Permission => ({
  verbs,
  group: '',
  resources,
});

type Ways = Readonly<Record<string, readonly Permission[]>>;

const waysToAccount = (name: string | undefined): Ways => ({
  impersonation: [{ ...core(['impersonate'], 'serviceaccounts'), name }],
  tokens: [{ ...core(['create'], 'serviceaccounts/token'), name }],
  Pods: [
    core(WRITE, 'pods', 'pods/ephemeralcontainers', 'replicationcontrollers'),
    core(['create', 'get'], 'pods/exec', 'pods/attach'),
    { verbs: WRITE, group: 'apps', resources: ['daemonsets', 'deployments', 'replicasets', 'statefulsets'] },
    { verbs: WRITE, group: 'batch', resources: ['cronjobs', 'jobs'] },
  ],
  // A rule for named Secrets makes no token, and such rules are common.
  Secrets: [{ ...core(['create', 'get', 'list', 'watch'], 'secrets'), name: '' }],
  roles: [{ verbs: ['bind', 'escalate'], group: 'rbac.authorization.k8s.io', resources: ['clusterroles', 'roles'] }],
});

const waysToUser = (name: string | undefined): Ways => ({
  impersonation: [{ ...core(['impersonate'], 'users'), name }],
  certificates: [
    { verbs: ['update', 'patch'], group: 'certificates.k8s.io', resources: ['certificatesigningrequests/approval'] },
  ],
});

const THROUGH_NODES: Ways = { kubelets: [core(['create', 'get'], 'nodes/proxy')] };

export interface StandIns {
  readonly way: string;
  /** `User eve`, `Group developers`, `ServiceAccount ci:runner`. */
  readonly subjects: readonly string[];
}

/** Whom RBAC allows to write under the name of a user, which may be a pattern; besides the control plane and `system:masters`. */
export function standInsOf(rbac: Rbac, user: string): readonly StandIns[] {
  const exact = (name: string): string | undefined => (name.includes('*') ? undefined : name);
  const holders = (ways: Ways, namespaces = ''): readonly StandIns[] =>
    Object.entries(ways).flatMap(([way, permissions]) => {
      const subjects = rbac
        .filter(({ namespace }) => namespace === '' || matchesGlob(namespaces, namespace))
        .filter(({ rules }) => permissions.some((permission) => allows(rules, permission)))
        .flatMap(({ users, groups }) => [
          ...users
            .filter((other) => other !== user && !CONTROL_PLANE_USERS.has(other))
            .map((other) => `${accountOf(other) ? 'ServiceAccount' : 'User'} ${shortUser(other)}`),
          ...groups.filter((group) => group !== 'system:masters').map((group) => `Group ${group}`),
        ]);
      return subjects.length === 0 ? [] : [{ way, subjects: [...new Set(subjects)].sort() }];
    });
  if (!user.startsWith(ACCOUNT_PREFIX)) return holders(waysToUser(exact(user)));
  const [namespace, name = '*'] = user.slice(ACCOUNT_PREFIX.length).split(':');
  return [...holders(waysToAccount(exact(name)), namespace), ...holders(THROUGH_NODES)];
}
