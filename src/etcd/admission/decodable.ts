/**
 * Whether Go can decode a value. One object that it cannot decode fails every list of its resource, and no API server can repair or delete it.
 *
 * `tables/field-types.json` has the fields of each struct; a stored kind is named `group/version/Kind`. A type is a struct, one of `SCALARS`, a list
 * `[]T` or a map `{}T`. Go ignores unknown fields, and takes null for any type.
 */
import type { ApiResource } from '../../types/api-resource.ts';
import fieldTypes from './tables/field-types.json' with { type: 'json' };

type Fields = Readonly<Record<string, string>>;

/** CRDs are stored in a version that is no longer served. It has at the top of `spec` what all versions of the CRD share. */
const STORED_CRD: Readonly<Record<string, Fields>> = {
  'apiextensions.k8s.io/v1beta1/CustomResourceDefinition': {
    ...fieldTypes['apiextensions.k8s.io/v1/CustomResourceDefinition'],
    spec: 'CustomResourceDefinitionSpec',
  },
  CustomResourceDefinitionSpec: {
    ...fieldTypes['apiextensions.v1.CustomResourceDefinitionSpec'],
    additionalPrinterColumns: '[]apiextensions.v1.CustomResourceColumnDefinition',
    selectableFields: '[]apiextensions.v1.SelectableField',
    subresources: 'apiextensions.v1.CustomResourceSubresources',
    validation: 'apiextensions.v1.CustomResourceValidation',
    version: 'string',
  },
};
const STRUCTS: ReadonlyMap<string, Fields> = new Map(Object.entries({ ...fieldTypes, ...STORED_CRD }));
const ANY_OBJECT: Fields = { metadata: 'meta.v1.ObjectMeta' };

const TIME = /^(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)(?:\.\d+)?(?:Z|[+-](?:[01]\d|2[0-3]):[0-5]\d)$/;
/** Go needs minutes for a long exponent. */
const QUANTITY = /^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:[KMGTPE]i|[numkMGTPE]|[eE][+-]?\d{1,4})?$/;

const isInteger = (value: unknown, bits: number): boolean =>
  typeof value === 'bigint' && BigInt.asIntN(bits, value) === value;

const SCALARS: Readonly<Record<string, (value: unknown) => boolean>> = {
  any: () => true,
  boolean: (value) => typeof value === 'boolean',
  byte: (value) => typeof value === 'string' && value.length % 4 === 0 && /^[A-Za-z0-9+/]*={0,2}$/.test(value),
  double: (value) => typeof value === 'bigint' || typeof value === 'number',
  int32: (value) => isInteger(value, 32),
  int64: (value) => isInteger(value, 64),
  string: (value) => typeof value === 'string',
  IntOrString: (value) => typeof value === 'string' || isInteger(value, 32),
  MicroTime: (value) => isTime(value) && /\.\d{6}\D/.test(value),
  Quantity: (value) => typeof value === 'bigint' || (typeof value === 'string' && QUANTITY.test(value)),
  Time: isTime,
};

/** Why an API server cannot decode this JSON object; undefined if it can. The reason quotes no value and no key of a map. */
export function decodingProblem(value: Uint8Array, { group, version, kind }: ApiResource): string | undefined {
  const fields = STRUCTS.get(`${group}/${version}/${kind}`);
  // A kind that is not stable yet may get any version in the next release.
  if (fields === undefined && STRUCTS.has(`${group}/v1/${kind}`)) return `Kubernetes has no such version of ${kind}`;
  let isFinite = true;
  // The spelling counts: Go takes no `1.0` for an integer, and no escape in a quantity.
  const spelled: unknown = JSON.parse(Buffer.from(value).toString(), (_key, parsed: unknown, { source = '' } = {}) => {
    if (typeof parsed === 'string') return source.slice(1, -1);
    if (typeof parsed !== 'number') return parsed;
    isFinite &&= Number.isFinite(parsed);
    return /^-?\d+$/.test(source) ? BigInt(source) : parsed;
  });
  return isFinite ? structProblem(spelled as object, fields ?? ANY_OBJECT) : 'a number is too large';
}

function structProblem(struct: object, fields: Fields): string | undefined {
  for (const [field, value] of Object.entries(struct)) {
    const problem = Object.hasOwn(fields, field) ? problemOf(value, fields[field] as string) : undefined;
    if (problem !== undefined) return `.${field}${problem}`;
  }
  return undefined;
}

function problemOf(value: unknown, type: string): string | undefined {
  if (value === null || SCALARS[type]?.(value) === true) return undefined;
  if (type in SCALARS || typeof value !== 'object' || Array.isArray(value) !== type.startsWith('[]'))
    return ` is no ${type}`;
  const fields = STRUCTS.get(type);
  if (fields !== undefined) return structProblem(value, fields);
  for (const element of Object.values(value)) {
    const problem = problemOf(element, type.slice(2));
    if (problem !== undefined) return `[*]${problem}`;
  }
  return undefined;
}

function isTime(value: unknown): value is string {
  const local = typeof value === 'string' ? TIME.exec(value)?.[1] : undefined;
  // JavaScript turns 30 February into a day of March.
  return local !== undefined && new Date(`${local}Z`).toJSON() === `${local}.000Z`;
}
