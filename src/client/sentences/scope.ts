import { USUAL_RESOURCES } from '../../governance/emergency.ts';
import type { Scope } from '../../modules/emergency/types.ts';
import type { AccessGrant } from '../../modules/access/types.ts';
import { joined, named, plainText, say, words, type Sentence } from '../../text/sentence.ts';
import { clustersText, type Naming } from './naming.ts';

const typesOf = (resources: NonNullable<Scope['resources']>): string =>
  resources.map(({ group, resource }) => `${resource.replace(/\/\*$/, '')}${group && `.${group}`}`).join(', ');

/** True for the resources that break-glass covers unless its member names others. */
export const hasUsualResources = ({ resources = [] }: Scope): boolean =>
  resources.length === USUAL_RESOURCES.length &&
  USUAL_RESOURCES.every(
    ({ group, resource }, i) => resources[i]?.group === group && resources[i].resource === resource,
  );

/** Empty, or with a leading space. */
export function inNamespaces({ namespaces }: Scope): Sentence {
  if (namespaces === undefined) return say``;
  return namespaces.includes('*') ? say` in all namespaces` : say` in ${joined(namespaces.map(named), ', ')}`;
}

/** `deployments.apps/web in shop, cart; persistentvolumes` */
export function scopeSentence(scopes: readonly Scope[]): Sentence {
  const sentences = scopes.map((scope) => {
    const { resources, names } = scope;
    const types = resources === undefined ? say`everything` : named(typesOf(resources));
    const what = hasUsualResources(scope) ? say`workloads, Pods, ConfigMaps and Secrets` : types;
    return say`${what}${names === undefined ? '' : say`/${named(names.join(','))}`}${inNamespaces(scope)}`;
  });
  return joined(sentences, '; ');
}

/** `exec, scale (1 to 10 replicas) in shop on production` */
export function accessScope({ verbs, replicas, names, namespaces, cluster }: AccessGrant, n: Naming): Sentence {
  const allowed = verbs.map((verb) =>
    verb === 'scale' ? `scale (${replicas?.min} to ${replicas?.max} replicas)` : verb,
  );
  const only = names === undefined ? '' : say`, only for the names ${named(names.join(', '))}`;
  return say`${words(allowed.join(', '))}${inNamespaces({ namespaces })}${clustersText([cluster], n)}${only}`;
}

export const scopeText = (scopes: readonly Scope[]): string => plainText(scopeSentence(scopes));
