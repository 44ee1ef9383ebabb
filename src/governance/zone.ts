/**
 * The closed zone of a cluster: every request that an enforced policy could match, whoever sends it and whatever it changes. It inverts `effects.ts`
 * and `contents.ts`. No block derives a zone, so this file may change without a new version of the rules.
 */
import type { ClusterRecord } from '../types/chain.ts';
import type { Operation } from '../types/change.ts';
import type { GateScope, Zone, ZoneRule } from '../types/zone.ts';
import { isRepair } from './emergency.ts';
import { freesDrains, freesEvictions, freesReports } from './free-writes.ts';
import { isClusterScoped, isEnforcedIn, partsOf, selectedResources } from './match.ts';
import { matchesAnyGlob, matchesGlob } from './pattern.ts';
import type { Policy, PolicySpec, Selector } from './policy.ts';
import { RBAC_GROUP } from './rights.ts';
import {
  compactRules,
  EVICT,
  EVICT_OTHER,
  matchesRules,
  UPDATE_INTENT,
  zoneRule,
  type ZoneRequest,
} from './zone-rules.ts';

/** Not `nodes/proxy`: the kubelet runs commands in every Pod of its Node. */
const RECOVERY_RESOURCES = [
  '/nodes/',
  '/nodes/status',
  '/persistentvolumes/*',
  'storage.k8s.io/csinodes/',
  'storage.k8s.io/volumeattachments/*',
];
const RBAC_RESOURCES = [`${RBAC_GROUP}/roles/`, `${RBAC_GROUP}/rolebindings/`];
const ALL_BUT_EVICT = ['CREATE', 'UPDATE', 'DELETE', 'CONNECT'];
const BINDINGS = ['/bindings/', '/pods/binding'];
const POD_STREAMS = ['/pods/exec', '/pods/attach', '/pods/portforward'];
/**
 * As JSON. The API server matches every write against a zone, and observers put it into one transaction. The parts of `always` are shortened one by
 * one, because their union would close the whole recovery set.
 */
const GOVERNED_CHARS_MAX = 12_000;
const ALWAYS_CHARS_MAX = 7_000;

type ZonedCluster = Pick<
  ClusterRecord,
  'name' | 'namespaces' | 'failClosed' | 'chainNamespace' | 'driverNamespaces' | 'recoveryUsers'
> &
  Pick<Zone, 'guardsSecrets'>;

/** What the gate of this cluster must cover under these policies. */
export function requiredScope(cluster: ZonedCluster, policies: readonly Pick<Policy, 'spec'>[]): GateScope {
  const { namespaces, failClosed } = cluster;
  return { ...(namespaces && { namespaces }), ...(failClosed === 'governed' && { zone: zoneOf(cluster, policies) }) };
}

/** Whether the gate fails closed for this request. Without a zone it does for all. */
export function isClosed(zone: Zone | undefined, request: ZoneRequest): boolean {
  if (zone === undefined || matchesRules(zone.always, request)) return true;
  const isRecovery = matchesRules(zone.recovery, request) || isRepair(zone, request);
  return matchesRules(zone.governed, request) && !isRecovery;
}

export function recoveryNamespaces({ chainNamespace, driverNamespaces = [] }: ZonedCluster): readonly string[] {
  return [...new Set(['kube-system', ...(chainNamespace === undefined ? [] : [chainNamespace]), ...driverNamespaces])];
}

/** The parts of the recovery set that a policy reaches, for people: those that it names and so closes, and those that stay open. */
export function recoveryReach(
  cluster: ZonedCluster,
  spec: PolicySpec,
): Readonly<Record<'closed' | 'open', readonly string[]>> {
  const parts = (isEnforcedIn(spec, cluster.name) ? spec.match : [])
    .flatMap((selector) => recoveryParts(cluster, selector))
    .filter(({ name, globs }) => matchesAnyGlob(globs, name));
  const titles = (isNamed: boolean): readonly string[] => [
    ...new Set(parts.filter(({ name, globs }) => globs.includes(name) === isNamed).map(({ title }) => title)),
  ];
  return { closed: titles(true), open: titles(false) };
}

/** Each part of the recovery set, with the globs of the selector that could match its name. */
function recoveryParts(
  cluster: ZonedCluster,
  selector: Selector,
): readonly { readonly name: string; readonly title: string; readonly globs: readonly string[] }[] {
  const { namespaces = ['*'] } = selector;
  const resources = resourcesOf(selector);
  const isNamespaced = !isClusterScoped(selector) && resources.some(([group]) => group !== RBAC_GROUP);
  return [
    ...(isNamespaced ? recoveryNamespaces(cluster) : []).map((name) => ({
      name,
      title: `the namespace ${name}`,
      globs: namespaces,
    })),
    ...(matchesAnyGlob(namespaces, '') ? RECOVERY_RESOURCES : []).map((resource) => {
      const [group = '', name = '', subresource = ''] = resource.replace('*', '').split('/');
      const matching = resources.filter((one) => matchesGlob(one[0], group) && matchesGlob(one[2], subresource));
      return { name, title: name, globs: matching.map(([, glob]) => glob) };
    }),
  ];
}

