import { ByteReader, ByteWriter } from '../../codec/index.ts';
import {
  decodeBlock,
  decodeCertificate,
  encodeSnapshotHead,
  BUCKET_COUNT,
  rightEdge,
  type SnapshotHead,
} from '../../ledger/index.ts';
import type { ApplicationInfo } from '../../ports/application.ts';
import type { BlockWrites } from '../../ports/state.ts';
import type { NodeDatabase } from '../../db/index.ts';

/** Buckets that one request may name. */
export const bucketsAskedMax = 1_024;
/** Bytes of one answer; a single bucket is sent whatever its size. */
const answerBytesMax = 4 * 1024 * 1024;
const bucketBytesMax = 15 * 1024 * 1024;
/** A state that was shown is kept as long as a peer asks for it at least this often. */
const unusedMs = 30_000;
/** When the kept state is this many blocks old, new requests get a newer one. */
const staleBlocks = 500;
const keptStatesMax = 2;
/** Limit for old buckets that have changed since. Above it, the state is dropped, and peers continue with a newer one. */
const savedBytesMax = 32 * 1024 * 1024;

interface RetainedState {
  readonly height: number;
  readonly head: Uint8Array;
  /** The old content of buckets that were written since. */
  readonly saved: Map<number, Uint8Array>;
  savedBytes: number;
  usedMs: number;
}

interface Deps {
  readonly app: { info(): ApplicationInfo; bucketHashes(): Uint8Array };
  readonly store: Pick<NodeDatabase, 'block' | 'certificate' | 'readBucket' | 'readNode' | 'readLeaf'>;
  readonly nowMs: () => number;
}

/**
 * Gives the state of one height to peers that are far behind while the chain continues: before a block overwrites a bucket, the old content is saved
 * in memory, up to a limit. Buckets that do not change are not copied, and without requests there is no work.
 */
export class SnapshotServer {
  readonly #deps: Deps;
  /** Newest last. */
  #kept: RetainedState[] = [];

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** Size of the saved buckets. */
  get savedBytes(): number {
    return this.#kept.reduce((sum, { savedBytes }) => sum + savedBytes, 0);
  }

  /** Call it before a block's buckets can be read from the database. */
  beforeCommit(writes: BlockWrites['buckets']): void {
    this.#forgetUnused();
    for (const kept of this.#kept) {
      for (const [bucket] of writes) {
        if (kept.saved.has(bucket)) continue;
        const bytes = Uint8Array.from(this.#deps.store.readBucket(bucket) ?? []);
        kept.saved.set(bucket, bytes);
        kept.savedBytes += bytes.length;
      }
    }
    this.#kept = this.#kept.filter(({ savedBytes }) => savedBytes <= savedBytesMax);
  }

  /** Answers `snapshot`: a head as in src/ledger/snapshot.ts; empty before the first block. */
  serveHead(request: Uint8Array): Uint8Array {
    new ByteReader(request).end();
    this.#forgetUnused();
    const { height } = this.#deps.app.info();
    if (height === 0) return new Uint8Array();
    const newest = this.#kept.at(-1);
    const kept = newest !== undefined && height - newest.height < staleBlocks ? newest : this.#keep();
    kept.usedMs = this.#deps.nowMs();
    return kept.head;
  }

  /** Answers `buckets`: the requested buckets that fit, in the order of the request; none if that state is not kept any more. */
  serveBuckets(request: Uint8Array): Uint8Array {
    const reader = new ByteReader(request);
    const height = reader.u64();
    const asked: number[] = [];
    for (let left = Math.min(reader.u16(), bucketsAskedMax); left > 0; left -= 1) asked.push(reader.u16());
    reader.end();
    const kept = this.#kept.find((candidate) => candidate.height === height);
    const writer = new ByteWriter();
    if (kept === undefined) return writer.u16(0).finish();
    kept.usedMs = this.#deps.nowMs();
    const found: (readonly [number, Uint8Array])[] = [];
    let bytes = 0;
    for (const bucket of asked) {
      const value = kept.saved.get(bucket) ?? this.#deps.store.readBucket(bucket) ?? new Uint8Array();
      bytes += value.length + 6;
      if (found.length > 0 && bytes > answerBytesMax) break;
      found.push([bucket, value]);
    }
    writer.u16(found.length);
    for (const [bucket, value] of found) writer.u16(bucket).lengthPrefixed(value, bucketBytesMax);
    return writer.finish();
  }

  #keep(): RetainedState {
    const { height } = this.#deps.app.info();
    const kept = { height, head: encodeSnapshotHead(this.#head()), saved: new Map(), savedBytes: 0, usedMs: 0 };
    this.#kept = [...this.#kept, kept].slice(-keptStatesMax);
    return kept;
  }

  #head(): SnapshotHead {
    const { app, store } = this.#deps;
    const { height, state } = app.info();
    const bytes = store.block(height);
    const certificate = store.certificate(height);
    if (bytes === undefined || certificate === undefined)
      throw new Error(`block ${height} is not in the node database`);
    const block = decodeBlock(bytes);
    const firstLeaf = state.logSize - block.txs.length - 1;
    const there = (what: string, value: Uint8Array | undefined): Uint8Array => {
      if (value === undefined) throw new Error(`${what} is not in the node database`);
      return value;
    };
    const leaves = Array.from({ length: block.txs.length + 1 }, (_, i) =>
      there(`leaf ${firstLeaf + i}`, store.readLeaf(firstLeaf + i)),
    );
    const edge = rightEdge(firstLeaf).map(([level, index]) =>
      there(`node ${level}/${index}`, store.readNode(level, index)),
    );
    const bucketHashes = app.bucketHashes();
    return { block, certificate: decodeCertificate(certificate), state, leaves, edge, bucketHashes };
  }

  #forgetUnused(): void {
    if (this.#kept.length === 0) return;
    const nowMs = this.#deps.nowMs();
    this.#kept = this.#kept.filter(({ usedMs }) => nowMs - usedMs < unusedMs);
  }
}

export function encodeBucketsRequest(height: number, buckets: readonly number[]): Uint8Array {
  const writer = new ByteWriter();
  writer.u64(height).u16(buckets.length);
  for (const bucket of buckets) writer.u16(bucket);
  return writer.finish();
}

/** Checks the form only. Throws CODEC_*. */
export function decodeBuckets(answer: Uint8Array): (readonly [bucket: number, bytes: Uint8Array])[] {
  const reader = new ByteReader(answer);
  const found: (readonly [number, Uint8Array])[] = [];
  for (let left = Math.min(reader.u16(), BUCKET_COUNT); left > 0; left -= 1)
    found.push([reader.u16(), reader.lengthPrefixed(bucketBytesMax)]);
  reader.end();
  return found;
}
