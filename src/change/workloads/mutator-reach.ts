/** Whether a mutator can reach a governed object. Object selectors and match conditions count as met, because a requester can meet them. */
import { CLUSTER_SCOPED } from '../../governance/contents.ts';
import { isClusterScoped, isEnforcedIn, partsOf, selectedResources } from '../../governance/match.ts';
import { matchesAnyGlob, matchesGlob } from '../../governance/pattern.ts';
import type { Policy, Selector } from '../../governance/policy.ts';
import type { ChangeAttributes } from '../../types/change.ts';
import type { Json, JsonObject } from '../../types/json.ts';
import { at, jsonEqual, listAt, member, textAt, isObject } from '../json.ts';
import { approvedContent } from '../observed-content.ts';
import { isObservedOnly } from '../reach.ts';
import { selectsLabels } from './label-selector.ts';
import { matchOfSpec, matchOfWebhook, MUTATOR_GROUP, MUTATOR_RESOURCES, NAME_LABEL } from './mutators.ts';

/** The labels of a namespace; undefined if only its name is known. */
export type LabelsOf = (namespace: string) => Json | undefined;

type Target = Pick<ChangeAttributes, 'group' | 'resource'>;

export const isMutator = ({ group, resource }: Target): boolean =>
  group === MUTATOR_GROUP && MUTATOR_RESOURCES.includes(resource);

/** The enforced entries of `match`, except those for kinds that nothing can mutate. */
export function mutableEntries(cluster: string, policies: readonly Pick<Policy, 'spec'>[]): readonly Selector[] {
  return policies
    .flatMap(({ spec }) => (isEnforcedIn(spec, cluster) ? spec.match : []))
    .filter(({ resources }) => resources?.every(({ group }) => isObservedOnly(group)) !== true);
}

/** Whether one object of a mutator does the same to governed objects before and after a change. */
export function keepsBehaviour(sides: readonly (JsonObject | null)[], canReach: (match: Json) => boolean): boolean {
  const [before, after] = sides.map((object): Json => {
    const spec = at(object, 'spec');
    if (spec !== undefined) return canReach(matchOfSpec(spec)) ? [spec] : [];
    return listAt(approvedContent(object, new Set()), 'webhooks').filter(
      (webhook) => listAt(webhook, 'rules').length > 0 && canReach(matchOfWebhook(webhook)),
    );
  });
  return jsonEqual(before, after);
}

/** The patterns of the namespaces in which a namespace selector decides about governed objects. */
export const selectableNamespaces = (entries: readonly Selector[]): readonly string[] =>
  entries.filter(isInNamespaces).flatMap(({ namespaces = ['*'] }) => namespaces);

const isInNamespaces = (entry: Selector): boolean =>
  !isClusterScoped(entry) || selectsResource(entry, '', 'namespaces');

/** The object of a mutator, in which each namespace selector names those of these namespaces that it selects. */
export function withResolvedSelectors(object: JsonObject, labelsByName: ReadonlyMap<string, Json>): JsonObject {
  const resolved = (holder: Json | undefined): JsonObject => {
    const selector = member(holder, 'namespaceSelector');
    const values = [...labelsByName].flatMap(([name, labels]) => (selectsLabels(selector, labels) ? [name] : []));
    return {
      ...(isObject(holder) && holder),
      namespaceSelector: { matchExpressions: [{ key: NAME_LABEL, operator: 'In', values }] },
    };
  };
  const { spec } = object;
  if (!isObject(spec)) return { ...object, webhooks: listAt(object, 'webhooks').map(resolved) };
  const field = 'policyName' in spec ? 'matchResources' : 'matchConstraints';
  // A binding may lack the field, and gets these defaults together with its first selector.
  return {
    ...object,
    spec: { ...spec, [field]: { matchPolicy: 'Equivalent', objectSelector: {}, ...resolved(spec[field]) } },
  };
}

const ANY_RULE = { apiGroups: ['*'], resources: ['*/*'] };

/** Whether a request for a governed object may fit all of these MatchResources. */
export function reachesAny(
  entries: readonly Selector[],
  matches: readonly Json[],
  labelsOf: LabelsOf = () => undefined,
): boolean {
  const hasRule = (match: Json, fits: (rule: Json) => boolean): boolean =>
    listAt(match, 'resourceRules').length === 0 ? fits(ANY_RULE) : listAt(match, 'resourceRules').some(fits);
  return entries.some((entry) => {
    const { namespaces = ['*'] } = entry;
    const fitsIn = (scope: Scope): boolean =>
      matches.every((match) => hasRule(match, (rule) => ruleFits(rule, entry, scope)));
    // The API server ignores a namespace selector for objects without a namespace.
    if (matchesAnyGlob(namespaces, '') && fitsIn('Cluster')) return true;
    return (
      isInNamespaces(entry) &&
      fitsIn('Namespaced') &&
      namespaces.some((pattern) =>
        matches.every((match) => selectsNamespace(member(match, 'namespaceSelector'), pattern, labelsOf)),
      )
    );
  });
}

/** A Namespace counts as being in itself. */
type Scope = 'Cluster' | 'Namespaced';

const textsAt = (value: Json, ...path: readonly string[]): readonly string[] =>
  listAt(value, ...path).filter((one) => typeof one === 'string');

function ruleFits(rule: Json, entry: Selector, scope: Scope): boolean {
  const limit = textAt(rule, 'scope');
  const fits = (group: string, resource: string): boolean => {
    if (!selectsResource(entry, group, resource)) return false;
    if (scope === 'Cluster') return limit !== 'Namespaced';
    const isNamespace = ['', '*'].includes(group) && ['namespaces', '*'].includes(resource);
    const isOutside = CLUSTER_SCOPED.includes(resource) && (group === '' || group.endsWith('.k8s.io'));
    return isNamespace || (limit !== 'Cluster' && !isOutside);
  };
  return textsAt(rule, 'apiGroups').some((group) =>
    textsAt(rule, 'resources').some((resource) => fits(group, partsOf(resource)[0])),
  );
}

/** Controllers make objects of these groups from governed templates. */
const WORKLOAD_GROUPS = ['', 'apps', 'batch'];

function selectsResource(entry: Selector, group: string, resource: string): boolean {
  const meets = (pattern: string, name: string): boolean => name === '*' || matchesGlob(pattern, name);
  const isTemplated = !isClusterScoped(entry) && ['*', ...WORKLOAD_GROUPS].includes(group);
  return (
    isTemplated ||
    (selectedResources(entry)?.some((one) => meets(one.group, group) && meets(partsOf(one.resource)[0], resource)) ??
      true)
  );
}

/** A pattern stands for the names that the selector mentions, and for one that it does not. */
function selectsNamespace(selector: Json | undefined, pattern: string, labelsOf: LabelsOf): boolean {
  const labels = labelsOf(pattern);
  if (labels !== undefined) return selectsLabels(selector, labels);
  const mentioned = [
    textAt(selector, 'matchLabels', NAME_LABEL),
    ...listAt(selector, 'matchExpressions').flatMap((requirement) => textsAt(requirement, 'values')),
  ];
  return [pattern, ...mentioned.filter((name) => matchesGlob(pattern, name))].some((name) =>
    selectsLabels(selector, { [NAME_LABEL]: name }, (key) => key === NAME_LABEL),
  );
}
