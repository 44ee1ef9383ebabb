import { ChainError } from '../errors/chain-error.ts';

// The pure directories use only these two parts of the platform besides the language; both are the same everywhere.
declare class TextEncoder {
  encode(text: string): Uint8Array;
}
declare class TextDecoder {
  constructor(label: 'utf-8', options: { fatal: true; ignoreBOM: true });
  decode(bytes: Uint8Array): string;
}

const encoder = new TextEncoder();
// ignoreBOM keeps a byte order mark in the text, so that it is refused or kept like any other character, never dropped silently.
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** UTF-8 of a text. CODEC_SURROGATE for a lone surrogate, which a plain encoder would silently replace. */
export function utf8Encode(text: string): Uint8Array {
  if (!text.isWellFormed()) throw new ChainError('CODEC_SURROGATE', { offset: text.search(/\p{Surrogate}/u) });
  return encoder.encode(text);
}

/** Strict inverse of utf8Encode. Throws CODEC_UTF8. */
export function utf8Decode(bytes: Uint8Array): string {
  try {
    return decoder.decode(bytes);
  } catch (cause) {
    throw new ChainError('CODEC_UTF8', {}, { cause });
  }
}
