/**
 * Adds the file and the line to the errors of kubectl. kubectl counts lines from the start of each document, and the API server knows no files at all.
 * An error whose place is not found stays as it is.
 */
import { basename } from 'node:path';
import { textAt } from '../../../../../src/change/json.ts';
import { ChainError, isChainError } from '../../../../../src/errors/chain-error.ts';
import { documentsIn, type FileDocument } from '../../../../../src/files/documents.ts';
import type { Json } from '../../../../../src/types/json.ts';
import { contentError } from '../../terminal/home.ts';
import type { ManifestDocument } from './document.ts';

interface Fault {
  readonly place: string;
  readonly reason: string;
}

type Path = readonly string[];

/** For an error of kubectl while it reads these documents. */
export function withPlaceOfUnreadable(error: unknown, documents: readonly ManifestDocument[]): unknown {
  if (!isChainError(error, 'CLI_KUBECTL')) return error;
  const [said = ''] = error.payload.reason.split(/\n(?=error|unable to decode)/);
  // With -k, kubectl names a file by its path in the kustomization.
  const exact = documents.filter(({ file }) => said.includes(`parsing ${file}:`) || said.includes(`decode "${file}"`));
  const named = documents.filter(({ file }) => said.includes(file === 'standard input' ? 'STDIN' : basename(file)));
  const suspects = [exact, named].find((some) => some.length > 0) ?? documents;
  const fault = jsonFault(said, suspects) ?? yamlFault(said, suspects) ?? objectFault(said, suspects);
  if (fault === undefined) return error;
  const payload = { command: 'cannot read this document', reason: fault.reason };
  return new ChainError('CLI_KUBECTL', payload, { cause: error, place: fault.place });
}

/** For an error of the API server about an object of these documents. */
export function withPlaceOfRefused(error: unknown, documents: readonly ManifestDocument[]): unknown {
  if (!isChainError(error, 'CLI_KUBECTL')) return error;
  const place = placeOfField(error.payload.reason, documents);
  return place === undefined ? error : new ChainError('CLI_KUBECTL', error.payload, { cause: error, place });
}

function jsonFault(said: string, suspects: readonly ManifestDocument[]): Fault | undefined {
  const [reason] = /invalid character '.*|unexpected EOF/.exec(said) ?? [];
  if (reason === undefined) return undefined;
  for (const { file, line, text } of suspects.filter((one) => /^\s*\{/.test(one.text))) {
    try {
      JSON.parse(text);
    } catch (error) {
      // V8 gives no line for some faults, which are then reported where their object begins.
      const [, within = 1] = /\(line (\d+) column/.exec((error as Error).message) ?? [];
      return { place: `${file}:${line + Number(within) - 1}`, reason };
    }
  }
  return undefined;
}

function yamlFault(said: string, suspects: readonly ManifestDocument[]): Fault | undefined {
  if (!/ yaml: |document separator|unable to parse/.test(said)) return undefined;
  const saidLine = Number(/ yaml: line (\d+)/.exec(said)?.[1]);
  let first: Fault | undefined;
  for (const document of suspects) {
    const found = parsed(document);
    if (!isChainError(found, 'CLI_CONFIG')) continue;
    const { line, problem } = found.payload;
    // Only kustomize refuses a repeated key.
    if (problem.includes('must be unique') && !said.includes('already defined')) continue;
    const fault = { place: `${document.file}:${document.line + line - 1}`, reason: problem };
    // Our parser also refuses some YAML that kubectl accepts, so we prefer a fault near the line that kubectl names.
    if (Math.abs(line - saidLine) <= 2) return fault;
    first ??= fault;
  }
  return first;
}

function objectFault(said: string, suspects: readonly ManifestDocument[]): Fault | undefined {
  const missing = /'Kind' is missing|missing kind|missing Resource metadata|into Go value/.test(said)
    ? 'kind'
    : /missing (metadata\.name)/.exec(said)?.[1];
  if (missing === undefined) {
    const place = placeOfField(said, suspects);
    return place === undefined ? undefined : { place, reason: said.replace(/^.*json: /, '') };
  }
  const found = objectsOf(suspects).find(({ value }) => textAt(value, ...missing.split('.')) === '');
  return found && { place: found.placeOf([]), reason: `it has no ${missing}` };
}

/** The place of the first field that the message is about. */
function placeOfField(said: string, documents: readonly ManifestDocument[]): string | undefined {
  const [, kind = '', name = '', invalid = ''] =
    /(\w+)[\w.-]* "([^"]+)" is invalid: ?(?:\[|\n\* )?([^\s:]*)/.exec(said) ?? [];
  const unknown = /unknown field \\?"([^"\\]+)|\.(\S+): field not declared in schema/.exec(said)?.slice(1).join('');
  const [, type, mistyped] = /cannot unmarshal (\w+).*? into Go struct field \w*\.(\S+)/.exec(said) ?? [];
  const wantedKind = /(\w+) in version \\?"/.exec(said)?.[1] ?? /Kind=(\w+)/.exec(said)?.[1] ?? kind;
  const steps = (unknown ?? mistyped ?? invalid).split(/[.[\]]+/).filter((step) => step !== '');
  if (steps.length === 0) return undefined;
  const wantedName = unknown === undefined && mistyped === undefined ? name : '';
  const objects = objectsOf(
    documents.filter(({ text }) => text.includes(wantedKind) && text.includes(wantedName || (steps.at(-1) ?? ''))),
  ).filter(({ value }) => ['', textAt(value, 'kind')].includes(wantedKind));
  if (wantedName !== '') {
    // Objects in several namespaces may have this name.
    const [only, other] = objects.filter(({ value }) => textAt(value, 'metadata', 'name') === wantedName);
    return other === undefined ? only?.placeOf(steps) : undefined;
  }
  for (const { value, placeOf } of objects) {
    const path = pathTo(value, steps, type);
    if (path !== undefined) return placeOf(path);
  }
  return undefined;
}

/** The path of a value with this JSON type, or with any. Go's paths of fields leave out the indexes of lists and the keys of maps. */
function pathTo(value: unknown, steps: Path, type: string | undefined): Path | undefined {
  const [step, ...rest] = steps;
  const actual = Array.isArray(value) ? 'array' : typeof value;
  if (step === undefined && actual.startsWith(type ?? '')) return [];
  if (typeof value !== 'object' || value === null) return undefined;
  for (const [key, child] of Object.entries(value)) {
    const isLeftOut = step === undefined || (actual === 'array' && !/^\d+$/.test(step));
    const below = key === step || isLeftOut ? pathTo(child, key === step ? rest : steps, type) : undefined;
    if (below !== undefined) return [key, ...below];
  }
  return undefined;
}

function objectsOf(documents: readonly ManifestDocument[]): { value: Json; placeOf: (path: Path) => string }[] {
  return documents.flatMap((document) => {
    const found = parsed(document);
    return (isChainError(found) ? [] : found).map((one) => ({
      value: one.value as Json,
      placeOf: (path: Path) => `${document.file}:${document.line + one.placeOf(path).line - 1}`,
    }));
  });
}

function parsed({ file, text }: ManifestDocument): readonly FileDocument[] | ChainError {
  try {
    return documentsIn(file, text, contentError);
  } catch (error) {
    if (isChainError(error)) return error;
    throw error;
  }
}
