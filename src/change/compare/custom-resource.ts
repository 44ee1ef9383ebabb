import { at, isList, jsonEqual, textAt } from '../json.ts';
import { isTerminating, versionOf } from '../metadata.ts';
import type { Json, JsonObject } from '../../types/json.ts';
import type { ApiResource } from '../../types/api-resource.ts';
import { defaulted, pruned } from './structural-schema.ts';

export const DEFINITIONS: ApiResource = {
  group: 'apiextensions.k8s.io',
  resource: 'customresourcedefinitions',
  kind: 'CustomResourceDefinition',
  version: 'v1',
  namespaced: false,
};

/** How long an API server may go on using a CRD that has been changed. */
export const DEFINITION_LAG_MS = 10_000;

/** A CRD as the API server serves it (v1) or stores it (v1beta1), which has at the top of `spec` what all versions share. */
export class CustomResource {
  readonly resource: Omit<ApiResource, 'version'>;
  readonly definition: JsonObject;
  readonly isTerminating: boolean;
  readonly #spec: Json | undefined;
  readonly #versions: readonly Json[];
  /** This CRD and its former editions. */
  readonly #editions: readonly CustomResource[];
  readonly #keepsFields: boolean;

  /**
   * `former`: other contents of this CRD by which an API server may have read or written the compared object. `keepsFields`: it counts as a change if a
   * write in another served version drops a field.
   */
  constructor(definition: JsonObject, former: readonly JsonObject[] = [], { keepsFields = false } = {}) {
    this.#keepsFields = keepsFields;
    this.#editions = [this, ...former.map((edition) => new CustomResource(edition))];
    const spec = at(definition, 'spec');
    const versions = at(spec, 'versions');
    this.definition = definition;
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

  /** Whether a webhook converts between these two versions. Nobody else knows its result. */
  converts(from: string, to: string): boolean {
    if (from === to || this.#version(from) === undefined || this.#version(to) === undefined) return false;
    return textAt(this.#spec, 'conversion', 'strategy') === 'Webhook';
  }

  isStoredIn(version: string): boolean {
    return this.#editions.some((edition) => edition.#storageVersion === version);
  }

  hasStatus(version: string): boolean {
    return at(this.#subresources(version), 'status') !== undefined;
  }

  /** Where `scale` writes; undefined without this subresource. */
  replicasPath(version: string): readonly string[] | undefined {
    const path = textAt(this.#subresources(version), 'scale', 'specReplicasPath');
    return path === '' ? undefined : path.split('.').slice(1);
  }

  withDefaults(object: JsonObject): JsonObject {
    return defaulted(object, this.#schema(versionOf(object))) as JsonObject;
  }

  /** A stored object as it is read in `version`: with the present defaults, and without the fields that either schema lacks. */
  asRead(object: JsonObject, version = versionOf(object)): JsonObject {
    const decoded = this.withDefaults(this.#convert(object, versionOf(object)));
    return version === versionOf(object) ? decoded : this.#convert(decoded, version);
  }

  /** An admitted object in the storage version. */
  asStored(object: JsonObject): JsonObject {
    return this.#convert(object, this.#storageVersion);
  }

  /**
   * What decoding and storing can have made of an object without anybody changing it. A write in any served version drops the fields that this version
   * lacks, even if its admission request shows no change.
   */
  decodings(object: JsonObject, readIn: string): readonly Json[] {
    const own = versionOf(object);
    const stored = new Set([own, ...this.#editions.map((edition) => edition.#storageVersion)]);
    const decoders = this.#editions.flatMap((edition) =>
      [...stored].filter((version) => !edition.converts(own, version)).map((version) => edition.#schema(version)),
    );
    const prunings = this.#editions.flatMap((edition) =>
      [...new Set([...stored, readIn, ...(this.#keepsFields ? [] : edition.#servedVersions)])].map((version) =>
        edition.#convert(object, version),
      ),
    );
    const distinct = prunings.filter((one, i) => prunings.findIndex((other) => jsonEqual(one, other)) === i);
    return distinct.flatMap((one) => [one, ...decoders.map((schema) => defaulted(one, schema))]);
  }

  get #storageVersion(): string {
    return textAt(
      this.#versions.find((version) => at(version, 'storage') === true),
      'name',
    );
  }

  get #servedVersions(): readonly string[] {
    return this.#versions.filter((version) => at(version, 'served') === true).map((version) => textAt(version, 'name'));
  }

  #convert(object: JsonObject, version: string): JsonObject {
    if (this.#version(version) === undefined || this.converts(versionOf(object), version)) return object;
    const schema = this.#schema(version);
    const renamed = { ...object, apiVersion: `${this.resource.group}/${version}` };
    const keepsAll = schema === undefined || at(this.#spec, 'preserveUnknownFields') === true;
    return keepsAll ? renamed : (pruned(renamed, schema, { isRoot: true }) as JsonObject);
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
