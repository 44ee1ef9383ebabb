/** Deleted objects are remembered for longer than a reservation lasts (120 s). */
const forgetAfterMs = 180_000;

/** An object that had a name, with times of this node's clock: it existed at `sinceMs` at the latest, and its deletion began at `endMs` at the latest. */
export interface Holder {
  readonly uid: string;
  readonly sinceMs: number;
  endMs: number | undefined;
}

export function holderName(namespace: string, name: string): string {
  return `${namespace}/${name}`;
}

/** Which object had a name, and when. A change whose admission request names no uid (an eviction) is about the one that had it then. */
export class NameHolders {
  readonly #holders = new Map<string, readonly Holder[]>();
  #prunedMs = -Infinity;

  /** All existing objects at `nowMs`: every other known object is deleted. */
  listed(
    objects: readonly { readonly name: string; readonly uid: string; readonly deleting: boolean }[],
    nowMs: number,
  ): void {
    const there = new Set(objects.map(({ uid }) => uid));
    for (const holders of this.#holders.values())
      for (const holder of holders) if (!there.has(holder.uid)) holder.endMs ??= nowMs;
    for (const { name, uid, deleting } of objects) this.saw(name, uid, deleting, nowMs);
  }

  /** `isTerminating`: it is being deleted, or deleted. */
  saw(name: string, uid: string, isTerminating: boolean, nowMs: number): void {
    const holders = this.#holders.get(name) ?? [];
    let holder = holders.find((known) => known.uid === uid);
    if (holder === undefined) {
      for (const former of holders) former.endMs ??= nowMs;
      holder = { uid, sinceMs: nowMs, endMs: undefined };
      this.#holders.set(name, [...holders, holder]);
    }
    if (isTerminating) holder.endMs ??= nowMs;
    this.#prune(nowMs);
  }

  /** The last object that certainly had the name by `atMs`, even if it was being deleted then; undefined if none is known. */
  at(name: string, atMs: number): Holder | undefined {
    return this.#holders.get(name)?.findLast(({ sinceMs }) => sinceMs <= atMs);
  }

  /** The only object that has ever had the name, as far as is known. */
  only(name: string): Holder | undefined {
    const holders = this.#holders.get(name) ?? [];
    return holders.length === 1 ? holders[0] : undefined;
  }

  /** The object with this uid, if it was seen under the name. */
  withUid(name: string, uid: string): Holder | undefined {
    return this.#holders.get(name)?.find((holder) => holder.uid === uid);
  }

  #prune(nowMs: number): void {
    if (nowMs - this.#prunedMs < forgetAfterMs) return;
    this.#prunedMs = nowMs;
    for (const [name, holders] of this.#holders) {
      const kept = holders.filter(({ endMs }) => endMs === undefined || nowMs - endMs < forgetAfterMs);
      if (kept.length === 0) this.#holders.delete(name);
      else if (kept.length < holders.length) this.#holders.set(name, kept);
    }
  }
}
