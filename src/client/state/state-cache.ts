import type { CertifiedHead } from '../../ledger/index.ts';
import type { StateValues } from '../state-values.ts';

/** State keys in one request: its first line must stay below the 16 KiB that servers read. */
export const keysPerRequest = 100;

interface StateRequest {
  readonly keys: Set<string>;
  readonly answer: Promise<StateValues>;
  isSent: boolean;
}

/**
 * Answers reads from earlier answers, and joins those that begin together into one request. All values of one read come from one height, as they do
 * from a node.
 */
export class StateCache {
  readonly #fetch: (keys: readonly string[]) => Promise<StateValues>;
  /** By height. */
  readonly #known = new Map<number, { head: CertifiedHead; values: Map<string, Uint8Array | undefined> }>();
  readonly #requests = new Set<StateRequest>();

  constructor(fetch: (keys: readonly string[]) => Promise<StateValues>) {
    this.#fetch = fetch;
  }

  headAt(height: number): CertifiedHead | undefined {
    return this.#known.get(height)?.head;
  }

  add({ head, values }: StateValues): void {
    const known = this.#known.getOrInsert(head.header.height, { head, values: new Map() });
    for (const [key, value] of values) known.values.set(key, value);
  }

  /** At most `keysPerRequest` keys. */
  async read(keys: readonly string[]): Promise<StateValues> {
    const newestFirst = [...this.#known].toSorted(([a], [b]) => b - a).map(([, state]) => state);
    const known = newestFirst.find(({ values }) => keys.every((key) => values.has(key)));
    const { head, values } = known ?? (await this.#requestFor(keys).answer);
    return { head, values: new Map(keys.map((key) => [key, values.get(key)])) };
  }

  #requestFor(keys: readonly string[]): StateRequest {
    const wanted = new Set(keys);
    const requests = [...this.#requests];
    const request =
      requests.find((one) => wanted.isSubsetOf(one.keys)) ??
      requests.find((one) => !one.isSent && wanted.union(one.keys).size <= keysPerRequest) ??
      this.#newRequest();
    for (const key of keys) request.keys.add(key);
    return request;
  }

  #newRequest(): StateRequest {
    const send = async (): Promise<StateValues> => {
      // A tick that a promise has asked for runs after all other promises, so every part of the command has named its keys by then.
      await Promise.resolve();
      await new Promise((resolve) => process.nextTick(resolve));
      request.isSent = true;
      const state = await this.#fetch([...request.keys]).finally(() => this.#requests.delete(request));
      this.add(state);
      return state;
    };
    const request: StateRequest = { keys: new Set(), answer: send(), isSent: false };
    this.#requests.add(request);
    return request;
  }
}
