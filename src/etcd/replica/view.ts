import type { Hash } from '../../types/brand.ts';
import { StoreRefusal, type Key, type KeyRange, type KeyValue, type StoreEvent, type StoreView } from '../ports.ts';
import type { StoreApplication } from '../state/application.ts';
import type { ValueCipher } from '../state/cipher.ts';
import { liveAt } from '../state/history.ts';
import { deadlineOf, type Entry } from '../state/state.ts';
import type { StoreDatabase } from './database.ts';

/** Reads of this node's copy: entries from memory, values from the database. */
export class View implements StoreView {
  readonly #app: StoreApplication;
  readonly #database: StoreDatabase;
  readonly #cipher: ValueCipher;

  constructor(app: StoreApplication, database: StoreDatabase, cipher: ValueCipher) {
    this.#app = app;
    this.#database = database;
    this.#cipher = cipher;
  }

  get revision(): number {
    return this.#app.state.counters.revision;
  }

  get compactedRevision(): number {
    return Math.max(this.#app.state.counters.compacted, this.#database.floor);
  }

  get sizeBytes(): number {
    return this.#app.state.history.bytes;
  }

  get height(): number {
    return this.#app.height;
  }

  isUsed(record: string): boolean {
    return this.#app.state.deadlines.has(deadlineOf.record(record));
  }

  /** A batch is remembered until it expires. */
  isExecuted(batch: Hash): boolean {
    return this.#app.state.deadlines.has(deadlineOf.batch(batch));
  }

  get(key: Key): KeyValue | undefined {
    const entry = this.#app.state.history.get(key);
    return entry && this.keyValue(entry);
  }

  /** Its value stays readable after a compaction. */
  held(key: Key): KeyValue | undefined {
    const entry = this.#app.state.history.get(key);
    return entry && this.keyValue(entry, this.#database.encrypted(entry));
  }

  range(range: KeyRange, revision: number, limit: number): KeyValue[] {
    const found: KeyValue[] = [];
    this.#scan(range, revision, (entry) => found.length < limit && found.push(this.keyValue(entry)) < limit);
    return found;
  }

  count(range: KeyRange, revision: number): number {
    let count = 0;
    this.#scan(range, revision, () => ++count > 0);
    return count;
  }

  events(range: KeyRange, from: number, revisionsMax: number): ReturnType<StoreView['events']> {
    // A snapshot has the keys of its revision, but not the changes that led to it.
    if (from < this.compactedRevision || from <= this.#database.floor) throw new StoreRefusal('compacted');
    const next = Math.max(from, Math.min(from + revisionsMax, this.revision + 1));
    const events = this.#app.state.history.changes(range, from, next).map(({ entry, previous }): StoreEvent => {
      const before = liveAt(previous, Infinity);
      const type = entry.version === 0 ? 'delete' : 'put';
      return { type, current: this.keyValue(entry), previous: before && this.keyValue(before) };
    });
    return { events, next };
  }

  keyValue(entry: Entry, encrypted?: Uint8Array): KeyValue {
    const { key, createRevision, modRevision, version, lease, org } = entry;
    const value = (): Buffer =>
      version === 0 ? Buffer.alloc(0) : this.#cipher.decrypt(key, encrypted ?? this.#database.encrypted(entry));
    return { key, createRevision, modRevision, version, lease, org, value };
  }

  #scan(range: KeyRange, revision: number, visit: (entry: Entry) => boolean): void {
    if (revision > this.revision) throw new StoreRefusal('future-revision');
    if (revision < this.compactedRevision) throw new StoreRefusal('compacted');
    this.#app.state.history.scan(range, revision, visit);
  }
}
