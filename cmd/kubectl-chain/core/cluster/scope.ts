import { isDeepStrictEqual } from 'node:util';
import { USUAL_RESOURCES } from '../../../../src/governance/emergency.ts';
import type { Scope } from '../../../../src/modules/emergency/types.ts';
import { qualifiedResource } from './objects.ts';
import { checkNamespace, resourceType, typeAndName } from './resource-types.ts';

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

/** `deployments.apps/web, services in namespaces shop, cart`. */
export function scopeText(scopes: readonly Scope[]): string {
  return scopes
    .map(({ resources, namespaces, names }) => {
      const types = resources?.map(({ group, resource }) =>
        qualifiedResource({ group, resource: resource.replace(/\/\*$/, '') }),
      );
      const isUsual = isDeepStrictEqual(
        resources?.map((one) => ({ ...one })),
        USUAL_RESOURCES,
      );
      const what = isUsual ? 'workloads, Pods, ConfigMaps and Secrets' : (types?.join(', ') ?? 'everything');
      const which = names === undefined ? '' : `/${names.join(',')}`;
      const where =
        namespaces === undefined
          ? ''
          : namespaces.includes('*')
            ? ' in all namespaces'
            : ` in ${namespaces.join(', ')}`;
      return `${what}${which}${where}`;
    })
    .join('; ');
}
