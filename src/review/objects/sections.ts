import type { VerifiedBody } from '../../change/index.ts';
import { objectNames } from '../../client/sentences/objects.ts';
import { changeTitle } from '../../codec/change-title.ts';
import { words } from '../../text/sentence.ts';
import { diffOf, unknownRows } from '../diff/body-diff.ts';
import { foldRows, heightOf } from '../diff/folds.ts';
import { compactWorkload } from '../diff/rest-of-workload.ts';
import { sentenceRow, type Row } from '../diff/row.ts';
import { withoutSchemas } from '../diff/schemas.ts';
import { yamlLines } from '../diff/yaml.ts';
import { changesBesides } from '../generated/references.ts';
import { replacementRemark, replacementRows, type Replacement } from '../generated/replacement.ts';
import { shownEdits, type ShownEdit } from './edit-rows.ts';
import { TOPICS } from './edits.ts';
import { objectCount } from './names.ts';
import { actionOf, isOfRelease, isSamePlace, type Action, type ObjectChange } from './object-change.ts';
import type { Section } from './section.ts';

/** More objects are counted, if they share only the version of their chart or are hooks that voters know. */
const NAMED_MAX = 2;
const EXTRA_ROWS_MAX = 5;
const ROLES = { hook: 'hook', test: 'test', 'rollback-hook': 'rollback hook', revert: 'rollback step' };

/** Each object by itself, with its whole diff. */
export const fullSections = (changes: readonly ObjectChange[]): readonly Section[] =>
  changes.map((change) => {
    const { place, body, diff, extra = [], role, remark, statedBy } = change;
    const title = [
      changeTitle({ ...place, operation: body?.whole.operation ?? place.operation ?? 'UPDATE' }),
      role !== undefined && role !== 'hook' && `[afterwards: ${role}]`,
      statedBy !== undefined && '[ungoverned]',
      remark,
    ];
    const rows = [...(diff ?? (body ? diffOf(body) : [])), ...extra];
    return { ...sectionOf(actionOf(change), [change], title.filter(Boolean).join(' '), rows), isFull: true };
  });

function sectionOf(action: Action, changes: readonly ObjectChange[], title: string, rows: readonly Row[]): Section {
  const objects = changes.map(({ place: { group, resource, subresource, namespace, name } }) => ({
    group,
    resource,
    subresource,
    namespace,
    name,
  }));
  return { action, objects, title, images: [], rows, isFull: false };
}

/** The changes below the risks: first the edits, then the objects that are shown whole. A deletion is already among the risks. */
export function briefSections(
  all: readonly ObjectChange[],
  groupsEdits: boolean,
  found: readonly Replacement[],
): readonly Section[] {
  const replacements = found.filter(({ old }) => old !== undefined);
  // If one of the objects that it replaces is unknown, all its content may be new to that workload.
  const isCompared = (change: ObjectChange): boolean => {
    const own = found.filter((one) => isCreationOf(one, change));
    return change.precedent === undefined && own.length > 0 && own.every(({ old }) => old !== undefined);
  };
  const changes = all.filter((one) => !isCompared(one)).map((one) => withoutNewNames(one, replacements));
  const compared = all.filter(isCompared);
  const { edited = [], whole = [] } = Object.groupBy(changes, (one) => (updateOf(one) ? 'edited' : 'whole'));
  // The edits of a step back must not read like those of the release.
  const { forward = [], back = [] } = Object.groupBy(edited, (one) => (isWayBack(one) ? 'back' : 'forward'));
  const edits = groupsEdits ? editSections(forward) : forward.flatMap((one) => editSections([one]));
  return [
    ...edits,
    ...replacements.map((one) =>
      replacementSection(
        one,
        compared.find((change) => isCreationOf(one, change)),
      ),
    ),
    ...precedentSections(forward),
    ...wholeSections(whole),
    ...editSections(back),
  ];
}

const isCreationOf = ({ place }: Replacement, change: ObjectChange): boolean =>
  isSamePlace(place, change.place) && actionOf(change) === 'create' && isOfRelease(change);

/** `creation`: set if this section stands for it, and so must say all that its own would. */
function replacementSection(replacement: Replacement, creation: ObjectChange | undefined): Section {
  const change: ObjectChange = creation ?? { place: replacement.place, body: undefined };
  const remark = [change.remark, replacementRemark(replacement)].filter(Boolean).join(', ');
  const rows = [...replacementRows(replacement), ...extraRows(change)];
  return sectionOf('change', [change], namesOf([{ ...change, remark }]), rows);
}

/** The title of a replacement names its workloads, so their edits need not repeat the two names. */
function withoutNewNames(change: ObjectChange, replacements: readonly Replacement[]): ObjectChange {
  const { place, body, role, remark = '', statedBy } = change;
  if (body === undefined || role !== undefined || change.precedent !== undefined) return change;
  const switches = replacements
    .filter(({ workloads }) => workloads.some((one) => isSamePlace(one, place)))
    .map(({ place: { resource, name }, oldName }) => ({ resource, from: oldName, to: name }));
  const changes = changesBesides(switches, body);
  if (changes.length === body.changes.length) return change;
  // A workload of which there is more to say keeps its section, and that needs an edit.
  const hasMore = remark !== '' || statedBy !== undefined || extraRows(change).length > 0;
  if (changes.length === 0 && hasMore) return change;
  return { ...change, shownChanges: changes };
}

const isWayBack = ({ role, precedent }: ObjectChange): boolean =>
  role === 'revert' || precedent?.isAlternative === true;

function updateOf({ precedent, body }: ObjectChange): VerifiedBody | undefined {
  return precedent?.body ?? (body?.whole.old && body.whole.new ? body : undefined);
}

