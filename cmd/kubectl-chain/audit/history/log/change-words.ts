import { isRedacted, pointerOf, type VerifiedBody } from '../../../../../src/change/index.ts';
import { BUILTIN_RESOURCES } from '../../../../../src/client/builtin-resources.ts';
import type { Json } from '../../../../../src/types/json.ts';
import { qualifiedResource } from '../../../../../src/review/cluster/objects.ts';
import type { RecordJson } from '../../../../../src/review/records/record.ts';
import { editsOf, type Edit } from '../../../../../src/review/objects/edits.ts';
import { fieldWords, isRestart, type ChangedField } from '../../../../../src/client/sentences/fields.ts';

const FIELDS_MAX = 3;
const VALUE_CHARS_MAX = 60;

/** False for a record that changes no object of a cluster, such as a ballot. */
export const isChange = ({ digests }: RecordJson): boolean => digests !== null;

/** `deployment/web` inside the namespace `within`, and `deployment shop/web` elsewhere. */
export function objectWords(
  object: Pick<RecordJson, 'group' | 'resource' | 'namespace' | 'name'>,
  within: string | null,
): string {
  const { group, resource, namespace, name } = object;
  const type =
    BUILTIN_RESOURCES.find((one) => one[0] === resource && one[3] === group)?.[1] ?? qualifiedResource(object);
  if (namespace !== '' && namespace !== within && type !== 'namespace') return `${type} ${namespace}/${name}`;
  return name === '' ? type : `${type}/${name}`;
}

/** What a request did, as one text for each changed field. Values come only from the body. */
export function changeWords(
  request: Pick<RecordJson, 'operation' | 'group' | 'resource' | 'subresource' | 'namespace' | 'name' | 'paths'>,
  body: VerifiedBody | undefined,
): readonly string[] {
  const { operation, subresource, paths } = request;
  if (operation !== 'UPDATE') return [subresource || operation.toLowerCase()];
  const texts = fieldWords(
    body ? editsOf(request, body).flatMap((edit) => fieldsOf(edit, paths)) : paths.map((pointer) => ({ pointer })),
  );
  return atMost(FIELDS_MAX, texts.length === 0 ? ['no field changed'] : texts);
}

export function atMost(max: number, texts: readonly string[], total = texts.length): readonly string[] {
  const shown = total === max + 1 ? texts : texts.slice(0, max);
  return total > shown.length ? [...shown, `and ${total - shown.length} more`] : shown;
}

/** Whether the body would add a value to the words of this request. */
export const hasValues = ({ operation, group, resource, paths }: RecordJson): boolean =>
  operation === 'UPDATE' && !(group === '' && resource === 'secrets') && !paths.every(isRestart);

function fieldsOf({ change }: Edit, paths: readonly string[]): readonly ChangedField[] {
  if ('added' in change) return [];
  const pointer = pointerOf(change.path);
  if ('order' in change) return [{ pointer, values: 'reordered' }];
  const { old, new: now } = change;
  if (old === undefined || now === undefined) {
    // The first label arrives as a whole map, but people know it by its key.
    const entries = /\/(labels|annotations|data|env)$/.test(pointer)
      ? paths.filter((path) => path.startsWith(`${pointer}/`))
      : [];
    const value = shortValue(now);
    const values = now === undefined ? 'removed' : value === undefined ? 'added' : `set to ${value}`;
    return (entries.length > 0 ? entries : [pointer]).map((one) => ({ pointer: one, values }));
  }
  const [before, after] = (pointer.endsWith('/image') ? shortImages(old, now) : [old, now]).map(shortValue);
  return [{ pointer, values: before === undefined || after === undefined ? '' : `${before} -> ${after}` }];
}

/** Undefined for what does not fit into a row, and for secrets. */
function shortValue(value: Json | undefined): string | undefined {
  if (value === undefined || typeof value === 'object' || isRedacted(value)) return undefined;
  const text = String(value);
  if (text.length > VALUE_CHARS_MAX || text.includes('\n')) return undefined;
  return /^\S+$/.test(text) ? text : JSON.stringify(text);
}

/** Without the registry and path, if both images have the same, and with short digests. */
function shortImages(old: Json, now: Json): readonly Json[] {
  if (typeof old !== 'string' || typeof now !== 'string') return [old, now];
  const pathOf = (image: string): string => image.slice(0, image.lastIndexOf('/') + 1);
  const from = pathOf(old) === pathOf(now) ? pathOf(old).length : 0;
  return [old, now].map((image) => image.slice(from).replace(/(@sha256:[\da-f]{12})[\da-f]{52}$/, '$1...'));
}
