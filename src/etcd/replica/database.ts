import { ByteReader, ByteWriter, canonicalJson, utf8Decode } from '../../codec/index.ts';
import { ChainError } from '../../errors/chain-error.ts';
import { decodeCertificate, decodeHeader, headerBytes } from '../../ledger/index.ts';
import { LocalValues, type CommittedBlock, type Table, type TableWrite } from '../../db/index.ts';
import type { BlockHeader, Certificate } from '../../types/chain.ts';
import type { StoreWrites } from '../state/application.ts';
import { readText, writeText } from '../state/batch.ts';
import type { State } from '../state/execution.ts';
import { History } from '../state/history.ts';
import type { Counters, Entry, StoredEntry } from '../state/state.ts';

/**
 * First bytes of keys, above those of `LocalValues`:
 *   head                                                   the last block, counters and set hash
 *   blocks | height (6)                                    time (8) | certificate | block
 *   states | generation (4) | 0 | revision (6) | position (4)   an entry with its encrypted value
 *   states | generation (4) | 1 | name                     a deadline
 * An import or a snapshot is written as a new generation, which counts from the moment that the head names it.
 */
const [head, blocks, states] = [0x80, 0x81, 0x82];
const headKey = Buffer.of(head);
const partBytesMax = 16 * 1024 * 1024;
/** Rows that one call of `prune` deletes of each kind. */
const pruneStep = 2_000;
const lingerMs = 100;
/**
 * A transaction of LMDB costs more than a small block. So blocks that may wait at all wait longer than consensus asks for, until there are this many
 * bytes, or half as many blocks as would make consensus wait for the disk.
 */
const lingering = { ms: 500, bytes: 256 * 1024, blocks: 32 };

/** All that describes a state, except its entries and deadlines. */
export interface Head {
  /** Null before the first block. */
  readonly last: { readonly header: BlockHeader; readonly certificate: Uint8Array } | null;
  readonly counters: Counters;
  readonly sum: Uint8Array;
}

interface Layout {
  generation: number;
  /** The revision of the import or snapshot: this node never had the changes up to it. */
  floor: number;
  blockBytes: number;
}

/** Blocks, entries and deadlines of the store. Writes are visible at once, and become durable in order. */
export class StoreDatabase {
  readonly local: LocalValues;
  readonly #table: Table;
  #layout: Layout = { generation: 0, floor: 0, blockBytes: 0 };
  #head: Head | undefined;
  #staging = 0;
  #lingering = { bytes: 0, blocks: 0 };

  constructor(table: Table) {
    this.#table = table;
    this.local = new LocalValues(table);
    const bytes = table.get(headKey);
    if (bytes === undefined) return;
    const reader = new ByteReader(bytes);
    this.#layout = { generation: reader.u32(), floor: reader.u64(), blockBytes: reader.u64() };
    this.#head = decodeHead(reader.lengthPrefixedView(partBytesMax));
  }

  /** Undefined in a new database. */
  get head(): Head | undefined {
    return this.#head;
  }

  get floor(): number {
    return this.#layout.floor;
  }

  get blockBytes(): number {
    return this.#layout.blockBytes;
  }

