/** The risks of a review, as the lines that begin with `!`. */
import { rows } from '../../text/terminal.ts';
import { objectNames } from '../objects/names.ts';
import { labelOf, worstFirst, type Risk } from '../risks/risk.ts';

const DELETIONS: readonly Risk['kind'][] = ['deletes-data', 'deletes-custom', 'deletes'];
const LABEL_COLUMNS = 17;
/** With the heading of a review, these fit on a screen of 25 lines. */
const FIRST_ROWS_MAX = 19;

const isSevere = ({ severity }: Risk): boolean => severity === 'critical' || severity === 'high';
/** What an account can do in the whole cluster, or without votes. */
const isPower = (risk: Risk): boolean =>
  risk.holders !== undefined && isSevere(risk) && risk.kind !== 'unknown-rights' && risk.kind !== 'namespace-rights';

/**
 * Every risk with every object: nothing is counted or cut. What many objects share is said once. If the severe risks fill more than a screen, each
 * label gets the same share of it, and continues below.
 */
export function riskLines(risks: readonly Risk[]): readonly string[] {
  const byLabel = [...Map.groupBy(worstFirst(risks), ({ kind }) => labelOf(kind))];
  const powerColumns = Math.max(...byLabel.map(([label]) => `! ${label}  `.length));
  const blocks = byLabel.map(([label, own]) => {
    const start = `! ${label}`.padEnd(own.some(isPower) ? powerColumns : LABEL_COLUMNS);
    return { start, lines: labelLines(start, own), isFirst: own.some(isSevere) };
  });
  const severe = blocks.filter(({ isFirst }) => isFirst);
  const share = shareOf(severe.map(({ lines }) => lines.length));
  const rest = severe.flatMap(({ start, lines }) =>
    lines.slice(share).map((line, i) => (i === 0 ? start + line.slice(start.length) : line)),
  );
  return [
    ...severe.flatMap(({ lines }) => lines.slice(0, share)),
    ...(rest.length === 0 ? [] : ['! the lists above continue:', ...rest]),
    ...blocks.flatMap(({ lines, isFirst }) => (isFirst ? [] : lines)),
  ];
}

/** How many rows of each label come first. There is no limit if the last label begins early enough anyway. */
function shareOf(lengths: readonly number[]): number {
  const rowsWith = (share: number, some: readonly number[]): number =>
    some.reduce((sum, length) => sum + Math.min(share, length), 0);
  if (rowsWith(Infinity, lengths.slice(0, -1)) + 2 <= FIRST_ROWS_MAX) return Infinity;
  let share = FIRST_ROWS_MAX;
  while (share > 1 && rowsWith(share, lengths) > FIRST_ROWS_MAX) share--;
  return share;
}

/** The worst labels, to recall them below a long review. */
export const worstLabels = (risks: readonly Risk[]): readonly string[] =>
  [...new Set(worstFirst(risks).map(({ kind }) => labelOf(kind)))].slice(0, 2);

function labelLines(start: string, risks: readonly Risk[]): readonly string[] {
  const continued = '!'.padEnd(start.length + 2);
  // Such a label stands once, beside the list of those who have the right.
  const isOfAccounts = risks.some(({ holders }) => holders !== undefined);
  // Each deleted object has its own line.
  const byText = Map.groupBy(risks, (risk) => (DELETIONS.includes(risk.kind) ? risk : risk.text));
  const named = [...byText.values()].map((alike) => ({
    names: objectNames(alike.flatMap(({ place }) => place ?? [])),
    text: alike[0]?.text ?? '',
  }));
  return [...Map.groupBy(named, ({ names }) => names)].flatMap(([names, all]) => {
    const texts = [...new Set(all.map(({ text }) => text))].filter((text) => text !== '');
    if (names === '')
      return texts.flatMap((text, i) =>
        rows(i > 0 && isOfAccounts ? '!'.padEnd(start.length) : start, text, continued),
      );
    const joined = rows(start, texts.length === 0 ? names : `${names}: ${texts.join('; ')}`, continued);
    const apart = [...rows(start, `${names}:`, continued), ...texts.flatMap((text) => rows(continued, text))];
    return joined.length === 1 || texts.length === 0 || (texts.length === 1 && joined.length < apart.length)
      ? joined
      : apart;
  });
}
