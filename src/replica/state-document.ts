import { utf8Decode } from '../codec/index.ts';
import type { ReadDocuments } from '../execution/documents.ts';
import type { LedgerReader } from '../ports/ledger-reader.ts';
import type { StateKey } from '../types/brand.ts';

type Reader = Pick<LedgerReader, 'stateGet'>;

/** Each write asks for the same few documents, and gets the same bytes until the next block. */
const texts = new WeakMap<Uint8Array, string>();

/** A document of the committed state, as the state machine wrote it; undefined if the key does not exist. */
export function stateText(reader: Reader, key: string): string | undefined {
  const bytes = reader.stateGet(key);
  return bytes === undefined ? undefined : texts.getOrInsertComputed(bytes, utf8Decode);
}

/** The parsed document. Its type is not checked, because only the state machine writes there. */
export function stateDocument<T>(reader: Reader, key: StateKey<T>): T | undefined {
  const text = stateText(reader, key);
  return text === undefined ? undefined : (JSON.parse(text) as T);
}

/** The same for the functions of the rules that only read. */
export function committedDocuments(reader: Reader): ReadDocuments {
  return { get: <T>(key: StateKey<T>) => stateDocument(reader, key) };
}
