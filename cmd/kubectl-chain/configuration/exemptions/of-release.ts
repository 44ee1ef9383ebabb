/** The hooks and operators of a release whose writes the gate will refuse, by the RBAC that the release gives them. */
import { isToolHook } from '../../../../src/change/index.ts';
import { at, isObject, jsonEqual, listAt, textAt, without } from '../../../../src/change/json.ts';
import { utf8Decode } from '../../../../src/codec/index.ts';
import { pathOf } from '../../../../src/codec/object-path.ts';
import { ACCOUNT_PREFIX, accountOf } from '../../../../src/governance/accounts.ts';
import { grouped } from '../../../../src/governance/exemptions.ts';
import { RBAC_GROUP, RIGHTS } from '../../../../src/governance/rights.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import { policiesInForce } from '../../../../src/review/chain/policies-in-force.ts';
import { clusterOf, type Session } from '../../core/chain/session.ts';
import type { KubeApi } from '../../core/cluster/kube-api.ts';
import { nameOf, namespaceOf } from '../../../../src/review/cluster/objects.ts';
import type { List } from '../../../../src/review/cluster/list-of.ts';
import { Rbac } from '../../../../src/review/cluster/rbac.ts';
import type { Survey } from '../../../../src/review/cluster/survey.ts';
import type { Rules } from '../../../../src/review/coverage/requests.ts';
import { distinct, isOutsideNamespaces } from '../../../../src/review/coverage/selectors.ts';
import type { PredictedRequest } from '../../core/prediction/canonical.ts';
import { ifPermitted } from '../../../../src/review/cluster/api-status.ts';
import { uncovered } from '../../../../src/review/configuration/policies/policy-weakenings.ts';
import type { Allowance } from './arguments.ts';
import { copiedEntries } from '../../../../src/review/controllers/copy-rbac.ts';
import { boundTo, refusedWrites, type ReleaseAccount, type Writer } from '../../../../src/review/controllers/writer.ts';

export async function chainRulesOf(session: Session): Promise<Rules> {
  const [cluster, policies] = await Promise.all([clusterOf(session), policiesInForce(session)]);
  return { cluster, policies };
}

const POD_SPECS = [['spec', 'jobTemplate', 'spec', 'template', 'spec'], ['spec', 'template', 'spec'], ['spec']];

export const changesPermissions = ({ resource, old, object }: PredictedRequest): boolean =>
  resource.group === RBAC_GROUP &&
  object !== null &&
  !isToolHook(object) &&
  ['rules', 'subjects'].some((field) => !jsonEqual(old?.[field], object[field]));

/** The user of the Pods of an object; undefined if it has none. */
export function userOfPods(object: JsonObject | null, namespace: string): string | undefined {
  const pod = POD_SPECS.map((path) => at(object, ...path)).find(
    (spec) => at(spec, 'containers') ?? at(spec, 'serviceAccountName'),
  );
  const user = `${ACCOUNT_PREFIX}${namespace}:${textAt(pod, 'serviceAccountName') || 'default'}`;
  return pod === undefined || accountOf(user) === undefined ? undefined : user;
}

export function accountsOf(requests: readonly PredictedRequest[]): readonly ReleaseAccount[] {
  const changesRbac = requests.some(changesPermissions);
  const all = requests.flatMap(({ resource, namespace, name, old, object }): readonly ReleaseAccount[] => {
    const user = userOfPods(object, namespace);
    if (object === null || user === undefined) return [];
    const workload = `${resource.kind.toLowerCase()}/${name}`;
    return [{ user, workload, isHook: isToolHook(object), isNew: old === null || changesRbac }];
  });
  // An account that a hook shares with an operator counts as the operator's.
  const ordered = all.toSorted((a, b) => Number(a.isHook) - Number(b.isHook));
  return [...Map.groupBy(ordered, ({ user }) => user).values()].flatMap((same) => same.slice(0, 1));
}

const ofKinds = (objects: readonly JsonObject[], ...kinds: readonly string[]): JsonObject[] =>
  objects
    .filter((one) => kinds.includes(textAt(one, 'kind')) && textAt(one, 'apiVersion').startsWith(RBAC_GROUP))
    .map(withoutFalseNamespace);

