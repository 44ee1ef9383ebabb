/** The exempt accounts that a proposal deletes. Whoever creates an account of the same name later would inherit the exemption. */
import { isToolHook } from '../../../../src/change/index.ts';
import { listAt, textAt } from '../../../../src/change/json.ts';
import { isBuiltIn } from '../../../../src/client/sentences/objects.ts';
import { ACCOUNT_PREFIX, accountOf } from '../../../../src/governance/accounts.ts';
import { grouped, withoutUsers } from '../../../../src/governance/exemptions.ts';
import { matchesAnyGlob } from '../../../../src/governance/pattern.ts';
import type { ConfigChange } from '../../../../src/types/config-change.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import { nameOf, namespaceOf } from '../../../../src/review/cluster/objects.ts';
import { subjectOf, VERBS, type Rbac } from '../../../../src/review/cluster/rbac.ts';
import { exemptUsersIn, isForHelm } from '../../../../src/review/coverage/deployers.ts';
import type { NamedSpec, Rules } from '../../../../src/review/coverage/requests.ts';
import { distinct } from '../../../../src/review/coverage/selectors.ts';
import type { PredictedRequest } from '../../core/prediction/canonical.ts';
import { mayControl } from '../../../../src/review/controllers/controllers.ts';
import { groupsByRole } from '../../../../src/review/controllers/narrowest.ts';
import { accountsOf } from './of-release.ts';

export const policiesOf = ({ cluster, policies }: Rules): readonly NamedSpec[] =>
  policies.filter(({ spec }) => matchesAnyGlob(spec.clusters, cluster.name));

/** The ServiceAccounts that a policy or the cluster's record exempts by their exact name. */
export const exemptAccounts = (rules: Rules): readonly string[] =>
  distinct([
    ...exemptUsersIn(policiesOf(rules).flatMap(({ spec }) => spec.exclude)),
    ...(rules.cluster.operators ?? []).map(({ user }) => user),
  ]).filter((user) => accountOf(user) !== undefined);

const isCore = ({ resource }: PredictedRequest, name: string): boolean =>
  resource.group === '' && resource.resource === name;

/** Whether the requests delete the account, or its namespace, and do not create it again. */
export function isDeletedBy(requests: readonly PredictedRequest[], user: string): boolean {
  const { namespace, name } = accountOf(user) ?? {};
  const own = requests.filter((one) =>
    isCore(one, 'serviceaccounts')
      ? one.namespace === namespace && one.name === name
      : isCore(one, 'namespaces') && one.name === namespace && one.object === null,
  );
  return own.length > 0 && own.every(({ object }) => object === null);
}

/** The accounts among the hooks of a Helm release. No uninstall deletes them, but nothing runs as them afterwards. */
export const accountsAmong = (hooks: readonly JsonObject[], namespace: string): readonly string[] =>
  hooks
    .filter((hook) => textAt(hook, 'kind') === 'ServiceAccount')
    .map((hook) => `${ACCOUNT_PREFIX}${namespaceOf(hook) || namespace}:${nameOf(hook)}`);

/** Why the account must still write while the requests are carried out; undefined if it need not. */
export function lastTaskOf(requests: readonly PredictedRequest[], rbac: Rbac, user: string): string | undefined {
  const hooks = accountsOf(requests.filter(({ object }) => object !== null && isToolHook(object)));
  const own = hooks.find((hook) => hook.user === user);
  if (own !== undefined) return `the hook ${own.workload} runs as it`;

  const finalised = requests.find(
    ({ resource, namespace, name, old, object }) =>
      object === null &&
      !isBuiltIn(resource) &&
      listAt(old, 'metadata', 'finalizers').length > 0 &&
      mayControl(rbac, user, { ...resource, namespace, name }),
  );
  if (finalised !== undefined)
    return `it may have to remove the finalizers of ${finalised.resource.kind.toLowerCase()}/${finalised.name}`;

  const { namespace = '' } = accountOf(user) ?? {};
  const groups = groupsByRole({ rbac, clusterScoped: new Set() }, user, namespace);
  if (groups.length > 0 && requests.some((one) => isCore(one, 'namespaces') && one.object === null))
    return 'it may have to remove the finalizers of objects in the deleted namespace';
  // Such a hook deletes the operator's custom resources, and waits until they are gone.
  const cleaner = hooks.find((hook) =>
    rbac
      .grantsTo(subjectOf(hook.user))
      .flatMap(({ rules }) => rules)
      .some(
        ({ verbs = [], apiGroups = [] }) =>
          verbs.some((verb) => ['*', ...VERBS.DELETE].includes(verb)) &&
          groups.some((group) => apiGroups.includes(group) || apiGroups.includes('*')),
      ),
  );
  return cleaner && `the hook ${cleaner.workload} may wait for it to finalise its custom resources`;
}

/** Takes the accounts out of every entry that names them. Such a change ends no approval. */
export function removalChanges(rules: Rules, users: readonly string[], delayMs?: number): readonly ConfigChange[] {
  return policiesOf(rules).flatMap(({ name, spec }): readonly ConfigChange[] => {
    const removed = spec.exclude.filter(
      (entry) => !isForHelm(entry) && entry.users?.some((one) => users.includes(one)),
    );
    const added = withoutUsers(removed, users);
    return removed.length === 0
      ? []
      : [
          {
            type: 'exemption-put',
            policy: name,
            added: added.map(grouped),
            removed: removed.map(grouped),
            ...(delayMs && { delayMs }),
          },
        ];
  });
}
