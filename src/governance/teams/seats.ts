/**
 * Gives each candidate at most one seat, and fills as many seats as possible: a maximum bipartite matching, by Kuhn's augmenting paths. A seated candidate
 * may move to another group but never loses the seat, so earlier candidates have priority. Returns the holders of each group.
 */
export function fillSeats<T>(
  groups: readonly { readonly count: number; readonly admits: (candidate: T) => boolean }[],
  candidates: readonly T[],
): readonly (readonly T[])[] {
  const seats = groups.map((group) => ({ ...group, holders: [] as T[] }));
  const seat = (candidate: T, visited: Set<unknown>): boolean =>
    seats.some((group) => {
      if (visited.has(group) || !group.admits(candidate)) return false;
      visited.add(group);
      const { holders, count } = group;
      const free = holders.length < count ? holders.length : holders.findIndex((holder) => seat(holder, visited));
      if (free >= 0) holders[free] = candidate;
      return free >= 0;
    });
  for (const candidate of candidates) seat(candidate, new Set());
  return seats.map(({ holders }) => holders);
}
