import { allOf } from '../../codec/english.ts';
import { exactDuration } from '../../text/durations.ts';
import { goesBack, GRANTS, type Right } from '../../modules/admission/grants/rules.ts';
import { isRun } from '../../modules/admission/results/leads-to.ts';
import { SESSION_GRANTS, type GrantName } from '../../types/grant.ts';
import { joined, plainText, say, type Text } from '../../text/sentence.ts';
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
  type Statement,
} from './lines.ts';
import { rollbackLimits } from './no-rollback.ts';

/** One of the three rights that an approval gives, or in a full review one of its grants. */
export interface RightsRow {
  readonly kind: Right | 'grant';
  readonly label: string;
  readonly statements: readonly Statement[];
}

/** The sentences of each right, in JSON. */
export type RightRows = Readonly<Record<Right, readonly string[]>>;

/** All that an approval admits. Only `rows` is not a field of the proposal's JSON. */
export interface Rights {
  readonly rows: readonly RightsRow[];
  readonly grants: readonly GrantLine[];
  readonly rights: RightRows;
  /** The planned brakes that it passes, or may run into. Each has several lines. */
  readonly brakeWarnings?: readonly string[];
}

export function describeRights(proposal: Granting, held: HeldRights): Rights {
  const lines = rightLines(proposal, held);
  const apply = applyRow(lines, proposal, held);
  const limits = rollbackLimits(proposal, held);
  const isPartial = limits.some(({ kind }) => kind === 'rollback-needs-vote');
  const rollback = [...rollbackRow(lines, proposal, held, isPartial), ...limits];
  const drift = driftRow(lines, held);
  return {
    rows: [
      { kind: 'apply', label: 'Apply', statements: apply },
      { kind: 'roll-back', label: 'Roll back', statements: rollback },
      { kind: 'repair', label: 'Drift', statements: drift },
      ...lines.map(({ name, text }): RightsRow => ({ kind: 'grant', label: name, statements: [{ kind: name, text }] })),
    ],
    grants: lines.map(grantJson),
    rights: { apply: plainTexts(apply), 'roll-back': plainTexts(rollback), repair: plainTexts(drift) },
  };
}

/** For a proposal or a draft that was loaded with its rights. `isFull` adds a row for each grant. */
export const rightsOf = ({ admits }: { readonly admits?: Rights | undefined }, isFull: boolean): readonly RightsRow[] =>
  admits?.rows.filter(({ kind }) => isFull || kind !== 'grant') ?? [];

const plainTexts = (statements: readonly Statement[]): readonly string[] =>
  statements.map(({ text }) => plainText(text));

function grantJson({ name, right, objects, text, who, what, when }: RightLine): GrantLine {
  return { name, right, objects, text: plainText(text), who: plainText(who), what, when: plainText(when) };
}

const isSame = (text: Text, other: Text | undefined): boolean =>
  other !== undefined && plainText(text) === plainText(other);

const lineOf = (lines: readonly RightLine[], name: GrantName): RightLine | undefined =>
  lines.find((line) => line.name === name);

/** A sentence for each of these grants. It repeats neither the users nor the period of the row's first line. */
function spelledOut(
  lines: readonly RightLine[],
  first: RightLine | undefined,
  names: readonly GrantName[],
): Statement[] {
  const users = ({ brief, isForAnybody }: RightLine): Text =>
    isSame(brief, first?.brief) && !isForAnybody ? 'they' : brief;
  return lines
    .filter(({ name }) => names.includes(name))
    .map((line) => ({
      kind: line.name,
      text: joined([say`${users(line)} may ${line.what}`, isSame(line.when, first?.when) ? '' : line.when], ', '),
    }));
}

