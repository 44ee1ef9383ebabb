import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { BUILT_IN } from '../../src/etcd/admission/keys.ts';

interface Schema {
  readonly $ref?: string;
  readonly type?: string;
  readonly format?: string;
  readonly items?: Schema;
  readonly additionalProperties?: Schema;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly 'x-kubernetes-group-version-kind'?: readonly { group: string; version: string; kind: string }[];
}

/** Types with a decoder of their own. */
const SCALARS = ['IntOrString', 'MicroTime', 'Quantity', 'Time'];

/** The fields of each stored kind, and of the structs in it. `decodable.ts` describes the notation. */
export function fieldTypesTable(sources: readonly string[]): Record<string, Record<string, string>> {
  const table: Record<string, Record<string, string>> = {};
  for (const source of sources) {
    const text = readFileSync(join(source, 'api/openapi-spec/swagger.json'), 'utf8');
    const { definitions } = JSON.parse(text) as { definitions: Record<string, Schema> };
    const visited = new Set<string>();

    const typeOf = ({ $ref, items, additionalProperties, type, format }: Schema): string => {
      if ($ref !== undefined) return define($ref.replace('#/definitions/', ''));
      if (items !== undefined) return `[]${typeOf(items)}`;
      return additionalProperties === undefined ? (format ?? type ?? 'any') : `{}${typeOf(additionalProperties)}`;
    };
    const define = (id: string): string => {
      const { properties, ...schema } = definitions[id] ?? {};
      if (properties === undefined) return SCALARS.find((scalar) => id.endsWith(`.${scalar}`)) ?? 'any';
      const name = storedKindOf(schema) ?? id.split('.').slice(-3).join('.');
      if (visited.has(id)) return name;
      visited.add(id);
      const fields = (table[name] ??= {});
      for (const [field, property] of Object.entries(properties)) {
        const type = typeOf(property);
        // Alpha fields have changed their types between releases.
        fields[field] = (fields[field] ?? type) === type ? type : 'any';
      }
      return name;
    };
    for (const [id, schema] of Object.entries(definitions)) {
      const kind = storedKindOf(schema);
      if (kind !== undefined && /\/v\d+alpha/.test(kind)) table[kind] = { metadata: 'meta.v1.ObjectMeta' };
      else if (kind !== undefined) define(id);
    }
  }
  return table;
}

function storedKindOf(schema: Schema): string | undefined {
  const { group, version, kind } = schema['x-kubernetes-group-version-kind']?.[0] ?? {};
  const isStored = BUILT_IN.values().some((one) => one.group === group && one.kind === kind);
  return isStored ? `${group}/${version}/${kind}` : undefined;
}
