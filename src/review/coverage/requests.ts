/**
 * Asks the chain's matcher about requests that nobody has sent. A glob in a request stands for all that it matches: as text, `prod-*` fits only the
 * patterns that every such name fits.
 */
import { conditionalPolicies, partsOf, policyMatches } from '../../governance/match.ts';
import { candidatePolicies } from '../../governance/matching/policy-index.ts';
import { matchesAnyGlob, matchesGlob, pathFits } from '../../governance/pattern.ts';
import type { Policy, Selector } from '../../governance/policy.ts';
import { unknownChange } from '../../governance/possible-policy.ts';
import type { ClusterRecord } from '../../types/chain.ts';
import type { ChangeAttributes } from '../../types/change.ts';

export type NamedSpec = Pick<Policy, 'name' | 'spec'>;

/** What decides whether a request needs votes in one cluster. */
export interface Rules {
  readonly cluster: Pick<
    ClusterRecord,
    'name' | 'namespaces' | 'operators' | 'chainNamespace' | 'driverNamespaces' | 'failClosed'
  >;
  readonly policies: readonly NamedSpec[];
}

/** What is given of a request; the rest is anything, by anybody. `resource` may have a subresource: `pods/exec`. */
export type Probe = Pick<ChangeAttributes, 'operation' | 'group' | 'resource'> & Partial<ChangeAttributes>;

export const ANY = '*';
export const EVERYBODY = 'system:authenticated';
/** The lists of one entry multiply. No reader needs more examples than one list can hold. */
const VARIANTS_MAX = 64;

export function requestOf({ cluster }: Rules, namespace: string, probe: Probe): ChangeAttributes {
  const [resource, subresource = ''] = partsOf(probe.resource);
  const name = resource === 'namespaces' ? namespace : ANY;
  return {
    ...unknownChange({ cluster: cluster.name, namespace, name, subresource, ...probe }),
    user: ANY,
    groups: [EVERYBODY],
    paths: ['/spec/**'],
    pathsTruncated: false,
    ...probe,
    resource,
    subresource,
  };
}

/** Whether the API server calls the gate for it. */
export const isGated = ({ cluster }: Rules, { namespace, resource }: ChangeAttributes): boolean =>
  cluster.namespaces === undefined || (cluster.namespaces.includes(namespace) && resource !== 'namespaces');

/** The policies that demand votes for the request, be it only under their condition. */
export const matching = (rules: Rules, request: ChangeAttributes): readonly NamedSpec[] =>
  isGated(rules, request)
    ? candidatePolicies(rules.policies, request).filter(({ spec }) => policyMatches(spec, request))
    : [];

/** The first policy that demands votes for the request, whatever the content of the object. */
export function enforcer(rules: Rules, request: ChangeAttributes): NamedSpec | undefined {
  const isEnforcing = (policy: NamedSpec): boolean =>
    policyMatches(policy.spec, request) &&
    (policy.spec.when === undefined || conditionalPolicies([policy], request).length === 0);
  return isGated(rules, request) ? candidatePolicies(rules.policies, request).find(isEnforcing) : undefined;
}

/** The request, limited to the names, fields and users of the entry. Only the matcher can tell whether the entry then fits. */
export function narrowed(request: ChangeAttributes, entry: Selector): readonly ChangeAttributes[] {
  const { paths, groups, secretType } = request;
  const choices: readonly (readonly Partial<ChangeAttributes>[])[] = [
    overlaps(request.namespace, entry.namespaces).map((namespace) => ({ namespace })),
    overlaps(request.name, entry.names).map((name) => ({ name })),
    overlaps(request.user, entry.users).map((user) => ({ user })),
    secretType === undefined ? [{}] : overlaps(secretType, entry.secretTypes).map((type) => ({ secretType: type })),
    entry.owners === undefined ? [{}] : overlaps(request.owner ?? ANY, entry.owners).map((owner) => ({ owner })),
    entry.credentials?.map((credential) => ({ credential })) ?? [{}],
    entry.groups?.map((group) => ({ groups: [...new Set([...groups, group])] })) ?? [{}],
    [{}, ...paths.flatMap((area) => pathOverlaps(area, entry.paths)).map((path) => ({ paths: [path] }))],
  ];
  return choices.reduce<readonly ChangeAttributes[]>(
    (variants, choice) => variants.flatMap((one) => choice.map((part) => ({ ...one, ...part }))).slice(0, VARIANTS_MAX),
    [request],
  );
}

/** For each pattern, a glob whose names fit both, if there is one. */
export function overlaps(glob: string, patterns: readonly string[] = [ANY]): readonly string[] {
  if (matchesAnyGlob(patterns, glob)) return [glob];
  return patterns.flatMap((pattern) => {
    const candidates = [pattern, glob.replace(ANY, pattern), pattern.replace(ANY, glob)];
    return candidates.find((one) => matchesGlob(glob, one) && matchesGlob(pattern, one)) ?? [];
  });
}

function pathOverlaps(area: string, patterns: readonly string[] = []): readonly string[] {
  if (patterns.some((pattern) => pathFits(pattern, area))) return [];
  return patterns.flatMap((pattern) => {
    const candidates = [pattern, area + pattern.slice(pattern.indexOf('**') + 2)];
    return candidates.find((one) => pathFits(area, one) && pathFits(pattern, one)) ?? [];
  });
}

/** The parts of the request for which some policy demands votes. */
export function governedParts(rules: Rules, request: ChangeAttributes): readonly ChangeAttributes[] {
  return candidatePolicies(rules.policies, request).flatMap(({ spec }) =>
    spec.match
      .filter(({ namespaces = [ANY] }) => matchesAnyGlob(namespaces, request.namespace))
      .flatMap((entry) => narrowed(request, entry))
      .filter((part) => policyMatches(spec, part)),
  );
}

/** The record's operators, as entries of `exclude` that hold for every policy. */
export function operatorEntries({ operators = [] }: Pick<ClusterRecord, 'operators'>): readonly Selector[] {
  return operators.flatMap(({ user, group, resources, operations, names, namespaces, credential, role }) => {
    const entry: Selector = {
      operations,
      ...(names && { names }),
      ...(namespaces && { namespaces }),
      users: [user],
      ...(credential && { credentials: [credential] }),
      resources: resources.map((resource) => ({ group, resource })),
    };
    const preemption: Selector = { ...entry, operations: ['DELETE'], resources: [{ group: '', resource: 'pods' }] };
    return role === 'scheduler' ? [entry, preemption] : [entry];
  });
}
