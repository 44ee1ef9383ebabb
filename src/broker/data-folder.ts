import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import type * as z from 'zod';
import { ChainError } from '../errors/chain-error.ts';
import { replaceDurableFile } from '../files/durable-file.ts';
import { syncDirectory } from '../files/sync-directory.ts';

export function makeFolder(folder: string): void {
  if (mkdirSync(folder, { recursive: true, mode: 0o700 }) !== undefined) syncDirectory(dirname(folder));
}

/** When this returns, the file survives a power failure. After a crash before that, it has the old or the new content. */
export function writeData(file: string, content: object): void {
  replaceDurableFile(file, `${JSON.stringify(content)}\n`, 0o600);
}

/** Undefined if there is no such file. Throws BROKER_DATA, without the content, which may be secret. */
export function readData<T>(file: string, schema: z.ZodType<T>): T | undefined {
  if (!existsSync(file)) return undefined;
  const text = readFileSync(file, 'utf8');
  try {
    return schema.parse(JSON.parse(text));
  } catch {
    throw new ChainError('BROKER_DATA', { file, problem: 'the file is corrupt, or was written by a later release' });
  }
}
