import { allOf } from '../../codec/english.ts';
import { HELM_RELEASE } from '../../governance/rights.ts';
import { isAbout, isEnforcedIn } from '../../governance/match.ts';
import { matchesAnyGlob } from '../../governance/pattern.ts';
import type { PolicySpec } from '../../governance/policy.ts';
import type { ChangeAttributes } from '../../types/change.ts';
import { remembered } from '../remembered.ts';
import {
  ACTS,
  BUILT_IN_WORKLOADS,
  CUSTOM_WORKLOADS,
  ownActs,
  POD_ENTRIES,
  type Act,
  type WorkloadKind,
} from './acts.ts';
import { alikeNamespace } from './alike.ts';
import { isPodCover } from './covers.ts';
import { isCopied } from './powers.ts';
import {
  ANY,
  enforcer,
  EVERYBODY,
  governedParts,
  isGated,
  matching,
  narrowed,
  operatorEntries,
  requestOf,
  type Probe,
  type Rules,
} from './requests.ts';
import { WRITE } from './selectors.ts';

/** An act that needs no votes. */
export interface Hole {
  readonly effect: Act['effect'];
  readonly title: string;
  /** The user or group that is exempt; empty: anybody. */
  readonly actor: string;
  /** Such as `under the name cache-*`; empty: always. */
  readonly limit: string;
  /** The `when` of a policy leaves it open, and no exclusion. */
  readonly isConditional: boolean;
  /** It is open under the names of Helm's Secrets. */
  readonly hasHelmName: boolean;
  /** Free for anybody, and for every name and field. */
  readonly isComplete: boolean;
}

/** Exclusions of different policies can add up to one hole. The search grows exponentially with their number. */
const EXCLUSIONS_COMBINED_MAX = 3;

/** The namespaces and patterns of `specs` in which some enforced policy covers a workload. */
export function coveredNamespaces(
  rules: Rules,
  specs: readonly PolicySpec[] = rules.policies.map(({ spec }) => spec),
): readonly string[] {
  const { name, namespaces: gated } = rules.cluster;
  const patterns = specs
    .flatMap((spec) => (isEnforcedIn(spec, name) ? spec.match : []))
    .flatMap(({ scopes, namespaces = [ANY] }) => (scopes === undefined ? namespaces : []));
  const named = gated?.filter((namespace) => matchesAnyGlob(patterns, namespace)) ?? [...new Set(patterns)];
  return named.filter((namespace) => coveredWorkloads(rules, namespace).length > 0);
}

/** The rules without the entries that only close a way in from outside, and the kinds of workloads that they may be about. */
const aboutWorkloads = remembered((rules: Rules) => {
  const policies = rules.policies.map(({ name, spec }) => ({
    name,
    spec: { ...spec, match: spec.match.filter((entry) => entry.scopes === undefined && !isPodCover(entry)) },
  }));
  const named = policies.flatMap(({ spec }) => spec.match.flatMap(({ resources = [] }) => resources));
  const custom = CUSTOM_WORKLOADS.filter((kind) => named.some(({ group }) => group === kind.group));
  return { rules: { ...rules, policies }, kinds: [...BUILT_IN_WORKLOADS, ...custom] };
});

/** The kinds and names of which at least one write needs votes. */
const coveredWorkloads = (rules: Rules, namespace: string) =>
  workloadsCoveredIn(rules, alikeNamespace(rules, namespace));

const workloadsCoveredIn = remembered(
  (all: Rules, namespace: string): readonly (readonly [WorkloadKind, name: string])[] => {
    const { rules, kinds } = aboutWorkloads(all);
    return kinds.flatMap((kind) => {
      const { group, resource } = kind;
      const probes: readonly Probe[] = [
        ...WRITE.map((operation) => ({ operation, group, resource, paths: [], pathsTruncated: true })),
        ...(resource === 'pods' ? POD_ENTRIES : ownActs(kind, ANY)).flatMap((act) => act.probes),
      ];
      const names = probes
        .map((probe) => requestOf(rules, namespace, probe))
        .filter((request) => request.resource === resource)
        .flatMap((request) => governedParts(rules, request).map(({ name }) => name));
      return (names.includes(ANY) ? [ANY] : [...new Set(names)]).map((name) => [kind, name] as const);
    });
  },
);

/** What needs no votes around the covered workloads of a namespace, under all policies together. */
export const holesIn = remembered((rules: Rules, namespace: string): readonly Hole[] => {
  const own = coveredWorkloads(rules, namespace).flatMap(([kind, name]) => ownActs(kind, name));
  return [...ACTS, ...own].flatMap((act) => holesOf(rules, alikeNamespace(rules, namespace, act.probes), act));
});

