import type { Place } from '../diff/defaults.ts';
import { objectNames } from '../objects/names.ts';
import { rows } from '../../text/terminal.ts';

/** What an account can do in the whole cluster, worst first. */
const POWERS = [
  'can do anything',
  'can remove the gate',
  'can gain any right',
  'can change every request',
  'can run Pods anywhere',
  'can enter any Pod',
  'reads all Secrets',
  'can redefine kinds',
  'exempt from votes',
] as const;
/** Each of these labels begins on the first screen, however many risks the others have. */
const SEVERE = [
  'unknown',
  ...POWERS,
  'unknown rights',
  'deletes data',
  'takeover',
  'access',
  'in a namespace',
  'admission',
  'runs',
] as const;
/** In the order of the review. */
const LABELS = [
  ...SEVERE,
  'privilege',
  'exposure',
  'secret',
  'ungoverned',
  'can write',
  'outage',
  'owner',
  'deletes custom',
  'deletes',
  'also deletes',
] as const;

/** Something that a voter must not miss. Its text need not be escaped. */
export interface Risk {
  readonly label: (typeof LABELS)[number];
  readonly place?: Place;
  readonly text: string;
}

const DELETIONS: readonly Risk['label'][] = ['deletes data', 'deletes custom', 'deletes'];
const OF_ACCOUNTS: readonly Risk['label'][] = [...POWERS, 'unknown rights', 'in a namespace', 'can write'];
const LABEL_COLUMNS = 17;
/** With the heading of a review, these fit on a screen of 25 lines. */
const FIRST_ROWS_MAX = 19;

/**
 * Every risk with every object: nothing is counted or cut. What many objects share is said once. Each line begins with `!`. If the severe risks fill
 * more than a screen, each label gets the same share of it, and continues below.
 */
export function riskLines(risks: readonly Risk[]): readonly string[] {
  const used = LABELS.filter((label) => risks.some((risk) => risk.label === label));
  const powerColumns = Math.max(...used.map((label) => `! ${label}  `.length));
  const blocks = used.map((label) => {
    const start = `! ${label}`.padEnd(POWERS.some((one) => one === label) ? powerColumns : LABEL_COLUMNS);
    const own = risks.filter((risk) => risk.label === label).toSorted((a, b) => rankOf(a) - rankOf(b));
    return { start, lines: labelLines(start, own), isSevere: SEVERE.some((one) => one === label) };
  });
  const severe = blocks.filter(({ isSevere }) => isSevere);
  const share = shareOf(severe.map(({ lines }) => lines.length));
  const rest = severe.flatMap(({ start, lines }) =>
    lines.slice(share).map((line, i) => (i === 0 ? start + line.slice(start.length) : line)),
  );
  return [
    ...severe.flatMap(({ lines }) => lines.slice(0, share)),
    ...(rest.length === 0 ? [] : ['! the lists above continue:', ...rest]),
    ...blocks.flatMap(({ lines, isSevere }) => (isSevere ? [] : lines)),
  ];
}

/** Many added capabilities must not bury one privileged container. */
const rankOf = ({ label, text }: Risk): number =>
  label === 'takeover' && !/ privileged: | hostPath: |^host[A-Z]|: SYS_ADMIN/.test(text) ? 1 : 0;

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
  LABELS.filter((label) => risks.some((risk) => risk.label === label)).slice(0, 2);

function labelLines(start: string, risks: readonly Risk[]): readonly string[] {
  const continued = '!'.padEnd(start.length + 2);
  // Such a label stands once, beside the list of those who have the right.
  const isOfAccounts = risks.some(({ label }) => OF_ACCOUNTS.includes(label));
  // Each deleted object has its own line.
  const byText = Map.groupBy(risks, (risk) => (DELETIONS.includes(risk.label) ? risk : risk.text));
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
