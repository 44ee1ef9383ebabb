import { renderDiff, type VerifiedBody } from '../../change/index.ts';
import { foldDiffs } from '../diff/fold.ts';
import { compactWorkload } from '../diff/rest-of-workload.ts';
import { withoutSchemas } from '../diff/schemas.ts';
import { changesBesides } from '../generated/references.ts';
import { replacementLines, replacementRemark, type Replacement } from '../generated/replacement.ts';
import { editsOf, type Edit } from './edits.ts';
import { objectCount, objectNames } from './names.ts';
import { actionOf, isSamePlace, type ObjectChange } from './object-change.ts';
import { INDENT } from './rows.ts';
import { rows } from '../../text/terminal.ts';

/** Objects, and what happens to each of them. */
export interface Section {
  /** Their names, and their new images. Markdown keeps these lines when it cuts or omits the others. */
  readonly title: readonly string[];
  readonly lines: readonly string[];
}

/** More objects are counted, if they share only the version of their chart or are hooks that voters know. */
const NAMED_MAX = 2;
const EXTRA_LINES_MAX = 5;
const TOPICS: readonly Edit['topic'][] = ['image', 'content', 'metadata', 'version', 'extra'];
const ROLES = { hook: 'hook', test: 'test', 'rollback-hook': 'rollback hook', revert: 'rollback step' };
const SIGNS = { create: '+', change: '~', delete: '-', access: '>' };

/** The changes below the risks: first the edits, then the objects that are shown whole. A deletion is already among the risks. */
export function sectionsOf(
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

const isOfRelease = ({ role = 'hook' }: ObjectChange): boolean => role === 'hook';

const isCreationOf = ({ place }: Replacement, change: ObjectChange): boolean =>
  isSamePlace(place, change.place) && actionOf(change) === 'create' && isOfRelease(change);

/** `creation`: set if this section stands for it, and so must say all that its own would. */
function replacementSection(replacement: Replacement, creation: ObjectChange | undefined): Section {
  const change: ObjectChange = creation ?? { place: replacement.place, body: undefined };
  const remark = [change.remark, replacementRemark(replacement)].filter(Boolean).join(', ');
  return {
    title: titleRows('~', namesOf([{ ...change, remark }])),
    lines: [...replacementLines(replacement), ...extraLines(change)],
  };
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
  const hasMore = remark !== '' || statedBy !== undefined || extraLines(change).length > 0;
  if (changes.length === 0 && hasMore) return change;
  return { ...change, shownChanges: changes };
}

const isWayBack = ({ role, precedent }: ObjectChange): boolean =>
  role === 'revert' || precedent?.isAlternative === true;

function updateOf({ precedent, body }: ObjectChange): VerifiedBody | undefined {
  return precedent?.body ?? (body?.whole.old && body.whole.new ? body : undefined);
}

/** One section for each set of objects that have the same edits. */
function editSections(changes: readonly ObjectChange[]): readonly Section[] {
  const all = changes.flatMap((change, index) => editsIn(change).map((edit) => ({ change, index, edit })));
  const distinct = [...Map.groupBy(all, ({ edit }) => edit.shared.join('\n')).values()];
  // The long, unchanged rest of one object must not bury the edits of the next.
  const isApart = ({ topic, lines }: Edit): boolean =>
    changes.length > 1 && topic === 'extra' && lines.length > EXTRA_LINES_MAX;
  const sets = Map.groupBy(distinct, (alike) =>
    [alike.some(({ edit }) => isApart(edit)), ...new Set(alike.map(({ index }) => index))].join(),
  );
  const rankOf = ({ topic }: Edit): number => TOPICS.indexOf(topic);
  return [...sets.values()]
    .map((set) => {
      const objects = [...new Set(set[0]?.map(({ change }) => change))];
      const edits = set
        .flatMap((alike) =>
          alike.slice(0, 1).map(({ edit }) => ({ ...edit, lines: alike.length > 1 ? edit.shared : edit.lines })),
        )
        .toSorted((a, b) => rankOf(a) - rankOf(b));
      return { objects, edits, rank: rankOf(edits[0] as Edit) };
    })
    .toSorted((a, b) => a.rank - b.rank || a.objects.length - b.objects.length)
    .map(({ objects, edits }) => {
      const linesOf = (isImage: boolean) =>
        edits.flatMap((one) => ((one.topic === 'image') === isImage ? one.lines : []));
      const isCounted = edits.every(({ topic }) => topic === 'version') && objects.length > NAMED_MAX;
      const count = `${objects.some(isWayBack) ? 'rollback step: ' : ''}${objectCount(objects.map(({ place }) => place))}`;
      return {
        title: [...titleRows('~', isCounted ? count : namesOf(objects)), ...linesOf(true)],
        lines: linesOf(false),
      };
    });
}

function editsIn(change: ObjectChange): readonly Edit[] {
  const update = updateOf(change) as VerifiedBody;
  const { shownChanges = update.changes } = change;
  const edits = editsOf(change.place, { ...update, changes: shownChanges });
  if (change.precedent !== undefined && !isWayBack(change)) return edits;
  const isEdited = edits.length > 0 || shownChanges.length < update.changes.length;
  const lines = [...(isEdited ? [] : [`${INDENT}no field changes`]), ...extraLines(change)];
  return lines.length === 0 ? edits : [...edits, { topic: 'extra', lines, shared: lines }];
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
    return {
      title: titleRows('+', `${names}: ${title}${isEdited ? ', edited above' : ''}`),
      lines: alike.flatMap(extraLines),
    };
  });
}

function wholeSections(changes: readonly ObjectChange[]): readonly Section[] {
  const { diffs } = foldDiffs(
    changes.map(wholeDiff),
    false,
    changes.map(({ place }) => place),
  );
  return changes.flatMap((change, i) => {
    const { place, body, role } = change;
    const compact = role && role !== 'revert' && body ? compactWorkload(place, body) : undefined;
    const shown =
      compact?.flatMap((line) => rows(INDENT, line)) ??
      (diffs[i] ?? []).map((line) => INDENT + line.replace(/^\+ /, ''));
    const lines = [...shown, ...extraLines(change)];
    const action = actionOf(change);
    return action === 'delete' && lines.length === 0
      ? []
      : [{ title: titleRows(SIGNS[action], namesOf([change])), lines }];
  });
}

function wholeDiff({ place, body, diff }: ObjectChange): readonly string[] {
  if (diff !== undefined || body === undefined) return diff ?? [];
  const { unknown: _unknown, ...whole } = body.whole;
  if (whole.new === null) return [];
  // Only its options are not in the line of its risk.
  const { deleteOptions } = whole.new;
  const object =
    place.subresource === 'eviction' ? deleteOptions && { deleteOptions } : withoutSchemas(place, whole.new);
  return object ? renderDiff({ whole: { ...whole, new: object }, changes: [] }) : [];
}

/** With the fields of the request that this version does not know. */
function extraLines({ place, body, diff, extra = [] }: ObjectChange): readonly string[] {
  const unknown = body && !diff ? renderDiff({ whole: { ...body.whole, old: {}, new: {} }, changes: [] }) : [];
  return [...unknown, ...foldDiffs([extra], false, [place]).diffs.flat()].flatMap((line) =>
    /^@@ [^/]/.test(line) ? rows(INDENT, line.slice('@@ '.length)) : [INDENT + line],
  );
}

const titleRows = (sign: string, text: string): readonly string[] => rows(`${sign} `, text, `${sign}   `);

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
