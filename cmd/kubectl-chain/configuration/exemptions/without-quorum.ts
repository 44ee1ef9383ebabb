/** Exemptions in the cluster's record. The API server evaluates them itself, so they hold while the chain is down. */
import { canonicalText } from '../../../../src/codec/index.ts';
import { operatorProblem } from '../../../../src/governance/operators.ts';
import { matchesAnyGlob, matchesGlob } from '../../../../src/governance/pattern.ts';
import type { Selector } from '../../../../src/governance/policy.ts';
import { APP_VERSION_NEWEST } from '../../../../src/ledger/index.ts';
import type { OperatorWrites } from '../../../../src/types/chain.ts';
import type { KubeApi } from '../../core/cluster/kube-api.ts';
import { distinct, inGroup, without, WRITE, isOutsideNamespaces } from '../../../../src/review/coverage/selectors.ts';
import { PLAIN_SECRETS } from '../../../../src/review/controllers/profiles.ts';

const REASON = 'must work without a quorum';

/** The parts of the entries that a record can hold without becoming wider, and the rest. */
export async function asOperators(
  kube: KubeApi,
  entries: readonly Selector[],
): Promise<{ readonly operators: readonly OperatorWrites[]; readonly rest: readonly Selector[] }> {
  const operators: OperatorWrites[] = [];
  const rest: Selector[] = [];
  for (const entry of entries.flatMap(withoutRights)) {
    const { users: [user = ''] = [], operations = WRITE, resources = [], names, namespaces, owners } = entry;
    const ownerKinds = owners && (await kindsOf(kube, owners));
    const isExpressible =
      (entry.paths ?? entry.secretTypes) === undefined && ownerKinds?.length !== 0 && !operations.includes('CONNECT');
    const common = {
      user,
      operations,
      ...(names && { names }),
      ...(namespaces && { namespaces }),
      ...(ownerKinds && { ownerKinds }),
      ...(entry.credentials && { credential: 'token' as const }),
      reason: REASON,
    };
    const left = [];
    for (const [group, patterns] of Map.groupBy(resources, (one) => one.group)) {
      const exact = (await Promise.all(patterns.map(({ resource }) => spelledOut(kube, group, resource)))).flat();
      const possible = distinct(exact).filter(
        (one) =>
          isExpressible && operatorProblem({ ...common, group, resources: [one] }, APP_VERSION_NEWEST) === undefined,
      );
      if (possible.length > 0) operators.push({ ...common, group, resources: possible });
      left.push(...inGroup(group, ...exact.filter((one) => !possible.includes(one))));
    }
    if (left.length > 0) rest.push({ ...entry, resources: left });
  }
  return { operators, rest };
}

/** Without `rights`, a wildcard would include tokens and roles. */
function withoutRights({ rights, ...entry }: Selector): readonly Selector[] {
  if (rights === undefined) return [entry];
  const { resources: all = [] } = entry;
  const resources = all.filter(
    ({ group, resource }) =>
      resource !== 'secrets' && !(['', '*'].includes(group) && /^\*\/(\*|token)$/.test(resource)),
  );
  const secrets = { ...entry, resources: inGroup('', 'secrets'), secretTypes: PLAIN_SECRETS };
  return [
    ...(resources.length === 0 || isOutsideNamespaces(entry) ? [] : [{ ...entry, resources }]),
    ...(all.some(({ resource }) => resource === 'secrets') ? [secrets] : []),
  ];
}

async function spelledOut(kube: KubeApi, group: string, pattern: string): Promise<readonly string[]> {
  const [name = ''] = pattern.split('/');
  if (!name.includes('*') || group.includes('*')) return [pattern];
  const served = (await kube.resourcesOfGroup(group)).filter(
    (one) => one.isNamespaced && matchesGlob(name, one.resource),
  );
  return served.length === 0 ? [pattern] : served.map(({ resource }) => resource + pattern.slice(name.length));
}

async function kindsOf(kube: KubeApi, owners: readonly string[]): Promise<readonly string[]> {
  const groups = owners.map((owner) => owner.slice(owner.indexOf('.') + 1)).filter((group) => !group.includes('*'));
  const served = (await Promise.all(groups.map((group) => kube.resourcesOfGroup(group)))).flat();
  return distinct(
    served.filter(({ kind, group }) => matchesAnyGlob(owners, `${kind}.${group}`)).map(({ kind }) => kind),
  );
}

export const withOperators = (
  before: readonly OperatorWrites[],
  added: readonly OperatorWrites[],
): readonly OperatorWrites[] => [
  ...before,
  ...added.filter((one) => !before.some((old) => canonicalText({ ...old, reason: REASON }) === canonicalText(one))),
];

export function withoutOperators(before: readonly OperatorWrites[], taken: Selector): readonly OperatorWrites[] {
  return before.flatMap((writes) => {
    const { user, group, operations, resources, names, namespaces } = writes;
    const entry = {
      users: [user],
      operations,
      resources: inGroup(group, ...resources),
      ...(names && { names }),
      ...(namespaces && { namespaces }),
    };
    // A role cannot be narrowed: it ends as a whole, or stays.
    if (writes.role !== undefined)
      return (taken.namespaces ?? taken.resources) === undefined && taken.users?.includes(user) ? [] : [writes];
    return without(entry, taken).map(({ users: _users, resources: left = [], ...lists }) => ({
      ...writes,
      ...lists,
      resources: left.map(({ resource }) => resource),
    }));
  });
}
