import { EXCLUSIONS, usersOf } from '../../../src/change/index.ts';
import { textAt } from '../../../src/change/json.ts';
import { matchesAnyGlob } from '../../../src/governance/pattern.ts';
import type { Policy } from '../../../src/governance/policy.ts';
import type { ClusterId } from '../../../src/types/brand.ts';
import type { JsonObject } from '../../../src/types/json.ts';
import { allows, type Permission } from '../cluster/rbac.ts';
import { CREDENTIAL_ROUTES, routesWithoutVotes, type CredentialRoute } from './credential-routes.ts';
import type { Layer, List } from './layer.ts';

const RBAC = '/apis/rbac.authorization.k8s.io/v1';
const ACCOUNT = /^system:serviceaccount:(.+):(.+)$/;
const MASTERS = 'Group system:masters';

/** Subjects whose normal task is to create Pods and tokens. */
const CONTROL_PLANE: ReadonlySet<string> = new Set(
  EXCLUSIONS.flatMap(({ actor }) => {
    if ('group' in actor) return [`Group ${actor.group}`];
    return usersOf(actor).map((user) => {
      const [, namespace, name] = ACCOUNT.exec(user) ?? [];
      return name === undefined ? `User ${user}` : `ServiceAccount ${namespace}/${name}`;
    });
  }),
);

const IMPERSONATE: Permission = {
  verbs: ['impersonate'],
  group: '',
  resources: ['users', 'groups', 'serviceaccounts'],
};
const CHANGE_ADMISSION: Permission = {
  verbs: ['update', 'patch', 'delete', 'deletecollection'],
  group: 'admissionregistration.k8s.io',
  resources: ['validatingwebhookconfigurations', 'validatingadmissionpolicies', 'validatingadmissionpolicybindings'],
};

/** The permissions in RBAC with which people can go around the gate. */
export async function rbacLayers(
  list: List,
  cluster: ClusterId,
  policies: readonly Policy[],
  boundUsers: readonly string[],
): Promise<readonly Layer[]> {
  const [roles, bindings, local, localRoles] = await Promise.all([
    list(`${RBAC}/clusterroles`),
    list(`${RBAC}/clusterrolebindings`),
    list(`${RBAC}/rolebindings`),
    list(`${RBAC}/namespaces/kube-system/roles`),
  ]);
  // A permission in kube-system alone is enough to control the ServiceAccounts of the control plane.
  const inSystem = (local ?? []).filter((binding) => textAt(binding, 'metadata', 'namespace') === 'kube-system');
  const rbac =
    roles === undefined || bindings === undefined
      ? undefined
      : { roles, bindings, inSystem, localRoles: localRoles ?? [] };
  const own = policies.filter(({ spec }) => matchesAnyGlob(spec.clusters, cluster));
  const everywhere = rbac && { ...rbac, localBindings: local ?? [] };
  return [
    impersonation(rbac, own),
    await authors(list, everywhere, own, boundUsers),
    credentials(rbac, routesWithoutVotes(cluster, own)),
    webhookRights(rbac),
    masters(rbac),
  ];
}

interface RbacObjects {
  readonly roles: readonly JsonObject[];
  readonly bindings: readonly JsonObject[];
  /** Bindings and Roles of kube-system. */
  readonly inSystem: readonly JsonObject[];
  readonly localRoles: readonly JsonObject[];
}