  /** Reads all entries. Those of the current generation must be durable. */
  load(): State & Head {
    const { generation } = this.#layout;
    const history = new History();
    const deadlines = new Map<string, number>();
    for (const [key, row] of this.#table.entries({ from: stateKey(generation), to: stateKey(generation + 1) }))
      if (key[5] === 0) history.add(decodeEntry(row, key.readUInt32BE(12))[0]);
      else deadlines.set(key.toString('latin1', 6), new ByteReader(row).u64());
    return { ...(this.#head as Head), history, deadlines };
  }

  /** An entry with its value, as `decodeEntry` reads it. */
  row(entry: Entry): Uint8Array {
    const row = this.#table.get(entryKey(this.#layout.generation, entry));
    if (row === undefined) throw new ChainError('ETCD_VALUE_MISSING', { revision: entry.modRevision });
    return row;
  }

  encrypted(entry: Entry): Uint8Array {
    const row = this.row(entry);
    return row.subarray(row.length - (entry.bytes - entry.key.length));
  }

  block(height: number): Uint8Array | undefined {
    return this.#stored(blockKey(height))?.block;
  }

  certificate(height: number): Uint8Array | undefined {
    const last = this.#head?.last;
    return last?.header.height === height ? last.certificate : this.#stored(blockKey(height))?.certificate;
  }

  decided(height: number): Certificate | undefined {
    const bytes = this.certificate(height);
    return bytes === undefined ? undefined : decodeCertificate(bytes);
  }

  commitBlock({ height, blockBytes, certificateBytes, writes }: CommittedBlock, linger = 0): Promise<void> {
    const { execution, header } = writes as StoreWrites;
    const start = new ByteWriter().u64(header.timeMs).lengthPrefixed(certificateBytes, partBytesMax);
    const block = Buffer.concat([start.u32(blockBytes.length).finish(), blockBytes]);
    this.#layout.blockBytes += block.length;
    const last = { header, certificate: certificateBytes };
    this.#head = { last, counters: execution.counters, sum: execution.sum.bytes };
    const rows = rowsOf(this.#layout.generation, execution.entries, execution.deadlines);
    const waiting = { bytes: this.#lingering.bytes + block.length, blocks: this.#lingering.blocks + 1 };
    const isDue = linger === 0 || waiting.bytes >= lingering.bytes || waiting.blocks >= lingering.blocks;
    this.#lingering = isDue ? { bytes: 0, blocks: 0 } : waiting;
    return this.#table.write([...rows, [blockKey(height), block], this.#headWrite()], isDue ? 0 : lingering.ms);
  }

  /** Resolves when all writes so far are durable. None waits for others any more. */
  flush(): Promise<void> {
    return this.#table.write([]);
  }

  /** Begins a generation. What an earlier call has staged is given up. */
  beginStaging(): void {
    const [highest] = this.#table.keys({ from: stateKey(0), to: Buffer.of(states + 1), reverse: true, limit: 1 });
    this.#staging = Math.max(this.#layout.generation, highest?.readUInt32BE(1) ?? 0) + 1;
  }

  stage(entries: readonly StoredEntry[], deadlines: Iterable<readonly [string, number]>): Promise<void> {
    return this.#table.write(rowsOf(this.#staging, entries, deadlines));
  }

  endStaging(): void {
    this.#staging = 0;
  }

  /** Makes the staged generation the state. */
  adopt(adopted: Head, floor: number): Promise<void> {
    this.#layout = { ...this.#layout, generation: this.#staging, floor };
    this.#head = adopted;
    this.endStaging();
    return this.#table.write([this.#headWrite()]);
  }

  /** Deletes these entries, some rows of unused generations, and some of the oldest blocks, as far as `isSurplus` allows. The last block stays. */
  async prune(entries: readonly Entry[], isSurplus: (height: number, timeMs: number) => boolean): Promise<void> {
    const { generation } = this.#layout;
    const end = this.#staging === 0 ? Buffer.of(states + 1) : stateKey(this.#staging);
    const keys = [
      ...entries.map((entry) => entryKey(generation, entry)),
      ...this.#table.keys({ from: stateKey(0), to: stateKey(generation), limit: pruneStep }),
      ...this.#table.keys({ from: stateKey(generation + 1), to: end, limit: pruneStep }),
    ];
    const range = { from: blockKey(0), to: blockKey(this.#head?.last?.header.height ?? 0) };
    const isPruned = (key: Buffer | undefined): number => {
      const stored = key && this.#stored(key);
      return key && stored && isSurplus(key.readUIntBE(1, 6), stored.timeMs) ? stored.bytes : 0;
    };
    if (isPruned(this.#table.keys({ ...range, limit: 1 })[0]) > 0)
      for (const key of this.#table.keys({ ...range, limit: pruneStep })) {
        const bytes = isPruned(key);
        if (bytes === 0) break;
        this.#layout.blockBytes -= bytes;
        keys.push(key);
      }
    if (keys.length > 0)
      await this.#table.write([...keys.map((key): TableWrite => [key, null]), this.#headWrite()], lingerMs);
  }

  close(): Promise<void> {
    return this.#table.close();
  }

  #stored(key: Buffer): { timeMs: number; certificate: Uint8Array; block: Uint8Array; bytes: number } | undefined {
    const row = this.#table.get(key);
    if (row === undefined) return undefined;
    const reader = new ByteReader(row);
    const [timeMs, certificate] = [reader.u64(), reader.lengthPrefixedView(partBytesMax)];
    return { timeMs, certificate, block: reader.lengthPrefixedView(partBytesMax), bytes: row.length };
  }

  #headWrite(): TableWrite {
    const { generation, floor, blockBytes } = this.#layout;
    const writer = new ByteWriter().u32(generation).u64(floor).u64(blockBytes);
    return [headKey, writer.lengthPrefixed(encodeHead(this.#head as Head), partBytesMax).finish()];
  }
}

function blockKey(height: number): Buffer {
  const key = Buffer.alloc(7, blocks);
  key.writeUIntBE(height, 1, 6);
  return key;
}

function stateKey(generation: number, restBytes = 0): Buffer {
  const key = Buffer.allocUnsafe(5 + restBytes).fill(0);
  key[0] = states;
  key.writeUInt32BE(generation, 1);
  return key;
}

function entryKey(generation: number, { modRevision, position }: Entry): Buffer {
  const key = stateKey(generation, 11);
  key.writeUIntBE(modRevision, 6, 6);
  key.writeUInt32BE(position, 12);
  return key;
}

function rowsOf(
  generation: number,
  entries: readonly StoredEntry[],
  deadlines: Iterable<readonly [string, number | null]>,
): TableWrite[] {
  const rows = entries.map((stored): TableWrite => [entryKey(generation, stored[0]), encodeEntry(stored)]);
  for (const [name, untilMs] of deadlines) {
    const key = stateKey(generation, 1 + name.length);
    key.write(`\x01${name}`, 5, 'latin1');
    rows.push([key, untilMs === null ? null : new ByteWriter().u64(untilMs).finish()]);
  }
  return rows;
}

/** The value comes last. */
function encodeEntry([entry, encrypted]: StoredEntry): Uint8Array {
  const writer = new ByteWriter().u64(entry.createRevision).u64(entry.modRevision).u64(entry.version).u64(entry.lease);
  for (const text of [entry.key, entry.org, entry.valueHash]) writeText(writer, text);
  return Buffer.concat([writer.u32(encrypted.length).finish(), encrypted]);
}

/** Throws CODEC_*. */
export function decodeEntry(row: Uint8Array, position: number): StoredEntry {
  const reader = new ByteReader(row);
  const [createRevision, modRevision, version, lease] = [reader.u64(), reader.u64(), reader.u64(), reader.u64()];
  const [key, org, valueHash] = [readText(reader), readText(reader, 256), readText(reader, 64)];
  const encrypted = reader.lengthPrefixedView(partBytesMax);
  const bytes = key.length + encrypted.length;
  return [{ key, createRevision, modRevision, version, lease, org, valueHash, bytes, position }, encrypted];
}

/** The head is written with every block, and the validators seldom change. */
const encodedSets = new WeakMap<Counters['validators'], Uint8Array>();

export function encodeHead({ last, counters, sum }: Head): Uint8Array {
  const { revision, compacted, lastLease, mainHeight, items, bytes, validatorsSince, validators } = counters;
  const writer = new ByteWriter();
  for (const number of [revision, compacted, lastLease, mainHeight, items, bytes, validatorsSince]) writer.u64(number);
  const set = encodedSets.get(validators) ?? canonicalJson(validators);
  encodedSets.set(validators, set);
  for (const part of [set, sum]) writer.lengthPrefixed(part, partBytesMax);
  if (last !== null)
    for (const part of [headerBytes(last.header), last.certificate]) writer.lengthPrefixed(part, partBytesMax);
  return writer.finish();
}

/** Throws if the bytes are no head. Nothing in it is verified. */
export function decodeHead(encoded: Uint8Array): Head {
  const reader = new ByteReader(encoded);
  const part = (): Uint8Array => reader.lengthPrefixed(partBytesMax);
  const counters = {
    revision: reader.u64(),
    compacted: reader.u64(),
    lastLease: reader.u64(),
    mainHeight: reader.u64(),
    items: reader.u64(),
    bytes: reader.u64(),
    validatorsSince: reader.u64(),
    validators: JSON.parse(utf8Decode(part())) as Counters['validators'],
  };
  const sum = part();
  return { counters, sum, last: reader.left === 0 ? null : { header: decodeHeader(part()), certificate: part() } };
}
