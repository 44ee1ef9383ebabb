import { hash as digest } from 'node:crypto';
import { crc32 } from 'node:zlib';
import { pack, unpack, type Piece } from './body-record.ts';
import { buckets } from './bucket-registry.ts';
import { chunksOf } from './chunking.ts';
import { hashKey, leafOf, numberKey, withLeaf } from './key.ts';
import type { Table, Write } from './table.ts';

/** The rows of a shorter chunk would cost more than it saves. */
const SHARED_BYTES_MIN = 512;
const CHECKSUM_BYTES = 4;
const COUNT_BYTES = 6;

interface Use {
  readonly hash: string;
  /** How many bodies have the chunk, once or more often. */
  readonly bodies: number;
}

/**
 * The parts that bodies have in common, stored once. A chunk goes with the last body that has it, in the same transaction, so an erasure leaves nothing
 * that only the erased body had. Chunks are numbered in order: the counts of one object share a page, and a reference is short.
 *
 * The caller must pass the writes of one call to the table before it makes the next.
 */
export class Chunks {
  readonly #table: Table;

  constructor(table: Table) {
    this.#table = table;
  }

  /**
   * Shares the chunks that are stored already, and those that the body has twice: what an update left as it was, and the next one probably will.
   * The rest stays in the body, where the old and the new version are packed together.
   */
  share(body: Buffer): { readonly pieces: Piece[]; readonly writes: Write[] } {
    const chunks = chunksOf(body).map((bytes) => ({
      bytes,
      hash: bytes.length < SHARED_BYTES_MIN ? undefined : digest('sha256', bytes, 'hex'),
    }));
    const ids = new Map<string | undefined, number>();
    const writes: Write[] = [];
    let lastId: number | undefined;
    for (const [hash, [first, second]] of Map.groupBy(chunks, (chunk) => chunk.hash)) {
      if (hash === undefined || first === undefined) continue;
      const known = this.idOf(hash);
      if (known === undefined && second === undefined) continue;
      const id = known ?? (lastId = (lastId ?? this.#lastId()) + 1);
      ids.set(hash, id);
      writes.push(useWrite(id, { hash, bodies: (this.use(id)?.bodies ?? 0) + 1 }));
      if (known === undefined) writes.push([hashKey('chunkId', hash), withLeaf(Buffer.alloc(0), id)]);
      // A damaged chunk is replaced, or it would spoil every later body too.
      if (this.#packed(id) === undefined) writes.push([numberKey('chunk', id), withChecksum(pack(first.bytes))]);
    }
    return { pieces: chunks.map(({ bytes, hash }) => ids.get(hash) ?? bytes), writes };
  }

  /** For a body that is deleted. */
  release(ids: ReadonlySet<number>): Write[] {
    return [...ids].flatMap((id): Write[] => {
      const use = this.use(id);
      return use === undefined ? [] : countWrites(id, { ...use, bodies: use.bodies - 1 });
    });
  }

  /** Corrects the counts, and drops the chunks that no body has. */
  recount(bodiesOf: ReadonlyMap<number, number>): Write[] {
    const { number } = buckets.chunkUse;
    return this.#table.keys({ from: Buffer.of(number), to: Buffer.of(number + 1) }).flatMap((key) => {
      const id = leafOf(key);
      const [use, bodies] = [this.use(id), bodiesOf.get(id) ?? 0];
      return use === undefined || use.bodies === bodies ? [] : countWrites(id, { ...use, bodies });
    });
  }

  /** The part of its stored size that falls to each body which has it. */
  bytesPerBody(id: number): number {
    return (this.#table.get(numberKey('chunk', id))?.length ?? 0) / (this.use(id)?.bodies ?? 1);
  }

  isDamaged(id: number): boolean {
    return this.use(id) !== undefined && this.#packed(id) === undefined;
  }

  /** Undefined if it is missing or damaged. */
  get(id: number): Uint8Array | undefined {
    const packed = this.#packed(id);
    return packed === undefined ? undefined : unpack(packed);
  }

  use(id: number): Use | undefined {
    const value = this.#table.get(numberKey('chunkUse', id));
    if (value?.length !== COUNT_BYTES + 32) return undefined;
    const row = Buffer.from(value);
    return { bodies: row.readUIntBE(0, COUNT_BYTES), hash: row.toString('hex', COUNT_BYTES) };
  }

  /** Undefined also if the chunk does not confirm the hash. */
  idOf(hash: string): number | undefined {
    const value = this.#table.get(hashKey('chunkId', hash));
    const id = value?.length === COUNT_BYTES ? leafOf(value) : undefined;
    return id !== undefined && this.use(id)?.hash === hash ? id : undefined;
  }

  #packed(id: number): Uint8Array | undefined {
    const value = this.#table.get(numberKey('chunk', id));
    if (value === undefined || value.length <= CHECKSUM_BYTES) return undefined;
    const packed = value.subarray(CHECKSUM_BYTES);
    return new DataView(value.buffer, value.byteOffset).getUint32(0) === crc32(packed) ? packed : undefined;
  }

  #lastId(): number {
    const { number } = buckets.chunk;
    const [key] = this.#table.keys({ from: Buffer.of(number), to: Buffer.of(number + 1), reverse: true, limit: 1 });
    return key === undefined ? 0 : leafOf(key);
  }
}

function countWrites(id: number, use: Use): Write[] {
  if (use.bodies > 0) return [useWrite(id, use)];
  return [numberKey('chunk', id), numberKey('chunkUse', id), hashKey('chunkId', use.hash)].map((key) => [key, null]);
}

function useWrite(id: number, { hash, bodies }: Use): Write {
  const count = Buffer.alloc(COUNT_BYTES);
  count.writeUIntBE(bodies, 0, COUNT_BYTES);
  return [numberKey('chunkUse', id), Buffer.concat([count, Buffer.from(hash, 'hex')])];
}

function withChecksum(packed: Uint8Array): Buffer {
  const checksum = Buffer.alloc(CHECKSUM_BYTES);
  checksum.writeUInt32BE(crc32(packed));
  return Buffer.concat([checksum, packed]);
}