function impersonation(rbac: RbacObjects | undefined, policies: readonly Policy[]): Layer {
  const layer = 'impersonation';
  const selectors = policies.flatMap(({ spec }) => [...spec.match, ...spec.exclude]);
  const named = [...new Set(selectors.flatMap(({ users = [], groups = [] }) => [...users, ...groups]))].sort();
  const byName = named.length === 0 ? '' : `; policies tell ${named.join(', ')} from others by name`;
  const notCovered = `members of system:masters may impersonate anybody; somebody who uses a name of the control plane can make ${EXCLUSIONS.length} listed kinds of writes without a vote, and those that a policy excludes for that name; the audit log shows these`;
  if (rbac === undefined)
    return { layer, state: 'unknown', required: false, found: `RBAC cannot be read${byName}`, notCovered };
  const who = holders(rbac, [...rbac.bindings, ...rbac.inSystem], [IMPERSONATE]);
  const found = who.length === 0 ? 'nobody but system:masters may impersonate' : `may impersonate: ${who.join(', ')}`;
  const state = who.length === 0 ? 'ok' : 'missing';
  return { layer, state, required: false, summary: holdersOf(who, 'impersonate'), found: found + byName, notCovered };
}

/** Whoever can use the name of a bound user makes its owner the author, and can then vote on the own change. */
async function authors(
  list: List,
  rbac: (RbacObjects & { readonly localBindings: readonly JsonObject[] }) | undefined,
  policies: readonly Policy[],
  users: readonly string[],
): Promise<Layer> {
  const layer = 'authors';
  const notCovered =
    'members of system:masters may impersonate anybody; tokens, Pods and certificates give a name too; the audit log shows proposals that were opened by impersonation';
  if (rbac === undefined) return { layer, state: 'unknown', required: false, found: 'RBAC cannot be read', notCovered };
  const hasAccounts = users.some((user) => ACCOUNT.test(user));
  const roles = (hasAccounts ? await list(`${RBAC}/roles`) : undefined) ?? [];
  const usersBySubject = new Map<string, readonly string[]>();
  for (const user of users) {
    const [, namespace, name = user] = ACCOUNT.exec(user) ?? [];
    // Users belong to no namespace, so no RoleBinding gives this right for them.
    const isLocal = (object: JsonObject): boolean => textAt(object, 'metadata', 'namespace') === namespace;
    const permission = { ...IMPERSONATE, resources: [namespace === undefined ? 'users' : 'serviceaccounts'], name };
    const bindings = [...rbac.bindings, ...rbac.localBindings.filter(isLocal)];
    for (const subject of holders({ ...rbac, localRoles: roles.filter(isLocal) }, bindings, [permission]))
      if (subject !== `User ${user}`) usersBySubject.set(subject, [...(usersBySubject.get(subject) ?? []), user]);
  }
  const who = [...usersBySubject.keys()].sort();
  const named = (own: readonly string[] = []): string =>
    own.length === users.length && own.length > 1 ? 'all' : own.join(', ');
  const may =
    who.length === 0
      ? 'nobody but system:masters may impersonate a mapped user'
      : `may impersonate a mapped user: ${who.map((subject) => `${subject} (${named(usersBySubject.get(subject))})`).join(', ')}`;
  const trusting = policies
    .filter(({ spec: { require } }) => require.excludeAuthor !== 'none' && require.signedAuthor !== true)
    .map(({ name }) => name);
  const trust =
    trusting.length === 0
      ? ''
      : `; without require.signedAuthor, these policies take the author from the user name: ${trusting.join(', ')}`;
  const state = who.length > 0 && trusting.length > 0 ? 'missing' : 'ok';
  const summary = holdersOf(who, 'impersonate a mapped user');
  return { layer, state, required: false, summary, found: may + trust, notCovered };
}

