/** The text of screens.txt. */

/** What differs from run to run, and an example that takes its place. A line may break between any two words. */
const EXAMPLES: readonly (readonly [RegExp, string])[] = [
  [/(fingerprint: )[0-9a-f ]{49}/g, '$11111 2222 3333 4444 5555 6666 7777 8888 9999 0000'],
  [/\b[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}\b/g, '00000000-0000-0000-0000-000000000000'],
  [/(?<![\w-])[0-9a-f]{12,64}\b/g, '0123456789abcdef'],
  [/\b(Mon|Tue|Wed|Thu|Fri|Sat|Sun)(?=\s+\d)/g, 'Mon'],
  [/\b\d{4}-\d\d-\d\d(?!\d)/g, '2027-03-01'],
  [/(?<=[ T])\d\d:\d\d:\d\d(\.\d+)?/g, '12:00:00'],
  [/(?<=[ T])\d\d:\d\d\b/g, '12:00'],
  // The period of a report has other words if it spans midnight.
  [/\b(on|from)\s+\d+\s+[A-Z][a-z]+\s[\w\s:]+?\sUTC\b/g, 'on 1 March 2027 from 11:00 to 12:00 UTC'],
  [/127\.0\.0\.1:\d+/g, '127.0.0.1:7001'],
  // A refusal has the name of the entry whose answer came first.
  [/\.confirm(?=\.gate\.kubectl-chain\.dev" denied)/g, ''],
  [/running \d+\.\d+\.\d+/g, 'running 1.0.0'],
  [/\b(5\d|60)(?=m\b|\s+minutes)/g, '59'],
  [/disk (full in|has) [^;\n]+/g, 'disk full in 243 days'],
  [/\b(\d+m\d+s|\d+s|[2-9]m)\b/g, '9s'],
  [/\b((?:records?|height|resourceVersion)\s+|(?:records?|breakglass)\/)\d+(,\s+\d+)*/g, '$142'],
];

export const wordCount = (text: string): number => text.match(/\S+/g)?.length ?? 0;

/** An example can be longer than the value, which moves columns and line breaks. So recordings are compared word by word. */
export const hasSameWords = (one: string, other: string): boolean =>
  one.replaceAll(/\s+/g, ' ') === other.replaceAll(/\s+/g, ' ');

export function normalised(screen: string): string {
  const text = EXAMPLES.reduce((rest, [pattern, example]) => rest.replace(pattern, example), withFixedCells(screen));
  return text.replaceAll(/ +$/gm, '').trimEnd();
}

/** Nodes add records of their own at any time, so indexes differ too. */
function withFixedCells(screen: string): string {
  const header = /^.*\bAGE +/m.exec(screen)?.[0];
  if (header === undefined) return screen;
  const [from, to] = [header.lastIndexOf('AGE'), header.length];
  let index = 100;
  return screen
    .split('\n')
    .map((line) => {
      const age = line.slice(from, to);
      if (line !== '' && !/^(AGE|[\dms]+)? +$/.test(age)) return line;
      const before = line.slice(0, from);
      const start = header.startsWith('INDEX') && /^\d/.test(before) ? String(--index).padEnd(from) : before;
      return `${start}${age.trim().replace(/\d.*/, '9s').padEnd(5)}${line.slice(to)}`;
    })
    .join('\n');
}

/** The command of the plugin that a screen prints, and that begins with these words. */
export function printedCommand(screen: string, words: string): string {
  const command = new RegExp(`kubectl chain ${words}\\b.*`).exec(screen)?.[0];
  if (command === undefined) throw new Error(`no "kubectl chain ${words}" in:\n${screen}`);
  return command;
}
