import {
  difference,
  isRedacted,
  renderDiff,
  yamlScalar,
  type Change,
  type Segment,
  type VerifiedBody,
} from '../../change/index.ts';
import { isList, isObject } from '../../change/json.ts';
import type { Json } from '../../types/json.ts';
import { lineDiff } from '../diff/line-diff.ts';
import { defaultsOf, type Place } from '../diff/defaults.ts';
import { diffTree } from '../diff/diff-tree.ts';
import { foldDiffs } from '../diff/fold.ts';
import { leavesOf } from '../risks/fact.ts';
import { isPinned } from '../risks/summary.ts';
import { INDENT } from './rows.ts';
import { COLUMNS } from '../../text/terminal.ts';
import { rows } from '../../text/terminal.ts';

/** One changed field. Objects that have an edit with the same `shared` lines show it once. */
export interface Edit {
  /** `version`: one of the labels in which a chart repeats its version. `extra`: what a review adds about the object. */
  readonly topic: 'image' | 'content' | 'metadata' | 'version' | 'extra';
  readonly lines: readonly string[];
  readonly shared: readonly string[];
}

export const MOVABLE_TAG = ' (a tag can move)';

/** A longer list or map is easier to read as YAML. */
const FLOW_CHARS_MAX = 200;
/** More new labels or annotations stay one edit, which can be folded. */
const KEYS_MAX = 20;
const TEMPLATE = /^spec\.(jobTemplate\.spec\.)?template\./;
const CONTAINER = /^spec\.(container|initContainer|ephemeralContainer)s\[([\w-]+)\](\.|$)/;
const VERSION_LABEL = /^(pod )?label (app\.kubernetes\.io\/version|helm\.sh\/chart|chart)$/;
const RESTART = 'pod annotation kubectl.kubernetes.io/restartedAt';
const CHECKSUM = /^[0-9a-f]{64}$/;
/** Such a text is neither a number nor more than one word. */
const BARE = /^(?=.*[:/=]|.*\..*\.|\d+[a-zA-Z]+$)[\w./-][\w./:@+=-]*$/;

/** The changed fields of an update, indented and escaped. */
export const editLines = (place: Place, body: VerifiedBody): readonly string[] =>
  editsOf(place, body).flatMap(({ lines }) => lines);

export function editsOf(place: Place, body: VerifiedBody): readonly Edit[] {
  return body.changes
    .flatMap(byKey)
    .map((change) => editOf(place, body, change))
    .filter(({ lines }) => lines.length > 0);
}

/** An object's first label reads like the same label beside others. */
function byKey(change: Change): readonly Change[] {
  if ('order' in change || 'added' in change || !isMetadataMap(change.path)) return [change];
  const { path, old = {}, new: changed = {} } = change;
  const inner = isObject(old) && isObject(changed) ? difference(old, changed) : [];
  return inner.length === 0 || inner.length > KEYS_MAX
    ? [change]
    : inner.map((one) => ({ ...one, path: [...path, ...one.path] }));
}

const isMetadataMap = (path: readonly Segment[]): boolean =>
  path.at(-2) === 'metadata' && (path.at(-1) === 'labels' || path.at(-1) === 'annotations');

function editOf(place: Place, body: VerifiedBody, change: Change): Edit {
  const field = fieldName(place, change.path);
  const edit = (topic: Edit['topic'], lines: readonly string[], shared = lines): Edit => ({ topic, lines, shared });
  if ('order' in change) {
    const [old = '', changed = ''] = [change.order.old, change.order.new].map((keys) => keys.map(stepText).join(' '));
    return edit('content', replacement(`${field}, order`, old, changed));
  }
  if ('added' in change)
    return edit(
      'content',
      change.added.flatMap(({ key, before }) =>
        before === null ? [] : rows(INDENT, `${field}: ${stepText(key)} goes before ${stepText(before)}`),
      ),
    );
  const { old, new: changed } = change;
  if (typeof old === 'string' && typeof changed === 'string') {
    const [from, to] = [flow(old), flow(changed)];
    if (/^\w+ [\w-]+, image$/.test(field)) {
      // The name of the container matters if another one keeps the old image, or replaces it with a third.
      const isKept = leavesOf(body.whole.new).some(([path, value]) => path.endsWith('.image') && value === old);
      const isSplit = body.changes.some((one) => 'old' in one && one.old === old && one.new !== changed);
      const shared = imageLines(isKept || isSplit ? field : 'image', old, changed);
      const own = imageLines(field, old, changed);
      return edit('image', own.length > shared.length ? shared : own, shared);
    }
    if (VERSION_LABEL.test(field)) {
      // A new label restarts the Pods, which is no news beside a new image.
      const name = body.changes.some(({ path }) => path.at(-1) === 'image') ? field.replace(/^pod /, '') : field;
      return edit('version', replacement(field, from, to), replacement(name, from, to));
    }
    if (field.startsWith('pod annotation checksum/') && CHECKSUM.test(old) && CHECKSUM.test(changed))
      return edit('metadata', rows(INDENT, `${field}: the checksum changes, which restarts the Pods`));
  }
  if (field === RESTART && changed !== undefined)
    return edit('content', rows(INDENT, `restarts its Pods (restartedAt: ${flow(changed)})`));
  const topic = /^(label|annotation) /.test(field) ? 'metadata' : 'content';
  return edit(topic, shortLines(field, old, changed) ?? hunkLines(place, body, field, change));
}

