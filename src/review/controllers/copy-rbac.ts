/** What RBAC lets a controller write in a namespace, as entries of `exclude`. They are a copy: wider RBAC gains nothing until the next vote. */
import { reachOf } from '../../change/index.ts';
import { canonicalText } from '../../codec/index.ts';
import { partsOf } from '../../governance/match.ts';
import type { ResourcePattern, Selector } from '../../governance/policy.ts';
import { RBAC_GROUP, type Right } from '../../governance/rights.ts';
import type { Operation } from '../../types/change.ts';
import { allows, subjectOf, VERBS, type PolicyRule } from '../cluster/rbac.ts';
import { inGroup, isOutsideNamespaces, merged, resourceText, WRITE } from '../coverage/selectors.ts';
import { groupsByRole } from './narrowest.ts';
import { profileNamed } from './profiles.ts';
import type { Survey } from '../cluster/survey.ts';

/** One operation on one resource. */
export interface Write extends ResourcePattern {
  readonly right: Right;
  readonly operation: Operation;
  readonly name?: string;
}

const each = (right: Right, operations: readonly Operation[], patterns: readonly ResourcePattern[]): Write[] =>
  patterns.flatMap((pattern) => operations.map((operation) => ({ ...pattern, right, operation })));

const STREAMS = ['pods/exec', 'pods/attach', 'pods/portforward', 'pods/proxy', 'services/proxy'];
const DEFINITIONS = [
  ...inGroup('apiextensions.k8s.io', 'customresourcedefinitions'),
  ...inGroup('apiregistration.k8s.io', 'apiservices'),
];

/** The writes that need another right than `objects`, or reach a namespace from outside. */
const SPECIAL: readonly Write[] = [
  ...each('connections', ['CONNECT'], inGroup('', ...STREAMS)),
  ...each('connections', ['UPDATE'], inGroup('', 'pods/ephemeralcontainers')),
  ...each('tokens', ['CREATE'], inGroup('', 'serviceaccounts/token')),
  ...each('tokens', WRITE, inGroup('', 'secrets')),
  ...each('objects', WRITE, inGroup('', 'secrets', 'namespaces')),
  ...each('roles', WRITE, inGroup(RBAC_GROUP, 'roles', 'rolebindings')),
  ...each('definitions', ['UPDATE', 'DELETE'], DEFINITIONS),
  ...each('objects', ['UPDATE'], DEFINITIONS),
];

const isOutside = (pattern: ResourcePattern): boolean => isOutsideNamespaces({ resources: [pattern] });

/** For RBAC any other `*` is a character, and a policy would read it as a wildcard. */
const GROUP = /^(\*|[a-z0-9.-]*)$/;
const RESOURCE = /^(\*|[a-z0-9.-]+)(\/[a-z0-9.-]+)?$/;
const NAME = /^[^\s*?[\]{}\\/%]{1,253}$/;

/** With all rights. */
export function allowedWrites({ rbac, clusterScoped }: Survey, user: string, namespace: string): readonly Write[] {
  return rbac.grantsTo(subjectOf(user), namespace).flatMap((grant) =>
    grant.rules.flatMap((rule) => {
      const { resourceNames = [] } = rule;
      const special = SPECIAL.filter((write) => grant.namespace === '' || !isOutside(write));
      const writes = [...special, ...objectWrites(rule, clusterScoped)].filter((write) => isAllowed(rule, write));
      if (resourceNames.length === 0) return writes;
      return resourceNames.filter((name) => NAME.test(name)).flatMap((name) => writes.map((one) => ({ ...one, name })));
    }),
  );
}

function objectWrites({ apiGroups = [], resources = [] }: PolicyRule, clusterScoped: ReadonlySet<string>): Write[] {
  const patterns = apiGroups
    .flatMap((group) => inGroup(group, ...resources))
    .filter(({ group, resource }) => GROUP.test(group) && RESOURCE.test(resource) && !resource.endsWith('/finalizers'))
    .filter(({ group, resource }) => !clusterScoped.has(resourceText({ group, resource: partsOf(resource)[0] })))
    .filter(
      ({ group, resource }) =>
        !SPECIAL.some((one) => one.group === group && (group !== '' || one.resource === resource)),
    )
    .map(({ group, resource }) => ({ group, resource: resource === '*' ? '*/*' : resource }));
  return each('objects', WRITE, patterns).filter(
    (write) => !isOutside(write) && reachOf(write.group, write.resource, write.operation).kind === 'asked',
  );
}

/** Whoever may read everything is not meant to open connections. */
function isAllowed(rule: PolicyRule, { operation, group, resource }: Write): boolean {
  const isWildcard = operation === 'CONNECT' && rule.resources?.includes(resource) !== true;
  return allows([rule], { verbs: VERBS[isWildcard ? 'CREATE' : operation], group, resources: [resource] });
}

/** An entry for each single write, without user and namespace. */
export function singleEntries(
  survey: Survey,
  user: string,
  namespace: string,
  rights: readonly Right[],
): readonly Selector[] {
  const owners = groupsByRole(survey, user, namespace).map((group) => `*.${group}`);
  const limits = profileNamed(user)?.limits ?? [];
  return allowedWrites(survey, user, namespace).flatMap(({ right, operation, group, resource, name }): Selector[] => {
    const isLimit = (limit: Selector): boolean =>
      operation === 'UPDATE' && limit.resources?.some((one) => one.resource === resource) === true;
    const paths = limits.find(isLimit)?.paths;
    const entry = {
      operations: [operation],
      resources: [{ group, resource }],
      ...(name !== undefined && { names: [name] }),
      ...(paths && { paths }),
      rights: [right],
    };
    if (rights.includes(right)) return [entry];
    if (!rights.includes('objects')) return [];
    // An operator gives each of its instances a Role, and a network driver upgrades its own CRDs.
    if (right === 'roles' && owners.length > 0) return [{ ...entry, owners }];
    return right === 'definitions' && name !== undefined ? [entry] : [];
  });
}

/** The same writes in few entries, whatever the order of rules and bindings. */
export function copiedEntries(...args: Parameters<typeof singleEntries>): readonly Selector[] {
  const keyOf = (entry: Selector): string => canonicalText([entry.rights ?? [], entry.resources ?? [], entry]);
  const sorted = singleEntries(...args).toSorted((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1));
  return [...Map.groupBy(sorted, isOutsideNamespaces).values()].flatMap(merged);
}

/** The rights that a vote has granted without a limit of `singleEntries`. */
export const grantedRights = (entries: readonly Selector[]): readonly Right[] =>
  entries.flatMap(({ rights = [], owners, names }) =>
    rights.filter((right) => owners === undefined && !(right === 'definitions' && names !== undefined)),
  );
