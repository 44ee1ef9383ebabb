import { at, isList, isObject, listAt } from '../../change/json.ts';
import type { Json, JsonObject } from '../../types/json.ts';
import { isDefinition } from '../cluster/objects.ts';
import { leavesOf } from '../risks/fact.ts';
import type { Place } from './defaults.ts';
import { startsWith, type Row } from './row.ts';
import { yamlLines } from './yaml.ts';

/** A shorter schema is shown. */
const LEAVES_MAX = 40;

/** A new object. Of each long schema of a CRD only the defaults stay, because no other part puts values into objects. */
export function withoutSchemas(place: Place, object: JsonObject): readonly Row[] {
  const lines = yamlLines(object, '+');
  if (!isDefinition(place)) return lines;
  return listAt(object, 'spec', 'versions').reduce<readonly Row[]>((rows, version, i) => {
    const schema = at(version, 'schema', 'openAPIV3Schema');
    if (!isObject(schema) || leavesOf(schema).length <= LEAVES_MAX) return rows;
    const path = ['spec', 'versions', i, 'schema', 'openAPIV3Schema'];
    const defaults = defaultsIn(schema, []);
    return rows.flatMap((row): readonly Row[] => {
      if (row.kind !== 'line' || !startsWith(row.path, path)) return [row];
      if (row.path.length > path.length) return [];
      const depth = row.indent.length + 2;
      const kept = defaults.length === 0 ? [] : yamlLines(defaults, '+', [...path, 'default'], ' '.repeat(depth));
      return [row, { kind: 'fold', reason: 'schema', depth }, ...kept];
    });
  }, lines);
}

function defaultsIn(schema: Json, path: readonly string[]): readonly Json[] {
  if (!isList(schema) && !isObject(schema)) return [];
  return Object.entries(schema).flatMap(([key, inner]) =>
    key === 'default' ? [{ [path.join('.')]: inner }] : defaultsIn(inner, key === 'properties' ? path : [...path, key]),
  );
}
