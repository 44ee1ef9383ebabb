import { hash as digest } from 'node:crypto';

/**
 * One file of a spool, `<place of its first entry, 15 digits>.spool`. Numbers big-endian:
 *
 *     header   magic (8 bytes), id of the spool (16)
 *     entry    length u32, checksum (16), bytes
 *
 * The magic KCSPOOL2 instead of KCSPOOL1 means that entries in files before this one do not count.
 *
 * The checksum is SHA-256 over the spool's id, the entry's position and its bytes, so an entry is valid only at its own position. Reading ends at the
 * first incomplete entry: its append was not finished, and therefore not acknowledged.
 */
const segmentHeaderBytes = 24;
const entryHeaderBytes = 20;
/** Each spool file is read into memory as a whole. */
export const entryBytesMax = 65_536;
const magic = Buffer.from('KCSPOOL1', 'latin1');
const firstMagic = Buffer.from('KCSPOOL2', 'latin1');
const checksumBytes = 16;
const namePattern = /^(\d{15})\.spool$/;

export function segmentName(first: number): string {
  return `${String(first).padStart(15, '0')}.spool`;
}

/** Position of a segment's first entry; undefined if the name is not that of a segment. */
export function firstOf(name: string): number | undefined {
  const digits = namePattern.exec(name)?.[1];
  return digits === undefined ? undefined : Number(digits);
}

export function segmentHeader(id: string, isFirst: boolean): Buffer {
  return Buffer.concat([isFirst ? firstMagic : magic, Buffer.from(id, 'hex')]);
}

/** The spool's id, and whether entries in files before this one are ignored; undefined if the header is incomplete. */
export function headerOf(bytes: Buffer): { readonly id: string; readonly isFirst: boolean } | undefined {
  const found = bytes.subarray(0, magic.length);
  const isFirst = found.equals(firstMagic);
  if (bytes.length < segmentHeaderBytes || (!isFirst && !found.equals(magic))) return undefined;
  return { id: bytes.toString('hex', magic.length, segmentHeaderBytes), isFirst };
}

export function encodeEntries(id: string, first: number, entries: readonly Uint8Array[]): Buffer {
  return Buffer.concat(
    entries.flatMap((entry, i) => {
      const length = Buffer.alloc(4);
      length.writeUInt32BE(entry.length);
      return [length, checksum(id, first + i, entry), entry];
    }),
  );
}

export function decodeEntries(id: string, first: number, bytes: Buffer): readonly Uint8Array[] {
  const entries: Uint8Array[] = [];
  for (let at = segmentHeaderBytes; at + entryHeaderBytes <= bytes.length;) {
    const length = bytes.readUInt32BE(at);
    const from = at + entryHeaderBytes;
    if (length > entryBytesMax || from + length > bytes.length) break;
    const entry = new Uint8Array(bytes.subarray(from, from + length));
    if (!checksum(id, first + entries.length, entry).equals(bytes.subarray(at + 4, from))) break;
    entries.push(entry);
    at = from + length;
  }
  return entries;
}

function checksum(id: string, place: number, entry: Uint8Array): Buffer {
  const head = Buffer.alloc(16 + 6);
  head.write(id, 0, 'hex');
  head.writeUIntBE(place, 16, 6);
  return digest('sha256', Buffer.concat([head, entry]), 'buffer').subarray(0, checksumBytes);
}