export const repositoryOf = (image: string): string => image.replace(/@sha\d+:\w+$/, '').replace(/:[\w.-]+$/, '');

/** The new image is always whole. The old one omits the same repository, if that makes both fit one line. */
function imageLines(field: string, old: string, changed: string): readonly string[] {
  const from = (text: string) => replacement(field, flow(text), flow(changed) + (isPinned(changed) ? '' : MOVABLE_TAG));
  const repository = repositoryOf(old);
  const texts = repository === repositoryOf(changed) ? [old, `...${old.slice(repository.length)}`] : [];
  return texts.map(from).find((lines) => lines.length === 1) ?? from(old);
}

/** For example "container web, env[MODE].value", "pod label app" or "spec.replicas". */
function fieldName(place: Place, path: readonly Segment[]): string {
  const whole = path.map(stepText).join('').replace(/^\./, '');
  const isWorkload = defaultsOf({ ...place, subresource: '' }) !== undefined;
  const inTemplate = isWorkload && TEMPLATE.test(whole);
  const rest = inTemplate ? whole.replace(TEMPLATE, '') : whole;
  const owner = inTemplate ? 'pod ' : '';
  const [, map] = /^metadata\.(label|annotation)s\./.exec(rest) ?? [];
  if (map !== undefined && isMetadataMap(path.slice(0, -1))) return `${owner}${map} ${yamlScalar(path.at(-1) ?? '')}`;
  if (isWorkload && CONTAINER.test(rest)) return rest.replace(CONTAINER, '$1 $2, ').replace(/, $/, '');
  return inTemplate ? `pod ${rest.replace(/^spec\./, '')}` : rest;
}

function stepText(step: Segment): string {
  if (typeof step !== 'string') return `[${Object.values(step).map(yamlScalar).join(', ')}]`;
  const text = yamlScalar(step);
  return /^[\w-]+$/.test(step) ? `.${step}` : text === step ? `."${step}"` : `.${text}`;
}

/** A value on one line, in the flow style of YAML. */
function flow(value: Json): string {
  if (isList(value)) return `[${value.map(flow).join(', ')}]`;
  if (isObject(value)) {
    const fields = Object.keys(value).toSorted();
    return `{${fields.map((key) => `${yamlScalar(key)}: ${flow(value[key] as Json)}`).join(', ')}}`;
  }
  return typeof value === 'string' && !isRedacted(value) && BARE.test(value) ? value : yamlScalar(value);
}

const signed = (line: string): string => `${line.charAt(0)} ${INDENT}${line.slice(2)}`;

function replacement(field: string, old: string | undefined, changed: string | undefined): readonly string[] {
  const line = `${INDENT}${field}: ${old ?? '(none)'} -> ${changed ?? '(removed)'}`;
  if (line.length <= COLUMNS) return [line];
  return [
    `${INDENT}${field}:`,
    ...(old === undefined ? [] : [signed(`- ${old}`)]),
    ...(changed === undefined ? [] : [signed(`+ ${changed}`)]),
  ];
}

/** Undefined if a value needs several lines. */
function shortLines(field: string, old: Json | undefined, changed: Json | undefined): readonly string[] | undefined {
  const isShort = (text = ''): boolean => text.length <= FLOW_CHARS_MAX && !text.includes('\\n');
  const [from, to] = [old, changed].map((value) => (value === undefined ? undefined : flow(value)));
  const lines = isShort(from) && isShort(to) ? replacement(field, from, to) : undefined;
  if (lines?.length === 1 || !isList(old) || !isList(changed)) return lines;
  // The neighbours stay, because an argument can be the value of the one before.
  const all = lineDiff(old.map(flow), changed.map(flow));
  const isShown = (at: number): boolean => all.slice(Math.max(0, at - 1), at + 2).some((one) => !one.startsWith(' '));
  const shown = all.flatMap((line, at) => (isShown(at) ? [line] : at === 0 || isShown(at - 1) ? ['  ...'] : []));
  return shown.every((line) => isShort(line)) ? [`${INDENT}${field}:`, ...shown.map(signed)] : undefined;
}

function hunkLines(place: Place, { whole }: VerifiedBody, field: string, change: Change): readonly string[] {
  const diff = renderDiff({ whole: { v: 1, operation: 'UPDATE', options: '', old: {}, new: {} }, changes: [change] });
  const readsAnnotations = JSON.stringify(whole.new).includes('"fieldPath":"metadata.annotations');
  const [folded = diff] = foldDiffs([diff], readsAnnotations, [place]).diffs;
  const isFolded = folded.some((line, at) => line !== diff[at]);
  return [`${INDENT}${field}:`, ...(isFolded ? folded : diffTree(diff).lines).slice(1).map(signed)];
}
