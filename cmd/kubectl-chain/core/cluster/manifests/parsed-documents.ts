import { randomUUID } from 'node:crypto';
import { textAt } from '../../../../../src/change/json.ts';
import type { JsonObject } from '../../../../../src/types/json.ts';

type Parse = (stream: string) => Promise<readonly JsonObject[]>;

/** The lines at which kubectl splits a stream of YAML, and the empty lines after them. */
const SEPARATOR = /(?<=^|\n)---[ \t]*(?:#[^\n]*)?\r?\n+/;

/**
 * Has kubectl parse each YAML document only once. The renderings and stored revisions of a Helm release share most of their documents, and those of
 * an operator have megabytes.
 */
export class ParsedDocuments {
  readonly #parse: Parse;
  readonly #known = new Map<string, Promise<readonly JsonObject[]>>();

  constructor(parse: Parse) {
    this.#parse = parse;
  }

  /** The same objects, and the same errors, as `parse` gives for the whole stream. */
  async objectsIn(stream: string): Promise<readonly JsonObject[]> {
    // kubectl reads a text that begins with a brace as JSON.
    if (!stream.startsWith('---')) return this.#parse(stream);
    const documents = stream.split(SEPARATOR).filter((text) => text !== '');
    const fresh = [...new Set(documents)].filter((text) => !this.#known.has(text));
    const parsed = this.#parseEach(fresh);
    for (const [i, text] of fresh.entries())
      this.#known.set(
        text,
        parsed.then((objects) => objects[i] ?? []),
      );
    const found = await Promise.all(documents.map(async (text) => this.#known.get(text) ?? [])).catch(() => []);
    const objects = found.flat();
    // kubectl then says in its own words what is wrong with this stream.
    return objects.length > 0 ? objects : this.#parse(stream);
  }

  /** A document may contain no object or many, so an object of ours marks where each begins. */
  async #parseEach(documents: readonly string[]): Promise<readonly (readonly JsonObject[])[]> {
    if (documents.length === 0) return [];
    const name = `document-${randomUUID()}`;
    const marker = `---\napiVersion: v1\nkind: ConfigMap\nmetadata: {name: ${name}}\n---\n`;
    const parts: JsonObject[][] = [];
    // Only the last document can lack its final line break, so no marker follows such a one.
    for (const object of await this.#parse(documents.map((text) => marker + text).join('')))
      if (textAt(object, 'metadata', 'name') === name) parts.push([]);
      else parts.at(-1)?.push(object);
    if (parts.length !== documents.length) throw new RangeError('kubectl has split the stream in other places');
    return parts;
  }
}
