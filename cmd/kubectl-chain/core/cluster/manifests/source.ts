/** Checks the manifests that kubectl is about to read, because kubectl has no limits, and a pipeline may read other people's files. */
import { isUtf8 } from 'node:buffer';
import { readFileSync, statSync } from 'node:fs';
import { ChainError } from '../../../../../src/errors/chain-error.ts';
import { INPUT_BYTES_MAX, OBJECT_BYTES_MAX, OBJECT_LIMIT, sizeText } from '../../../../../src/files/limits.ts';
import { lineAt } from '../../../../../src/files/text.ts';
import { AliasBudget, checkExpansion } from '../../../../../src/files/yaml-limits.ts';
import { localFiles, readText } from '../../terminal/files.ts';
import { refusalIn, type ManifestDocument } from './document.ts';
import { visitKustomization } from './kustomization.ts';

/** Where objects come from, with the options of kubectl. */
export interface ManifestSource {
  readonly filename?: readonly string[];
  readonly kustomize?: string;
  readonly recursive?: boolean;
}

/** Even with indentation and comments, a longer document is a larger object. */
const MANIFEST_CHARS_MAX = 4 * OBJECT_BYTES_MAX;
/** Where kubectl splits a stream of YAML. */
const BEFORE_SEPARATOR = /(?<=\n)(?=---\s)/;
const BETWEEN_JSON_OBJECTS = /(?=\{)(?<=\}\r?\n)/;

export function sourceFlags({ filename = [], kustomize, recursive }: ManifestSource): readonly string[] {
  return [
    ...filename.map((file) => `--filename=${file}`),
    ...(kustomize === undefined ? [] : [`--kustomize=${kustomize}`]),
    ...(recursive === true ? ['--recursive'] : []),
  ];
}

/** The manifests of one command, which share one budget for their aliases. */
export class CheckedManifests {
  readonly #budget = new AliasBudget();

  /** Returns the documents that are on this machine. Throws CLI_FILE. */
  check({ filename = [], kustomize, recursive = false }: ManifestSource, stdin = ''): readonly ManifestDocument[] {
    const documents: (readonly ManifestDocument[])[] = [];
    let bytes = Buffer.byteLength(stdin);
    const count = (file: string): void => {
      bytes += statSync(file).size;
      if (bytes <= INPUT_BYTES_MAX) return;
      const reason = `with this file, the manifests total ${sizeText(bytes)}, but the limit is ${sizeText(INPUT_BYTES_MAX)}; propose them in parts`;
      throw new ChainError('CLI_FILE', { file, reason });
    };
    const files = localFiles(filename, recursive);
    files.forEach(count);
    if (stdin !== '') documents.push(this.#documentsIn({ file: 'standard input', line: 1, text: stdin }));
    for (const file of files) documents.push(this.#documentsIn(manifestIn(file)));
    if (kustomize !== undefined)
      visitKustomization(kustomize, count, (whole) => documents.push(this.#documentsIn(whole)));
    return documents.flat();
  }

  #documentsIn(whole: ManifestDocument): readonly ManifestDocument[] {
    return partsOf(whole, BEFORE_SEPARATOR).flatMap((document) => {
      // As in kubectl, a text that starts with a brace is a stream of JSON objects.
      const objects = /^\s*\{/.test(document.text) ? partsOf(document, BETWEEN_JSON_OBJECTS) : [document];
      const large = objects.find(({ text }) => text.length > MANIFEST_CHARS_MAX && !/\bitems"?:/.test(text));
      if (large !== undefined)
        throw refusalIn(large)(0, `this object is ${sizeText(large.text.length)}, but ${OBJECT_LIMIT}`);
      checkExpansion(document.text, this.#budget, refusalIn(document));
      return objects;
    });
  }
}

/** kubectl would silently replace the characters of another code page, such as that of Windows. They do no harm in a comment. */
function manifestIn(file: string): ManifestDocument {
  const whole = { file, line: 1, text: readText(file) };
  const offset = whole.text.includes('\ufffd') ? whole.text.search(/^[^#\n]*\ufffd/m) : -1;
  if (offset !== -1 && !isUtf8(readFileSync(file)))
    throw refusalIn(whole)(offset, 'this line contains invalid characters: save the file in UTF-8');
  return whole;
}

function partsOf({ file, line, text }: ManifestDocument, boundary: RegExp): readonly ManifestDocument[] {
  let next = line;
  return text.split(boundary).map((part) => {
    const document = { file, line: next, text: part };
    next += lineAt(part, part.length) - 1;
    return document;
  });
}

/** The same check of aliases for the manifest of a Helm release, which is in no file. Throws CLI_OBJECT. */
export function checkStream(stream: string): void {
  const budget = new AliasBudget();
  for (const text of stream.split(BEFORE_SEPARATOR)) {
    const object = /^# Source: (.+)/m.exec(text)?.[1] ?? 'the manifest';
    checkExpansion(text, budget, (_offset, reason) => new ChainError('CLI_OBJECT', { object, reason }));
  }
}
