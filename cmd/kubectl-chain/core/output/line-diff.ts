/** Pairs of lines that are compared at most. Above that, everything between the common beginning and the common end counts as replaced. */
const PAIRS_MAX = 16_000_000;

/** All lines of both texts, each behind `- `, `+ ` or two spaces, with a longest common subsequence as the unchanged ones. */
export function lineDiff(old: readonly string[], changed: readonly string[]): readonly string[] {
  const shorter = Math.min(old.length, changed.length);
  let head = 0;
  while (head < shorter && old[head] === changed[head]) head++;
  let tail = 0;
  while (tail < shorter - head && old.at(-1 - tail) === changed.at(-1 - tail)) tail++;
  return [
    ...marked(' ', old.slice(0, head)),
    ...middle(old.slice(head, old.length - tail), changed.slice(head, changed.length - tail)),
    ...marked(' ', old.slice(old.length - tail)),
  ];
}

export const marked = (sign: string, lines: readonly string[]): readonly string[] =>
  lines.map((line) => `${sign} ${line}`);

function middle(old: readonly string[], changed: readonly string[]): readonly string[] {
  const width = changed.length + 1;
  if (old.length * changed.length > PAIRS_MAX) return [...marked('-', old), ...marked('+', changed)];
  const lengths = new Uint16Array((old.length + 1) * width);
  /** How many lines the texts have in common from these positions on. */
  const common = (i: number, j: number): number => lengths[i * width + j] ?? 0;
  for (let i = old.length - 1; i >= 0; i--)
    for (let j = changed.length - 1; j >= 0; j--)
      lengths[i * width + j] =
        old[i] === changed[j] ? common(i + 1, j + 1) + 1 : Math.max(common(i + 1, j), common(i, j + 1));
  const lines: string[] = [];
  let [i, j] = [0, 0];
  while (i < old.length && j < changed.length) {
    if (old[i] === changed[j]) {
      lines.push(`  ${old[i++]}`);
      j++;
    } else if (common(i + 1, j) >= common(i, j + 1)) lines.push(`- ${old[i++]}`);
    else lines.push(`+ ${changed[j++]}`);
  }
  return [...lines, ...marked('-', old.slice(i)), ...marked('+', changed.slice(j))];
}
