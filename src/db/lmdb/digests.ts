/**
 * Hashes, UUIDs and signatures are most of a record. As text they take twice their size, and deflate cannot win that back. This stores them as bytes,
 * each once, and leaves a marker in the text:
 *
 *     0xfb, 0xfc, 0xfd   the next hash, UUID or signature
 *     0xfe n             the n-th one again
 *     0xff byte          this byte
 */
const KINDS = [
  { marker: '\xfb', bytes: 32, encoding: 'hex' },
  { marker: '\xfc', bytes: 16, encoding: 'hex' },
  { marker: '\xfd', bytes: 64, encoding: 'base64' },
] as const;
const [HASH, UUID, SIGNATURE] = KINDS;
const REPEAT = '\xfe';
const ESCAPE = '\xff';
const REPEATABLE_MAX = 256;
const DIGEST =
  /["/](?:[0-9a-f]{64}|[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}|[A-Za-z0-9+/]{85}[AQgw]==)|[\xfb-\xff]/g;
const MARKER = /[\xfb-\xfd]|[\xfe\xff][^]/g;
const LENGTH_BYTES = 3;
/** So that the length of the digests fits its field. */
export const SPLIT_BYTES_MAX = 2 ** (8 * LENGTH_BYTES) - 1;

type Convert = (text: Buffer) => Uint8Array;

/**
 * Gives: length of the digests u24, the digests, the rest as `pack` makes it. The digests in `known` are not stored; the reader must know the same
 * ones.
 */
export function splitDigests(bytes: Uint8Array, pack: Convert, known: readonly string[] = []): Buffer {
  const seen = known.slice(0, REPEATABLE_MAX);
  const digests: Buffer[] = [];
  const text = latin1(bytes).replace(DIGEST, (match) => {
    if (match.length === 1) return ESCAPE + match;
    const digest = match.slice(1);
    const before = seen.indexOf(digest);
    if (before >= 0) return match.charAt(0) + REPEAT + String.fromCharCode(before);
    if (seen.length < REPEATABLE_MAX) seen.push(digest);
    const kind = digest.length === 2 * HASH.bytes ? HASH : digest.endsWith('=') ? SIGNATURE : UUID;
    digests.push(Buffer.from(kind === UUID ? digest.replaceAll('-', '') : digest, kind.encoding));
    return match.charAt(0) + kind.marker;
  });
  const head = Buffer.alloc(LENGTH_BYTES);
  head.writeUIntBE(
    digests.reduce((sum, { length }) => sum + length, 0),
    0,
    LENGTH_BYTES,
  );
  return Buffer.concat([head, ...digests, pack(Buffer.from(text, 'latin1'))]);
}

/** The reverse of `splitDigests`. Throws if the parts do not fit together. */
export function joinDigests(record: Uint8Array, unpack: Convert, known: readonly string[] = []): Buffer {
  const stored = Buffer.from(record.buffer, record.byteOffset, record.length);
  const end = LENGTH_BYTES + stored.readUIntBE(0, LENGTH_BYTES);
  const seen = known.slice(0, REPEATABLE_MAX);
  let at = LENGTH_BYTES;
  const text = latin1(unpack(stored.subarray(end))).replace(MARKER, (match) => {
    if (match.startsWith(ESCAPE)) return match.charAt(1);
    const kind = KINDS.find(({ marker }) => marker === match);
    if (kind === undefined) return seen[match.charCodeAt(1)] ?? fail();
    const digits = stored.toString(kind.encoding, at, (at += kind.bytes));
    const digest = kind === UUID ? digits.replace(/(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-') : digits;
    seen.push(digest);
    return digest;
  });
  return at === end && end <= stored.length ? Buffer.from(text, 'latin1') : fail();
}

export function digestsIn(bytes: Uint8Array): string[] {
  const matches = latin1(bytes).match(DIGEST) ?? [];
  return [...new Set(matches.flatMap((match) => (match.length > 1 ? [match.slice(1)] : [])))];
}

function latin1(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('latin1');
}

function fail(): never {
  throw new Error('the digests do not match the text');
}
