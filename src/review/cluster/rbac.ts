import { canaryName, EXCLUSIONS, usersOf } from '../../change/index.ts';
import { listAt, textAt } from '../../change/json.ts';
import { ACCOUNT_PREFIX, accountOf, shortUser } from '../../governance/accounts.ts';
import type { Json, JsonObject } from '../../types/json.ts';
import type { List } from './list-of.ts';
import { nameOf, namespaceOf } from './objects.ts';

export interface PolicyRule {
  readonly verbs?: readonly string[];
  readonly apiGroups?: readonly string[];
  readonly resources?: readonly string[];
  readonly resourceNames?: readonly string[];
}

/** `User eve`, `Group developers`, `ServiceAccount ci:runner`. */
export type Subject = string;

export const subjectOf = (user: string): Subject => `${accountOf(user) ? 'ServiceAccount' : 'User'} ${shortUser(user)}`;

/** Undefined for a group. */
export function userOf(subject: Subject): string | undefined {
  const [, kind, name] = /^(User|ServiceAccount) (.*)$/s.exec(subject) ?? [];
  return kind === 'ServiceAccount' ? `${ACCOUNT_PREFIX}${name}` : name;
}

/** The groups that a subject's name implies. */
export function groupsOf(subject: Subject): readonly Subject[] {
  const [, namespace] = /^(?:ServiceAccount |Group system:serviceaccounts:)([^:]+)/.exec(subject) ?? [];
  const groups = namespace === undefined ? [] : ['system:serviceaccounts', `system:serviceaccounts:${namespace}`];
  return ['system:authenticated', ...groups].map((group) => `Group ${group}`);
}

export const MASTERS = 'Group system:masters';
export const CONTROL_PLANE_USERS: ReadonlySet<string> = new Set(EXCLUSIONS.flatMap(({ actor }) => usersOf(actor)));

/** A binding with the rules of its role. */
export interface Grant {
  readonly name: string;
  /** Empty for the whole cluster. */
  readonly namespace: string;
  readonly role: string;
  /** Without the control plane. */
  readonly subjects: readonly Subject[];
  readonly rules: readonly PolicyRule[];
}

/** One of the verbs on one of the resources. */
export interface Permission {
  readonly verbs: readonly string[];
  readonly group: string;
  readonly resources: readonly string[];
  /** Absent: for some object. Empty: for a request without a name, which no rule with `resourceNames` allows. */
  readonly name?: string | undefined;
}

export const RBAC_TYPES = ['clusterroles', 'clusterrolebindings', 'roles', 'rolebindings'] as const;
export type RbacLists = Partial<Record<(typeof RBAC_TYPES)[number], readonly JsonObject[] | undefined>>;

/** The roles and bindings of a cluster, as far as the user may read them. */
export class Rbac {
  /** The resources that could not be listed in the whole cluster. */
  readonly unread: readonly string[];
  readonly #byNamespace: ReadonlyMap<string, readonly Grant[]>;
  readonly #bySubject = new Map<Subject, Grant[]>();
  /** The cluster-wide grants for a permission, whatever its name: each namespace asks for them again. */
  readonly #clusterWide = new Map<string, readonly Grant[]>();
  readonly #resourceNames: ReadonlySet<string>;

  constructor(lists: RbacLists, unread: readonly string[] = []) {
    const grants = grantsOf(lists);
    this.unread = unread;
    this.#byNamespace = Map.groupBy(grants, ({ namespace }) => namespace);
    const rules = new Set(grants.map((grant) => grant.rules)).values().toArray().flat();
    this.#resourceNames = new Set(rules.flatMap(({ resourceNames = [] }) => resourceNames));
    for (const grant of grants)
      for (const subject of grant.subjects) {
        const own = this.#bySubject.get(subject) ?? [];
        this.#bySubject.set(subject, own);
        own.push(grant);
      }
  }

