import { bytesEqual, canonicalJson, utf8Decode } from '../../codec/index.ts';
import type { Hash } from '../../types/brand.ts';
import type { Validator } from '../../types/chain.ts';
import type { Key, RefusalReason } from '../ports.ts';
import type { Batch, Operation } from './batch.ts';
import type { History } from './history.ts';
import { deadlineOf, leaseOf, SetHash, valueHashOf, type Counters, type Entry, type StoredEntry } from './state.ts';

/** etcd's limit. */
const ttlSecondsMax = 9_000_000_000;
const noValue = new Uint8Array();

/** The state after a block. */
export interface State {
  readonly counters: Counters;
  /** `SetHash.bytes`. */
  readonly sum: Uint8Array;
  readonly history: History;
  readonly deadlines: Map<string, number>;
}

export interface Applied {
  readonly succeeded: boolean;
  readonly revision: number;
  readonly previous?: Entry | undefined;
  readonly lease?: number;
}

/** The result of one operation. */
export type Outcome = Applied | RefusalReason;

/** The changes of one block. It never changes the state below it. */
export class Execution {
  readonly entries: StoredEntry[] = [];
  /** Null: removed. */
  readonly deadlines = new Map<string, number | null>();
  readonly outcomes = new Map<Hash, readonly Outcome[]>();
  readonly sum: SetHash;
  readonly #base: State;
  readonly #height: number;
  readonly #timeMs: number;
  readonly #counters: { -readonly [K in keyof Counters]: Counters[K] };
  readonly #latest = new Map<Key, Entry>();

  /** Begins with the deadlines that have passed. */
  constructor(base: State, height: number, timeMs: number) {
    this.#base = base;
    this.#height = height;
    this.#timeMs = timeMs;
    this.#counters = { ...base.counters };
    this.sum = new SetHash(base.sum, base.counters);
    const leases: number[] = [];
    base.deadlines.forEach((untilMs, name) => {
      if (untilMs >= timeMs) return;
      this.deadlines.set(name, null);
      this.sum.deadline(name, untilMs, -1);
      if (leaseOf(name) !== 0) leases.push(leaseOf(name));
    });
    for (const lease of leases.sort((a, b) => a - b)) this.#endLease(lease);
  }

  get counters(): Counters {
    return { ...this.#counters, items: this.sum.items, bytes: this.sum.size };
  }

  /** The caller has checked its signatures and its time, and that it is new. */
  run(batch: Batch, hash: Hash, org: string): void {
    this.#remember(deadlineOf.batch(hash), batch.notAfterMs);
    const outcomes = batch.operations.map((operation) => this.#apply(operation, batch, org));
    this.outcomes.set(hash, outcomes);
  }

  #apply(operation: Operation, batch: Batch, org: string): Outcome {
    const counters = this.#counters;
    const done = { succeeded: true, revision: counters.revision };
    switch (operation.type) {
      case 'write':
        return this.#write(operation, org);
      case 'grant': {
        const lease = ++counters.lastLease;
        this.#remember(deadlineOf.lease(lease), this.#timeMs + 1_000 * Math.min(operation.ttlSeconds, ttlSecondsMax));
        return { ...done, lease };
      }
      case 'compact':
        if (operation.revision <= counters.compacted) return 'compacted';
        if (operation.revision > counters.revision) return 'future-revision';
        counters.compacted = operation.revision;
        return done;
      case 'follow': {
        if (batch.mainHeight <= counters.mainHeight) return done;
        counters.mainHeight = batch.mainHeight;
        if (bytesEqual(operation.validators, canonicalJson(counters.validators))) return done;
        // An honest signer has compared these bytes with its main chain.
        counters.validators = JSON.parse(utf8Decode(operation.validators)) as Validator[];
        counters.validatorsSince = this.#height + 1;
        return done;
      }
    }
  }

  #write({ key, compare, value, lease, record }: Extract<Operation, { type: 'write' }>, org: string): Outcome {
    const previous = this.#get(key);
    const seen = (compare?.target === 'version' ? previous?.version : previous?.modRevision) ?? 0;
    if (compare !== null && seen !== compare.equals)
      return { succeeded: false, revision: this.#counters.revision, previous };
    if (value !== null && lease !== 0 && !this.#has(deadlineOf.lease(lease))) return 'lease-not-found';
    if (record !== null) {
      if (record.notAfterMs < this.#timeMs || this.#has(deadlineOf.record(record.id))) return 'denied';
      this.#remember(deadlineOf.record(record.id), record.notAfterMs);
    }
    if (value !== null || previous !== undefined) {
      this.#counters.revision += 1;
      this.#change(key, value, lease, org);
    }
    return { succeeded: true, revision: this.#counters.revision, previous };
  }

  /** One revision for all its keys. */
  #endLease(lease: number): void {
    const keys = [...this.#base.history.keysOfLease(lease)].sort();
    if (keys.length > 0) this.#counters.revision += 1;
    for (const key of keys) this.#change(key, null, 0, '');
  }

  #change(key: Key, value: Uint8Array | null, lease: number, org: string): void {
    const { revision } = this.#counters;
    const previous = this.#get(key);
    const entry: Entry = {
      key,
      createRevision: value === null ? 0 : (previous?.createRevision ?? revision),
      modRevision: revision,
      version: value === null ? 0 : (previous?.version ?? 0) + 1,
      lease: value === null ? 0 : lease,
      org,
      valueHash: value === null ? '' : valueHashOf(value),
      bytes: key.length + (value?.length ?? 0),
      position: this.entries.length,
    };
    if (previous !== undefined) this.sum.entry(previous, -1);
    if (value !== null) this.sum.entry(entry, 1);
    this.#latest.set(key, entry);
    this.entries.push([entry, value ?? noValue]);
  }

  #get(key: Key): Entry | undefined {
    const entry = this.#latest.get(key) ?? this.#base.history.get(key);
    return entry?.version === 0 ? undefined : entry;
  }

  #has(name: string): boolean {
    const changed = this.deadlines.get(name);
    return changed === undefined ? this.#base.deadlines.has(name) : changed !== null;
  }

  #remember(name: string, untilMs: number): void {
    this.deadlines.set(name, untilMs);
    this.sum.deadline(name, untilMs, 1);
  }
}
