import { isRunnable, ROLLBACKS, type Right } from '../../../../../src/modules/admission/grants/rules.ts';
import type { GrantName } from '../../../../../src/types/grant.ts';
import { wrap } from '../../output/wrap.ts';
import { printable } from '../../terminal/printable.ts';
import { grantsText, type GrantLine } from '../grant-lines.ts';
import type { Granting, Held, HeldRights } from './held.ts';
import { namedOrCounted, rightLines, titlesOf } from './lines.ts';
import { rollbackLimits } from './no-rollback.ts';

/** The sentences of each right, also in JSON. */
export type RightRows = Readonly<Record<Right, readonly string[]>>;

/** All that an approval admits, from app version 10 on. */
export interface Rights {
  readonly grants: readonly GrantLine[];
  readonly rights: RightRows;
}

const LABELS: Readonly<Record<Right, string>> = { apply: 'Apply', 'roll-back': 'Roll back', repair: 'Drift' };
const LABEL_COLUMNS = 12;
const COLUMNS = 100;

export function describeRights(proposal: Granting, held: HeldRights): Rights {
  const grants = rightLines(proposal, held);
  const of = (right: Right): readonly GrantLine[] => grants.filter((line) => line.right === right);
  return {
    grants,
    rights: {
      apply: applyRow(of('apply')),
      'roll-back': [...rollbackRow(of('roll-back'), held), ...rollbackLimits(proposal, held)],
      repair: driftRow(of('repair'), held),
    },
  };
}

/** `isFull`: also a line for each grant. */
export function rightsText({ grants, rights }: Rights, isFull: boolean): string {
  const rows = (Object.keys(LABELS) as Right[]).flatMap((right) =>
    rights[right]
      .flatMap((sentence) => wrapped(printable(sentence)))
      .map((row, i) => `${(i === 0 ? LABELS[right] : '').padEnd(LABEL_COLUMNS)}${row.trimEnd()}\n`),
  );
  return `\n${rows.join('')}${isFull ? grantsText(grants, true) : ''}`;
}

function wrapped(sentence: string): readonly string[] {
  const [first = '', ...rest] = wrap(sentence, COLUMNS - LABEL_COLUMNS);
  return [
    first,
    ...(rest.length === 0 ? [] : wrap(rest.join(''), COLUMNS - LABEL_COLUMNS - 2).map((row) => `  ${row}`)),
  ];
}

const lineOf = (lines: readonly GrantLine[], name: GrantName): GrantLine | undefined =>
  lines.find((line) => line.name === name);

/** The lines that the first sentence of a row leaves out. They repeat neither its users nor its period. */
function others(lines: readonly GrantLine[], first: GrantLine | undefined, said: readonly GrantName[]): string[] {
  return lines
    .filter(({ name }) => !said.includes(name))
    .map(
      ({ who, what, when }) =>
        `${who === first?.who ? 'they' : who} may ${what}${when === first?.when ? '' : `, ${when}`}`,
    );
}

function applyRow(lines: readonly GrantLine[]): readonly string[] {
  const [apply, repeat] = [lineOf(lines, 'apply'), lineOf(lines, 'repeat')];
  const retries = repeat === undefined ? '' : `; retries ${repeat.when}`;
  return [`${apply?.who}, once, ${apply?.when}${retries}`, ...others(lines, apply, ['apply', 'repeat'])];
}

function rollbackRow(lines: readonly GrantLine[], { changes }: HeldRights): readonly string[] {
  const [first] = lines;
  if (first === undefined) return [];
  const [restore, reapply] = [lineOf(lines, 'restore'), lineOf(lines, 'reapply')];
  const turns = reapply ? `; back and forth ${ROLLBACKS} times` : '';
  const deleted = changes.filter(
    ({ change, names }) => change.attributes.operation === 'DELETE' && names.includes('restore'),
  );
  return [
    `${first.who}, ${first.when}${turns}`,
    ...(restore && deleted.length > 0 ? [`they may create again ${namedOrCounted(titlesOf(deleted))}`] : []),
    ...others(lines, first, ['restore', 'reapply']),
  ];
}

function driftRow(lines: readonly GrantLine[], { changes }: HeldRights): readonly string[] {
  const keep = lineOf(lines, 'keep');
  const runsOnce = changes.every(({ change }) => isRunnable(change.attributes) && change.commitment.passing !== true);
  const until = `until another is accepted${runsOnce ? '; that does not run it again' : ''}`;
  const row = [
    ...(keep ? [`${keep.who} may write this state again${replicasText(changes)}, ${until}`] : []),
    ...(changes.some(({ acceptsReplicas }) => acceptsReplicas)
      ? ['whoever may repair the drift of the object may set these replicas again']
      : []),
    ...others(lines, keep, ['keep']),
  ];
  return row.length > 0 ? row : ['this approval cannot be used again later'];
}

/** No diff shows these numbers. */
function replicasText(changes: readonly Held[]): string {
  const scalable = changes.filter(({ replicas, names }) => replicas !== undefined && names.includes('keep'));
  const groups = Map.groupBy(scalable, ({ replicas }) => replicas);
  const numbers = [...groups].map(
    ([replicas, some]) =>
      `${replicas}${groups.size === 1 ? '' : ` for ${some.map(({ change }) => change.attributes.name).join(' and ')}`}`,
  );
  return numbers.length === 0 ? '' : ` (replicas: ${numbers.join(', ')})`;
}
