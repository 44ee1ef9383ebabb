import type { Scope } from '../../modules/emergency/types.ts';
import { checkNamespace, resourceType, typeAndName } from './resource-types.ts';

export { scopeText } from '../../client/sentences/scope.ts';

/** The changes of these objects, with their subresources: `TYPE` or `TYPE/NAME`, in these namespaces. Without types: of all objects. */
export function scopesOf(words: readonly string[], namespaces: readonly string[] | undefined): readonly Scope[] {
  for (const namespace of namespaces ?? []) checkNamespace(namespace, true);
  if (words.length === 0) return [namespaces === undefined ? {} : { namespaces }];
  return words.map((word) => {
    const { type, name } = typeAndName([word]);
    const { group, resource, isNamespaced } = resourceType(type);
    return {
      resources: [{ group, resource: `${resource}/*` }],
      ...(isNamespaced && { namespaces: namespaces ?? ['*'] }),
      ...(name !== null && { names: [name] }),
    };
  });
}
