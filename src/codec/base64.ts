import { ChainError } from '../errors/chain-error.ts';

/** RFC 4648 section 4: standard alphabet, padded. */
export const toBase64 = (bytes: Uint8Array): string => bytes.toBase64();

/** Strict inverse of toBase64: each byte string has exactly one valid text; any other text is CODEC_BASE64. */
export function fromBase64(text: string): Uint8Array {
  if (text.length % 4 !== 0)
    throw new ChainError('CODEC_BASE64', { offset: text.length, reason: 'the length is not a multiple of four' });
  let bytes: Uint8Array;
  try {
    bytes = Uint8Array.fromBase64(text, { lastChunkHandling: 'strict' });
  } catch (cause) {
    throw refusalOf(text, cause);
  }
  // Even the strict decoder skips white space. It then returns at least three bytes too few, and padding explains only two.
  if (bytes.length <= (text.length / 4) * 3 - 3) throw refusalOf(text);
  return bytes;
}

function refusalOf(text: string, cause?: unknown): ChainError<'CODEC_BASE64'> {
  const digits = text.length - (text.endsWith('==') ? 2 : text.endsWith('=') ? 1 : 0);
  const offset = text.slice(0, digits).search(/[^A-Za-z0-9+/]/);
  return offset === -1
    ? new ChainError('CODEC_BASE64', { offset: digits - 1, reason: 'the padding bits are not zero' }, { cause })
    : new ChainError('CODEC_BASE64', { offset, reason: 'a character outside the standard alphabet' });
}
