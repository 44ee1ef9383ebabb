/** Sorts decimal numbers in text form, the highest first and an empty one last. */
export function newestVersionFirst(a: string, b: string): number {
  if (a.length !== b.length) return b.length - a.length;
  return a < b ? 1 : a > b ? -1 : 0;
}
