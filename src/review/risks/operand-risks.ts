/** What a controller makes from an object: volume claims, and Pods that reach their Node. A custom resource has no known schema, so this goes by the usual names of fields. */
import { at, isList, isObject, listAt, textAt } from '../../change/json.ts';
import { isBuiltIn } from '../../client/sentences/objects.ts';
import { counted } from '../../codec/english.ts';
import type { Json, JsonObject } from '../../types/json.ts';
import type { Place } from '../diff/defaults.ts';
import { factIfSet, type Fact } from './fact.ts';
import { CONTAINER_LISTS, HOST_NAMESPACES, securityFacts } from './pod-facts.ts';
import { labelOf, risk, type Risk } from './risk.ts';

/** Each of these fields multiplies the claims that are declared beside or below it. */
const COUNTS = ['replicas', 'instances', 'servers', 'volumesPerServer', 'count'];
const STORAGE_FIELD = /(storage|persistence|volumes?)$/i;
const QUANTITY = /^\d+(\.\d+)?[KMGTP]i?$/;

interface Claims {
  readonly path: string;
  readonly size: string;
  readonly count: number;
  /** The fields whose product is `count`. */
  readonly factors: readonly string[];
}

export function operandRisks(place: Place, old: JsonObject | null, changed: JsonObject): readonly Risk[] {
  const before = claimsOf(place, old);
  const grown = claimsOf(place, changed).filter(
    ({ path, size, count }) => !before.some((one) => one.path === path && one.size === size && one.count >= count),
  );
  const isOwn = place.resource === 'persistentvolumeclaims';
  const [had = [], has = []] = [old, changed].map((one) =>
    isBuiltIn(place) ? [] : hostFacts(at(one, 'spec'), 'spec'),
  );
  return [
    ...grown.map((claims) => risk('claims-storage', `asks for ${isOwn ? claims.size : claimsText(claims)}`)),
    ...has
      .filter(({ subject, value }) => !had.some((one) => one.subject === subject && one.value === value))
      .map(({ kind, subject, value }) => risk(kind, `${subject}: ${value}`)),
  ];
}

/** For example "16 volume claims of 500Gi (servers: 4, volumesPerServer: 4)"; empty if the object declares none. */
export const declaredClaims = (place: Place, object: JsonObject | null): string =>
  claimsOf(place, object).map(claimsText).join(', ');

const claimsText = ({ size, count, factors }: Claims): string =>
  `${counted(count, 'volume claim')} of ${size}${factors.length > 1 ? ` (${factors.join(', ')})` : ''}`;

function claimsOf(place: Place, object: JsonObject | null): readonly Claims[] {
  const hasClaims = !isBuiltIn(place) || ['persistentvolumeclaims', 'statefulsets'].includes(place.resource);
  return hasClaims ? claimsIn(at(object, 'spec'), 'spec', { count: 1, factors: [] }) : [];
}

function claimsIn(value: Json | undefined, path: string, outer: Pick<Claims, 'count' | 'factors'>): readonly Claims[] {
  if (isList(value)) return value.flatMap((one, i) => claimsIn(one, `${i}.${path}`, outer));
  if (!isObject(value) || value['enabled'] === false) return [];
  const numbers = COUNTS.flatMap((field) => (typeof value[field] === 'number' ? { field, number: value[field] } : []));
  const count = numbers.reduce((product, { number }) => product * number, outer.count);
  const factors = [...outer.factors, ...numbers.map(({ field, number }) => `${field}: ${number}`)];
  const isSized = STORAGE_FIELD.test(path) && QUANTITY.test(textAt(value, 'size'));
  const size = textAt(value, 'resources', 'requests', 'storage') || (isSized ? textAt(value, 'size') : '');
  if (size !== '') return count > 0 ? [{ path, size, count, factors }] : [];
  return Object.entries(value).flatMap(([key, inner]) => claimsIn(inner, `${path}.${key}`, { count, factors }));
}

/** The ways to take over a Node that an operator offers outside a whole PodSpec, which `podFacts` judges. */
function hostFacts(value: Json | undefined, path: string): readonly Fact[] {
  if (isList(value)) return value.flatMap((one) => hostFacts(one, path));
  if (!isObject(value) || CONTAINER_LISTS.some((list) => listAt(value, list).length > 0)) return [];
  return Object.entries(value).flatMap(([key, inner]) => {
    const field = `${path}.${key}`;
    if (HOST_NAMESPACES.includes(key)) return inner === true ? factIfSet('host-namespace', field, inner) : [];
    if (/hostPath$/i.test(key)) return factIfSet('host-path', field, at(inner, 'path') ?? inner);
    if (!/securityContext$/i.test(key)) return hostFacts(inner, field);
    return securityFacts(inner, field).filter(({ kind }) => labelOf(kind) === 'takeover');
  });
}
