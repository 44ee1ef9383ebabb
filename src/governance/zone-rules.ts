/** Set operations on the rules of a zone. */
import type { ChangeAttributes } from '../types/change.ts';
import type { ZoneRule } from '../types/zone.ts';
import { isEviction } from './effects.ts';
import { matchesAnyGlob } from './pattern.ts';

export const RULE_FIELDS = ['operations', 'resources', 'namespaces', 'names'] as const;

/** The operation of an eviction in a zone. Rules have no negation, and must be able to close every CREATE but this one. */
export const EVICT = 'EVICT';

/** The operation of an eviction by somebody who may not cordon Nodes. In a rule, `EVICT` includes it. */
export const EVICT_OTHER = 'EVICT-OTHER';

/** The operation of an update that is no status report. In a rule, `UPDATE` includes it. */
export const UPDATE_INTENT = 'UPDATE-INTENT';

/** The rule with the globs that a request's operation is matched with. */
export const withVariants = (rule: ZoneRule): ZoneRule => ({
  ...rule,
  operations: rule.operations.map((operation) => (['UPDATE', EVICT].includes(operation) ? `${operation}*` : operation)),
});

/** All that decides the zone of a request. */
export type ZoneRequest = Pick<
  ChangeAttributes,
  'operation' | 'group' | 'resource' | 'subresource' | 'namespace' | 'name' | 'trait' | 'secretType'
> & {
  /** Absent: anybody who is not in the recovery set. */
  readonly user?: string;
};

export function ruleOf(globsOf: (field: keyof ZoneRule) => readonly string[]): ZoneRule {
  return {
    operations: globsOf('operations'),
    resources: globsOf('resources'),
    namespaces: globsOf('namespaces'),
    names: globsOf('names'),
  };
}

/** An absent field matches everything. */
export const zoneRule = (fields: Partial<ZoneRule>): ZoneRule => ruleOf((field) => fields[field] ?? ['*']);

export function matchesRules(rules: readonly ZoneRule[], request: ZoneRequest): boolean {
  const { group, resource, subresource, namespace, name } = request;
  const resources = [`${group}/${resource}/${subresource}`];
  const operations = [operationOf(request)];
  return containsRule(rules, { operations, resources, namespaces: [namespace], names: [name] });
}

function operationOf(request: ZoneRequest): string {
  if (isEviction(request)) return request.trait === 'drain' ? EVICT : EVICT_OTHER;
  return request.operation === 'UPDATE' && request.trait !== 'status-report' ? UPDATE_INTENT : request.operation;
}

/** Whether one of `rules` matches all that `inner` matches. A `*` in a glob of `inner` is matched as a character, which only another `*` can cover. */
export function containsRule(rules: readonly ZoneRule[], inner: ZoneRule): boolean {
  return rules
    .map(withVariants)
    .some((outer) => RULE_FIELDS.every((field) => inner[field].every((glob) => matchesAnyGlob(outer[field], glob))));
}

/**
 * A short list that matches at least the same requests, whatever the order of the input. With more input, each rule of the result only grows, so
 * that `containsRule` recognises a wider zone.
 */
export function compactRules(rules: readonly ZoneRule[], charsMax: number): readonly ZoneRule[] {
  const sorted = rules.filter(canMatch).map((rule) => union([rule]));
  const groups = Map.groupBy(sorted, ({ operations, resources, names }) => textOf([operations, resources, names]));
  const merged = [...groups.values()].map(union).sort((a, b) => (textOf(a) < textOf(b) ? -1 : 1));
  if (textOf(merged).length <= charsMax) return merged.reduce(withRule, []);
  const all = union(merged);
  return [ruleOf((field) => (textOf(all[field]).length > charsMax / RULE_FIELDS.length ? ['*'] : all[field]))];
}

export function withRule(rules: readonly ZoneRule[], rule: ZoneRule): readonly ZoneRule[] {
  return containsRule(rules, rule) ? rules : [...rules.filter((other) => !containsRule([rule], other)), rule];
}

/** Unusual characters become `*`, so that no glob needs quoting in CEL. */
function union(rules: readonly ZoneRule[]): ZoneRule {
  const plain = (glob: string): string => glob.replace(/[^\w.:/-]+/g, '*');
  return ruleOf((field) => [...new Set(rules.flatMap((rule) => rule[field].map(plain)))].sort());
}

const canMatch = (rule: ZoneRule): boolean => RULE_FIELDS.every((field) => rule[field].length > 0);

const textOf = (value: object): string => JSON.stringify(value);
