import { canonicalText } from '../../codec/index.ts';
import { isAbout, isClusterScoped, partsOf, selectedResources } from '../../governance/match.ts';
import { globsOverlap, matchesGlob } from '../../governance/pattern.ts';
import { PATTERNS_MAX } from '../../governance/policy-parse.ts';
import type { ResourcePattern, Selector } from '../../governance/policy.ts';
import type { ChangeAttributes, Operation } from '../../types/change.ts';

export const WRITE: readonly Operation[] = ['CREATE', 'UPDATE', 'DELETE'];

export const inGroup = (group: string, ...resources: readonly string[]): readonly ResourcePattern[] =>
  resources.map((resource) => ({ group, resource }));

export const distinct = <T extends string | ResourcePattern | Selector>(list: readonly T[]): readonly T[] => [
  ...new Map(list.map((one) => [canonicalText(one), one])).values(),
];

/** Whether the entries exclude the write, with all that it amounts to. */
export const excludes = (exclude: readonly Selector[], write: ChangeAttributes): boolean =>
  !isAbout({ clusters: ['*'], match: [{}], exclude }, write);

/** The same writes in fewer entries: those that differ in only one list become one. */
export function merged(entries: readonly Selector[]): readonly Selector[] {
  return (['operations', 'resources', 'names', 'namespaces'] as const).reduce((all, field) => {
    const alike = Map.groupBy(all, (entry) => canonicalText({ ...entry, [field]: entry[field] === undefined }));
    return [...alike.values()].flatMap((some) => {
      const values = distinct(some.flatMap((entry): readonly Value[] => entry[field] ?? []));
      if (values.length === 0) return some;
      const lists = Map.groupBy(values, (_value, i) => Math.floor(i / PATTERNS_MAX));
      return [...lists.values()].map((list): Selector => ({ ...some[0], [field]: list }));
    });
  }, distinct(entries));
}

type Value = string | ResourcePattern;
const FIELDS = ['users', 'namespaces', 'resources', 'operations', 'names'] as const;

/** Generous where both are patterns: only their fixed beginnings and ends are compared. */
function meet(a: Value, b: Value): boolean {
  if (typeof a !== 'string' && typeof b !== 'string') {
    const [[name, sub = ''], [other, otherSub = '']] = [partsOf(a.resource), partsOf(b.resource)];
    return meet(a.group, b.group) && meet(name, other) && meet(sub, otherSub);
  }
  return globsOverlap(a as string, b as string);
}

const valuesOf = (entry: Selector, field: (typeof FIELDS)[number]): readonly Value[] | undefined =>
  field === 'resources' ? selectedResources(entry) : entry[field];

/** The API server reviews a Namespace as an object in itself. */
export const isOutsideNamespaces = (entry: Selector): boolean =>
  isClusterScoped(entry) && entry.resources?.some(({ resource }) => resource.startsWith('namespaces')) !== true;

/** Whether a write may fit both, whatever its fields. */
export function overlaps(entry: Selector, other: Selector): boolean {
  if (isOutsideNamespaces(entry) && other.namespaces?.some((name) => matchesGlob(name, '')) === false) return false;
  return FIELDS.every((field) => {
    const [own, others] = [valuesOf(entry, field), valuesOf(other, field)];
    return own === undefined || others === undefined || own.some((a) => others.some((b) => meet(a, b)));
  });
}

/** What remains of an entry without the writes of `taken`. No list can say "all but", so a pattern that meets `taken` goes as a whole. */
export function without(entry: Selector, taken: Selector): readonly Selector[] {
  if (!overlaps(entry, taken)) return [entry];
  let inside = entry;
  return FIELDS.flatMap((field) => {
    const [own, others] = [valuesOf(entry, field), valuesOf(taken, field)];
    if (own === undefined || others === undefined) return [];
    const kept = own.filter((a) => !others.some((b) => meet(a, b)));
    const outside = { ...inside, [field]: kept };
    inside = { ...inside, [field]: own.filter((one) => !kept.includes(one)) };
    return kept.length === 0 ? [] : [outside];
  });
}

export function resourceText({ group, resource }: ResourcePattern): string {
  if (group === '*' && resource === '*') return 'anything';
  return group === '' ? resource : resource.replace(/^[^/]*/, (name) => `${name}.${group}`);
}

/** `UPDATE deployments.apps/scale in shop`, without the users. */
export function writesText({ operations, resources, names, secretTypes, owners, namespaces, paths }: Selector): string {
  const part = (words: string, list: readonly string[] | undefined): string =>
    list ? `${words}${list.join(', ')}` : '';
  return [
    operations?.join(', ') ?? 'write',
    part(' ', resources?.map(resourceText) ?? ['anything']),
    part(' named ', names),
    part(' of type ', secretTypes),
    part(' owned by ', owners),
    part(' in ', namespaces),
    part(', only ', paths),
  ].join('');
}
