import { at, isList, isObject, textAt } from '../json.ts';
import { isTerminating } from '../metadata.ts';
import type { Json, JsonObject } from '../../types/json.ts';
import type { ApiResource } from '../../types/api-resource.ts';

const OBJECT_FIELDS = ['apiVersion', 'kind', 'metadata'];

/** A CRD as the API server stores it: in the form of v1beta1, which has at the top of `spec` what all versions share. */
export class CustomResource {
  readonly resource: Omit<ApiResource, 'version'>;
  readonly isTerminating: boolean;
  readonly #spec: Json | undefined;
  readonly #versions: readonly Json[];

  constructor(definition: JsonObject) {
    const spec = at(definition, 'spec');
    const versions = at(spec, 'versions');
    this.#spec = spec;
    this.#versions = isList(versions) ? versions : [];
    this.isTerminating = isTerminating(definition);
    this.resource = {
      group: textAt(spec, 'group'),
      resource: textAt(spec, 'names', 'plural'),
      kind: textAt(spec, 'names', 'kind'),
      namespaced: textAt(spec, 'scope') === 'Namespaced',
    };
  }

  /** Whether an object differs between these two versions in more than `apiVersion`. */
  converts(from: string, to: string): boolean {
    if (from === to || this.#version(from) === undefined || this.#version(to) === undefined) return false;
    return textAt(this.#spec, 'conversion', 'strategy') === 'Webhook' || this.#schema(from) !== this.#schema(to);
  }

  isStoredIn(version: string): boolean {
    return at(this.#version(version), 'storage') === true;
  }

  hasStatus(version: string): boolean {
    return at(this.#subresources(version), 'status') !== undefined;
  }

  /** Where `scale` writes; undefined without this subresource. */
  replicasPath(version: string): readonly string[] | undefined {
    const path = textAt(this.#subresources(version), 'scale', 'specReplicasPath');
    return path === '' ? undefined : path.split('.').slice(1);
  }

  /** With the present defaults of the schema, and without the fields that it no longer has. */
  asRead(object: JsonObject, version: string): JsonObject {
    return conformed(object, this.#schema(version), true) as JsonObject;
  }

  #version(name: string): Json | undefined {
    return this.#versions.find((version) => textAt(version, 'name') === name);
  }

  #schema(version: string): Json | undefined {
    return at(at(this.#version(version), 'schema') ?? at(this.#spec, 'validation'), 'openAPIV3Schema');
  }

  #subresources(version: string): Json | undefined {
    return at(this.#version(version), 'subresources') ?? at(this.#spec, 'subresources');
  }
}

/** k8s.io/apiextensions-apiserver, pkg/apiserver/schema: pruning and defaulting. */
function conformed(value: Json, schema: Json | undefined, isRoot = false): Json {
  if (!isObject(schema)) return value;
  if (isList(value)) return value.map((element) => conformed(element, at(schema, 'items')));
  if (!isObject(value)) return value;
  const [properties = {}, others] = [at(schema, 'properties'), at(schema, 'additionalProperties')];
  const isResource = isRoot || at(schema, 'x-kubernetes-embedded-resource') === true;
  const keepsUnknown = others !== undefined || at(schema, 'x-kubernetes-preserve-unknown-fields') === true;
  const keys = new Set([...Object.keys(value), ...Object.keys(isObject(properties) ? properties : {})]);
  const fields = [...keys].flatMap((key): [string, Json][] => {
    const [given, field] = [at(value, key), at(properties, key)];
    if (isResource && OBJECT_FIELDS.includes(key)) return given === undefined ? [] : [[key, given]];
    const found = given === undefined ? at(field, 'default') : given;
    return found === undefined || (field === undefined && !keepsUnknown)
      ? []
      : [[key, conformed(found, field ?? others)]];
  });
  return Object.fromEntries(fields);
}
