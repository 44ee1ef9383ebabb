/** The policy of a namespace, shown as its difference from the one that `propose govern` writes. */
import { isDeepStrictEqual } from 'node:util';
import { counted } from '../../../codec/english.ts';
import type { PolicySpec, Selector } from '../../../governance/policy.ts';
import { yamlDiff } from '../change-review.ts';
import { inOneLine } from '../../coverage/powers.ts';

/** Undefined if the policy matches less than the standard one, or if its whole diff is no longer. `formerStandard`: the one for `before`. */
export function againstStandard(
  standard: PolicySpec,
  before: PolicySpec | undefined,
  after: PolicySpec,
  wholeDiff: readonly string[],
  formerStandard = standard,
): readonly string[] | undefined {
  if ([before ?? after, after].some(({ match }) => onlyIn(standard.match, match).length > 0)) return undefined;
  const diff = yamlDiff(before && deviations(formerStandard, before), deviations(standard, after));
  const command = `propose govern${standard.owner === undefined ? '' : ` --team ${standard.owner}`}`;
  const start = `It is the standard policy of \`${command}\` (--full shows its ${counted(wholeDiff.length, 'line')})`;
  const lines = diff.length === 0 ? [`${start}.`] : [`${start}, except for:`, ...diff];
  return lines.length < wholeDiff.length ? lines : undefined;
}

const onlyIn = (some: readonly Selector[], others: readonly Selector[]): readonly Selector[] =>
  some.filter((one) => !others.some((other) => isDeepStrictEqual(one, other)));

/** Every field that has another value, the additional entries of the two lists, and under `without` what only the standard policy has. */
function deviations(standard: PolicySpec, spec: PolicySpec): object | undefined {
  const { match, exclude, ...fields } = { ...spec, require: addedTo(standard.require, spec.require) ?? spec.require };
  const usual = new Map(Object.entries(standard));
  const lacking = [...usual].filter(([field]) => !Object.hasOwn(spec, field));
  return mapOf([
    ...Object.entries(fields).filter(([field, value]) => !isDeepStrictEqual(value, usual.get(field))),
    ...listed('match', onlyIn(match, standard.match)),
    ...listed('exclude', onlyIn(exclude, standard.exclude).map(inOneLine)),
    ['without', mapOf([...lacking, ...listed('exclude', onlyIn(standard.exclude, exclude))])],
  ]);
}

/** The fields that `require` has beyond the standard ones. Undefined if it has none, or if it changes one of those. */
function addedTo(standard: PolicySpec['require'], require: PolicySpec['require']): object | undefined {
  if (!isDeepStrictEqual({ ...require, ...standard }, require)) return undefined;
  return mapOf(Object.entries(require).filter(([field]) => !Object.hasOwn(standard, field)));
}

type Entry = readonly [field: string, value: unknown];

const listed = (field: string, values: readonly unknown[]): Entry[] => (values.length === 0 ? [] : [[field, values]]);

/** Undefined instead of an empty map. */
function mapOf(entries: readonly Entry[]): object | undefined {
  const set = entries.filter(([, value]) => value !== undefined);
  return set.length === 0 ? undefined : Object.fromEntries(set);
}
