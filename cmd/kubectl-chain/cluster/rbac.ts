import { textAt } from '../../../src/change/json.ts';
import { isChainError } from '../../../src/errors/chain-error.ts';
import { ACCOUNT_PREFIX, accountOf } from '../../../src/governance/accounts.ts';
import type { JsonObject } from '../../../src/types/json.ts';
import { objectsIn, type KubeApi } from './kube-api.ts';

interface PolicyRule {
  readonly verbs?: readonly string[];
  readonly apiGroups?: readonly string[];
  readonly resources?: readonly string[];
  readonly resourceNames?: readonly string[];
}

/** A binding with the rules of its role. */
interface Grant {
  /** Empty for the whole cluster. */
  readonly namespace: string;
  readonly role: string;
  readonly users: readonly string[];
  readonly groups: readonly string[];
  readonly rules: readonly PolicyRule[];
}

export type Rbac = readonly Grant[];

/** One of the verbs on one of the resources. */
export interface Permission {
  readonly verbs: readonly string[];
  readonly group: string;
  readonly resources: readonly string[];
  /** Absent: for any object. */
  readonly name?: string | undefined;
}

/** Undefined if the user may not read all of it, or the API server does not answer. */
export async function readRbac(kube: KubeApi): Promise<Rbac | undefined> {
  const types = ['clusterroles', 'clusterrolebindings', 'roles', 'rolebindings'];
  const named = types.map((type) => `${type}.rbac.authorization.k8s.io`).join(',');
  try {
    return rbacOf(objectsIn(await kube.run(['get', named, '--all-namespaces', '--output=json'])));
  } catch (error) {
    if (!isChainError(error)) throw error;
    return undefined;
  }
}

export function rbacOf(objects: readonly JsonObject[]): Rbac {
  const keyOf = (kind: string, namespace: string, name: string): string =>
    `${kind}/${kind === 'ClusterRole' ? '' : namespace}/${name}`;
  const rules = new Map(
    objects.map((role) => [
      keyOf(textAt(role, 'kind'), textAt(role, 'metadata', 'namespace'), textAt(role, 'metadata', 'name')),
      role['rules'] as readonly PolicyRule[] | undefined,
    ]),
  );
  return objects
    .filter((object) => object['roleRef'] !== undefined)
    .map((binding) => {
      const namespace = textAt(binding, 'metadata', 'namespace');
      const subjects = (kind: string): readonly JsonObject[] =>
        ((binding['subjects'] ?? []) as readonly JsonObject[]).filter((subject) => subject['kind'] === kind);
      const accounts = subjects('ServiceAccount').map(
        (one) => `${ACCOUNT_PREFIX}${textAt(one, 'namespace') || namespace}:${textAt(one, 'name')}`,
      );
      return {
        namespace,
        role: textAt(binding, 'roleRef', 'name'),
        users: [...subjects('User').map((one) => textAt(one, 'name')), ...accounts],
        groups: subjects('Group').map((one) => textAt(one, 'name')),
        rules:
          rules.get(keyOf(textAt(binding, 'roleRef', 'kind'), namespace, textAt(binding, 'roleRef', 'name'))) ?? [],
      };
    });
}

/** As kubernetes, pkg/apis/rbac/v1/evaluation_helpers.go. */
export function allows(rules: readonly PolicyRule[], { verbs, group, resources, name }: Permission): boolean {
  const has = (list: readonly string[] = [], wanted: readonly string[] = []): boolean =>
    list.some((value) => value === '*' || wanted.includes(value));
  const patterns = resources.flatMap((resource) => [resource, resource.replace(/^.*\//, '*/')]);
  return rules.some(
    ({ resourceNames = [], ...rule }) =>
      (name === undefined || resourceNames.length === 0 || resourceNames.includes(name)) &&
      has(rule.verbs, verbs) &&
      has(rule.apiGroups, [group]) &&
      has(rule.resources, patterns),
  );
}

export const grantsIn = (rbac: Rbac, namespace: string): Rbac =>
  rbac.filter((grant) => grant.namespace === '' || grant.namespace === namespace);

/** What a user may do in a namespace. Only the groups of a ServiceAccount are known. */
export function rulesOf(rbac: Rbac, user: string, namespace: string): readonly PolicyRule[] {
  const account = accountOf(user);
  const own = account ? ['system:serviceaccounts', `system:serviceaccounts:${account.namespace}`] : [];
  return grantsIn(rbac, namespace)
    .filter(({ users, groups }) => users.includes(user) || groups.some((group) => own.includes(group)))
    .flatMap(({ rules }) => rules);
}