/** The same field has another path in a CronJob than in a Deployment. */
const keyOf = (rows: readonly Row[]): string =>
  JSON.stringify(rows, (key, value: unknown) => (key === 'path' ? undefined : value));

/** One section for each set of objects that have the same edits. */
function editSections(changes: readonly ObjectChange[]): readonly Section[] {
  const all = changes.flatMap((change, index) => editsIn(change).map((edit) => ({ change, index, edit })));
  const distinct = [...Map.groupBy(all, ({ edit }) => keyOf(edit.shared)).values()];
  // The long, unchanged rest of one object must not bury the edits of the next.
  const isApart = ({ topic, rows }: ShownEdit): boolean =>
    changes.length > 1 && topic === 'extra' && heightOf(rows) > EXTRA_ROWS_MAX;
  const sets = Map.groupBy(distinct, (alike) =>
    [alike.some(({ edit }) => isApart(edit)), ...new Set(alike.map(({ index }) => index))].join(),
  );
  const rankOf = ({ topic }: ShownEdit): number => [...TOPICS, 'extra'].indexOf(topic);
  return [...sets.values()]
    .map((set) => {
      const objects = [...new Set(set[0]?.map(({ change }) => change))];
      const edits = set
        .flatMap((alike) =>
          alike.slice(0, 1).map(({ edit }) => ({ ...edit, rows: alike.length > 1 ? edit.shared : edit.rows })),
        )
        .toSorted((a, b) => rankOf(a) - rankOf(b));
      return { objects, edits, rank: rankOf(edits[0] as ShownEdit) };
    })
    .toSorted((a, b) => a.rank - b.rank || a.objects.length - b.objects.length)
    .map(({ objects, edits }) => {
      const rowsOf = (isImage: boolean) =>
        edits.flatMap((one) => ((one.topic === 'image') === isImage ? one.rows : []));
      const isCounted = edits.every(({ topic }) => topic === 'version') && objects.length > NAMED_MAX;
      const count = `${objects.some(isWayBack) ? 'rollback step: ' : ''}${objectCount(objects.map(({ place }) => place))}`;
      return {
        ...sectionOf('change', objects, isCounted ? count : namesOf(objects), rowsOf(false)),
        images: rowsOf(true),
      };
    });
}

function editsIn(change: ObjectChange): readonly ShownEdit[] {
  const update = updateOf(change) as VerifiedBody;
  const { shownChanges = update.changes } = change;
  const edits = shownEdits(change.place, { ...update, changes: shownChanges });
  if (change.precedent !== undefined && !isWayBack(change)) return edits;
  const isEdited = edits.length > 0 || shownChanges.length < update.changes.length;
  const rows = [...(isEdited ? [] : [sentenceRow(words('no field changes'))]), ...extraRows(change)];
  return rows.length === 0 ? edits : [...edits, { topic: 'extra', rows, shared: rows }];
}

/** Names the objects of which only the difference to a known one is shown. */
function precedentSections(changes: readonly ObjectChange[]): readonly Section[] {
  const known = changes.filter(({ precedent }) => precedent !== undefined);
  return [...Map.groupBy(known, ({ precedent }) => precedent?.title)].map(([title, alike]) => {
    const names =
      alike.length > NAMED_MAX && alike.every(({ role }) => role)
        ? `hooks and tests, ${objectCount(alike.map(({ place }) => place))}`
        : namesOf(alike);
    const isEdited = alike.some(({ precedent }) => precedent?.body.changes.length !== 0);
    return sectionOf(
      'create',
      alike,
      `${names}: ${title}${isEdited ? ', edited above' : ''}`,
      alike.flatMap(extraRows),
    );
  });
}

function wholeSections(changes: readonly ObjectChange[]): readonly Section[] {
  const diffs = foldRows(
    changes.map(wholeDiff),
    changes.map(({ place }) => place),
  );
  return changes.flatMap((change, i) => {
    const { place, body, role } = change;
    const compact = role && role !== 'revert' && body ? compactWorkload(place, body) : undefined;
    const rows = [...(compact ?? diffs[i] ?? []), ...extraRows(change)];
    const action = actionOf(change);
    return action === 'delete' && rows.length === 0 ? [] : [sectionOf(action, [change], namesOf([change]), rows)];
  });
}

function wholeDiff({ place, body, diff }: ObjectChange): readonly Row[] {
  if (diff !== undefined || !body?.whole.new) return diff ?? [];
  if (place.subresource !== 'eviction') return withoutSchemas(place, body.whole.new);
  // Only its options are not in the line of its risk.
  const { deleteOptions } = body.whole.new;
  return deleteOptions ? yamlLines({ deleteOptions }, '+') : [];
}

function extraRows({ place, body, diff, extra = [] }: ObjectChange): readonly Row[] {
  return [...(body && !diff ? unknownRows(body) : []), ...foldRows([extra], [place]).flat()];
}

function namesOf(changes: readonly ObjectChange[]): string {
  const remarkOf = ({ role, remark, statedBy, precedent }: ObjectChange): string =>
    [
      role && ROLES[role],
      role !== 'revert' && precedent?.isAlternative && precedent.title,
      remark,
      statedBy !== undefined && 'ungoverned',
    ]
      .filter(Boolean)
      .join(', ');
  return [...Map.groupBy(changes, remarkOf)]
    .flatMap(([remark, alike]) =>
      [...Map.groupBy(alike, ({ place }) => `${place.group}/${place.resource}`).values()].map(
        (ofKind) => objectNames(ofKind.map(({ place }) => place)) + (remark && ` (${remark})`),
      ),
    )
    .join('; ');
}