  /** `namespaces`: read one by one if the user may not list the whole cluster. */
  static async read(list: List, namespaces: readonly string[] = []): Promise<Rbac> {
    const { lists, unread } = await readRbacLists(list, namespaces);
    return new Rbac(lists, unread);
  }

  get namespaces(): readonly string[] {
    return [...this.#byNamespace.keys()].filter((name) => name !== '');
  }

  get users(): readonly string[] {
    return [...this.#bySubject.keys()].flatMap((subject) => userOf(subject) ?? []);
  }

  /** The name if some rule lists it. The same permissions hold for all other names, so they get one in common. */
  distinguished(name: string): string {
    return this.#resourceNames.has(name) || this.#resourceNames.has('') ? name : '';
  }

  /** Those that hold in a namespace; for '', in the whole cluster. */
  grantsIn(namespace: string): readonly Grant[] {
    return [...new Set(['', namespace])].flatMap((name) => this.#byNamespace.get(name) ?? []);
  }

  /** A subject's own, and those of the groups that its name implies. Without `namespace`, wherever they hold. */
  grantsTo(subject: Subject, namespace?: string): readonly Grant[] {
    return [subject, ...groupsOf(subject)]
      .flatMap((one) => this.#bySubject.get(one) ?? [])
      .filter((grant) => namespace === undefined || grant.namespace === '' || grant.namespace === namespace);
  }

  /** Whom a binding gives such a rule in some namespace, besides the control plane and `system:masters`. */
  subjectsWith(isWanted: (rule: PolicyRule) => boolean): readonly Subject[] {
    return [...this.#bySubject].flatMap(([subject, grants]) =>
      subject !== MASTERS && grants.some(({ rules }) => rules.some(isWanted)) ? subject : [],
    );
  }

  may(subject: Subject, permission: Permission, namespace = ''): boolean {
    return this.grantsTo(subject, namespace).some(({ rules }) => allows(rules, permission));
  }

  /** Whom a binding gives one of these permissions, besides the control plane and `system:masters`. */
  holders(permissions: readonly Permission[], namespace = ''): readonly Subject[] {
    const local = namespace === '' ? [] : (this.#byNamespace.get(namespace) ?? []);
    const grants = permissions.flatMap((permission) =>
      [...this.#clusterGrants(permission), ...local].filter(({ rules }) => allows(rules, permission)),
    );
    return [...new Set(grants.flatMap(({ subjects }) => subjects))].filter((subject) => subject !== MASTERS);
  }

  #clusterGrants({ name: _name, ...permission }: Permission): readonly Grant[] {
    const key = JSON.stringify(permission);
    const grants = this.#clusterWide.get(key) ?? this.grantsIn('').filter(({ rules }) => allows(rules, permission));
    this.#clusterWide.set(key, grants);
    return grants;
  }
}

/** `unread`: the resources that could not be listed in the whole cluster. Those of `namespaces` are then read one by one. */
export async function readRbacLists(
  list: List,
  namespaces: readonly string[],
): Promise<{ readonly lists: RbacLists; readonly unread: readonly string[] }> {
  const root = '/apis/rbac.authorization.k8s.io/v1';
  const whole = await Promise.all(RBAC_TYPES.map((type) => list(`${root}/${type}`)));
  const lists: RbacLists = Object.fromEntries(RBAC_TYPES.map((type, i) => [type, whole[i]]));
  const unread = RBAC_TYPES.filter((type) => lists[type] === undefined);
  for (const type of unread.filter((one) => !one.startsWith('cluster'))) {
    const parts = await Promise.all(namespaces.map((name) => list(`${root}/namespaces/${name}/${type}`)));
    lists[type] = parts.flatMap((part) => part ?? []);
  }
  return { lists, unread };
}

function grantsOf({ clusterroles = [], roles = [], clusterrolebindings = [], rolebindings = [] }: RbacLists): Grant[] {
  const rules = new Map(
    [...clusterroles, ...roles].map((role) => [
      `${namespaceOf(role)}/${nameOf(role)}`,
      (listAt(role, 'rules') as readonly PolicyRule[]).filter((rule) => !isForCanaries(rule)),
    ]),
  );
  return [...clusterrolebindings, ...rolebindings].map((binding) => {
    const [namespace, role] = [namespaceOf(binding), textAt(binding, 'roleRef', 'name')];
    const home = textAt(binding, 'roleRef', 'kind') === 'Role' ? namespace : '';
    const subjects = subjectsOf(binding, namespace);
    return { namespace, name: nameOf(binding), role, subjects, rules: rules.get(`${home}/${role}`) ?? [] };
  });
}

/** Observers may write these ConfigMaps, which nothing reads. */
function isForCanaries({ resources, resourceNames = [] }: PolicyRule): boolean {
  const isCanary = (name: string): boolean =>
    name.startsWith(canaryName('')) || name.startsWith(canaryName('', 'open'));
  return resourceNames.length > 0 && resourceNames.every(isCanary) && resources?.join() === 'configmaps';
}

/** Without the control plane. */
export const subjectsOf = (binding: JsonObject, namespace: string): readonly Subject[] =>
  listAt(binding, 'subjects').flatMap((subject) => subjectIn(subject, namespace, textAt(binding, 'roleRef', 'name')));

function subjectIn(subject: Json, namespace: string, role: string): readonly Subject[] {
  const [kind, name] = [textAt(subject, 'kind'), textAt(subject, 'name')];
  if (kind === 'Group') return [`Group ${name}`];
  const user = kind === 'User' ? name : `${ACCOUNT_PREFIX}${textAt(subject, 'namespace') || namespace}:${name}`;
  const isBuiltIn = role === `system:controller:${name}` && accountOf(user)?.namespace === 'kube-system';
  return isBuiltIn || CONTROL_PLANE_USERS.has(user) ? [] : [subjectOf(user)];
}

/** As kubernetes, pkg/apis/rbac/v1/evaluation_helpers.go. */
export function allows(rules: readonly PolicyRule[], { verbs, group, resources, name }: Permission): boolean {
  const isResource = (pattern: string): boolean =>
    pattern === '*' ||
    resources.some((one) => one === pattern || (pattern.startsWith('*/') && one.endsWith(pattern.slice(1))));
  return rules.some(
    (rule) =>
      rule.apiGroups?.some((one) => one === '*' || one === group) &&
      rule.verbs?.some((verb) => verb === '*' || verbs.includes(verb)) &&
      rule.resources?.some(isResource) &&
      (name === undefined || !rule.resourceNames?.length || rule.resourceNames.includes(name)),
  );
}

/** The verbs of RBAC that lead to each operation of admission. A WebSocket upgrade is a `get`. */
export const VERBS = {
  CREATE: ['create'],
  UPDATE: ['update', 'patch'],
  DELETE: ['delete', 'deletecollection'],
  CONNECT: ['create', 'get'],
} as const;

/** A kubelet asks RBAC itself, so the gate sees nothing. */
export const KUBELET_API: Permission = { verbs: ['create', 'get'], group: '', resources: ['nodes/proxy'] };

/** The answer to an update contains the Secret too. */
export const SEE_SECRETS: Permission = {
  verbs: ['get', 'list', 'watch', 'update', 'patch'],
  group: '',
  resources: ['secrets'],
};

/** The built-in role `view` opens no way. Any other named role counts, whatever it allows. */
export const bindsOnlyView = ({ verbs, resources, resourceNames }: PolicyRule): boolean =>
  verbs?.join() === 'bind' && resources?.join() === 'clusterroles' && resourceNames?.join() === 'view';

/** With one of these, the approval of a request issues a certificate with which one can log in. Here Kubernetes itself takes `*` for any signer. */
export const CLIENT_SIGNERS: readonly Permission[] = [
  'kube-apiserver-client',
  'kube-apiserver-client-kubelet',
  '*',
].map((signer) => ({
  verbs: ['approve'],
  group: 'certificates.k8s.io',
  resources: ['signers'],
  name: `kubernetes.io/${signer}`,
}));