/** A write with an actor's own credentials looks like its work: with access to these credentials, nobody needs the permission to impersonate. */
function credentials(rbac: RbacObjects | undefined, open: readonly CredentialRoute[]): Layer {
  const nameOf = ({ group, resource }: CredentialRoute): string => (group === '' ? resource : `${resource}.${group}`);
  const votes =
    open.length === 0
      ? 'votes are asked for every token and Pod of kube-system, and for certificates'
      : `no policy asks everybody for votes on ${open.map(nameOf).join(', ')} of kube-system`;
  const permissions = CREDENTIAL_ROUTES.map(({ group, resource, operations }) => {
    const verbs = operations.includes('UPDATE') ? ['create', 'update', 'patch'] : ['create'];
    return { verbs, group, resources: [resource] };
  });
  const who =
    rbac &&
    holders(rbac, [...rbac.bindings, ...rbac.inSystem], permissions).filter((subject) => !CONTROL_PLANE.has(subject));
  const may =
    who === undefined
      ? 'RBAC cannot be read'
      : who.length === 0
        ? 'nobody but system:masters may ask for these'
        : `may ask for these: ${who.join(', ')}`;
  return {
    layer: 'control-plane credentials',
    state: open.length === 0 ? 'ok' : 'missing',
    required: false,
    summary:
      open.length === 0 ? 'need votes' : `${open.length} of ${CREDENTIAL_ROUTES.length} ways to get them need no votes`,
    found: `${votes}; ${may}`,
    notCovered:
      'somebody who has them can write like the control plane: only the audit log shows tokens and Pods, but observers find a signed certificate; names and users that a policy excludes; custom resources from which Pods are made',
  };
}

function webhookRights(rbac: RbacObjects | undefined): Layer {
  const layer = 'webhook rights';
  const notCovered =
    'members of system:masters may do this too; somebody who may bind or escalate roles can give this right to anybody, if the gate admits it';
  if (rbac === undefined) return { layer, state: 'unknown', required: false, found: 'RBAC cannot be read', notCovered };
  const who = holders(rbac, rbac.bindings, [CHANGE_ADMISSION]);
  const found =
    who.length === 0
      ? 'nobody but system:masters may change webhook configurations or admission policies'
      : `may change webhook configurations or admission policies: ${who.join(', ')}`;
  const state = who.length === 0 ? 'ok' : 'missing';
  return { layer, state, required: false, summary: holdersOf(who, 'change the gate'), found, notCovered };
}

function masters(rbac: RbacObjects | undefined): Layer {
  const bound = rbac?.bindings.filter((binding) => subjectsOf(binding).includes(MASTERS)) ?? [];
  const by =
    bound.length === 0 ? '' : `; bound by ${bound.map((binding) => textAt(binding, 'metadata', 'name')).join(', ')}`;
  return {
    layer: 'system:masters',
    state: 'unknown',
    required: false,
    summary: 'its members cannot be listed',
    found: `its members cannot be listed: everybody who has a client certificate with O=system:masters, or gets the group from another authenticator${by}`,
    notCovered:
      "RBAC does not limit a member, admission does: its changes are gated like everybody's, until it removes the gate, which observers find",
  };
}

function holdersOf(who: readonly string[], permission: string): string {
  return `${who.length === 0 ? 'only system:masters' : `${who.length} besides system:masters`} may ${permission}`;
}

/** Subjects of the bindings whose role has one of these permissions, without subjects that have all permissions. */
function holders(
  { roles, localRoles }: RbacObjects,
  bindings: readonly JsonObject[],
  permissions: readonly Permission[],
): readonly string[] {
  const able = (kind: string, of: readonly JsonObject[]): readonly string[] =>
    of
      .filter((role) => permissions.some((permission) => allows((role['rules'] ?? []) as JsonObject[], permission)))
      .map((role) => `${kind} ${textAt(role, 'metadata', 'name')}`);
  const giving = new Set([...able('ClusterRole', roles), ...able('Role', localRoles)]);
  const subjects = bindings
    .filter((binding) => giving.has(`${textAt(binding, 'roleRef', 'kind')} ${textAt(binding, 'roleRef', 'name')}`))
    .flatMap(subjectsOf);
  return [...new Set(subjects)].filter((subject) => subject !== MASTERS).sort();
}

function subjectsOf(binding: JsonObject): readonly string[] {
  return ((binding['subjects'] ?? []) as JsonObject[]).map((subject) => {
    const namespace = textAt(subject, 'namespace');
    return `${textAt(subject, 'kind')} ${namespace === '' ? '' : `${namespace}/`}${textAt(subject, 'name')}`;
  });
}
