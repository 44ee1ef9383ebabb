import { ChainError } from '../errors/chain-error.ts';

const DIGITS = '0123456789abcdef';
/** Few enough to be the arguments of one call. */
const PIECE_BYTES = 1_024;
const HASH_BYTES = 32;
/** Almost every input is a hash. A new array for each would be ten times the size of its text. */
const hashCodes: number[] = [];
const INVALID = 255;
const DIGIT_VALUE = new Uint8Array(128).fill(INVALID);
for (let i = 0; i < DIGITS.length; i++) DIGIT_VALUE[DIGITS.charCodeAt(i)] = i;

/** Lowercase hexadecimal, two digits per byte. Written in one piece: V8 would store a text that grows digit by digit as a tree of its parts. */
export function toHex(bytes: Uint8Array): string {
  if (bytes.length === HASH_BYTES) return textOf(bytes, hashCodes);
  let text = '';
  for (let from = 0; from < bytes.length; from += PIECE_BYTES)
    text += textOf(bytes.subarray(from, from + PIECE_BYTES), []);
  return text;
}

/** `codes` is overwritten, and must not be longer than the result. */
function textOf(bytes: Uint8Array, codes: number[]): string {
  for (let i = 0; i < bytes.length; i++) {
    const byte = bytes[i] ?? 0;
    codes[2 * i] = DIGITS.charCodeAt(byte >> 4);
    codes[2 * i + 1] = DIGITS.charCodeAt(byte & 15);
  }
  return String.fromCharCode(...codes);
}

/** Strict inverse of toHex: uppercase, odd length and anything else is CODEC_HEX. */
export function fromHex(text: string): Uint8Array {
  if (text.length % 2 !== 0) {
    throw new ChainError('CODEC_HEX', { offset: text.length, reason: 'an odd number of digits' });
  }
  const bytes = new Uint8Array(text.length / 2);
  for (let i = 0; i < bytes.length; i++) {
    const high = DIGIT_VALUE[text.charCodeAt(2 * i)] ?? INVALID;
    const low = DIGIT_VALUE[text.charCodeAt(2 * i + 1)] ?? INVALID;
    if (high === INVALID || low === INVALID) {
      const offset = high === INVALID ? 2 * i : 2 * i + 1;
      throw new ChainError('CODEC_HEX', { offset, reason: 'a character outside 0-9a-f' });
    }
    bytes[i] = (high << 4) | low;
  }
  return bytes;
}
