import { ChainError } from '../errors/chain-error.ts';

/** Lowercase hexadecimal, two digits per byte. */
export const toHex = (bytes: Uint8Array): string => bytes.toHex();

/** Strict inverse of toHex: uppercase, odd length and anything else is CODEC_HEX. */
export function fromHex(text: string): Uint8Array {
  if (text.length % 2 !== 0)
    throw new ChainError('CODEC_HEX', { offset: text.length, reason: 'an odd number of digits' });
  const offset = text.search(/[^0-9a-f]/);
  if (offset !== -1) throw new ChainError('CODEC_HEX', { offset, reason: 'a character outside 0-9a-f' });
  return Uint8Array.fromHex(text);
}
