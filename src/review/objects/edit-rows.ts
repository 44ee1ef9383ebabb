/** How a review shows each edit: in one line if it can, and otherwise as a diff of the field. */
import type { VerifiedBody } from '../../change/index.ts';
import { isList } from '../../change/json.ts';
import { say } from '../../text/sentence.ts';
import { elementsDiff, orderDiff, pathOf, valueDiff } from '../diff/body-diff.ts';
import type { Place } from '../diff/defaults.ts';
import { foldRows } from '../diff/folds.ts';
import { sentenceRow, type Row, type ShortEdit } from '../diff/row.ts';
import { leavesOf } from '../risks/fact.ts';
import { isPinned } from '../risks/summary.ts';
import { editsOf, fieldOf, flow, MOVABLE_TAG, repositoryOf, shortFlow, stepText, type Edit } from './edits.ts';

/** Objects that have an edit with the same `shared` rows show it once. */
export interface ShownEdit {
  /** `extra` is what a review adds about the object. */
  readonly topic: Edit['topic'] | 'extra';
  readonly rows: readonly Row[];
  readonly shared: readonly Row[];
}

/** The room that a line of 100 columns has for a field and its two values. */
const EDIT_CHARS_MAX = 90;
const CHECKSUM = /^[0-9a-f]{64}$/;

export const editRows = (place: Place, body: VerifiedBody): readonly Row[] =>
  shownEdits(place, body).flatMap(({ rows }) => rows);

export function shownEdits(place: Place, body: VerifiedBody): readonly ShownEdit[] {
  let readsAnnotations: boolean | undefined;
  return editsOf(place, body).map((edit) => {
    const special = specialEdit(place, body, edit);
    if (special !== undefined) return special;
    const row = rowOf(edit);
    const isWhole =
      row.kind !== 'field' ||
      (readsAnnotations ??= JSON.stringify(body.whole.new).includes('"fieldPath":"metadata.annotations'));
    const rows = isWhole ? [row] : foldRows([[row]], [place]).flat();
    return { topic: edit.topic, rows, shared: rows };
  });
}

const short = (field: string, old: string, changed: string): ShortEdit => ({ kind: 'edit', field, old, new: changed });

const fits = ({ field, old = '', new: changed = '', remark = '' }: ShortEdit): boolean =>
  field.length + old.length + changed.length + remark.length <= EDIT_CHARS_MAX;

/** The edits that a review puts in other words. */
function specialEdit(place: Place, body: VerifiedBody, edit: Edit): ShownEdit | undefined {
  const { topic, effect, field, change } = edit;
  const shown = (rows: readonly Row[], shared = rows): ShownEdit => ({ topic, rows, shared });
  if ('order' in change) return undefined;
  if ('added' in change)
    return shown(
      change.added.flatMap(({ key, before }) =>
        before === null ? [] : sentenceRow(say`${field}: ${stepText(key)} goes before ${stepText(before)}`),
      ),
    );
  const { old, new: changed = null, path } = change;
  if (effect === 'restart') return shown([sentenceRow(say`restarts its Pods (restartedAt: ${flow(changed)})`)]);
  if (typeof old !== 'string' || typeof changed !== 'string') return undefined;
  if (topic === 'image') {
    // The name of the container matters if another one keeps the old image, or replaces it with a third.
    const isKept = leavesOf(body.whole.new).some(([at, value]) => at.endsWith('.image') && value === old);
    const isSplit = body.changes.some((one) => 'old' in one && one.old === old && one.new !== changed);
    const [own, shared] = [
      imageEdit(field, old, changed),
      imageEdit(isKept || isSplit ? field : 'image', old, changed),
    ];
    return shown([fits(shared) && !fits(own) ? shared : own], [shared]);
  }
  const { map, inTemplate } = fieldOf(place, path);
  const key = pathOf(change).at(-1)?.toString() ?? '';
  if (topic === 'version') {
    // A new label restarts the Pods, which is no news beside a new image.
    const name = body.changes.some((one) => one.path.at(-1) === 'image') ? `label ${key}` : field;
    return shown([short(field, flow(old), flow(changed))], [short(name, flow(old), flow(changed))]);
  }
  const isChecksum = key.startsWith('checksum/') && CHECKSUM.test(old) && CHECKSUM.test(changed);
  if (!isChecksum || !inTemplate || map !== 'annotation') return undefined;
  return { ...shown([sentenceRow(say`${field}: the checksum changes, which restarts the Pods`)]), topic: 'metadata' };
}

/** The new image is always whole. The old one omits the same repository, if that makes both fit one line. */
function imageEdit(field: string, old: string, changed: string): ShortEdit {
  const from = (text: string): ShortEdit => ({
    ...short(field, flow(text), flow(changed)),
    ...(!isPinned(changed) && { remark: MOVABLE_TAG }),
  });
  const repository = repositoryOf(old);
  const texts = repository === repositoryOf(changed) ? [old, `...${old.slice(repository.length)}`] : [];
  return texts.map(from).find(fits) ?? from(old);
}

function rowOf(edit: Edit): Row {
  const { field, change } = edit;
  const diff = (rows: readonly Row[], name = field): Row => ({ kind: 'field', field: name, rows });
  if ('order' in change) {
    const [old = '', changed = ''] = [change.order.old, change.order.new].map((keys) => keys.map(stepText).join(' '));
    const row = short(`${field}, order`, old, changed);
    return fits(row) ? row : diff(orderDiff(change, stepText), row.field);
  }
  const [old, changed] = 'added' in change ? [] : [change.old, change.new];
  const isShort = (old === undefined || edit.old !== undefined) && (changed === undefined || edit.new !== undefined);
  const row: ShortEdit = {
    kind: 'edit',
    field,
    ...(edit.old && { old: edit.old }),
    ...(edit.new && { new: edit.new }),
  };
  if (isShort && (fits(row) || !isList(old) || !isList(changed))) return row;
  if (isList(old) && isList(changed)) {
    const rows = elementsDiff(old.map(flow), changed.map(flow), pathOf(change));
    const isReadable = (one: Row): boolean =>
      one.kind !== 'line' ||
      shortFlow((one.sign === '-' ? old : changed)[Number(one.path.at(-1))] ?? null) !== undefined;
    if (rows.every(isReadable)) return diff(rows);
  }
  return diff(valueDiff(old, changed, pathOf(change)));
}
