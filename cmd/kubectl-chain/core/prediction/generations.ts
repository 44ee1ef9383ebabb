import { textAt } from '../../../../src/change/json.ts';
import type { JsonObject } from '../../../../src/types/json.ts';
import type { KubeApi } from '../cluster/kube-api.ts';
import { ifPermitted } from '../../../../src/review/cluster/api-status.ts';
import type { LocatedObject } from './predict-request.ts';

/** The suffix of kustomize's generators (api/hasher/hasher.go). */
const HASH = /-[24-9bcdfghkmt]{10}$/;

/** Equal for all versions of a generated object of one Application or Kustomization. Undefined for other objects. */
export function generatorOf(object: JsonObject): string | undefined {
  const name = textAt(object, 'metadata', 'name');
  if (!HASH.test(name) || !['ConfigMap', 'Secret'].includes(textAt(object, 'kind'))) return undefined;
  const id = textAt(object, 'metadata', 'annotations', 'argocd.argoproj.io/tracking-id');
  // Argo CD ignores a copy, whose annotation names the original.
  if (id.endsWith(`/${name}`)) return id.replace(HASH, '');
  const owner = ['namespace', 'name'].map((key) =>
    textAt(object, 'metadata', 'labels', `kustomize.toolkit.fluxcd.io/${key}`),
  );
  return owner.includes('') ? undefined : [...owner, name.replace(HASH, '')].join('/');
}

/**
 * The live versions of the source's generated ConfigMaps and Secrets. After a rejected commit or a failed sync, the previous revision does not name the
 * version that Argo CD or Flux will prune.
 */
export async function liveGenerations(
  kube: KubeApi,
  source: readonly LocatedObject[],
): Promise<readonly LocatedObject[]> {
  const found: LocatedObject[] = [];
  for (const one of source) {
    const generator = generatorOf(one.object);
    if (generator === undefined) continue;
    // Applying needs no permission to list.
    const live = (await ifPermitted(kube.list(one.resource, one.namespace))) ?? [];
    for (const [, object] of live) if (generatorOf(object) === generator) found.push({ ...one, object });
  }
  return found;
}
