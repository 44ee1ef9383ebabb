/** Keys that are remembered for some time after they were last added. */
export class RecentKeys<Value = void> {
  /** Oldest first. */
  readonly #entries = new Map<string, { readonly addedMs: number; readonly value: Value }>();
  readonly #rememberedMs: number;

  constructor(rememberedMs: number) {
    this.#rememberedMs = rememberedMs;
  }

  add(key: string, nowMs: number, value: Value): void {
    this.#entries.delete(key);
    for (const [oldest, { addedMs }] of this.#entries) {
      if (addedMs > nowMs - this.#rememberedMs) break;
      this.#entries.delete(oldest);
    }
    this.#entries.set(key, { addedMs: nowMs, value });
  }

  /** It may remember a key for longer: old keys are removed when a new one is added. */
  has(key: string): boolean {
    return this.#entries.has(key);
  }

  get(key: string): Value | undefined {
    return this.#entries.get(key)?.value;
  }
}
