export interface Version<T> {
  readonly fromMs: number;
  readonly value: T | undefined;
}

/** The versions of named documents over time. */
export class Versions<T> {
  readonly #byName = new Map<string, Version<T>[]>();

  /** Also of deleted documents. */
  get names(): readonly string[] {
    return [...this.#byName.keys()];
  }

  /** Returns the version that it replaces. Calls must be in the order of time. */
  put(name: string, fromMs: number, value: T | undefined): T | undefined {
    const versions = this.#byName.get(name) ?? [];
    this.#byName.set(name, versions);
    versions.push({ fromMs, value });
    return versions.at(-2)?.value;
  }

  at(name: string, timeMs: number): T | undefined {
    return this.#byName.get(name)?.findLast(({ fromMs }) => fromMs <= timeMs)?.value;
  }

  /** Oldest first. */
  of(name: string): readonly Version<T>[] {
    return this.#byName.get(name) ?? [];
  }

  allAt(timeMs: number): readonly T[] {
    return this.names.flatMap((name) => this.at(name, timeMs) ?? []);
  }
}
