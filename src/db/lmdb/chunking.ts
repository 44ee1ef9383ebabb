import { createHash } from 'node:crypto';

/**
 * Cuts a body so that equal content gives equal chunks, wherever it stands. This is not part of the format: other cuts only share less with the chunks
 * that are stored already.
 */

/** Metadata and status change with nearly every write, and must not take the end of the data or spec with them. */
const SECTION = /"(?:new|old|data|metadata|spec|status)":\{|"operation":/g;
/** A change costs the chunk that it is in, and each chunk costs three rows. These limits give about 3 kB. */
const CHUNK_BYTES_MIN = 2_048;
const CHUNK_BYTES_MAX = 8_192;
const BOUNDARY_BITS = 10;
/** The rolling hash depends on this many bytes. */
const WINDOW_BYTES = 32;
const GEAR = Int32Array.from({ length: 256 }, (_, byte) =>
  createHash('sha256').update(Uint8Array.of(byte)).digest().readInt32BE(),
);

/** Views of `body`, in order and without gaps. */
export function chunksOf(body: Buffer): Buffer[] {
  const sectionEnds = [
    ...body
      .toString('latin1')
      .matchAll(SECTION)
      .map(({ index }) => index),
    body.length,
  ];
  const chunks: Buffer[] = [];
  let start = 0;
  for (const sectionEnd of sectionEnds)
    while (start < sectionEnd) {
      const end = boundary(body, start + CHUNK_BYTES_MIN, Math.min(sectionEnd, start + CHUNK_BYTES_MAX));
      chunks.push(body.subarray(start, end));
      start = end;
    }
  return chunks;
}

/** Content-defined chunking with a gear hash, as in FastCDC (Xia et al., 2016). */
function boundary(body: Buffer, earliest: number, latest: number): number {
  let hash = 0;
  for (let at = earliest - WINDOW_BYTES; at < latest; at++) {
    hash = ((hash << 1) + (GEAR[body[at] as number] as number)) | 0;
    if (at >= earliest && hash >>> (32 - BOUNDARY_BITS) === 0) return at;
  }
  return latest;
}
