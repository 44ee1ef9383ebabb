import { closeSync, openSync, readSync } from 'node:fs';
import { JSON_LIMITS_DEFAULT } from '../codec/json-parse.ts';

const MIB = 1024 * 1024;

/** One file, standard input, or all manifests of one command. */
export const INPUT_BYTES_MAX = 32 * MIB;
/** The text of a file that is parsed here, and all that the aliases of a command add. The largest genesis has this size. */
export const DOCUMENT_CHARS_MAX = 8 * MIB;
/** The API server refuses a larger request, so no object has a longer string either. */
export const OBJECT_BYTES_MAX = 3 * MIB;
/** The parser needs about 400 bytes of memory for a token. A plan with 10,000 user mappings has 350,000. */
export const TOKENS_MAX = 400_000;
/** Each costs the parser as much as ten tokens. */
export const DOCUMENTS_MAX = 20_000;
/** Levels of mappings and lists: as many as the webhook reads. */
export const DEPTH_MAX = JSON_LIMITS_DEFAULT.depthMax;

export const sizeText = (bytes: number): string => `${Math.ceil((10 * bytes) / MIB) / 10} MiB`;

export const TOO_LARGE = `it is larger than the limit of ${sizeText(INPUT_BYTES_MAX)}`;
export const OBJECT_LIMIT = `the limit of the API server is ${sizeText(OBJECT_BYTES_MAX)}`;
export const TOO_DEEP = `it is nested deeper than the limit of ${DEPTH_MAX} levels`;

/** Like readFileSync, but throws a RangeError above INPUT_BYTES_MAX. It counts while it reads, because a pipe has no size. */
export function readLimited(file: string): Uint8Array {
  const descriptor = openSync(file, 'r');
  try {
    const chunks: Uint8Array[] = [];
    const buffer = Buffer.allocUnsafe(64 * 1024);
    for (let size = 0; size <= INPUT_BYTES_MAX;) {
      const count = readSync(descriptor, buffer);
      if (count === 0) return Buffer.concat(chunks);
      chunks.push(Buffer.from(buffer.subarray(0, count)));
      size += count;
    }
    throw new RangeError(TOO_LARGE);
  } finally {
    closeSync(descriptor);
  }
}
