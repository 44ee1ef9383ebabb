import { objectName } from '../../client/sentences/objects.ts';
import { counted } from '../../codec/english.ts';
import { accountRisks, type LiveFacts } from '../accounts/account-risks.ts';
import type { Replacement } from '../generated/replacement.ts';
import { editsOf } from './edits.ts';
import { foldedObjects, foldedText } from './folded-objects.ts';
import { actionOf, isOfRelease, isSamePlace, otherStep, type ObjectChange } from './object-change.ts';
import { objectRisks } from '../risks/object-risks.ts';
import { risk, worstFirst, type Risk } from '../risks/risk.ts';
import { hasFolds, type Section } from './section.ts';
import { briefSections, fullSections } from './sections.ts';
import { say, type Text } from '../../text/sentence.ts';
import type { Remark } from '../remark.ts';
import { allRows } from '../diff/row.ts';

/** The parts of a review, in the order in which they are read. */
export interface ObjectsReview {
  /** For example "1 to create, 56 to change, 1 to delete". */
  readonly counts: string;
  readonly risks: readonly Risk[];
  /** Counts the objects that have no section; empty if there are none. */
  readonly foldedObjects: Text;
  readonly sections: readonly Section[];
  readonly remarks: readonly Remark[];
}

/** `isFull`: each object has its own section, with its whole diff. `groupsEdits`: an edit of several objects is shown once, so an object may be in several sections. */
export function reviewObjects(
  changes: readonly ObjectChange[],
  isFull: boolean,
  moreRisks: readonly Risk[] = [],
  {
    groupsEdits = true,
    facts,
    replacements = [],
  }: {
    readonly groupsEdits?: boolean;
    readonly facts?: LiveFacts | undefined;
    readonly replacements?: readonly Replacement[];
  } = {},
): ObjectsReview {
  // A tool deletes its hook before each run, so the two requests are one step.
  const isRerun = (one: ObjectChange): boolean =>
    one.role === 'hook' && actionOf(one) === 'delete' && otherStep(changes, one)?.role === 'hook';
  const steps = changes.filter((one) => !isRerun(one));
  const folded = foldedObjects(isFull ? [] : steps);
  const shown = steps.filter((one) => !folded.has(one));
  const found = [
    ...unreadableRisks(changes),
    ...accountRisks(
      steps.map((one) => withReplaced(changes, one)),
      facts,
    ),
    ...ungovernedRisks(shown),
    ...steps.flatMap((one) =>
      objectRisks(withReplaced(changes, one), otherStep(steps, one) !== undefined, facts?.instances),
    ),
    ...moreRisks,
  ];
  const sections = isFull ? fullSections(changes) : briefSections(shown, groupsEdits, replacements);
  return {
    counts: countsOf(steps),
    risks: worstFirst(found),
    foldedObjects: foldedText(folded) ?? '',
    sections,
    remarks: [...remarksOn(changes, sections), ...(facts?.remarks ?? [])],
  };
}

function remarksOn(changes: readonly ObjectChange[], sections: readonly Section[]): readonly Remark[] {
  const rows = allRows(sections.flatMap((section) => section.rows));
  const remarks: Remark[] = [];
  if (changes.some(({ body }) => body === undefined))
    remarks.push({ kind: 'unreadable-content', level: 'unchecked', text: say`some contents cannot be read` });
  if (rows.some((row) => row.kind === 'notice' && row.about === 'gave-up'))
    remarks.push({ kind: 'diff-gave-up', level: 'unchecked', text: say`a diff may show more lines than were edited` });
  if (sections.some(hasFolds))
    remarks.push({ kind: 'folded', level: 'note', text: say`parts are folded; --full shows everything` });
  return remarks;
}

/** A new object replaces what the same proposal deletes. One that Helm creates afterwards replaces the result of the release. */
function withReplaced(all: readonly ObjectChange[], change: ObjectChange): ObjectChange {
  if (actionOf(change) !== 'create') return change;
  const steps = all.filter((one) => one !== change && isOfRelease(one) && isSamePlace(one.place, change.place));
  const written = isOfRelease(change) ? [] : steps.flatMap(({ body }) => (body?.whole.new ? [body.whole.new] : []));
  const replaced =
    written.length > 0
      ? written
      : steps.flatMap((one) => (actionOf(one) === 'delete' && one.body?.whole.old ? [one.body.whole.old] : []));
  return { ...change, replaces: [...(change.replaces ?? []), ...replaced] };
}

function countsOf(changes: readonly ObjectChange[]): string {
  const kindOf = (one: ObjectChange): string => {
    if (one.statedBy !== undefined) return 'ungoverned';
    const isChange = one.role === undefined || (one.role === 'hook' && actionOf(one) !== 'create');
    return isChange ? `to ${actionOf(one)}` : one.role === 'hook' || one.role === 'test' ? one.role : 'for a rollback';
  };
  const kinds = Map.groupBy(changes, kindOf);
  return ['to create', 'to change', 'to delete', 'to access', 'hook', 'test', 'for a rollback', 'ungoverned']
    .flatMap((kind) => {
      const { size } = new Set(kinds.get(kind)?.map(({ place }) => objectName(place)));
      if (size === 0) return [];
      return kind === 'hook' || kind === 'test' ? counted(size, kind) : `${size} ${kind}`;
    })
    .join(', ');
}

function unreadableRisks(changes: readonly ObjectChange[]): readonly Risk[] {
  const { length } = changes.filter(({ body }) => body === undefined);
  const text = `${length} of ${changes.length} changes are shown without content, so risks may be missing`;
  return [
    ...(length === 0 ? [] : [risk('unreadable-content', text)]),
    ...changes
      .filter(({ body }) => body?.whole.unknown !== undefined)
      .map(({ place }) => risk('unknown-fields', 'the request has unknown fields', place)),
  ];
}

function ungovernedRisks(changes: readonly ObjectChange[]): readonly Risk[] {
  return [...Map.groupBy(changes, ({ statedBy }) => statedBy)].flatMap(([user, stated]) => {
    if (user === undefined) return [];
    const text = `as listed by ${user}; needs no vote`;
    const { named = [], others = [] } = Object.groupBy(stated, (one) =>
      actionOf(one) === 'delete' ||
      one.precedent?.body.changes.length === 0 ||
      changesOnlyVersion({ ...one, ...one.precedent })
        ? 'others'
        : 'named',
    );
    const rest = `${others.length} of the objects below: ${text}`;
    return [
      ...named.map(({ place }) => risk('ungoverned', text, place)),
      ...(others.length === 0 ? [] : [risk('ungoverned', rest)]),
    ];
  });
}

/** Whether an update only sets the labels in which a chart repeats its version. */
export const changesOnlyVersion = ({ place, body }: Pick<ObjectChange, 'place' | 'body'>): boolean =>
  body !== undefined && body.changes.length > 0 && editsOf(place, body).every(({ topic }) => topic === 'version');
