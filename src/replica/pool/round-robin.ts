/** One item of each source in turn, until all are empty. */
export function* roundRobin<T>(sources: readonly Iterator<T>[]): Generator<T> {
  const open = [...sources];
  for (let at = 0; open.length > 0;) {
    at %= open.length;
    const next = open[at]?.next();
    if (next === undefined || next.done === true) open.splice(at, 1);
    else {
      at += 1;
      yield next.value;
    }
  }
}
