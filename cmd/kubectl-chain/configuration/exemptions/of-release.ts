/** The hooks and operators of a release whose writes the gate will refuse, by the RBAC that the release gives them. */
import { isToolHook } from '../../../../src/change/index.ts';
import { at, isObject, jsonEqual, listAt, textAt, without } from '../../../../src/change/json.ts';
import { utf8Decode } from '../../../../src/codec/index.ts';
import { pathOf } from '../../../../src/codec/object-path.ts';
import { ACCOUNT_PREFIX, accountOf, isDeployer } from '../../../../src/governance/accounts.ts';
import { grouped } from '../../../../src/governance/exemptions.ts';
import type { Selector } from '../../../../src/governance/policy.ts';
import { RBAC_GROUP, RIGHTS, TOKEN_SECRET, type Right } from '../../../../src/governance/rights.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import { policiesInForce } from '../../../../src/review/chain/policies-in-force.ts';
import { clusterOf, type Session } from '../../core/chain/session.ts';
import type { KubeApi } from '../../core/cluster/kube-api.ts';
import { nameOf, namespaceOf } from '../../../../src/review/cluster/objects.ts';
import type { List } from '../../../../src/review/cluster/list-of.ts';
import { groupsOf, Rbac, subjectOf } from '../../../../src/review/cluster/rbac.ts';
import type { Survey } from '../../../../src/review/cluster/survey.ts';
import {
  matching,
  operatorEntries,
  requestOf,
  type NamedSpec,
  type Rules,
} from '../../../../src/review/coverage/requests.ts';
import { distinct, isOutsideNamespaces } from '../../../../src/review/coverage/selectors.ts';
import type { PredictedRequest } from '../../core/prediction/canonical.ts';
import { ifPermitted } from '../../../../src/review/cluster/api-status.ts';
import { uncovered } from '../../../../src/review/configuration/policies/policy-weakenings.ts';
import type { Allowance } from './arguments.ts';
import { isUnlimited } from './candidates.ts';
import { copiedEntries, singleEntries } from './copy-rbac.ts';
import { boundTo } from './exemption.ts';

/** A ServiceAccount under which a release runs Pods. */
export interface ReleaseAccount {
  readonly user: string;
  /** The first object that uses it: `job/keygen`. Empty if it is not among those of the release. */
  readonly workload: string;
  readonly isHook: boolean;
  /** The release creates its workload, or changes permissions. */
  readonly isNew: boolean;
}

/** An account whose writes the gate may refuse. */
export interface Writer extends ReleaseAccount {
  readonly survey: ReleaseSurvey;
  /** Those in which it gets its exemption. */
  readonly namespaces: readonly string[];
  /** The custom resources of the proposal that it controls. */
  readonly controls?: readonly string[];
}

export type ReleaseSurvey = Survey & Rules;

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

/** Each write that its RBAC allows in a namespace and that needs votes, with the policies that ask for them. */
export function refusedWrites(
  survey: ReleaseSurvey,
  user: string,
  namespace: string,
  rights: readonly Right[],
): readonly { readonly entry: Selector; readonly policies: readonly NamedSpec[] }[] {
  return singleEntries(survey, user, namespace, rights).flatMap((entry) => {
    const { operations: [operation] = [], resources: [pattern] = [], names: [name] = [] } = entry;
    if (operation === undefined || pattern === undefined) return [];
    const home = isOutsideNamespaces(entry) ? '' : namespace;
    const request = requestOf(survey, home, {
      ...pattern,
      operation,
      user,
      groups: groupsOf(subjectOf(user)).map((group) => group.replace('Group ', '')),
      credential: 'token',
      paths: ['/spec'],
      ...(name !== undefined && { name }),
      ...(pattern.resource === 'secrets' && { secretType: entry.rights?.[0] === 'tokens' ? TOKEN_SECRET : 'Opaque' }),
      ...(pattern.resource.endsWith('/status') && { trait: 'status-report', paths: ['/status'] }),
    });
    const bound = boundTo(entry, { user, allowed: [] }, home);
    const policies = matching(survey, request).filter(
      ({ spec }) => uncovered([bound], [...spec.exclude, ...operatorEntries(survey.cluster)]).length > 0,
    );
    return policies.length === 0 ? [] : [{ entry, policies }];
  });
}

/** Why a copy of its RBAC would be no narrow exemption. */
export function obstacleTo(
  survey: ReleaseSurvey,
  { user, isHook }: ReleaseAccount,
  namespaces: readonly string[],
): string | undefined {
  const { name = '' } = accountOf(user) ?? {};
  if (name === 'default') return 'every Pod without an account of its own would get the exemption';
  if (namespaces.some((namespace) => isUnlimited(survey, user, namespace))) return 'its RBAC allows nearly everything';
  return !isHook && isDeployer(name)
    ? "it seems to be a deployment tool that applies other people's changes"
    : undefined;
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
