import { allOf } from '../../codec/english.ts';
import { goesBack, GRANTS, type Right } from '../../modules/admission/grants/rules.ts';
import { isRun } from '../../modules/admission/results/leads-to.ts';
import { SESSION_GRANTS, type GrantName } from '../../types/grant.ts';
import { wrap } from '../../text/wrap.ts';
import { printable } from '../../text/printable.ts';
import type { Granting, Held, HeldRights } from './held.ts';
import {
  labelsOf,
  namedOrCounted,
  rightLines,
  rollbackTime,
  storageTime,
  titlesOf,
  windowOf,
  type GrantLine,
  type RightLine,
} from './lines.ts';
import { rollbackLimits } from './no-rollback.ts';

/** The sentences of each right, also in JSON. */
export type RightRows = Readonly<Record<Right, readonly string[]>>;

/** All that an approval admits. */
export interface Rights {
  readonly grants: readonly GrantLine[];
  readonly rights: RightRows;
  /** The planned brakes that it passes, or may run into. Each has several lines. */
  readonly brakeWarnings?: readonly string[];
}

const LABELS: Readonly<Record<Right, string>> = { apply: 'Apply', 'roll-back': 'Roll back', repair: 'Drift' };
const LABEL_COLUMNS = 11;
const COLUMNS = 100;

export function describeRights(proposal: Granting, held: HeldRights): Rights {
  const lines = rightLines(proposal, held);
  return {
    grants: lines.map(({ brief: _brief, ...line }) => line),
    rights: {
      apply: applyRow(lines, proposal, held),
      'roll-back': [...rollbackRow(lines, proposal, held), ...rollbackLimits(proposal, held)],
      repair: driftRow(lines, held),
    },
  };
}

export const brakeWarningsText = ({ brakeWarnings = [] }: Pick<Rights, 'brakeWarnings'>): string =>
  brakeWarnings.map((one) => `warning: ${one.split('\n').map(printable).join('\n  ')}\n`).join('');

/** `isFull`: also a line for each grant. */
export function rightsText({ grants, rights }: Rights, isFull: boolean): string {
  const rows = (Object.keys(LABELS) as Right[]).flatMap((right) =>
    rights[right]
      .flatMap((sentence) => wrapped(printable(sentence)))
      .map((row, i) => `${(i === 0 ? LABELS[right] : '').padEnd(LABEL_COLUMNS)}${row.trimEnd()}\n`),
  );
  const lines = isFull ? grants.map(({ name, text }) => `  ${name.padEnd(16)}${printable(text)}\n`) : [];
  return `\n${rows.join('')}${lines.length === 0 ? '' : `Grants:\n${lines.join('')}`}`;
}

function wrapped(sentence: string): readonly string[] {
  const [first = '', ...rest] = wrap(sentence, COLUMNS - LABEL_COLUMNS);
  return [
    first,
    ...(rest.length === 0 ? [] : wrap(rest.join(''), COLUMNS - LABEL_COLUMNS - 2).map((row) => `  ${row}`)),
  ];
}

const lineOf = (lines: readonly RightLine[], name: GrantName): RightLine | undefined =>
  lines.find((line) => line.name === name);

/** A sentence for each of these grants. It repeats neither the users nor the period of the row's first line. */
function spelledOut(lines: readonly RightLine[], first: RightLine | undefined, names: readonly GrantName[]): string[] {
  const users = (brief: string): string => (brief === first?.brief && brief !== 'anybody' ? 'they' : brief);
  return lines
    .filter(({ name }) => names.includes(name))
    .map(({ brief, what, when }) => `${users(brief)} may ${what}${when === first?.when ? '' : `, ${when}`}`);
}

function applyRow(lines: readonly RightLine[], proposal: Granting, held: HeldRights): readonly string[] {
  const { list, changes } = held;
  const [apply, storage] = [lineOf(lines, 'apply'), lineOf(lines, 'helm-storage')];
  const window = windowOf(proposal, list).replace(/ of the approval$/, '');
  const hasDrift = lineOf(lines, 'keep') !== undefined;
  const replicas = replicasText(changes.filter(({ names }) => !hasDrift || !names.includes('keep')));
  // The proposer states this name, and no diff shows it.
  const release = `${list.helm?.namespace}/${list.helm?.name}`;
  const kept = storageTime(proposal, held) ?? 'from then on';
  const parts = [
    changes.some(({ holders }) => holders('apply').length > 0)
      ? `${apply?.brief} may apply it ${window}${replicas}`
      : apply?.brief,
    ...(storage ? [`${storage.brief} may write the Helm Secrets of ${release} ${kept}`] : []),
  ];
  return [
    parts.join('; '),
    ...spelledOut(lines, apply, ['recreate', 'rerun', 'test']),
    ...spelledOut(lines, undefined, SESSION_GRANTS),
    ...new Set(changes.flatMap(({ stricter = [] }) => stricter)),
  ];
}

function rollbackRow(lines: readonly RightLine[], proposal: Granting, held: HeldRights): readonly string[] {
  const first = lines.find(({ right }) => right === 'roll-back');
  if (first === undefined)
    return held.changes.some(({ names }) => names.some(goesBack))
      ? [`no rollback: ${held.list.deployer} has left, and no deployer may roll it back`]
      : [];
  const remove = lineOf(lines, 'remove');
  const removes = remove?.brief === first.brief;
  const deleted = held.changes.filter(
    ({ change, names }) => change.attributes.operation === 'DELETE' && names.includes('restore'),
  );
  return [
    `${first.brief} may undo it for ${rollbackTime(proposal)} afterwards${removes ? ', deleting new objects' : ''}`,
    ...outsiderSentences(held),
    ...(deleted.length > 0 ? [`they may recreate ${namedOrCounted(titlesOf(deleted))}`] : []),
    ...spelledOut(lines, first, [...(removes ? [] : ['remove' as const]), 'remove-data', 'rollback-hook', 'revert']),
  ];
}

function outsiderSentences({ changes, followUps }: HeldRights): readonly string[] {
  const users = [...changes, ...followUps]
    .filter(({ names }) => names.some((name) => GRANTS[name].right === 'roll-back'))
    .flatMap(({ outsiders }) => outsiders)
    .flatMap((one) => labelsOf(one, true).map((label) => (one.company ? `${label} of ${one.company}` : label)));
  return [...new Set(users)].map((user) => `${user} can undo this alone, as a deployer for any company`);
}

function driftRow(lines: readonly RightLine[], { changes }: HeldRights): readonly string[] {
  const keep = lineOf(lines, 'keep');
  if (keep && changes.every(({ change }) => isRun(change) && change.commitment.passing !== true))
    return ['it runs once, and nobody may run it again'];
  const replicas = replicasText(changes.filter(({ names }) => names.includes('keep')));
  const row = [
    ...(keep ? [`${keep.brief} may restore this state${replicas}`] : []),
    ...(changes.some(({ acceptsReplicas }) => acceptsReplicas)
      ? ['whoever may correct drift in the object may restore this replica count']
      : []),
  ];
  return row.length > 0 ? row : ['this approval cannot be used again later'];
}

/** No diff shows these numbers. */
function replicasText(changes: readonly Held[]): string {
  const scalable = changes.filter(({ replicas }) => replicas !== undefined);
  const groups = Map.groupBy(scalable, ({ replicas }) => replicas);
  const numbers = [...groups].map(
    ([replicas, some]) =>
      `${replicas}${groups.size === 1 ? '' : ` for ${allOf(some.map(({ change }) => change.attributes.name))}`}`,
  );
  return numbers.length === 0 ? '' : ` (replicas: ${numbers.join(', ')})`;
}
