/** What the commands say about a namespace before they ask. */
import type { Inventory } from '../cluster/inventory.ts';
import { counted, when } from '../config/change-review.ts';
import { FREE_WRITES, NEVER_ASKED } from '../policies/namespace-policy.ts';

const NAMED_MAX = 8;

const shortList = (items: readonly string[]): string =>
  items.slice(0, NAMED_MAX).join(', ') + (items.length > NAMED_MAX ? `, and ${items.length - NAMED_MAX} more` : '');

export function inventoryLines({ namespace, objects, forbidden, errors }: Inventory): readonly string[] {
  const kinds = [...Map.groupBy(objects, ({ resource }) => resource.kind)]
    .toSorted(([, a], [, b]) => b.length - a.length)
    .map(([kind, { length }]) => `${kind} ${length}`);
  const effect = 'they are governed too, but neither they nor their programs are counted here';
  return [
    `namespace ${namespace}: found ${counted(objects.length, 'object')}${kinds.length === 0 ? '' : ` (${shortList(kinds)})`}`,
    ...when(forbidden.length > 0, `warning: you may not list ${shortList(forbidden)} in ${namespace}: ${effect}`),
    ...errors.map((error) => `warning: some objects in ${namespace} cannot be listed; ${effect}: ${error}`),
  ];
}

export const FREE_LINES: readonly string[] = [
  'Free, without votes:',
  ...[
    ...FREE_WRITES.map(({ title }) => title),
    'what the controllers of Kubernetes and exempt programs write',
    ...NEVER_ASKED.map(({ title }) => `${title} (not recorded)`),
  ].map((title) => `  - ${title}`),
];

export function warnModeLines(namespaces: readonly string[]): readonly string[] {
  return [
    'With --mode warn, nothing is refused. Later, see what would have needed votes, and enforce it:',
    '  kubectl chain audit -A --decision WARNED',
    `  kubectl chain propose govern ${namespaces.join(' ')} --mode enforce`,
  ];
}