/** Only the bindings among these objects count. The roles that they name may be the cluster's. */
export async function surveyOfRelease(kube: KubeApi, objects: readonly JsonObject[]): Promise<Survey> {
  const clusterRoles = ofKinds(objects, 'ClusterRole');
  const roles = [...ofKinds(objects, 'Role'), ...clusterRoles.map((role) => aggregated(role, clusterRoles))];
  const rolebindings = ofKinds(objects, 'RoleBinding', 'ClusterRoleBinding');
  if (rolebindings.length === 0) return { rbac: new Rbac({}), clusterScoped: new Set() };
  for (const binding of rolebindings) {
    const name = textAt(binding, 'roleRef', 'name');
    const namespace = textAt(binding, 'roleRef', 'kind') === 'Role' ? namespaceOf(binding) : '';
    if (roles.some((role) => nameOf(role) === name && namespaceOf(role) === namespace)) continue;
    const resource = { group: RBAC_GROUP, version: 'v1', resource: namespace === '' ? 'clusterroles' : 'roles' };
    const role = await ifPermitted(kube.get(pathOf(resource, namespace, name)));
    if (role !== undefined) roles.push(role);
  }
  return { rbac: new Rbac({ roles, rolebindings }), clusterScoped: await clusterScopedWith(kube, objects) };
}

/** The resources without a namespace, including those that these objects define. */
export async function clusterScopedWith(kube: KubeApi, objects: readonly JsonObject[]): Promise<ReadonlySet<string>> {
  const { stdout } = await kube.attempt(['api-resources', '--namespaced=false', '--output=name']);
  const defined = objects.filter((one) => textAt(one, 'spec', 'scope') === 'Cluster').map(nameOf);
  return new Set([...utf8Decode(stdout).split('\n'), ...defined]);
}

/** The cluster's roles and bindings as they will be after these requests. */
export function rbacAfter(
  list: List,
  namespaces: readonly string[],
  requests: readonly PredictedRequest[],
): Promise<Rbac> {
  const placeOf = (object: JsonObject): string => `${namespaceOf(object)}/${nameOf(object)}`;
  return Rbac.read(async (path) => {
    const stored = await list(path);
    if (stored === undefined) return undefined;
    const own = requests.filter(
      ({ resource }) => resource.group === RBAC_GROUP && path.endsWith(`/${resource.resource}`),
    );
    const objectsOf = (side: 'old' | 'object') =>
      own
        .map((one) => one[side])
        .filter((one) => one !== null)
        .map(withoutFalseNamespace);
    const written = objectsOf('object');
    const replaced = new Set([...objectsOf('old'), ...written].map(placeOf));
    const kept = stored.filter((one) => !replaced.has(placeOf(one)));
    return [...kept, ...written.map((one) => aggregated(one, [...kept, ...written]))];
  }, namespaces);
}

/** Many charts give a ClusterRoleBinding a namespace, which the API server drops. */
const withoutFalseNamespace = (object: JsonObject): JsonObject =>
  textAt(object, 'kind').startsWith('Cluster')
    ? { ...object, metadata: without(at(object, 'metadata') as JsonObject, ['namespace']) }
    : object;

/** The cluster fills in the rules of such a role only after the installation. Charts select their own roles by `matchLabels`. */
function aggregated(role: JsonObject, all: readonly JsonObject[]): JsonObject {
  const selectors = listAt(role, 'aggregationRule', 'clusterRoleSelectors').map((one) => at(one, 'matchLabels'));
  const isSelected = (other: JsonObject): boolean =>
    selectors
      .filter(isObject)
      .some((labels) => Object.entries(labels).every(([key, value]) => at(other, 'metadata', 'labels', key) === value));
  return selectors.length === 0
    ? role
    : { ...role, rules: all.filter(isSelected).flatMap((one) => listAt(one, 'rules')) };
}

/** One change for each policy that would refuse one of these accounts. */
export function exemptionChanges(
  chosen: readonly (Pick<Writer, 'survey' | 'user' | 'namespaces'> & { readonly allowed: readonly Allowance[] })[],
): readonly ConfigChange[] {
  const wanted = chosen.flatMap(({ survey, user, namespaces, allowed }) =>
    namespaces.flatMap((namespace) => {
      const rights = RIGHTS.filter((right) => right === 'objects' || allowed.includes(right));
      const refused = refusedWrites(survey, user, namespace, rights);
      return copiedEntries(survey, user, namespace, rights).flatMap((copy) => {
        const isOutside = isOutsideNamespaces(copy);
        const entry = boundTo(copy, { user, allowed }, isOutside ? '' : namespace);
        const policies = refused.flatMap((one) => (isOutsideNamespaces(one.entry) === isOutside ? one.policies : []));
        return [...new Set(policies)].map((policy) => ({ policy, entry }));
      });
    }),
  );
  return [...Map.groupBy(wanted, ({ policy }) => policy)].map(([{ name, spec }, own]) => ({
    type: 'exemption-put',
    policy: name,
    added: uncovered(distinct(own.map(({ entry }) => entry)), spec.exclude).map(grouped),
    removed: [],
  }));
}
