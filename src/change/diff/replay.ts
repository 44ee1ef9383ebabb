import type { Json, JsonObject } from '../../types/json.ts';
import type { VerifiedBody } from '../body.ts';
import { keyId, type Change, type ElementKey, type Segment } from './difference.ts';
import { isList, isObject, member, newObject, textAt, without, withMember } from '../json.ts';
import { marksIn } from '../canonical/redact.ts';
import { hasAllocations, SERVER_MADE } from '../canonical/server-made.ts';

/** The end of a generated name or token volume in a body. */
const GENERATED_END = '*****';
const TOKEN_VOLUME = `kube-api-access-${GENERATED_END}`;

/**
 * The object that requests exactly the change of this body: for an UPDATE the current object with the changed fields, for a CREATE the new object
 * without server-made values. Use it if a tool writes the time or a random name, and so requests another change at each attempt. Undefined if the
 * body hides a value, or if the current object lacks the changed part.
 */
export function replayRequest({ whole, changes }: VerifiedBody, live: JsonObject | undefined): JsonObject | undefined {
  if (whole.operation === 'CREATE' && whole.new !== null) {
    const made = withoutGenerated(whole.new);
    return hidesSomething(made) ? undefined : made;
  }
  if (whole.operation !== 'UPDATE' || live === undefined) return undefined;
  if (changes.some((change) => 'new' in change && hidesSomething(change.new as Json))) return undefined;
  const made = withChanges(live, changes);
  return hasAllocations(made) ? withoutGenerated(made as JsonObject) : made;
}

/** Applies the changes to the old object; undefined if it lacks the changed parts. */
export function withChanges(base: JsonObject, changes: readonly Change[]): JsonObject | undefined {
  let result: Json | undefined = base;
  const isPlace = (change: Change): boolean => 'order' in change || 'added' in change;
  for (const change of [...changes.filter((one) => !isPlace(one)), ...changes.filter(isPlace)]) {
    result = result === undefined ? undefined : changedAt(result, change.path, change);
  }
  return result as JsonObject | undefined;
}

function changedAt(value: Json, path: readonly Segment[], change: Change): Json | undefined {
  const [segment, ...rest] = path;
  if (segment === undefined) return placed(value, change);
  const isLast = rest.length === 0 && !('order' in change) && !('added' in change);
  return typeof segment === 'string'
    ? changedMember(value, segment, rest, change, isLast)
    : changedElement(value, segment, rest, change, isLast);
}

function changedMember(
  value: Json,
  key: string,
  rest: readonly Segment[],
  change: Change,
  isLast: boolean,
): Json | undefined {
  if (!isObject(value)) return undefined;
  if (isLast) return withMember(value, key, newOf(change));
  const inner = member(value, key);
  const changed = inner === undefined ? undefined : changedAt(inner, rest, change);
  return changed === undefined ? undefined : withMember(value, key, changed);
}

function changedElement(
  value: Json,
  key: ElementKey,
  rest: readonly Segment[],
  change: Change,
  isLast: boolean,
): Json | undefined {
  if (!isList(value)) return undefined;
  const index = indexOf(value, key);
  if (isLast) {
    const made = newOf(change);
    if (made === undefined) return value.filter((_, i) => i !== index);
    return index < 0 ? [...value, made] : value.map((element, i) => (i === index ? made : element));
  }
  const element = value[index];
  const changed = element === undefined ? undefined : changedAt(element, rest, change);
  return changed === undefined ? undefined : value.map((other, i) => (i === index ? changed : other));
}

/** New elements go to their recorded position. For a reordered list, the named elements come in the new order, and others after them. */
function placed(value: Json, change: Change): Json | undefined {
  if (!isList(value)) return undefined;
  if ('order' in change) {
    const named = change.order.new.flatMap((key) => value[indexOf(value, key)] ?? []);
    return [...named, ...value.filter((element) => !named.includes(element))];
  }
  if (!('added' in change)) return undefined;
  return change.added.reduce<readonly Json[]>((list, { key, before }) => {
    const element = list[indexOf(list, key)];
    if (element === undefined) return list;
    const others = list.filter((other) => other !== element);
    const at = before === null ? -1 : indexOf(others, before);
    return at < 0 ? [...others, element] : others.toSpliced(at, 0, element);
  }, value);
}

function newOf(change: Change): Json | undefined {
  return 'new' in change ? change.new : undefined;
}

function indexOf(list: readonly Json[], key: ElementKey): number {
  const wanted = keyId(key);
  return list.findIndex((element) => {
    if (!isObject(element)) return false;
    const found = newObject() as Record<string, string | number>;
    for (const name of Object.keys(key)) found[name] = member(element, name) as string | number;
    return keyId(found) === wanted;
  });
}

/** Kinds in which the node replaces values by the marker. Anywhere else, and in annotations, it is the text of a user. */
const MARKED_KINDS = ['CertificateSigningRequest', 'Job', 'Service'];

const withoutGenerated = (object: JsonObject): JsonObject =>
  requestable(object, MARKED_KINDS.includes(textAt(object, 'kind')) ? SERVER_MADE : undefined) as JsonObject;

/** Removes values that the server creates at each attempt. */
function requestable(value: Json, marker: string | undefined): Json {
  if (isList(value)) {
    return value
      .filter((element) => element !== marker && !(isObject(element) && member(element, 'name') === TOKEN_VOLUME))
      .map((element) => requestable(element, marker));
  }
  if (!isObject(value)) return value;
  const metadata = member(value, 'metadata');
  const isGenerated =
    isObject(metadata) && textAt(metadata, 'generateName') !== '' && textAt(metadata, 'name').endsWith(GENERATED_END);
  const kept = isGenerated ? withMember(value, 'metadata', without(metadata, ['name'])) : value;
  const result = newObject();
  for (const key of Object.keys(kept)) {
    const inner = kept[key] as Json;
    if (inner !== marker) result[key] = requestable(inner, key === 'annotations' ? undefined : marker);
  }
  return result;
}

export function hidesSomething(value: Json): boolean {
  if (typeof value === 'string') return marksIn(value).length > 0;
  if (isList(value)) return value.some(hidesSomething);
  return isObject(value) && Object.keys(value).some((key) => hidesSomething(value[key] as Json));
}
