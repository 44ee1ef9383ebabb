/** The end of a message about a name that is none of `known`; empty if none of them is near. */
export function didYouMean(word: string, known: readonly string[]): string {
  const editsMax = word.length < 8 ? 1 : 2;
  const [nearest] = known
    .filter((name) => name !== word && Math.abs(name.length - word.length) <= editsMax)
    .map((name) => ({ name, edits: editDistance(word, name) }))
    .filter(({ edits }) => edits <= editsMax)
    .sort((a, b) => a.edits - b.edits);
  return nearest === undefined ? '' : ` (did you mean ${nearest.name}?)`;
}

/** Optimal string alignment distance: swapping two neighbours is one edit. */
function editDistance(a: string, b: string): number {
  const rows: number[][] = [];
  const cell = (i: number, j: number): number => rows[i]?.[j] ?? Infinity;
  for (let i = 0; i <= a.length; i++) {
    const row = [i];
    rows.push(row);
    for (let j = 1; j <= b.length; j++) {
      const replaced = cell(i - 1, j - 1) + (a[i - 1] === b[j - 1] ? 0 : 1);
      const swapped = a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1] ? cell(i - 2, j - 2) + 1 : Infinity;
      row.push(Math.min(cell(i - 1, j) + 1, cell(i, j - 1) + 1, replaced, swapped));
    }
  }
  return cell(a.length, b.length);
}
