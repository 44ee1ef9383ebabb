import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import * as z from 'zod';
import { nodeConfigSchema } from '../../../src/config/config.ts';
import { ROOT } from '../../../tools/playground/paths.ts';

const PAGE = readFileSync(join(ROOT, 'docs/reference/node-config.md'), 'utf8');

interface JsonSchema {
  readonly properties?: Readonly<Record<string, JsonSchema>>;
  readonly required?: readonly string[];
  readonly items?: JsonSchema;
  readonly default?: unknown;
}

/** A path, with its default value, `required` or `optional`. */
type Field = readonly [string, unknown];

function fieldsOf(section: JsonSchema, prefix = ''): Field[] {
  return Object.entries(section.properties ?? {}).flatMap(([name, field]): Field[] => {
    const path = prefix + name;
    if (field.properties) return fieldsOf(field, `${path}.`);
    if (field.items?.properties) return fieldsOf(field.items, `${path}[].`);
    const inherited = (section.default as Record<string, unknown> | undefined)?.[name];
    return [[path, field.default ?? inherited ?? (section.required?.includes(name) ? 'required' : 'optional')]];
  });
}

/** The page writes a default of the schema as code, and describes any other in words. */
function defaultIn(cell: string): unknown {
  const value = /^`(.*?)`/.exec(cell)?.[1];
  if (value !== undefined) return parse(value);
  return cell.startsWith('required') ? 'required' : 'optional';
}

test('the reference of NodeConfig has exactly the fields and defaults of the schema', () => {
  const documented = [...PAGE.matchAll(/^\| `(.+?)` \| (.+?) \| .+ \|$/gm)].flatMap(([, paths = '', cell = '']) =>
    paths.split('`, `').map((path): Field => [path, defaultIn(cell)]),
  );
  const schema = z.toJSONSchema(nodeConfigSchema, { unrepresentable: 'any' }) as JsonSchema;
  expect(Object.fromEntries(documented)).toEqual(Object.fromEntries(fieldsOf(schema)));
});

test('its example is a valid NodeConfig', () => {
  const example: unknown = parse(/^```yaml\n(.*?)^```$/ms.exec(PAGE)?.[1] ?? '');
  expect(nodeConfigSchema.safeParse(example).error).toBeUndefined();
});
