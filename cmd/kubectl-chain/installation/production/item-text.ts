/** The items of the checklist for people, and for scripts. */
import { timeOf } from '../../../../src/client/time-text.ts';
import { humanDuration } from '../../../../src/text/durations.ts';
import { hanging } from '../../../../src/text/prose.ts';
import { printable } from '../../../../src/text/printable.ts';
import { needsAction, type CheckedItem } from './checklist.ts';
import type { Item } from './item.ts';

export const PRODUCTION_PAGE = 'docs/install/production.md';

const STATE_WORDS: Readonly<Record<Item['state'], string>> = {
  done: 'works',
  untried: 'not tried yet',
  failing: 'FAILS',
  missing: 'missing',
  unknown: 'unknown',
};

export const stateWords = ({ state, isOptional }: Item): string =>
  state === 'missing' && isOptional === true ? 'missing (optional)' : STATE_WORDS[state];

/** The summary, and when the item last worked. */
export function itemSentences({ name, summary, state, lastWorkedMs }: Item, nowMs: number): string {
  if (lastWorkedMs === undefined) return summary;
  const ageMs = Math.max(0, nowMs - lastWorkedMs);
  // The evidence for replicas is their state at this moment.
  if (name === 'replicas') return summary;
  return `${summary} ${state === 'done' ? 'Confirmed' : 'Last worked'} ${humanDuration(ageMs)} ago.`;
}

/** A problem, and below it the commands that end it, unbroken so that they can be pasted. */
export const actionText = (problem: string, remedy = ''): string =>
  hanging('! ', problem) +
  (remedy === '' ? [] : remedy.split('\n'))
    .map((line) => (line.startsWith('kubectl ') ? `    ${printable(line)}\n` : hanging('    ', line)))
    .join('');

export const itemActions = (items: readonly Item[], nowMs: number): readonly string[] =>
  items.filter(needsAction).map((item) => {
    const state = item.state === 'missing' ? '' : ` (${stateWords(item)})`;
    return actionText(`${item.name}${state}: ${itemSentences(item, nowMs)}`, item.remedy);
  });

/** For the end of `init`, and for `check` in a pipe. */
export function missingText(items: readonly Item[], nowMs: number): string {
  const actions = itemActions(items, nowMs);
  return actions.length === 0 ? '' : `Still missing for production (see ${PRODUCTION_PAGE}):\n${actions.join('')}`;
}

export interface ItemJson {
  readonly item: Item['name'];
  readonly state: Item['state'];
  readonly optional: boolean;
  readonly needsAction: boolean;
  readonly summary: string;
  readonly lastWorked: string | null;
  readonly lastTried: string | null;
  readonly remedy: string | null;
}

export const itemJson = (item: CheckedItem): ItemJson => ({
  item: item.name,
  state: item.state,
  optional: item.isOptional ?? false,
  needsAction: needsAction(item),
  summary: item.summary,
  lastWorked: item.lastWorkedMs === undefined ? null : timeOf(item.lastWorkedMs),
  lastTried: item.lastTriedMs === undefined ? null : timeOf(item.lastTriedMs),
  remedy: item.remedy ?? null,
});
