/** The risks of a review, as the lines that begin with `!`. */
import { objectNames } from '../../client/sentences/objects.ts';
import { rows } from '../../text/terminal.ts';
import { labelOf, worstFirst, type Label, type Risk } from '../risks/risk.ts';

const DELETIONS: readonly Label[] = ['deletes data', 'deletes custom', 'deletes'];
const LABEL_COLUMNS = 17;
/** With the heading of a review, these fit on a screen of 25 lines. */
const FIRST_ROWS_MAX = 19;

const isSevere = ({ severity }: Risk): boolean => severity === 'critical' || severity === 'high';

/** The rows that say one thing. */
interface Entry {
  readonly rows: readonly string[];
  readonly isCritical: boolean;
}

interface Block {
  readonly start: string;
  readonly entries: readonly Entry[];
}

/**
 * Every risk with every object: nothing is counted or cut. What many objects share is said once. If the severe risks fill more than a screen, each
 * label begins on it, and continues below.
 */
export function riskLines(risks: readonly Risk[]): readonly string[] {
  const byLabel = [...Map.groupBy(worstFirst(risks), ({ kind }) => labelOf(kind))];
  const longest = Math.max(...byLabel.map(([label]) => `! ${label}  `.length));
  const { severe = [], others = [] } = Object.groupBy(
    byLabel.map(([label, own]) => {
      // Only the powers over the whole cluster have such long labels, and they are aligned with each other.
      const start =
        `! ${label} `.length > LABEL_COLUMNS ? `! ${label}`.padEnd(longest) : `! ${label}`.padEnd(LABEL_COLUMNS);
      return { start, entries: entriesOf(label, start, own), isFirst: own.some(isSevere) };
    }),
    ({ isFirst }) => (isFirst ? 'severe' : 'others'),
  );
  const shares = sharesOf(severe);
  const rest = severe.flatMap((block, i) =>
    rowsOf(block)
      .slice(shares[i])
      .map((row, j) => (j === 0 ? block.start + row.slice(block.start.length) : row)),
  );
  return [
    ...severe.flatMap((block, i) => rowsOf(block).slice(0, shares[i])),
    ...(rest.length === 0 ? [] : ['! the lists above continue:', ...rest]),
    ...others.flatMap(rowsOf),
  ];
}

const rowsOf = ({ entries }: Block): readonly string[] => entries.flatMap((entry) => entry.rows);
const sum = (numbers: readonly number[]): number => numbers.reduce((total, number) => total + number, 0);

/** How many rows of each label come first: the beginning of its first entry, and then whole entries while they fit, the critical ones first. */
function sharesOf(blocks: readonly Block[]): readonly number[] {
  const lengths = blocks.map((block) => rowsOf(block).length);
  // There is no limit if the last label begins early enough anyway.
  if (sum(lengths.slice(0, -1)) + 2 <= FIRST_ROWS_MAX) return lengths;
  let even = FIRST_ROWS_MAX;
  while (even > 1 && sum(lengths.map((length) => Math.min(even, length))) > FIRST_ROWS_MAX) even--;
  const shares = blocks.map(({ entries }) => Math.min(even, entries[0]?.rows.length ?? 0));
  for (const needsCritical of [true, false])
    blocks.forEach(({ entries }, i) => {
      let end = 0;
      for (const entry of entries) {
        end += entry.rows.length;
        const more = Math.max(0, end - (shares[i] ?? 0));
        if ((needsCritical && !entry.isCritical) || sum(shares) + more > FIRST_ROWS_MAX) break;
        shares[i] = (shares[i] ?? 0) + more;
      }
    });
  return shares;
}

/** The worst labels, to recall them below a long review. */
export const worstLabels = (risks: readonly Risk[]): readonly string[] =>
  [...new Set(worstFirst(risks).map(({ kind }) => labelOf(kind)))].slice(0, 2);

function entriesOf(label: Label, start: string, risks: readonly Risk[]): readonly Entry[] {
  const continued = '!'.padEnd(start.length + 2);
  // Deleted objects have a line for each kind, so that one claim cannot hide among many ConfigMaps.
  const byText = Map.groupBy(risks, ({ place, text }) =>
    JSON.stringify(DELETIONS.includes(label) ? [place?.group, place?.resource, text] : text),
  );
  const named = [...byText.values()].map((alike) => ({
    ...(alike[0] as Risk),
    names: objectNames(alike.flatMap(({ place }) => place ?? [])),
  }));
  // A lesser risk of an object must not come before a critical one of the next.
  const groups = Map.groupBy(named, (one) => (one.names === '' ? one : `${one.severity} ${one.names}`));
  return [...groups.values()].map((all, i) => {
    const { names, severity, holders } = all[0] as (typeof named)[number];
    const texts = [...new Set(all.map(({ text }) => text))].filter((text) => text !== '');
    // The label of a right stands once, beside the list of those who have it.
    const first = i > 0 && holders !== undefined ? '!'.padEnd(start.length) : start;
    const joined = rows(first, [names, texts.join('; ')].filter(Boolean).join(': '), continued);
    const apart = [...rows(start, `${names}:`, continued), ...texts.flatMap((text) => rows(continued, text))];
    const isJoined = joined.length === 1 || names === '' || (texts.length <= 1 && joined.length < apart.length);
    return { rows: isJoined || texts.length === 0 ? joined : apart, isCritical: severity === 'critical' };
  });
}
