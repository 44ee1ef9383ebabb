import type { StateReader } from '../ports/state.ts';
import { canonicalJson, utf8Decode } from '../codec/index.ts';
import type { StateOverlay } from '../ledger/state/state-overlay.ts';
import type { StateKey } from '../types/brand.ts';

/** For code that only reads: the documents of a block in execution, or of the committed state. */
export type ReadDocuments = Pick<DocumentReader, 'get'> & Partial<Pick<DocumentReader, 'derived'>>;

/** A pure function of some documents. */
type Derivation<T> = (docs: ReadDocuments) => T;

/** Parsed documents that are kept from block to block. About a dozen of them are needed by every transaction. */
const KEPT_MAX = 4_096;
/** Kept in place of a document that does not exist. Most reads find none, and a transaction repeats them when it is executed. */
const ABSENT = Symbol('absent');

/**
 * State values as parsed documents (the tree has canonical JSON). Each is parsed once, so never change a document that
 * you read.
 */
export class DocumentReader {
  #state: StateReader;
  protected readonly parsed = new Map<string, unknown>();
  readonly #derived = new Map<Derivation<unknown>, { readonly value: unknown; readonly keys: ReadonlySet<string> }>();

  constructor(state: StateReader) {
    this.#state = state;
  }

  /** Moves to the state after a block that changed these keys. Unchanged documents are not parsed again. */
  advance(state: StateReader, changed: Iterable<string>): void {
    this.#state = state;
    if (this.parsed.size > KEPT_MAX) this.parsed.clear();
    for (const key of changed) {
      this.parsed.delete(key);
      for (const [derive, { keys }] of this.#derived) if (keys.has(key)) this.#derived.delete(derive);
    }
  }

  /**
   * The result of `derive`, which is the same object until a document that it has read changes. `derive` must be a module's own function, because its
   * result is kept under it.
   */
  derived<T>(derive: Derivation<T>): T {
    return this.derivation(derive).value;
  }

  /** The same, with the keys that it has read. */
  derivation<T>(derive: Derivation<T>): { readonly value: T; readonly keys: ReadonlySet<string> } {
    return this.#derived.getOrInsertComputed(derive, () => {
      const keys = new Set<string>();
      const get = <D>(key: StateKey<D>): D | undefined => {
        keys.add(key);
        return this.get(key);
      };
      return { value: derive({ get }), keys };
    }) as { readonly value: T; readonly keys: ReadonlySet<string> };
  }

  get<T>(key: StateKey<T>): T | undefined {
    const known = this.parsed.get(key);
    if (known !== undefined) return known === ABSENT ? undefined : (known as T);
    const bytes = this.#state.get(key);
    if (bytes === undefined) {
      // Anybody can make a node look for keys that do not exist, also while no block comes.
      if (this.parsed.size <= KEPT_MAX) this.parsed.set(key, ABSENT);
      return undefined;
    }
    const value = parseDocument<T>(bytes);
    this.parsed.set(key, value);
    return value;
  }
}

/** The documents of a block in execution. */
export class Documents extends DocumentReader {
  readonly #overlay: StateOverlay;
  readonly #below: DocumentReader | undefined;
  /** Keys that this block has written, even if the write was rolled back. Only other keys may be read from `below`. */
  readonly #written = new Set<string>();
  /** During `encodingOnce`: documents that the overlay does not have yet. */
  #unencoded: Map<string, object> | undefined;

  /** `below`: documents of exactly the state that the overlay starts from. */
  constructor(overlay: StateOverlay, below?: DocumentReader) {
    super(overlay);
    this.#overlay = overlay;
    this.#below = below;
  }

  override get<T>(key: StateKey<T>): T | undefined {
    if (this.#below !== undefined && !this.#written.has(key)) return this.#below.get(key);
    return super.get(key);
  }

  override derived<T>(derive: Derivation<T>): T {
    const before = this.#below?.derivation(derive);
    return before?.keys.isDisjointFrom(this.#written) ? before.value : derive(this);
  }

  put<T extends object>(key: StateKey<T>, value: NoInfer<T>): void {
    this.#written.add(key);
    if (this.#unencoded === undefined) this.#overlay.put(key, canonicalJson(value));
    else this.#unencoded.set(key, value);
    this.parsed.set(key, value);
  }

  delete(key: string): void {
    this.#written.add(key);
    this.#unencoded?.delete(key);
    this.#overlay.delete(key);
    this.parsed.delete(key);
  }

  /**
   * Like `atomically`, for a body that writes the same documents many times: only their last versions are encoded. So only these are checked against
   * the largest size.
   */
  encodingOnce(body: () => void): void {
    this.atomically(() => {
      const outer = this.#unencoded;
      this.#unencoded = new Map();
      try {
        body();
        this.#encode();
      } finally {
        this.#unencoded = outer;
      }
    });
  }

  #encode(): void {
    for (const [key, value] of this.#unencoded ?? []) this.#overlay.put(key, canonicalJson(value));
    this.#unencoded?.clear();
  }

  /** Runs `body`. If it throws, all its writes are undone. */
  atomically<T>(body: () => T): T {
    this.#encode();
    const mark = this.#overlay.mark();
    try {
      return body();
    } catch (error) {
      this.#unencoded?.clear();
      this.#overlay.rollback(mark);
      this.parsed.clear();
      throw error;
    }
  }
}

/** This binary wrote the bytes, so they need no checks for external data. */
export function parseDocument<T>(bytes: Uint8Array): T {
  return JSON.parse(utf8Decode(bytes)) as T;
}

/** A document under an expiring key contains its own expiry time, because the same key may be written again later. */
export interface Expiring {
  readonly untilMs: number;
}

/** The same for a key that expires with a block, not at a time. */
export interface ExpiringByHeight {
  readonly untilHeight: number;
}
