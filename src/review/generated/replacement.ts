/** A ConfigMap or Secret that takes the place of another one, and the rows that show how the two differ. */
import { difference, isRedacted, type Change } from '../../change/index.ts';
import { isObject, mapAt, without } from '../../change/json.ts';
import { objectNames, quotedIfAmbiguous } from '../../client/sentences/objects.ts';
import type { Json, JsonObject } from '../../types/json.ts';
import type { Place } from '../diff/defaults.ts';
import { sentenceRow, type Row } from '../diff/row.ts';
import { yamlScalar } from '../diff/yaml.ts';
import { editRows } from '../objects/edit-rows.ts';
import { bodyBetween } from '../objects/object-change.ts';

const HIDDEN = '(hidden)';

/** A version of an object that does not rest on the proposer's word. The values of a Secret are redacted. */
export interface KnownObject {
  readonly object: JsonObject;
  /** Set if it comes from the reader's own cluster, not from the chain: the name of the kube context. */
  readonly context?: string;
}

export interface Replacement {
  /** Of the object that the workloads read from now on. */
  readonly place: Place;
  readonly next: KnownObject;
  readonly oldName: string;
  /** Undefined if no source that the reader can trust has it. */
  readonly old: KnownObject | undefined;
  readonly workloads: readonly Place[];
  /** The proposal does not create the next object, as when a release returns to an earlier one that was never pruned. */
  readonly exists: boolean;
}

/** For example "replaces app-m4c8d in deployment web". Not escaped. */
export function replacementRemark({ oldName, workloads, exists }: Replacement): string {
  const names = objectNames(workloads.map((place) => ({ ...place, namespace: '' })));
  return `${exists ? 'already exists, and ' : ''}replaces ${quotedIfAmbiguous(oldName)} in ${names}`;
}

/** Everything that differs except the name. */
export function replacementRows({ place, next, oldName, old }: Replacement): readonly Row[] {
  if (old === undefined) return [];
  const isSecret = place.resource === 'secrets';
  const [before, after] = [comparable(old.object), comparable(next.object)];
  // The digest of a hidden value depends on the name of its Secret, so equal or different digests prove nothing here.
  const all = isSecret
    ? difference(withHidden(before, '0') as JsonObject, withHidden(after, '1') as JsonObject)
    : difference(before, after);
  const { hidden = [], clear = [] } = Object.groupBy(all, (change) =>
    isSecret && hiddenEffect(change) !== undefined ? 'hidden' : 'clear',
  );
  const changes = clear.map((one) => (isSecret && 'old' in one && isRedacted(one.old) ? { ...one, old: HIDDEN } : one));
  const rows = [
    ...editRows(place, { ...bodyBetween(before, after), changes }),
    ...[...Map.groupBy(hidden, hiddenEffect)].map(([effect, alike]) =>
      sentenceRow(`${effect}: ${alike.map(({ path }) => hiddenField(path)).join(', ')}`),
    ),
  ];
  const read = [old.context === undefined ? [] : oldName, next.context === undefined ? [] : place.name].flat();
  const source = `read from your kube context ${old.context ?? next.context}: ${read.map(quotedIfAmbiguous).join(', ')}`;
  return [
    ...(rows.length === 0 ? [sentenceRow('only the name differs')] : rows),
    ...(read.length === 0 ? [] : [sentenceRow(source)]),
  ];
}

/** Without what names the object, and with all its maps, so that a first key reads like any other. */
function comparable(object: JsonObject): JsonObject {
  return mapAt({ data: {}, binaryData: {}, metadata: {}, ...object }, ['metadata'], (metadata) =>
    isObject(metadata) ? { labels: {}, annotations: {}, ...without(metadata, ['name', 'namespace', 'uid']) } : metadata,
  );
}

/** A value that looks redacted, and has only this digit. */
const hiddenValue = (digit: string): string => `hmac-sha256:${digit.repeat(64)}`;

function withHidden(value: Json, digit: string): Json {
  if (!isObject(value)) return isRedacted(value) ? hiddenValue(digit) : value;
  return Object.fromEntries(Object.entries(value).map(([key, inner]) => [key, withHidden(inner, digit)]));
}

/** Undefined if the change has a new value that voters can read, or no hidden one. */
function hiddenEffect(change: Change): string | undefined {
  if ('order' in change || 'added' in change) return undefined;
  const { old, new: changed } = change;
  if (changed === undefined) return isRedacted(old) ? 'removed' : undefined;
  if (!isRedacted(changed)) return undefined;
  return old === undefined ? 'added' : 'may have changed (hidden values of two Secrets cannot be compared)';
}

function hiddenField(path: Change['path']): string {
  const [first, second, key] = path.map((step) => yamlScalar(step));
  return first === 'metadata' && second === 'annotations' ? `annotation ${key}` : path.map(yamlScalar).join('.');
}
