import type { Json } from '../../types/json.ts';
import { fieldTest, type CelTest } from './cel-test.ts';
import type { Condition } from './exclusion-conditions.ts';
import { at, isList, isObject, jsonEqual, textAt } from '../json.ts';

/**
 * Limits for an UPDATE by controllers that maintain one label, finalizer or field of other people's objects. Without them, somebody who uses a
 * controller's name could give a governed object an owner that does not exist, and the garbage collector would delete the object.
 */

/** Fields of `metadata` that the API server maintains. */
const SERVER_FIELDS = ['generation', 'managedFields', 'resourceVersion'] as const;

const OWNER_FIELDS = ['apiVersion', 'kind', 'name', 'uid'] as const;
const SAME_OWNER_CEL = OWNER_FIELDS.map((field) => `o.${field} == p.${field}`).join(' && ');
const NEW_OWNERS_CEL = `after.all(o, o.kind in args || before.exists(p, ${SAME_OWNER_CEL}))`;
/** For maps, and for lists as sets: `||` absorbs the error of indexing a list. */
const SAME_CEL =
  'after.all(k, k in args || k in before && (after[k] == before[k] || type(after) == list)) && before.all(k, k in after || k in args)';

const sameTest = (field: string, except: readonly string[]): CelTest => fieldTest('same', field, SAME_CEL, except);

export interface MetadataChanges {
  /** Keys that may be added, removed and changed; `any`: all keys. */
  readonly annotations?: readonly string[] | 'any';
  readonly labels?: readonly string[] | 'any';
  /** Finalizers that may be added and removed. */
  readonly finalizers?: readonly string[] | 'any';
  /** Owners may be removed; owners of these kinds may also be added. */
  readonly owners?: readonly string[];
}

/** UPDATE: the metadata has no other differences. Also for a subresource such as `/status`, which for most kinds can change metadata too. */
export function sameMetadataExcept(changes: MetadataChanges): Condition {
  const { annotations, labels, finalizers, owners } = changes;
  const judged = { annotations, labels, finalizers, ownerReferences: owners };
  const ignored = [...SERVER_FIELDS, ...Object.entries(judged).flatMap(([key, allowed]) => (allowed ? [key] : []))];
  const cel = [sameCel('object.metadata', 'oldObject.metadata', ignored)];
  if (isNamed(annotations)) cel.push(sameCel(...fieldsCel('annotations', '{}'), annotations));
  if (isNamed(labels)) cel.push(sameCel(...fieldsCel('labels', '{}'), labels));
  if (isNamed(finalizers)) cel.push(finalizersCel(finalizers));
  if (owners !== undefined) cel.push(ownersCel(owners));
  const tests = [
    sameTest('metadata', ignored),
    ...Object.entries({ annotations, labels, finalizers }).flatMap(([part, keys]) =>
      isNamed(keys) ? [sameTest(`metadata.${part}`, keys)] : [],
    ),
    ...(owners === undefined ? [] : [fieldTest('adds', 'metadata.ownerReferences', NEW_OWNERS_CEL, owners)]),
  ];
  return {
    cel: `(${cel.join(' && ')})`,
    alternatives: [tests],
    holds: ({ object, oldObject }) => {
      const [after, before] = [at(object ?? undefined, 'metadata'), at(oldObject ?? undefined, 'metadata')];
      return (
        sameExcept(after, before, ignored) &&
        (!isNamed(annotations) ||
          sameExcept(at(after, 'annotations') ?? {}, at(before, 'annotations') ?? {}, annotations)) &&
        (!isNamed(labels) || sameExcept(at(after, 'labels') ?? {}, at(before, 'labels') ?? {}, labels)) &&
        (!isNamed(finalizers) || sameFinalizersExcept(at(after, 'finalizers'), at(before, 'finalizers'), finalizers)) &&
        (owners === undefined || addsNoOtherOwner(at(after, 'ownerReferences'), at(before, 'ownerReferences'), owners))
      );
    },
  };
}

/** UPDATE: `spec` differs only in these fields. */
export function sameSpecExcept(...fields: readonly string[]): Condition {
  return {
    cel: `(has(object.spec) && has(oldObject.spec) && ${sameCel('object.spec', 'oldObject.spec', fields)})`,
    alternatives: [[sameTest('spec', fields)]],
    holds: ({ object, oldObject }) =>
      sameExcept(at(object ?? undefined, 'spec'), at(oldObject ?? undefined, 'spec'), fields),
  };
}

