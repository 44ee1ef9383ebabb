/**
 * The closed zone of a cluster: every request that an enforced policy could match, whoever sends it and whatever it changes. It inverts `effects.ts`
 * and `contents.ts`. No block derives a zone, so this file may change without a new version of the rules.
 */
import type { ClusterRecord } from '../types/chain.ts';
import type { Operation } from '../types/change.ts';
import type { GateScope, Zone, ZoneRule } from '../types/zone.ts';
import { isClusterScoped, isEnforcedIn, partsOf } from './match.ts';
import { matchesAnyGlob, matchesGlob } from './pattern.ts';
import type { Policy, Selector } from './policy.ts';
import { compactRules, matchesRules, zoneRule, type ZoneRequest } from './zone-rules.ts';

/** Not `nodes/proxy`: the kubelet runs commands in every Pod of its Node. */
const RECOVERY_RESOURCES = [
  '/nodes/',
  '/nodes/status',
  '/persistentvolumes/*',
  'storage.k8s.io/csinodes/',
  'storage.k8s.io/volumeattachments/*',
];
const RBAC_GROUP = 'rbac.authorization.k8s.io';
const BINDINGS = ['/bindings/', '/pods/binding'];
const POD_STREAMS = ['/pods/exec', '/pods/attach', '/pods/portforward'];

type ZonedCluster = Pick<ClusterRecord, 'name' | 'namespaces' | 'failClosed' | 'chainNamespace' | 'driverNamespaces'>;

/** What the gate of this cluster must cover under these policies. */
export function requiredScope(cluster: ZonedCluster, policies: readonly Pick<Policy, 'spec'>[]): GateScope {
  const { namespaces, failClosed } = cluster;
  return { ...(namespaces && { namespaces }), ...(failClosed === 'governed' && { zone: zoneOf(cluster, policies) }) };
}

/** Whether the gate fails closed for this request. Without a zone it does for all. */
export function isClosed(zone: Zone | undefined, request: ZoneRequest): boolean {
  if (zone === undefined || matchesRules(zone.always, request)) return true;
  return matchesRules(zone.governed, request) && !matchesRules(zone.recovery, request);
}

export function recoveryNamespaces({ chainNamespace, driverNamespaces = [] }: ZonedCluster): readonly string[] {
  return [...new Set(['kube-system', ...(chainNamespace === undefined ? [] : [chainNamespace]), ...driverNamespaces])];
}

function zoneOf(cluster: ZonedCluster, policies: readonly Pick<Policy, 'spec'>[]): Zone {
  const selectors = policies.flatMap(({ spec }) => (isEnforcedIn(spec, cluster.name) ? spec.match : []));
  const governed = selectors.flatMap(objectRules);
  const namespaces = recoveryNamespaces(cluster);
  return {
    governed: compactRules(governed),
    recovery: compactRules([zoneRule({ namespaces }), zoneRule({ resources: RECOVERY_RESOURCES })]),
    always: compactRules([
      ...selectors.flatMap(containerRules),
      ...governed.flatMap((rule) => withoutRecovery(rule, namespaces)),
    ]),
  };
}

/** The requests that address an object of the selector. */
function objectRules(selector: Selector): readonly ZoneRule[] {
  const { operations = ['*'], namespaces = ['*'], names = ['*'] } = selector;
  const resources = resourcesOf(selector).map((parts) => parts.join('/'));
  const selects = (operation: Operation, ...anyOf: readonly string[]): boolean =>
    hasOperation(selector, operation) && anyOf.some((resource) => matchesAnyGlob(resources, resource));
  // An update, also of a subresource, may write metadata, or name an owner that gets the object deleted.
  const updated = resourcesOf(selector).flatMap(([group, resource, subresource]) =>
    hasOperation(selector, 'UPDATE', 'DELETE') && matchesGlob(subresource, '') ? [`${group}/${resource}/*`] : [],
  );
  const created = [
    ...(selects('DELETE', '/pods/') ? ['/pods/eviction'] : []),
    ...(selects('UPDATE', '/pods/') || selects('CREATE', ...BINDINGS) ? BINDINGS : []),
  ];
  const proxies = resourcesOf(selector).flatMap(([group, resource, subresource]) =>
    matchesGlob(subresource, 'proxy') ? [`${group}/${resource}/proxy`] : [],
  );
  return [
    { operations, resources, namespaces, names },
    { operations: ['UPDATE'], resources: updated, namespaces, names },
    { operations: ['CREATE'], resources: created, namespaces, names },
    // The name of a proxy may have a scheme and a port.
    { operations, resources: proxies, namespaces, names: names.map((name) => `*${name}*`) },
  ];
}

/** The requests that reach objects of the selector through their namespace, their CRD, their APIService or their Node. */
function containerRules(selector: Selector): readonly ZoneRule[] {
  const resources = resourcesOf(selector);
  const rewritten = hasOperation(selector, 'UPDATE', 'DELETE') ? resources : [];
  const isDeleted = hasOperation(selector, 'DELETE') && !isClusterScoped(selector);
  const isEntered =
    hasOperation(selector, 'CONNECT') &&
    resources.some((parts) => POD_STREAMS.some((stream) => matchesGlob(parts.join('/'), stream)));
  const container = (resource: string, names: readonly string[]): ZoneRule =>
    zoneRule({ operations: ['UPDATE', 'DELETE'], resources: [`${resource}/*`], names });
  const definitions = rewritten.map(([group, resource]) => `${resource}.${group}`);
  const apiServices = rewritten.map(([group]) => `*.${group}`);
  return [
    container('/namespaces', isDeleted ? (selector.namespaces ?? ['*']) : []),
    container('apiextensions.k8s.io/customresourcedefinitions', definitions),
    container('apiregistration.k8s.io/apiservices', apiServices),
    zoneRule({ resources: isEntered ? ['/nodes/proxy'] : [] }),
  ];
}

/** The parts of a rule that the recovery set does not open: what the policy names literally, and RBAC, which no pod needs in order to start again. */
function withoutRecovery(rule: ZoneRule, namespaces: readonly string[]): readonly ZoneRule[] {
  const plural = (resource: string): string | undefined => resource.split('/')[1];
  const rbac = rule.resources.flatMap((resource) => {
    const [group = '', ...rest] = resource.split('/');
    return matchesGlob(group, RBAC_GROUP) ? [[RBAC_GROUP, ...rest].join('/')] : [];
  });
  const named = rule.resources.filter((resource) => RECOVERY_RESOURCES.map(plural).includes(plural(resource)));
  return [
    { ...rule, namespaces: rule.namespaces.filter((namespace) => namespaces.includes(namespace)) },
    { ...rule, resources: [...named, ...rbac] },
  ];
}

function resourcesOf(selector: Selector): readonly (readonly [group: string, resource: string, subresource: string])[] {
  return (selector.resources ?? [{ group: '*', resource: '*/*' }]).map((pattern) => {
    const [resource, subresource = ''] = partsOf(pattern.resource);
    return [pattern.group, resource, subresource];
  });
}

function hasOperation({ operations }: Selector, ...anyOf: readonly Operation[]): boolean {
  return operations?.some((operation) => anyOf.includes(operation)) ?? true;
}
