import { createHash } from 'node:crypto';
import { createReadStream, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { ChainError } from '../../../../src/errors/chain-error.ts';
import { documentsIn, type FileDocument, type Numbers } from '../../../../src/files/documents.ts';
import { INPUT_BYTES_MAX, TOO_LARGE } from '../../../../src/files/limits.ts';
import { decodeText } from '../../../../src/files/text.ts';
import { AliasBudget } from '../../../../src/files/yaml-limits.ts';
import type { NotarisedFile } from '../../../../src/modules/notary/types.ts';
import type { Hash } from '../../../../src/types/brand.ts';
import { contentError, readIfExists } from './home.ts';
import type { Terminal } from './terminal.ts';

/** Text of a file that must exist. Throws CLI_FILE. */
export function readText(file: string): string {
  const text = readIfExists(file);
  if (text === undefined) throw new ChainError('CLI_FILE', { file, reason: 'it does not exist' });
  return text;
}

/** The same, or standard input for `-`. */
export async function readInput(terminal: Terminal, file: string): Promise<string> {
  return file === '-' ? terminal.readStdin() : readText(file);
}

/** Text of standard input. Throws CLI_FILE. */
export async function readStream(input: AsyncIterable<Uint8Array>): Promise<string> {
  const chunks: Uint8Array[] = [];
  let size = 0;
  for await (const chunk of input) {
    size += chunk.length;
    if (size > INPUT_BYTES_MAX) throw new ChainError('CLI_FILE', { file: 'standard input', reason: TOO_LARGE });
    chunks.push(chunk);
  }
  return decodeText(Buffer.concat(chunks));
}

/** Name, size and SHA-256 of a file of any size. Throws CLI_FILE. */
export async function digestOf(file: string): Promise<NotarisedFile> {
  const refuse = (reason: string, cause?: unknown): ChainError =>
    new ChainError('CLI_FILE', { file, reason }, { cause });
  const hash = createHash('sha256');
  let size = 0;
  try {
    for await (const chunk of createReadStream(file)) {
      hash.update(chunk as Uint8Array);
      size += (chunk as Uint8Array).length;
    }
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException;
    if (code === 'ENOENT') throw refuse('it does not exist', cause);
    throw refuse(code === 'EISDIR' ? 'it is a directory: specify the files in it instead' : message, cause);
  }
  if (size === 0) throw refuse('the file is empty, so its hash proves nothing');
  return { name: basename(file), sha256: hash.digest('hex') as Hash, size };
}

/** Added by an operating system, a file manager or an archiver. */
export const isSystemFile = (name: string): boolean =>
  /^\.|^(?:thumbs\.db|ehthumbs\.db|desktop\.ini|__macosx)$|:zone\.identifier$/i.test(name);

/** All files of a directory, by name, without those of the system. Throws CLI_FILE. */
export function filesIn(folder: string, except: readonly string[] = []): ReadonlyMap<string, Uint8Array> {
  return filesNamed(folder, (name) => !except.includes(name));
}

/** The same, but only the wanted ones are read. */
export function filesNamed(folder: string, isWanted: (name: string) => boolean): ReadonlyMap<string, Uint8Array> {
  return attempt(folder, () => {
    const names = readdirSync(folder).filter((name) => !isSystemFile(name) && isWanted(name));
    return new Map(names.map((name) => [name, readFileSync(join(folder, name))]));
  });
}

/** Throws CLI_FILE if the directory has files: they would look as if they belonged to the new ones. */
export function checkEmptyFolder(folder: string): void {
  const found = statSync(folder, { throwIfNoEntry: false });
  if (found === undefined) return;
  const isEmpty = found.isDirectory() && readdirSync(folder).length === 0;
  if (!isEmpty)
    throw new ChainError('CLI_FILE', { file: folder, reason: 'it is not an empty directory; specify a new one' });
}

/** Only their owner may read them: they may have content that only members may see. */
export function writeFolder(folder: string, files: ReadonlyMap<string, Uint8Array>): void {
  attempt(folder, () => {
    mkdirSync(folder, { recursive: true });
    for (const [name, bytes] of files) writeFileSync(join(folder, name), bytes, { mode: 0o600 });
  });
}

/** Throws CLI_FILE if `body` throws. */
export function attempt<T>(file: string, body: () => T): T {
  try {
    return body();
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException;
    throw new ChainError('CLI_FILE', { file, reason: code === 'ENOENT' ? 'it does not exist' : message }, { cause });
  }
}

/**
 * All documents that -f names: files, directories (as kubectl reads them), or - for standard input. `what`: the expected content of each file. Throws
 * CLI_FILE, and CLI_CONFIG with line and column.
 */
export async function documentsOf(
  terminal: Terminal,
  filename: readonly string[],
  what: string,
  numbers?: Numbers,
): Promise<readonly FileDocument[]> {
  const found: FileDocument[] = [];
  const budget = new AliasBudget();
  for (const file of filename.flatMap(filesAt)) {
    const name = file === '-' ? 'standard input' : file;
    const documents = documentsIn(name, await readInput(terminal, file), contentError, numbers, budget);
    if (documents.length === 0)
      throw new ChainError('CLI_FILE', {
        file: name,
        reason: `${file === '-' ? 'it' : 'the file'} contains no ${what}`,
      });
    found.push(...documents);
  }
  return found;
}

/** Texts of the files that kubectl reads for these -f, as far as they are here. A pipe can be read only once, and kubectl did that. */
export function localTexts(filename: readonly string[], recursive: boolean): readonly string[] {
  return localFiles(filename, recursive).map(readText);
}

/** The regular files among them. */
export function localFiles(filename: readonly string[], recursive: boolean): readonly string[] {
  const files = filename.flatMap((path) => {
    if (statSync(path, { throwIfNoEntry: false })?.isDirectory() !== true) return [path];
    const names = readdirSync(path, { recursive, encoding: 'utf8' });
    return names.filter((name) => /\.(?:json|ya?ml)$/.test(name)).map((name) => join(path, name));
  });
  return files.filter((file) => statSync(file, { throwIfNoEntry: false })?.isFile() === true);
}

function filesAt(path: string): readonly string[] {
  if (path === '-' || statSync(path, { throwIfNoEntry: false })?.isDirectory() !== true) return [path];
  const files = readdirSync(path)
    .filter((name) => /\.(?:json|ya?ml)$/.test(name))
    .toSorted();
  if (files.length === 0)
    throw new ChainError('CLI_FILE', { file: path, reason: 'the directory has no .yaml, .yml or .json file' });
  return files.map((name) => join(path, name));
}