/** UPDATE: besides metadata and status, the object differs only in these parts. */
export function sameContentExcept(...parts: readonly string[]): Condition {
  const ignored = ['metadata', 'status', ...parts];
  return {
    cel: `(${sameCel('object', 'oldObject', ignored)})`,
    alternatives: [[sameTest('', ignored)]],
    holds: ({ object, oldObject }) => sameExcept(object ?? undefined, oldObject ?? undefined, ignored),
  };
}

/** UPDATE: only the metadata differs, and only in these fields. */
function metadataAlone(...fields: readonly string[]): Condition {
  const ignored = [...SERVER_FIELDS, ...fields];
  return {
    cel: `(${sameCel('object', 'oldObject', ['metadata'])} && ${sameCel('object.metadata', 'oldObject.metadata', ignored)})`,
    alternatives: [[sameTest('', ['metadata']), sameTest('metadata', ignored)]],
    holds: ({ object, oldObject }) =>
      sameExcept(object ?? undefined, oldObject ?? undefined, ['metadata']) &&
      sameExcept(at(object ?? undefined, 'metadata'), at(oldObject ?? undefined, 'metadata'), ignored),
  };
}

/** UPDATE: only fields that the API server maintains differ. */
export const changesNothing: Condition = metadataAlone();
/** UPDATE: only annotations differ. */
export const annotates: Condition = metadataAlone('annotations');

function textList(values: readonly string[]): string {
  return `[${values.map((value) => `'${value}'`).join(', ')}]`;
}

function isNamed(keys: readonly string[] | 'any' | undefined): keys is readonly string[] {
  return keys !== undefined && keys !== 'any';
}

function sameCel(after: string, before: string, ignored: readonly string[]): string {
  return sameMapsCel(after, before, `k in ${textList(ignored)}`);
}

/** CEL for: two maps are equal, except for the keys `k` for which `isIgnored` is true. */
export function sameMapsCel(after: string, before: string, isIgnored: string): string {
  return `${after}.all(k, ${isIgnored} || (k in ${before} && ${after}[k] == ${before}[k])) && ${before}.all(k, ${isIgnored} || k in ${after})`;
}

/** A field of the new and of the old metadata, which is absent if it is empty. */
function fieldsCel(field: string, empty: string): readonly [after: string, before: string] {
  const of = (object: string): string => `(has(${object}.metadata.${field}) ? ${object}.metadata.${field} : ${empty})`;
  return [of('object'), of('oldObject')];
}

function finalizersCel(names: readonly string[]): string {
  const [after, before] = fieldsCel('finalizers', '[]');
  return `${after}.all(f, f in ${textList(names)} || f in ${before}) && ${before}.all(f, f in ${textList(names)} || f in ${after})`;
}

function ownersCel(kinds: readonly string[]): string {
  const [after, before] = fieldsCel('ownerReferences', '[]');
  const known = `${before}.exists(p, ${SAME_OWNER_CEL})`;
  return `${after}.all(o, ${kinds.length === 0 ? known : `(o.kind in ${textList(kinds)} || ${known})`})`;
}

function sameExcept(a: Json | undefined, b: Json | undefined, ignored: readonly string[]): boolean {
  if (!isObject(a) || !isObject(b)) return false;
  return [...new Set([...Object.keys(a), ...Object.keys(b)])].every(
    (key) => ignored.includes(key) || jsonEqual(at(a, key), at(b, key)),
  );
}

function sameFinalizersExcept(after: Json | undefined, before: Json | undefined, names: readonly string[]): boolean {
  const others = (list: Json | undefined): ReadonlySet<Json> =>
    new Set(isList(list) ? list.filter((one) => typeof one !== 'string' || !names.includes(one)) : []);
  const [now, then] = [others(after), others(before)];
  return now.size === then.size && [...now].every((one) => then.has(one));
}

function addsNoOtherOwner(after: Json | undefined, before: Json | undefined, kinds: readonly string[]): boolean {
  if (!isList(after)) return true;
  const known = isList(before) ? before : [];
  return after.every(
    (owner) =>
      kinds.includes(textAt(owner, 'kind')) ||
      known.some((one) => OWNER_FIELDS.every((field) => textAt(one, field) === textAt(owner, field))),
  );
}
