import { canonicalText, utf8Decode } from '../../../../../src/codec/index.ts';
import { ChainError } from '../../../../../src/errors/chain-error.ts';
import type { JsonObject } from '../../../../../src/types/json.ts';
import { failedWith } from '../../../../../src/review/cluster/api-status.ts';
import { asList } from '../../../../../src/review/cluster/objects.ts';
import type { ManifestDocument } from './document.ts';
import { withPlaceOfRefused, withPlaceOfUnreadable } from './locate.ts';
import { ParsedDocuments } from './parsed-documents.ts';
import { CheckedManifests, checkStream, sourceFlags, type ManifestSource } from './source.ts';

type Run = (args: readonly string[], stdin?: string) => Promise<Uint8Array>;
type ObjectsIn = (output: Uint8Array) => readonly JsonObject[];

/** Has kubectl parse manifests, so that the objects are exactly those of the later `kubectl apply`. */
export class ManifestReader {
  readonly #run: Run;
  readonly #objectsIn: ObjectsIn;
  readonly #checked = new CheckedManifests();
  readonly #documents = new ParsedDocuments((stream) => this.#parse(['--filename=-'], stream));
  /** The documents of the first source that was read. Later ones are only compared with it. */
  #source: readonly ManifestDocument[] | undefined;

  constructor(run: Run, objectsIn: ObjectsIn) {
    this.#run = run;
    this.#objectsIn = objectsIn;
  }

  /**
   * The objects as they are in the files; with `selector`, only those with these labels. The API server may not know their kinds, and is asked for
   * nothing without `selector`.
   */
  async read(source: ManifestSource, stdin?: string, selector?: string): Promise<readonly JsonObject[]> {
    const documents = this.#checked.check(source, stdin);
    this.#source ??= documents;
    try {
      const objects = await this.#parse(sourceFlags(source), stdin);
      return selector === undefined ? objects : await this.#selected(objects, selector);
    } catch (error) {
      if (!failedWith(error, 'no-objects')) throw withPlaceOfUnreadable(error, documents);
      throw noObjectIn(source.kustomize ?? source.filename?.join(' ') ?? '', error, selector);
    }
  }

  /** The objects in a manifest of Helm. */
  async readStream(stream: string): Promise<readonly JsonObject[]> {
    checkStream(stream);
    return this.#documents.objectsIn(stream).catch((error: unknown) => {
      throw failedWith(error, 'no-objects') ? noObjectIn('-', error) : error;
    });
  }

  /** Adds the file and the line to the API server's refusal of an object that was read here. */
  withPlace(error: unknown): unknown {
    return withPlaceOfRefused(error, this.#source ?? []);
  }

  async #parse(files: readonly string[], stdin?: string): Promise<readonly JsonObject[]> {
    const read = ['patch', '--local', '--type=merge', '--patch={}', '--output=json', '--show-managed-fields', ...files];
    return this.#objectsIn(await this.#run(read, stdin));
  }

  /** kubectl itself selects, but only among kinds that the API server has: it gets ConfigMaps with the same labels. */
  async #selected(objects: readonly JsonObject[], selector: string): Promise<readonly JsonObject[]> {
    const items = objects.map(({ metadata }, i) => ({
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: String(i), labels: (metadata as JsonObject | undefined)?.['labels'] ?? {} },
    }));
    const select = ['create', '--dry-run=client', '--validate=false', '--output=name', `--selector=${selector}`];
    const list = canonicalText(asList(items));
    const names = utf8Decode(await this.#run([...select, '--filename=-'], list)).split('\n');
    return objects.filter((_, i) => names.includes(`configmap/${i}`));
  }
}

function noObjectIn(file: string, cause: unknown, selector?: string): ChainError {
  const which = selector === undefined ? 'object' : `object with the labels ${selector}`;
  return new ChainError('CLI_FILE', { file, reason: `the file contains no ${which}` }, { cause });
}