function applyRow(lines: readonly RightLine[], proposal: Granting, held: HeldRights): readonly Statement[] {
  const { list, changes } = held;
  const [apply, storage] = [lineOf(lines, 'apply'), lineOf(lines, 'helm-storage')];
  const isAtOnce = list.notBeforeMs === undefined && list.notAfterMs === undefined;
  const window = isAtOnce ? `within ${exactDuration(proposal.executionMs)}` : windowOf(proposal, list);
  const hasDrift = lineOf(lines, 'keep') !== undefined;
  const replicas = replicasText(changes.filter(({ names }) => !hasDrift || !names.includes('keep')));
  // The proposer states this name, and no diff shows it.
  const release = `${list.helm?.namespace}/${list.helm?.name}`;
  const kept = storageTime(proposal, held) ?? 'from then on';
  const parts = [
    changes.some(({ holders }) => holders('apply').length > 0)
      ? say`${apply?.brief ?? ''} may apply it ${window}${replicas}`
      : (apply?.brief ?? ''),
    storage ? say`${storage.brief} may write the Helm Secrets of ${release} ${kept}` : '',
  ];
  return [
    { kind: 'apply', text: joined(parts, '; ') },
    ...spelledOut(lines, apply, ['recreate', 'rerun', 'test']),
    ...spelledOut(lines, undefined, SESSION_GRANTS),
    ...[...new Set(changes.flatMap(({ stricter = [] }) => stricter))].map((text) => ({ kind: 'needs-vote', text })),
  ];
}

function rollbackRow(
  lines: readonly RightLine[],
  proposal: Granting,
  held: HeldRights,
  isPartial: boolean,
): readonly Statement[] {
  const first = lines.find(({ right }) => right === 'roll-back');
  if (first === undefined)
    return held.changes.some(({ names }) => names.some(goesBack))
      ? [{ kind: 'no-rollback', text: `no rollback: ${held.list.deployer} has left, and no deployer may roll it back` }]
      : [];
  const remove = lineOf(lines, 'remove');
  const removes = isSame(first.brief, remove?.brief);
  const deleted = held.changes.filter(
    ({ change, names }) => change.attributes.operation === 'DELETE' && names.includes('restore'),
  );
  return [
    {
      kind: isPartial ? 'undo-part' : 'undo',
      text: say`${first.brief} may undo ${isPartial ? 'only a part of it' : 'it'} for ${rollbackTime(proposal)} afterwards${removes ? ', deleting new objects' : ''}`,
    },
    ...outsiderSentences(held),
    ...(deleted.length > 0
      ? [{ kind: 'restore', text: `they may recreate ${namedOrCounted(titlesOf(deleted))}` }]
      : []),
    ...spelledOut(lines, first, [...(removes ? [] : ['remove' as const]), 'remove-data', 'rollback-hook', 'revert']),
  ];
}

function outsiderSentences({ changes, followUps }: HeldRights): readonly Statement[] {
  const users = [...changes, ...followUps]
    .filter(({ names }) => names.some((name) => GRANTS[name].right === 'roll-back'))
    .flatMap(({ outsiders }) => outsiders)
    .flatMap((one) => labelsOf(one, true).map((label) => (one.company ? `${label} of ${one.company}` : label)));
  return [...new Set(users)].map((user) => ({
    kind: 'other-company',
    text: `${user} can undo this alone, as a deployer for any company`,
  }));
}

function driftRow(lines: readonly RightLine[], { changes }: HeldRights): readonly Statement[] {
  const keep = lineOf(lines, 'keep');
  if (keep && changes.every(({ change }) => isRun(change) && change.commitment.passing !== true))
    return [{ kind: 'runs-once', text: 'it runs once, and nobody may run it again' }];
  const replicas = replicasText(changes.filter(({ names }) => names.includes('keep')));
  const row = [
    ...(keep ? [{ kind: 'keep', text: say`${keep.brief} may restore this state${replicas}` }] : []),
    ...(changes.some(({ acceptsReplicas }) => acceptsReplicas)
      ? [{ kind: 'keep-replicas', text: 'whoever may correct drift in the object may restore this replica count' }]
      : []),
  ];
  return row.length > 0 ? row : [{ kind: 'single-use', text: 'this approval cannot be used again later' }];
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
