/**
 * Computes once for each `source` and each list of further arguments, which must be plain JSON. `source` must never change. The results are
 * forgotten with it, so a later reading of the cluster or the chain gets none of them.
 */
export function remembered<Source extends object, Args extends readonly unknown[], Result>(
  compute: (source: Source, ...args: Args) => Result,
): (source: Source, ...args: Args) => Result {
  const known = new WeakMap<Source, Map<string, Result>>();
  return (source, ...args) =>
    known
      .getOrInsertComputed(source, () => new Map())
      .getOrInsertComputed(JSON.stringify(args), () => compute(source, ...args));
}
