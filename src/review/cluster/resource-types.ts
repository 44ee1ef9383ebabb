import type { ChainReader } from '../../client/reader.ts';
import { nativeBackend } from '../../crypto/index.ts';
import { ChainError } from '../../errors/chain-error.ts';
import { BUILTIN_RESOURCES, type ResourceType } from '../../client/builtin-resources.ts';
import { objectKey } from '../../modules/admission/state-keys.ts';
import { LABEL_PATTERN } from '../../schema/scalars.ts';
import type { ChangeAttributes } from '../../types/change.ts';
import { usageError } from '../../errors/usage-error.ts';

/**
 * `deploy`, `deployment`, `deployments`, `deployments.apps`, `deployments.v1.apps`. Any other text with a dot is a plural with its group, and counts
 * as namespaced unless an empty namespace is given. Throws CLI_RESOURCE_TYPE.
 */
export function resourceType(text: string): ResourceType {
  const [first = '', ...rest] = text.toLowerCase().split('.');
  const isVersion = /^v\d+((alpha|beta)\d+)?$/.test(rest[0] ?? '') && rest.length > 1;
  const group = (isVersion ? rest.slice(1) : rest).join('.');
  for (const [plural, singular, short, knownGroup, isNamespaced] of BUILTIN_RESOURCES) {
    const isName = first === plural || first === singular || short.split(' ').includes(first);
    if (isName && first !== '' && (group === '' || group === knownGroup))
      return { group: knownGroup, resource: plural, isNamespaced };
  }
  if (first === '' || group === '') throw new ChainError('CLI_RESOURCE_TYPE', { type: text });
  return { group, resource: first, isNamespaced: true, isCustom: true };
}

/** The resource type with its scope. A type that is in no table is cluster-scoped if the log has an object of this name without a namespace. */
export async function withScope(
  reader: Pick<ChainReader, 'state'>,
  cluster: string,
  type: ResourceType,
  name: string,
): Promise<ResourceType> {
  if (type.isCustom !== true) return type;
  const object = { cluster, group: type.group, resource: type.resource, namespace: '', name };
  const key = objectKey(nativeBackend.sha256, object as ChangeAttributes);
  const { values } = await reader.state([key]);
  return values.get(key) === undefined ? type : { ...type, isNamespaced: false };
}

/** Throws CLI_USAGE for a text that no namespace can be called: it would match nothing. */
export function checkNamespace(text: string | undefined, isPattern = false): void {
  if (text === undefined) return;
  if (LABEL_PATTERN.test(isPattern ? text.replaceAll('*', 'x') : text)) return;
  const why =
    !isPattern && /[*?,]/.test(text)
      ? 'specify one namespace; patterns and lists are not supported'
      : 'a namespace name may contain only lowercase letters, digits and dashes';
  throw usageError(`--namespace ${text}: ${why}`);
}

/** `TYPE`, `TYPE/NAME`, or `TYPE NAME`. */
export function typeAndName(words: readonly string[]): { readonly type: string; readonly name: string | null } {
  const [first = '', second, ...more] = words;
  const slash = first.indexOf('/');
  if (more.length > 0 || (slash >= 0 && second !== undefined)) throw usageError('specify only one TYPE/NAME');
  if (slash < 0) return { type: first, name: second ?? null };
  const name = first.slice(slash + 1);
  if (name === '') throw usageError(`${first}: the name is missing`);
  return { type: first.slice(0, slash), name };
}

/** `TYPE/NAME...`, or `TYPE NAME...`. */
export function typesAndNames(words: readonly string[]): readonly { readonly type: string; readonly name: string }[] {
  const [first = '', ...names] = words;
  const pairs = first.includes('/') ? words.map((word) => [word]) : names.map((name) => [first, name]);
  if (pairs.length === 0 && words.length > 0) throw usageError(`${first}: specify the object as TYPE/NAME`);
  return pairs.map((pair) => {
    const { type, name } = typeAndName(pair);
    if (name === null) throw usageError(`${type}: specify the object as TYPE/NAME`);
    return { type, name };
  });
}