const holesOf = remembered((rules: Rules, namespace: string, { effect, title, probes }: Act): readonly Hole[] => {
  const requests = probes.map((probe) => requestOf(rules, namespace, probe)).filter((one) => isGated(rules, one));
  const found = requests.flatMap((request) =>
    freeParts(rules, request)
      .filter((part) => part.secretType !== HELM_RELEASE)
      // A namespace that is excluded as a whole has no covered workload.
      .filter((part) => part.namespace === request.namespace || coveredWorkloads(rules, part.namespace).length > 0)
      .map((part) => ({ request, part, actor: actorOf(part), limit: limitOf(rules, request, part) })),
  );
  return [...Map.groupBy(found, ({ actor, limit }) => `${actor}\n${limit}`).values()].map((same) => {
    const { actor = '', limit = '' } = same[0] ?? {};
    const operations = [...new Set(same.map(({ request }) => request.operation))];
    const which = operations.length < requests.length ? `${allOf(operations)} ` : '';
    const isPartial = actor + limit === '' && same.some(({ request }) => governedParts(rules, request).length > 0);
    return {
      effect,
      title: `${which}${title}${isPartial ? ' (in part)' : ''}`,
      actor,
      limit,
      isConditional: same.some(({ part }) => conditionalPolicies(rules, part).length > 0),
      hasHelmName: same.some(({ part }) => part.name.startsWith('sh.helm.release.')),
      isComplete: actor + limit === '' && !isPartial,
    };
  });
});

/** Those that anybody may send without votes, at least for some name or field. */
export const freeInPart = (rules: Rules, namespace: string, probes: readonly Probe[]): readonly Probe[] =>
  probesFreeIn(rules, alikeNamespace(rules, namespace, probes), probes);

const probesFreeIn = remembered((rules: Rules, namespace: string, probes: readonly Probe[]) =>
  probes.filter((probe) =>
    freeParts(rules, requestOf(rules, namespace, probe)).some(
      (part) => actorOf(part) === '' && part.secretType !== HELM_RELEASE,
    ),
  ),
);

const freeParts = remembered((rules: Rules, request: ChangeAttributes): readonly ChangeAttributes[] => {
  if (enforcer(rules, request) === undefined) return [request];
  const ofOperators = operatorEntries(rules.cluster).flatMap((entry) =>
    narrowed(request, entry).filter((part) => isAbout({ clusters: [ANY], match: [entry], exclude: [] }, part)),
  );
  return [...excludedParts(rules, request, EXCLUSIONS_COMBINED_MAX), ...ofOperators];
});

/** Narrows the request by the exclusions of one policy after the other, until none demands votes. */
function excludedParts(rules: Rules, request: ChangeAttributes, depth: number): readonly ChangeAttributes[] {
  const spec = enforcer(rules, request)?.spec;
  if (spec === undefined) return [request];
  if (depth === 0) return [];
  // `controllerLines` says in fewer words what a copy of RBAC allows.
  return spec.exclude
    .filter((entry) => !isCopied(entry))
    .flatMap((entry) => narrowed(request, entry).filter((part) => !isAbout({ ...spec, exclude: [entry] }, part)))
    .flatMap((part) => excludedParts(rules, part, depth - 1));
}

function actorOf({ user, groups }: ChangeAttributes): string {
  const named = groups.filter((group) => group !== EVERYBODY);
  return user !== ANY ? user : named.length === 0 ? '' : `a member of ${allOf(named)}`;
}

const conditionalPolicies = (rules: Rules, part: ChangeAttributes): readonly string[] =>
  enforcer(rules, part) === undefined ? matching(rules, part).map(({ name }) => name) : [];

function limitOf(rules: Rules, whole: ChangeAttributes, part: ChangeAttributes): string {
  const conditional = conditionalPolicies(rules, part);
  return [
    part.namespace !== whole.namespace && `in ${part.namespace}`,
    part.name !== whole.name && `under the name ${part.name}`,
    part.secretType !== whole.secretType && `with the type ${part.secretType}`,
    part.owner !== undefined && `with an owner of the kind ${part.owner}`,
    part.paths[0] !== whole.paths[0] && `at ${part.paths[0]}`,
    conditional.length > 0 && `if \`when\` is false in policy ${allOf(conditional)}`,
  ]
    .filter(Boolean)
    .join(' ');
}

/**
 * Whether a workload's image needs votes, although anybody can change what it runs in another way. Such a policy fails at its own aim; other holes
 * may be what the committee wants.
 */
export function isCircumvented(rules: Rules, namespace: string): boolean {
  const isImageGoverned = coveredWorkloads(rules, namespace).some(([{ group, resource, podSpec }, name]) => {
    const image: Probe = { operation: 'UPDATE', group, resource, name, paths: [`${podSpec}/containers/*/image`] };
    return podSpec !== undefined && enforcer(rules, requestOf(rules, namespace, image)) !== undefined;
  });
  return isImageGoverned && holesIn(rules, namespace).some((hole) => hole.effect === 'change' && hole.isComplete);
}
