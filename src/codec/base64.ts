import { ChainError } from '../errors/chain-error.ts';

/** RFC 4648 section 4: standard alphabet, padded. */
export const toBase64 = (bytes: Uint8Array): string => bytes.toBase64();

/** Strict inverse of toBase64: each byte string has exactly one valid text; any other text is CODEC_BASE64. */
export function fromBase64(text: string): Uint8Array {
  if (text.length % 4 !== 0)
    throw new ChainError('CODEC_BASE64', { offset: text.length, reason: 'the length is not a multiple of four' });
  // Even the strict decoder skips white space.
  const digits = text.length - (text.endsWith('==') ? 2 : text.endsWith('=') ? 1 : 0);
  const offset = text.slice(0, digits).search(/[^A-Za-z0-9+/]/);
  if (offset !== -1)
    throw new ChainError('CODEC_BASE64', { offset, reason: 'a character outside the standard alphabet' });
  try {
    return Uint8Array.fromBase64(text, { lastChunkHandling: 'strict' });
  } catch (cause) {
    throw new ChainError('CODEC_BASE64', { offset: digits - 1, reason: 'the padding bits are not zero' }, { cause });
  }
}
