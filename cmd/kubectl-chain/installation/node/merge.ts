import { isDeepStrictEqual } from 'node:util';

export type Fields = Readonly<Record<string, unknown>>;

export const isMap = (value: unknown): value is Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

export const omit = <T extends object>(fields: T, keys: readonly string[]): Partial<T> =>
  Object.fromEntries(Object.entries(fields).filter(([key]) => !keys.includes(key))) as Partial<T>;

/** Calls `valueOf` for each key of either map, and leaves out those for which it returns undefined. */
function combine(a: Fields, b: Fields, valueOf: (key: string) => unknown): Fields {
  const entries = Object.keys({ ...a, ...b }).map((key) => [key, valueOf(key)] as const);
  return Object.fromEntries(entries.filter(([, value]) => value !== undefined));
}

/** RFC 7386, which is also how Helm merges values: maps merge, lists are replaced, and null removes a key. */
export function mergePatch(target: unknown, patch: unknown): unknown {
  if (patch === undefined) return target;
  if (!isMap(patch)) return patch ?? undefined;
  const fields = isMap(target) ? target : {};
  return combine(fields, patch, (key) => mergePatch(fields[key], patch[key]));
}

/** The merge patch that turns `from` into `to`; undefined if they are equal. */
export function patchBetween(from: unknown, to: unknown): unknown {
  if (isDeepStrictEqual(from, to)) return undefined;
  return isMap(from) && isMap(to) ? combine(from, to, (key) => patchBetween(from[key], to[key])) : (to ?? null);
}

/** Containers, ports, volumes and mounts, by their merge key. Undefined for any other value. */
function byMergeKey(list: unknown): Fields | undefined {
  if (!Array.isArray(list) || !list.every(isMap) || list.some(({ name }) => typeof name !== 'string')) return undefined;
  const keyed = Object.fromEntries(list.map((item) => [`[${String(item['mountPath'] ?? item['name'])}]`, item]));
  return Object.keys(keyed).length === list.length ? keyed : undefined;
}

const childrenOf = (value: unknown): Fields | undefined => (isMap(value) ? value : byMergeKey(value));

/**
 * The three-way merge of `kubectl apply`: sets what `wanted` has, removes what only `base` has, and keeps what others added to `live`.
 * `onReset` gets the path of each field in which this overwrites somebody's edit.
 */
export function mergeThreeWay(base: unknown, wanted: unknown, live: unknown, onReset: (path: string) => void): unknown {
  if (wanted === undefined) return base === undefined ? live : undefined;
  const [before = {}, after, found] = [base, wanted, live].map(childrenOf);
  if (after === undefined || found === undefined) {
    if (![undefined, base, wanted].some((known) => isDeepStrictEqual(known, live))) onReset('');
    return wanted;
  }
  const merged = combine(after, found, (key) =>
    mergeThreeWay(before[key], after[key], found[key], (path) => onReset(`${isMap(wanted) ? '.' : ''}${key}${path}`)),
  );
  return isMap(wanted) ? merged : Object.values(merged);
}
