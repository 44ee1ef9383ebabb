import { brotliCompressSync, brotliDecompressSync, constants, deflateRawSync, inflateRawSync } from 'node:zlib';
import { BODY_DICTIONARY } from './body-dictionary.ts';
import { joinDigests, splitDigests } from './digests.ts';

/**
 * The stored form of a body. The body of a change has the old and the new object, which are nearly the same:
 *
 *     body bytes, which are JSON and so begin with none of the bytes below
 *     0x01 Brotli of the body bytes
 *     0xfe the body bytes as digests.ts splits them, deflated with the dictionary
 *     0xff, then in one of the two forms above: count u32, count times (length of the literal before the chunk u32, chunk u48), all literals
 *
 * No UTF-8 text has the first bytes of the last two.
 */
const FORM = { brotli: 0x01, deflate: 0xfe, pieces: 0xff } as const;
const COUNT_BYTES = 4;
const REFERENCE_BYTES = 10;
/** Beyond this, deflate's window of 32 KiB no longer reaches from the second object to the first. */
const DEFLATE_BYTES_MAX = 32 * 1024;
/** To pack more would take too much time from consensus. Also the limit for what a corrupt value may become. */
export const PACKED_BYTES_MAX = 4 * 1024 * 1024;
/** The lowest that finds the second object behind a large first one: 100 kB become 8 kB in half a millisecond. */
const BROTLI_QUALITY = 3;
/** Small buffers, as for leaves: with the defaults, the garbage collector takes more time than deflate. */
const DEFLATE = { dictionary: BODY_DICTIONARY, level: 6, memLevel: 6, chunkSize: 4096 };

/** Bytes of a body, or the number of a chunk that has them. */
export type Piece = Uint8Array | number;

/** The pieces of a body of at most `PACKED_BYTES_MAX`. */
export function encodePieces(pieces: readonly Piece[]): Uint8Array {
  const literals = pieces.filter((piece) => typeof piece !== 'number');
  const count = pieces.length - literals.length;
  if (count === 0) return pack(Buffer.concat(literals));
  const head = Buffer.alloc(COUNT_BYTES + count * REFERENCE_BYTES);
  let at = head.writeUInt32BE(count);
  let literalBytes = 0;
  for (const piece of pieces) {
    if (typeof piece === 'number') {
      at = head.writeUIntBE(piece, head.writeUInt32BE(literalBytes, at), 6);
      literalBytes = 0;
    } else literalBytes += piece.length;
  }
  return Buffer.concat([Buffer.of(FORM.pieces), pack(Buffer.concat([head, ...literals]))]);
}

/** Of any form. Undefined if the value is corrupt: other nodes have the body, too. */
export function decodePieces(record: Uint8Array): Piece[] | undefined {
  if (record[0] === FORM.pieces) return piecesIn(unpack(record.subarray(1)));
  const bytes = record[0] === FORM.brotli || record[0] === FORM.deflate ? unpack(record) : record;
  return bytes === undefined ? undefined : [bytes];
}

/** The chunks that a stored body refers to. */
export function chunksIn(record: Uint8Array | undefined): ReadonlySet<number> {
  const pieces = record?.[0] === FORM.pieces ? decodePieces(record) : undefined;
  return new Set(pieces?.filter((piece) => typeof piece === 'number'));
}

export function pack(bytes: Uint8Array): Uint8Array {
  if (bytes.length > DEFLATE_BYTES_MAX) return brotli(bytes);
  return Buffer.concat([Buffer.of(FORM.deflate), splitDigests(bytes, (text) => deflateRawSync(text, DEFLATE))]);
}

/** Undefined if the value is corrupt. */
export function unpack(packed: Uint8Array): Buffer | undefined {
  try {
    if (packed[0] === FORM.brotli)
      return brotliDecompressSync(packed.subarray(1), { maxOutputLength: PACKED_BYTES_MAX });
    // Escapes can double the text.
    const settings = { ...DEFLATE, maxOutputLength: 2 * DEFLATE_BYTES_MAX };
    return joinDigests(packed.subarray(1), (text) => inflateRawSync(text, settings));
  } catch {
    return undefined;
  }
}

function brotli(bytes: Uint8Array): Uint8Array {
  const params = { [constants.BROTLI_PARAM_QUALITY]: BROTLI_QUALITY, [constants.BROTLI_PARAM_SIZE_HINT]: bytes.length };
  return Buffer.concat([Buffer.of(FORM.brotli), brotliCompressSync(bytes, { params })]);
}

function piecesIn(list: Buffer | undefined): Piece[] | undefined {
  if (list === undefined || list.length < COUNT_BYTES) return undefined;
  const headBytes = COUNT_BYTES + list.readUInt32BE() * REFERENCE_BYTES;
  if (headBytes > list.length) return undefined;
  const pieces: Piece[] = [];
  let literal = headBytes;
  for (let at = COUNT_BYTES; at < headBytes; at += REFERENCE_BYTES) {
    const end = literal + list.readUInt32BE(at);
    pieces.push(list.subarray(literal, end), list.readUIntBE(at + 4, 6));
    literal = end;
  }
  return [...pieces, list.subarray(literal)];
}
