/** A mutator is a mutating webhook, or a MutatingAdmissionPolicy with one of its bindings. */
import { canonicalJson, toHex } from '../../codec/index.ts';
import type { Sha256 } from '../../ports/crypto.ts';
import type { Json, JsonObject } from '../../types/json.ts';
import { at, listAt, member, textAt } from '../json.ts';
import { approvedContent } from '../observed-content.ts';
import { selectsLabels } from './label-selector.ts';

export const MUTATOR_GROUP = 'admissionregistration.k8s.io';
const POLICIES = 'mutatingadmissionpolicies';
const BINDINGS = 'mutatingadmissionpolicybindings';
export const MUTATOR_RESOURCES: readonly string[] = ['mutatingwebhookconfigurations', POLICIES, BINDINGS];

export const NAME_LABEL = 'kubernetes.io/metadata.name';

/** A webhook configuration, a policy or a binding. */
export interface MutatorObject {
  readonly resource: string;
  readonly name: string;
  /** Of its name and all that decides what it does, without `caBundle`, which controllers rotate. */
  readonly hash: string;
  /** Alternatives, in the form of Kubernetes' MatchResources. */
  readonly matches: readonly Json[];
  /** The policy that a binding names. */
  readonly policy: string;
}

export interface Mutator<T extends MutatorObject> {
  readonly name: string;
  /** It is approved only if all of these are. */
  readonly objects: readonly T[];
  /** A request must fit all of these. */
  readonly matches: readonly Json[];
}

/** The request with which a controller made an object. */
interface Creation {
  readonly group: string;
  readonly resource: string;
  readonly namespace: string;
  readonly name: string;
  /** The sets of labels that it may have had. */
  readonly labels: readonly Json[];
  /** Undefined if only the name of the namespace is known. */
  readonly namespaceLabels: Json | undefined;
}

export const matchOfWebhook = (webhook: Json): Json => ({
  resourceRules: listAt(webhook, 'rules'),
  namespaceSelector: member(webhook, 'namespaceSelector') ?? {},
  objectSelector: member(webhook, 'objectSelector') ?? {},
});

/** Of a policy or a binding. */
export const matchOfSpec = (spec: Json): Json => at(spec, 'matchConstraints') ?? at(spec, 'matchResources') ?? {};

export function mutatorObject(resource: string, object: JsonObject, sha256: Sha256): MutatorObject {
  const name = textAt(object, 'metadata', 'name');
  const [webhooks, spec = null] = [listAt(approvedContent(object, new Set()), 'webhooks'), object['spec']];
  const ofWebhooks = webhooks.filter((webhook) => listAt(webhook, 'rules').length > 0).map(matchOfWebhook);
  return {
    resource,
    name,
    hash: toHex(sha256(canonicalJson([resource, name, webhooks, spec]))),
    matches: spec === null ? ofWebhooks : [matchOfSpec(spec)],
    policy: textAt(spec, 'policyName'),
  };
}

/** A policy without a binding does nothing. */
export function mutatorsOf<T extends MutatorObject>(objects: readonly T[]): readonly Mutator<T>[] {
  return objects.flatMap((object) => {
    const { resource, name, matches } = object;
    if (resource === BINDINGS) return [];
    if (resource !== POLICIES) return matches.map((match) => ({ name, objects: [object], matches: [match] }));
    return objects
      .filter(({ policy }) => policy === name)
      .map((binding) => ({ name, objects: [object, binding], matches: [...matches, ...binding.matches] }));
  });
}

/** Whether its rules cover the creation of this object; without a name, of any object of the resource. */
export function coversCreation(
  { matches }: Mutator<MutatorObject>,
  {
    group,
    resource,
    name,
    namespaced = true,
  }: Pick<Creation, 'group' | 'resource'> & { readonly name?: string; readonly namespaced?: boolean },
): boolean {
  const has = (rule: Json, field: string, ...values: readonly Json[]): boolean =>
    listAt(rule, field).some((one) => one === '*' || values.includes(one));
  const fits = (rule: Json, fitsAnyName: boolean): boolean =>
    has(rule, 'operations', 'CREATE') &&
    has(rule, 'apiGroups', group) &&
    has(rule, 'apiVersions', 'v1') &&
    has(rule, 'resources', resource, `${resource}/*`, '*/*') &&
    textAt(rule, 'scope') !== (namespaced ? 'Cluster' : 'Namespaced') &&
    (fitsAnyName || listAt(rule, 'resourceNames').length === 0 || listAt(rule, 'resourceNames').includes(name ?? null));
  return matches.every((match) => {
    const rules = listAt(match, 'resourceRules');
    const isIncluded = rules.length === 0 || rules.some((rule) => fits(rule, name === undefined));
    return isIncluded && !listAt(match, 'excludeResourceRules').some((rule) => fits(rule, false));
  });
}

/** Whether the API server may have called it. Match conditions count as met. */
export function selectsCreation(mutator: Mutator<MutatorObject>, creation: Creation): boolean {
  const { namespace, namespaceLabels, labels } = creation;
  const isKnown = (key: string): boolean => namespaceLabels !== undefined || key === NAME_LABEL;
  return (
    coversCreation(mutator, creation) &&
    mutator.matches.every(
      (match) =>
        selectsLabels(member(match, 'namespaceSelector'), namespaceLabels ?? { [NAME_LABEL]: namespace }, isKnown) &&
        labels.some((one) => selectsLabels(member(match, 'objectSelector'), one)),
    )
  );
}
