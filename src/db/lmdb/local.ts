import { utf8Decode, utf8Encode } from '../../codec/index.ts';
import { isChainError } from '../../errors/chain-error.ts';
import { localKey } from './key.ts';
import type { Table } from './table.ts';

/** As long as a decided block waits. */
const soonMs = 100;

/** Data of this node only: last signed checkpoint, observer positions, mesh secrets. Never part of the chain's state. */
export class LocalValues {
  readonly #table: Table;
  readonly #prefix: string;

  constructor(table: Table, prefix = '') {
    this.#table = table;
    this.#prefix = prefix;
  }

  /** The values whose names start with `prefix`, without it. */
  within(prefix: string): LocalValues {
    return new LocalValues(this.#table, this.#prefix + prefix);
  }

  get(name: string): Uint8Array | undefined {
    return this.#table.get(this.#key(name));
  }

  text(name: string): string | undefined {
    const bytes = this.get(name);
    return bytes === undefined ? undefined : utf8Decode(bytes);
  }

  json<T>(name: string): T | undefined {
    const text = this.text(name);
    return text === undefined ? undefined : (JSON.parse(text) as T);
  }

  /**
   * Stores a value without waiting. If the database is closed, the earlier value stays. Every other error ends the process, because nothing can be
   * stored any more. `soon` lets it share the transaction of the next blocks: for a value that changes with each write to the cluster, and that a
   * start can work out again.
   */
  save(name: string, value: string | Uint8Array, when: 'now' | 'soon' = 'now'): void {
    const bytes = typeof value === 'string' ? utf8Encode(value) : value;
    this.#table.write([[this.#key(name), bytes]], when === 'soon' ? soonMs : 0).catch((error: unknown) => {
      if (!isChainError(error, 'STORE_CLOSED')) throw error;
    });
  }

  /** Visible immediately, durable when resolved. */
  put(name: string, value: Uint8Array): Promise<void> {
    return this.#table.write([[this.#key(name), value]]);
  }

  delete(name: string): Promise<void> {
    return this.#table.write([[this.#key(name), null]]);
  }

  /** Names (of at most 512 bytes; longer ones are stored by hash) that start with `prefix`, sorted by their bytes. */
  names(prefix: string): string[] {
    const from = this.#key(prefix);
    const keys = this.#table.keys({ from, to: Buffer.concat([from, Buffer.from([0xff])]) });
    return keys.map((key) => key.subarray(2).toString('utf8').slice(this.#prefix.length));
  }

  #key(name: string): Buffer {
    return localKey(this.#prefix + name);
  }
}
