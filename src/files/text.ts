import { legacyHookDecode } from '@exodus/bytes/encoding-lite.js';
import { utf8Encode } from '../codec/index.ts';
import { ChainError, isChainError } from '../errors/chain-error.ts';

/**
 * UTF-8, or UTF-16 with a byte order mark, as PowerShell's `>` writes it. Bytes that are not valid in the encoding become U+FFFD, which `documentsIn`
 * refuses where it matters.
 */
export const decodeText = (bytes: Uint8Array): string => legacyHookDecode(bytes);

/** The first line, which is all that counts of a file with a passphrase or a secret. */
export function firstLineOf(text: string): string {
  return text.split(/\r\n|\r|\n/, 1)[0] ?? '';
}

/** The number of the line that has this offset. */
export function lineAt(text: string, offset: number): number {
  let line = 1;
  for (let at = text.indexOf('\n'); at !== -1 && at < offset; at = text.indexOf('\n', at + 1)) line += 1;
  return line;
}

/** For JSON with a separate strict parser: adds the file and the line to the errors of `open`. */
export function openText<T>(file: string, text: string, open: (bytes: Uint8Array) => T): T {
  const bytes = utf8Encode(text);
  try {
    return open(bytes);
  } catch (cause) {
    if (!isChainError(cause)) throw cause;
    const { offset = 0 } = cause.payload as { readonly offset?: number };
    const line = bytes.subarray(0, offset).filter((byte) => byte === 0x0a).length + 1;
    throw new ChainError(cause.code, cause.payload, { cause, place: `${file}:${line}` });
  }
}
