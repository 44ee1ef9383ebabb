import { ChainError } from '../errors/chain-error.ts';
import type { RecordFilter, RecordQuery } from '../ports/api-backend.ts';
import { RECORD_FILTERS } from '../schema/audit-keys.ts';

export type Query = Readonly<Record<string, string | string[] | undefined>>;

const limitDefault = 50;
const limitMax = 500;
const indexesMax = 500;
/** One object of up to three megabytes, which is parsed and hashed, counts as this many items. */
export const objectItems = 100;
const recordParameters = new Set<string>([...RECORD_FILTERS, 'since', 'until', 'before', 'limit', 'blocks', 'shared']);

function bad(name: string, problem: string): ChainError {
  return new ChainError('API_BAD_PARAMETER', { name, problem });
}

/** One value, or undefined. Throws API_BAD_PARAMETER if it is given twice. */
export function single(query: Query, name: string): string | undefined {
  const value = query[name];
  if (Array.isArray(value)) throw bad(name, 'given more than once');
  return value;
}

/** A whole number in range; `fallback` if it is not given. */
export function integer<T>(query: Query, name: string, min: number, max: number, fallback: T): number | T {
  const text = single(query, name);
  if (text === undefined) return fallback;
  const value = Number(text);
  if (!/^\d{1,16}$/.test(text) || value < min || value > max)
    throw bad(name, `must be a whole number from ${min} to ${max}`);
  return value;
}

/** All values of a comma-separated parameter that may be repeated. */
export function list(query: Query, name: string): string[] {
  const value = query[name];
  if (value === undefined) return [];
  return Array.isArray(value) ? value : [value];
}

export function indexList(query: Query, name = 'indexes'): number[] {
  const items = (single(query, name) ?? '').split(',').filter((item) => item !== '');
  if (items.length === 0 || items.length > indexesMax) throw bad(name, `must name 1 to ${indexesMax}`);
  return items.map((item) => {
    if (!/^\d{1,15}$/.test(item)) throw bad(name, `"${item.slice(0, 40)}" is not a number`);
    return Number(item);
  });
}

function countOf(query: Query, name: string): number {
  return Math.min(indexesMax, String(query[name] ?? '').split(',').length);
}

/** The number of items that need a proof, according to the query. Wrong parameters are refused later. */
export function itemsAsked(route: string, query: Query): number {
  switch (route) {
    case '/v1/records':
    case '/v1/blocks':
      return Math.min(limitMax, Math.max(1, Number(query['limit']) || limitDefault));
    case '/v1/leaves':
      return countOf(query, 'indexes');
    case '/v1/archive':
      return countOf(query, 'proposals');
    case '/v1/state':
      return list(query, 'key').length;
    // A signature, a check by the state machine, and a wait for a decision.
    case '/v1/transactions':
    case '/v1/bodies':
      return 10;
    case '/v1/proposals':
    case '/tile/:level/*':
      return 20;
    // Up to 256 leaves, some megabytes.
    case '/tile/entries/*':
      return 100;
    case '/v1/canonicalize':
      return objectItems;
    default:
      return 1;
  }
}

/** At most one filter. Unknown parameters are errors, because an ignored filter would show too much. */
export function recordQuery(query: Query): RecordQuery {
  for (const name of Object.keys(query))
    if (!recordParameters.has(name)) throw bad(name.slice(0, 40), 'unknown parameter');
  const given = RECORD_FILTERS.flatMap((by) => {
    const key = single(query, by);
    return key === undefined ? [] : [{ by, key }];
  });
  if (given.length > 1)
    throw bad(given[1]?.by ?? '', `cannot be combined with ${given[0]?.by ?? ''}: filter further on your side`);
  const filter: RecordFilter = given[0] ?? { by: 'all' };
  return {
    filter,
    withBlocks: integer(query, 'blocks', 0, 1, 0) === 1,
    sinceMs: integer(query, 'since', 0, Number.MAX_SAFE_INTEGER, null),
    untilMs: integer(query, 'until', 0, Number.MAX_SAFE_INTEGER, null),
    before: integer(query, 'before', 0, Number.MAX_SAFE_INTEGER, null),
    limit: integer(query, 'limit', 1, limitMax, limitDefault),
  };
}
