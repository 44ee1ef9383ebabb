import type { Key, KeyRange } from '../ports.ts';
import type { Entry } from './state.ts';

/** An entry, and the one that it replaced until that is compacted. */
export interface Link {
  readonly entry: Entry;
  previous: Link | undefined;
}

interface Slot {
  readonly key: Key;
  latest: Link;
}

const chunkSlotsMax = 512;

/** All entries that are not compacted, by key and by revision. Like etcd's index it is in memory, and the values are not. */
export class History {
  /** Of all entries. */
  bytes = 0;
  readonly #slots = new Map<Key, Slot>();
  /** All slots in the order of their keys, in chunks so that an insertion moves few. None is empty. */
  readonly #sorted: Slot[][] = [];
  /** In the order of their revisions. */
  readonly #log: Link[] = [];
  readonly #leased = new Map<number, Set<Key>>();

  /** Undefined if the key does not exist. */
  get(key: Key): Entry | undefined {
    return liveAt(this.#slots.get(key)?.latest, Infinity);
  }

  keysOfLease(lease: number): Iterable<Key> {
    return this.#leased.get(lease) ?? [];
  }

  /** In the order of the revisions. */
  add(entry: Entry): void {
    const { key, lease } = entry;
    const slot = this.#slots.get(key);
    const link = { entry, previous: slot?.latest };
    const before = slot?.latest.entry.lease ?? 0;
    const leased = this.#leased.get(before);
    if (leased?.delete(key) === true && leased.size === 0) this.#leased.delete(before);
    if (lease !== 0) this.#leased.set(lease, (this.#leased.get(lease) ?? new Set<Key>()).add(key));
    if (slot === undefined) this.#insert({ key, latest: link });
    else slot.latest = link;
    this.#log.push(link);
    this.bytes += entry.bytes;
  }

  /** Visits the keys that existed at the revision, in order, until `visit` returns false. */
  scan(range: KeyRange, revision: number, visit: (entry: Entry) => boolean): void {
    let { chunk, at } = this.#find(range.key);
    for (let slots = this.#sorted[chunk]; slots !== undefined; slots = this.#sorted[++chunk], at = 0) {
      const isInside = isIn(range, (slots.at(-1) as Slot).key);
      for (let slot = slots[at]; slot !== undefined; slot = slots[++at]) {
        if (!isInside && !isIn(range, slot.key)) return;
        const entry = liveAt(slot.latest, revision);
        if (entry !== undefined && !visit(entry)) return;
      }
    }
  }

  /** The changes in the range with a revision from `from` up to, but not including, `to`. */
  changes(range: KeyRange, from: number, to: number): Link[] {
    const found: Link[] = [];
    let at = firstWhere(this.#log, ({ entry }) => entry.modRevision >= from);
    for (let link = this.#log[at]; link !== undefined && link.entry.modRevision < to; link = this.#log[++at])
      if (isIn(range, link.entry.key)) found.push(link);
    return found;
  }

  /**
   * Forgets what only revisions below this one need, for at most `limit` changes, and returns those entries. The changes at the revision itself
   * keep what they replaced: a watch may begin there.
   */
  forgetBelow(revision: number, limit: number): Entry[] {
    const count = firstWhere(this.#log, ({ entry }) => entry.modRevision >= revision);
    const gone: Entry[] = [];
    for (const link of this.#log.splice(0, Math.min(limit, count))) {
      const { entry, previous } = link;
      if (previous !== undefined) gone.push(previous.entry);
      link.previous = undefined;
      // A deletion that is not the latest goes with its successor.
      if (entry.version > 0 || this.#slots.get(entry.key)?.latest !== link) continue;
      gone.push(entry);
      this.#remove(entry.key);
    }
    for (const { bytes } of gone) this.bytes -= bytes;
    return gone;
  }

  /** The place of the first key that is not below this one. It is in the last chunk at the latest. */
  #find(key: Key): { chunk: number; at: number } {
    const first = firstWhere(this.#sorted, (slots) => (slots.at(-1) as Slot).key >= key);
    const chunk = Math.max(0, Math.min(first, this.#sorted.length - 1));
    return { chunk, at: firstWhere(this.#sorted[chunk] ?? [], (slot) => slot.key >= key) };
  }

  #insert(slot: Slot): void {
    this.#slots.set(slot.key, slot);
    const { chunk, at } = this.#find(slot.key);
    const slots = (this.#sorted[chunk] ??= []);
    slots.splice(at, 0, slot);
    if (slots.length > chunkSlotsMax) this.#sorted.splice(chunk + 1, 0, slots.splice(chunkSlotsMax / 2));
  }

  #remove(key: Key): void {
    this.#slots.delete(key);
    const { chunk, at } = this.#find(key);
    const slots = this.#sorted[chunk] as Slot[];
    slots.splice(at, 1);
    if (slots.length === 0) this.#sorted.splice(chunk, 1);
  }
}

export function liveAt(latest: Link | undefined, revision: number): Entry | undefined {
  let link = latest;
  while (link !== undefined && link.entry.modRevision > revision) link = link.previous;
  return link !== undefined && link.entry.version > 0 ? link.entry : undefined;
}

function isIn({ key: first, end }: KeyRange, key: Key): boolean {
  return end === '' ? key === first : key >= first && (end === '\0' || key < end);
}

/** Binary search in a list whose items all satisfy `holds` from some index on. */
function firstWhere<T>(items: readonly T[], holds: (item: T) => boolean): number {
  let [low, high] = [0, items.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (holds(items[middle] as T)) high = middle;
    else low = middle + 1;
  }
  return low;
}
