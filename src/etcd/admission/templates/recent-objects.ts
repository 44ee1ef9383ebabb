import type { JsonObject } from '../../../types/json.ts';
import type { CheckedStore, KeyRange, KeyValue } from '../../ports.ts';
import { keyOf } from '../keys.ts';
import { readObject } from '../stored-object.ts';

/** A controller acts on its cache, which may be this far behind the store. */
const SENDER_AGE_MS = 10_000;
/** A signer checks later than the sender, by at most the life of a batch. It must not refuse, and report, what an honest sender accepted. */
const SIGNER_AGE_MS = 30_000;
const LISTED_MAX = 10_000;

export type RecentReads = Pick<CheckedStore, 'revision' | 'range' | 'replaced'>;

/** Objects as a controller may have seen them: the present versions first, then those that were just replaced or deleted. */
export class RecentObjects {
  readonly #store: RecentReads;
  readonly #ageMs: number;

  constructor(store: RecentReads, role: 'sender' | 'signer') {
    this.#store = store;
    this.#ageMs = role === 'sender' ? SENDER_AGE_MS : SIGNER_AGE_MS;
  }

  named(folder: string, namespace: string, name: string): Generator<JsonObject> {
    return this.#read({ key: keyOf({ folder, namespace, name }), end: '' });
  }

  replaced(folder: string, namespace: string, name: string): Generator<JsonObject> {
    return objectsOf(this.#store.replaced({ key: keyOf({ folder, namespace, name }), end: '' }, this.#ageMs));
  }

  all(folder: string, namespace: string): Generator<JsonObject> {
    const key = keyOf({ folder, namespace, name: '' });
    // `0` is the character after `/`.
    return this.#read({ key, end: `${key.slice(0, -1)}0` });
  }

  *#read(range: KeyRange): Generator<JsonObject> {
    yield* objectsOf(this.#store.range(range, this.#store.revision, LISTED_MAX));
    yield* objectsOf(this.#store.replaced(range, this.#ageMs));
  }
}

function* objectsOf(values: readonly KeyValue[]): Generator<JsonObject> {
  for (const stored of values) {
    const object = readObject(stored.value());
    if (typeof object !== 'string') yield object;
  }
}