function zoneOf(cluster: ZonedCluster, policies: readonly Pick<Policy, 'spec'>[]): Zone {
  const specs = policies.map(({ spec }) => spec).filter((spec) => isEnforcedIn(spec, cluster.name));
  const selectors = specs.flatMap(({ match }) => match);
  const governed = specs.flatMap((spec) => spec.match.map((selector) => objectRules(selector, spec)));
  const narrowed = (part: (rule: ZoneRule) => Partial<ZoneRule>) =>
    governed.map((rules) => rules.map((rule) => ({ ...rule, ...part(rule) })));
  const namespaces = recoveryNamespaces(cluster);
  const recoveryUsers = [...new Set(cluster.recoveryUsers)].sort();
  return {
    governed: compactRules(governed, GOVERNED_CHARS_MAX),
    recovery: [zoneRule({ namespaces: namespaces.toSorted() }), zoneRule({ resources: RECOVERY_RESOURCES })],
    always: [
      selectors.map(containerRules),
      narrowed((rule) => ({ namespaces: rule.namespaces.filter((name) => namespaces.includes(name)) })),
      narrowed((rule) => ({ resources: rule.resources.filter(namesRecoveryResource) })),
      // No pod needs a new permission in order to start again.
      narrowed((rule) => ({
        resources: RBAC_RESOURCES.filter((resource) => matchesAnyGlob(rule.resources, resource)),
      })),
    ].flatMap((rules) => compactRules(rules, ALWAYS_CHARS_MAX)),
    ...(recoveryUsers.length > 0 && { recoveryUsers, ...(cluster.guardsSecrets && { guardsSecrets: true }) }),
  };
}

/** The requests that address an object of the selector. Free evictions and status reports stay open, so that Pods move and start without the chain. */
function objectRules(selector: Selector, spec: PolicySpec): readonly ZoneRule[] {
  const isDrainable = freesDrains(spec, selector.namespaces);
  const { operations = isDrainable ? ALL_BUT_EVICT : ['*'], namespaces = ['*'], names = ['*'] } = selector;
  const resources = resourcesOf(selector).map((parts) => parts.join('/'));
  const selects = (operation: Operation, ...anyOf: readonly string[]): boolean =>
    hasOperation(selector, operation) && anyOf.some((resource) => matchesAnyGlob(resources, resource));
  // An update, also of a subresource, may write metadata, or name an owner that gets the object deleted.
  const updated = resourcesOf(selector).flatMap(([group, resource, subresource]) =>
    hasOperation(selector, 'UPDATE', 'DELETE') && matchesGlob(subresource, '') ? [`${group}/${resource}/*`] : [],
  );
  const isEvicted =
    !freesEvictions(spec, selector.namespaces) && (selects('DELETE', '/pods/') || selects('CREATE', '/pods/eviction'));
  const created = selects('UPDATE', '/pods/') || selects('CREATE', ...BINDINGS) ? BINDINGS : [];
  const proxies = resourcesOf(selector).flatMap(([group, resource, subresource]) =>
    matchesGlob(subresource, 'proxy') ? [`${group}/${resource}/proxy`] : [],
  );
  const rules = [
    { operations, resources, namespaces, names },
    { operations: ['UPDATE'], resources: updated, namespaces, names },
    { operations: ['CREATE'], resources: created, namespaces, names },
    {
      operations: [isDrainable ? EVICT_OTHER : EVICT],
      resources: isEvicted ? ['/pods/eviction'] : [],
      namespaces,
      names,
    },
    // The name of a proxy may have a scheme and a port.
    { operations, resources: proxies, namespaces, names: names.map((name) => `*${name}*`) },
  ];
  return freesReports(spec, selector.namespaces) ? rules.map(withoutReports) : rules;
}

function withoutReports(rule: ZoneRule): ZoneRule {
  const operations = rule.operations.includes('*') ? [...ALL_BUT_EVICT, EVICT] : rule.operations;
  return { ...rule, operations: operations.map((one) => (one === 'UPDATE' ? UPDATE_INTENT : one)) };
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

function namesRecoveryResource(glob: string): boolean {
  const [group = '', name = '*'] = glob.split('/');
  return !name.includes('*') && RECOVERY_RESOURCES.some((resource) => matchesGlob(`${group}/${name}/*`, resource));
}

function resourcesOf(selector: Selector): readonly (readonly [group: string, resource: string, subresource: string])[] {
  return (selectedResources(selector) ?? [{ group: '*', resource: '*/*' }]).map((pattern) => {
    const [resource, subresource = ''] = partsOf(pattern.resource);
    return [pattern.group, resource, subresource];
  });
}

function hasOperation({ operations }: Selector, ...anyOf: readonly Operation[]): boolean {
  return operations?.some((operation) => anyOf.includes(operation)) ?? true;
}
