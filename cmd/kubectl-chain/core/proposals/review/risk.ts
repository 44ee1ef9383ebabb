import type { Place } from '../folding/defaults.ts';
import { objectNames } from './names.ts';
import { rows } from './rows.ts';

/** In the order of the review. */
const LABELS = [
  'unknown',
  'deletes data',
  'takeover',
  'access',
  'ungoverned',
  'privilege',
  'exposure',
  'secret',
  'runs',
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
const LABEL_COLUMNS = 17;
const CONTINUED = '!'.padEnd(LABEL_COLUMNS + 2);

/** Every risk with every object: nothing is counted or cut. What many objects share is said once. Each line begins with `!`. */
export function riskLines(risks: readonly Risk[]): readonly string[] {
  return LABELS.flatMap((label) => {
    const start = `! ${label}`.padEnd(LABEL_COLUMNS);
    const own = risks.filter((risk) => risk.label === label);
    // Each deleted object has its own line.
    const byText = Map.groupBy(own, (risk) => (DELETIONS.includes(label) ? risk : risk.text));
    const named = [...byText.values()].map((alike) => ({
      names: objectNames(alike.flatMap(({ place }) => place ?? [])),
      text: alike[0]?.text ?? '',
    }));
    return [...Map.groupBy(named, ({ names }) => names)].flatMap(([names, all]) => {
      const texts = [...new Set(all.map(({ text }) => text))].filter((text) => text !== '');
      if (names === '') return texts.flatMap((text) => rows(start, text, CONTINUED));
      const joined = rows(start, texts.length === 0 ? names : `${names}: ${texts.join('; ')}`, CONTINUED);
      if (joined.length === 1 || texts.length === 0) return joined;
      return [...rows(start, `${names}:`, CONTINUED), ...texts.flatMap((text) => rows(CONTINUED, text))];
    });
  });
}
