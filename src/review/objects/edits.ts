/** What an update does to each field. The review, `audit` and the report all describe an edit from this. */
import { difference, isRedacted, type Change, type Segment, type VerifiedBody } from '../../change/index.ts';
import { isList, isObject } from '../../change/json.ts';
import type { Json } from '../../types/json.ts';
import { defaultsOf, type Place } from '../diff/defaults.ts';
import { containsMultiline, yamlScalar } from '../diff/yaml.ts';

/** In the order in which people want to read them. `version` is a label in which a chart repeats its version. */
export const TOPICS = ['image', 'content', 'metadata', 'version'] as const;

/** One changed field. */
export interface Edit {
  readonly topic: (typeof TOPICS)[number];
  /** `placed` says where new elements go in a list; each of them is also `added`. */
  readonly effect: 'added' | 'removed' | 'changed' | 'reordered' | 'placed' | 'restart';
  /** For example "container web, env[MODE].value", "pod label app" or "spec.replicas". */
  readonly field: string;
  /** Each value is present only if it exists and fits into a line. */
  readonly old?: string;
  readonly new?: string;
  readonly change: Change;
}

export const MOVABLE_TAG = ' (a tag can move)';

/** A longer list or map is easier to read as YAML. */
const FLOW_CHARS_MAX = 200;
/** More new labels or annotations stay one edit, which can be folded. */
const KEYS_MAX = 20;
const TEMPLATE = /^spec\.(jobTemplate\.spec\.)?template\./;
const CONTAINER = /^spec\.(container|initContainer|ephemeralContainer)s\[([\w-]+)\](\.|$)/;
const VERSION_LABELS = new Set<unknown>(['app.kubernetes.io/version', 'helm.sh/chart', 'chart']);
/** Such a text is neither a number nor more than one word. */
const BARE = /^(?=.*[:/=]|.*\..*\.|\d+[a-zA-Z]+$)[\w./-][\w./:@+=-]*$/;

export function editsOf(place: Place, { changes }: Pick<VerifiedBody, 'changes'>): readonly Edit[] {
  return changes
    .filter((change) => !('added' in change) || change.added.some(({ before }) => before !== null))
    .flatMap(byKey)
    .map((change) => editOf(place, change));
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

function editOf(place: Place, change: Change): Edit {
  const { field, map, inTemplate, isImage } = fieldOf(place, change.path);
  if ('order' in change) return { topic: 'content', effect: 'reordered', field, change };
  if ('added' in change) return { topic: 'content', effect: 'placed', field, change };
  const key = change.path.at(-1);
  const isReplaced = typeof change.old === 'string' && typeof change.new === 'string';
  const topicOf = (): Edit['topic'] => {
    if (isReplaced && isImage) return 'image';
    if (isReplaced && map === 'label' && VERSION_LABELS.has(key)) return 'version';
    return map !== undefined && !inTemplate ? 'metadata' : 'content';
  };
  const effectOf = (): Edit['effect'] => {
    if (change.new === undefined) return 'removed';
    if (inTemplate && map === 'annotation' && key === 'kubectl.kubernetes.io/restartedAt') return 'restart';
    return change.old === undefined ? 'added' : 'changed';
  };
  const [old, changed] = [change.old, change.new].map((value) => (value === undefined ? undefined : shortFlow(value)));
  return { topic: topicOf(), effect: effectOf(), field, ...(old && { old }), ...(changed && { new: changed }), change };
}

export const repositoryOf = (image: string): string => image.replace(/@sha\d+:\w+$/, '').replace(/:[\w.-]+$/, '');

interface Field {
  readonly field: string;
  /** Set for a label or an annotation of the object, or of its Pod template. */
  readonly map?: string;
  readonly inTemplate: boolean;
  readonly isImage?: boolean;
}

export function fieldOf(place: Place, path: readonly Segment[]): Field {
  const whole = path.map(stepText).join('').replace(/^\./, '');
  const isWorkload = defaultsOf({ ...place, subresource: '' }) !== undefined;
  const inTemplate = isWorkload && TEMPLATE.test(whole);
  const rest = inTemplate ? whole.replace(TEMPLATE, '') : whole;
  const [, map] = /^metadata\.(label|annotation)s\./.exec(rest) ?? [];
  if (map !== undefined && isMetadataMap(path.slice(0, -1)))
    return { field: `${inTemplate ? 'pod ' : ''}${map} ${yamlScalar(path.at(-1) ?? '')}`, map, inTemplate };
  if (isWorkload && CONTAINER.test(rest)) {
    const field = rest.replace(CONTAINER, '$1 $2, ').replace(/, $/, '');
    return { field, inTemplate, isImage: rest.replace(CONTAINER, '') === 'image' };
  }
  return { field: inTemplate ? `pod ${rest.replace(/^spec\./, '')}` : rest, inTemplate };
}

export function stepText(step: Segment): string {
  if (typeof step !== 'string') return `[${Object.values(step).map(yamlScalar).join(', ')}]`;
  const text = yamlScalar(step);
  return /^[\w-]+$/.test(step) ? `.${step}` : text === step ? `."${step}"` : `.${text}`;
}

/** A value on one line, in the flow style of YAML. */
export function flow(value: Json): string {
  if (isList(value)) return `[${value.map(flow).join(', ')}]`;
  if (isObject(value)) {
    const fields = Object.keys(value).toSorted();
    return `{${fields.map((key) => `${yamlScalar(key)}: ${flow(value[key] as Json)}`).join(', ')}}`;
  }
  return typeof value === 'string' && !isRedacted(value) && BARE.test(value) ? value : yamlScalar(value);
}

/** Undefined if the value needs several lines. */
export function shortFlow(value: Json): string | undefined {
  const text = flow(value);
  return text.length <= FLOW_CHARS_MAX && !containsMultiline(value) ? text : undefined;
}
