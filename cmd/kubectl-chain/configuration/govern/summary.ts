/** What the commands say about a namespace before they ask. */
import { isDeepStrictEqual } from 'node:util';
import { counted, someOf, firstOf } from '../../../../src/codec/english.ts';
import { deployersOf } from '../../../../src/governance/deployers/entries.ts';
import type { Policy, Selector } from '../../../../src/governance/policy.ts';
import type { Inventory } from '../../../../src/review/cluster/survey.ts';
import { when } from '../../../../src/review/configuration/change-review.ts';
import { isCopied } from '../../../../src/review/coverage/powers.ts';
import { freeWrites, NEVER_ASKED } from '../../../../src/review/configuration/policies/namespace-policy.ts';
import { selectorText } from '../../../../src/review/configuration/policies/policy-weakenings.ts';
import { deployerNames, onlyNamesDeployers } from '../../../../src/review/coverage/deployers.ts';

const NAMED_MAX = 8;

export function inventoryLine({ namespace, objects }: Inventory): string {
  const kinds = [...Map.groupBy(objects, ({ resource }) => resource.kind)]
    .toSorted(([, a], [, b]) => b.length - a.length)
    .map(([kind, { length }]) => `${kind} ${length}`);
  return `namespace ${namespace}: found ${counted(objects.length, 'object')}${kinds.length === 0 ? '' : ` (${firstOf(kinds, NAMED_MAX).join(', ')})`}`;
}

export function inventoryWarnings({ namespace, forbidden, errors }: Inventory): readonly string[] {
  const effect = 'they are governed too, but are not counted here';
  return [
    ...when(
      forbidden.length > 0,
      `warning: you may not list ${someOf(forbidden, NAMED_MAX)} in ${namespace}: ${effect}`,
    ),
    ...errors.map((error) => `warning: some objects in ${namespace} cannot be listed; ${effect}: ${error}`),
  ];
}

const freeList = (heading: string, excluded: readonly string[]): readonly string[] => [
  heading,
  ...[
    ...excluded,
    'writes by built-in and exempt controllers',
    ...NEVER_ASKED.map(({ title }) => `${title} (not recorded)`),
  ].map((title) => `  - ${title}`),
];

const FOR_DEPLOYERS = "Helm's release Secrets, for ";

const STANDARD_TITLES = freeWrites('').map(({ title }) => title);

const HEADING = 'These need no votes:';

/** One list if all policies have the standard exclusions, otherwise one for each. */
export function freeLines(policies: readonly Pick<Policy, 'name' | 'spec'>[]): readonly string[] {
  const lists = policies.map(({ name, spec }) => ({
    name,
    titles: [
      ...spec.exclude.filter((one) => !isCopied(one) && !onlyNamesDeployers(one)).map((one) => titleOf(one, name)),
      ...when(deployersOf(spec).length > 0, FOR_DEPLOYERS + deployerNames(deployersOf(spec)).join(', ')),
    ],
  }));
  const first = lists[0]?.titles ?? [];
  const isShared = lists.every(({ titles }) => isDeepStrictEqual(new Set(titles), new Set(first)));
  if (isShared && first.every((title) => STANDARD_TITLES.includes(title) || title.startsWith(FOR_DEPLOYERS)))
    return freeList(HEADING, first);
  return lists.flatMap(({ name, titles }) => freeList(`These need no votes in ${name}:`, titles));
}

function titleOf(exclusion: Selector, namespace: string): string {
  const text = selectorText(exclusion);
  return freeWrites(namespace).find(({ selector }) => selectorText(selector) === text)?.title ?? text;
}

export function warnModeLines(namespaces: readonly string[]): readonly string[] {
  return [
    'With --mode warn, nothing is refused. Later, list the changes that would have needed votes, and enforce the policy:',
    '  kubectl chain audit -A --decision WARNED',
    `  kubectl chain propose govern ${namespaces.join(' ')} --mode enforce`,
  ];
}
