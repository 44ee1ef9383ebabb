/** Set operations on the rules of a zone. */
import type { ChangeAttributes } from '../types/change.ts';
import type { ZoneRule } from '../types/zone.ts';
import { isEviction } from './effects.ts';
import { matchesAnyGlob } from './pattern.ts';

export const RULE_FIELDS = ['operations', 'resources', 'namespaces', 'names'] as const;
type Field = keyof ZoneRule;

/** The operation of an eviction in a zone. Rules have no negation, and must be able to close every CREATE but this one. */
export const EVICT = 'EVICT';

/** The operation of an eviction by somebody who may not cordon Nodes. In a rule, `EVICT` includes it. */
export const EVICT_OTHER = 'EVICT-OTHER';

/** The operation of an update that is no status report. In a rule, `UPDATE` includes it. */
export const UPDATE_INTENT = 'UPDATE-INTENT';

/** How many characters of each name a zone keeps. It takes the first with which the names fit. */
const PREFIX_LENGTHS = [Infinity, 24, 16, 12, 8, 4];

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

export function ruleOf(globsOf: (field: Field) => readonly string[]): ZoneRule {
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
  const place = `${group}/${resource}/${subresource}`;
  return rules.some(
    (rule) =>
      matchesAnyGlob(rule.namespaces, namespace) &&
      matchesAnyGlob(rule.resources, place) &&
      matchesAnyGlob(rule.names, name) &&
      matchesAnyGlob(withVariants(rule).operations, operationOf(request)),
  );
}

function operationOf(request: ZoneRequest): string {
  if (isEviction(request)) return request.trait === 'drain' ? EVICT : EVICT_OTHER;
  return request.operation === 'UPDATE' && request.trait !== 'status-report' ? UPDATE_INTENT : request.operation;
}

/**
 * Whether `rules` match all that `inner` matches. Different rules may cover its namespaces. A `*` in a glob of `inner` is matched as a character, which
 * only another `*` can cover.
 */
export function containsRule(rules: readonly ZoneRule[], inner: ZoneRule): boolean {
  const covers = (outer: ZoneRule, field: Field): boolean =>
    field === 'namespaces' || inner[field].every((glob) => matchesAnyGlob(outer[field], glob));
  const fitting = rules.map(withVariants).filter((outer) => RULE_FIELDS.every((field) => covers(outer, field)));
  return inner.namespaces.every((glob) =>
    fitting.some(({ namespaces }) => namespaces.includes(glob) || matchesAnyGlob(namespaces, glob)),
  );
}

/**
 * A short list that matches at least the same requests as the rules of these selectors, whatever their order. With more input, the result only grows, so
 * that `containsRule` recognises a wider zone. It is the first of these that fits:
 *
 * 1. All rules, joined where they differ only in their namespaces.
 * 2. Those that no other rule of their selector contains, also joined where their names differ.
 * 3. The same with only the beginnings of namespaces and names, where there are many.
 * 4. One rule for everything.
 */
export function compactRules(bySelector: readonly (readonly ZoneRule[])[], charsMax: number): readonly ZoneRule[] {
  const sorted = bySelector.map((rules) => rules.filter(canMatch).map((rule) => union([rule])));
  const exact = joined(sorted.flat(), ['operations', 'resources', 'names']);
  if (textOf(exact).length <= charsMax) return exact.reduce(withRule, []);
  const all = union(exact);
  const long = RULE_FIELDS.filter((field) => textOf(all[field]).length > charsMax / RULE_FIELDS.length);
  const needed = sorted.flatMap((rules) => rules.reduce(withRule, []));
  const shared: readonly Field[] = ['operations', 'resources'];
  const cut = long.filter((field) => !shared.includes(field));
  for (const length of PREFIX_LENGTHS) {
    const rules = joined(
      needed.map((rule) => withPrefixes(rule, cut, length)),
      shared,
    );
    if (textOf(rules).length <= charsMax) return rules.reduce(withRule, []);
  }
  return [ruleOf((field) => (long.includes(field) ? ['*'] : all[field]))];
}

/** One rule for all those that are equal in these fields. */
function joined(rules: readonly ZoneRule[], fields: readonly Field[]): readonly ZoneRule[] {
  const groups = Map.groupBy(rules, (rule) => textOf(fields.map((field) => rule[field])));
  return [...groups.values()].map(union).sort((a, b) => (textOf(a) < textOf(b) ? -1 : 1));
}

function withPrefixes(rule: ZoneRule, fields: readonly Field[], length: number): ZoneRule {
  const prefixOf = (glob: string): string => (glob.length > length ? `${glob.slice(0, length)}*` : glob);
  return ruleOf((field) => (fields.includes(field) ? rule[field].map(prefixOf) : rule[field]));
}

export function withRule(rules: readonly ZoneRule[], rule: ZoneRule): readonly ZoneRule[] {
  const isContained = rules.some((other) => containsRule([other], rule));
  return isContained ? rules : [...rules.filter((other) => !containsRule([rule], other)), rule];
}

/** Unusual characters become `*`, so that no glob needs quoting in CEL. */
function union(rules: readonly ZoneRule[]): ZoneRule {
  const plain = (glob: string): string => glob.replace(/[^\w.:/-]+/g, '*');
  return ruleOf((field) => [...new Set(rules.flatMap((rule) => rule[field].map(plain)))].sort());
}

const canMatch = (rule: ZoneRule): boolean => RULE_FIELDS.every((field) => rule[field].length > 0);

const textOf = (value: object): string => JSON.stringify(value);
