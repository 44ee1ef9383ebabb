/** Asks the API server about the pods of a chain whose nodes do not answer, as far as this user may read. */
import type { PersistentVolumeClaim, Pod, StatefulSet } from '../../../../src/kube/objects.ts';
import type { Genesis } from '../../../../src/types/chain.ts';
import type { KubeApi } from '../../core/cluster/kube-api.ts';
import { ifReadable } from '../../core/terminal/api-status.ts';
import { outageCause, type NodeFacts, type OutageCause } from './outage-cause.ts';

interface Named {
  readonly metadata?: { readonly name?: string };
}

interface Warning {
  readonly involvedObject?: { readonly uid?: string };
  readonly lastTimestamp?: string | null;
  readonly reason?: string;
  readonly message?: string;
}

const NODES = 'labelSelector=app.kubernetes.io/name%3Dkubectl-chain,app.kubernetes.io/instance';

/** Where the chain's pods run, if it has any. */
export function namespaceOfNodes({ validators, clusters }: Genesis): string {
  const ofServices = validators.flatMap(({ apiUrl }) => /\.([a-z0-9-]+)\.svc[.:]/.exec(apiUrl)?.[1] ?? []);
  return ofServices[0] ?? clusters[0]?.chainNamespace ?? 'chain';
}

/**
 * One entry for each node of the namespace, undefined for one that is ready. `orgs`: those whose Service shows that they should have a pod, even if
 * nothing else is left of it. Throws CLI_KUBECTL if the pods cannot be listed.
 */
export async function nodeCauses(
  kube: KubeApi,
  namespace: string,
  orgs: readonly string[],
  nowMs: number,
): Promise<readonly (OutageCause | undefined)[]> {
  const inNamespace = (path: string, group = 'api'): string => `/${group}/v1/namespaces/${namespace}/${path}`;

  const pods = await kube.items<Pod>(inNamespace(`pods?${NODES}`));
  const [sets, claims, configMaps, warnings, services] = await Promise.all([
    ifReadable(kube.items<StatefulSet>(inNamespace(`statefulsets?${NODES}`, 'apis/apps'))),
    ifReadable(kube.items<PersistentVolumeClaim>(inNamespace('persistentvolumeclaims'))),
    ifReadable(kube.items<Named>(inNamespace('configmaps'))),
    ifReadable(kube.items<Warning>(inNamespace('events?fieldSelector=type%3DWarning'))),
    Promise.all(orgs.map((org) => ifReadable(kube.get(inNamespace(`services/${org}`))))),
  ]);
  const names = new Set([
    ...pods.flatMap(({ metadata }) => /^(.+)-0$/.exec(metadata?.name ?? '')?.[1] ?? []),
    ...(sets ?? []).map(({ metadata }) => metadata.name),
    ...orgs.filter((_, i) => services[i] !== undefined),
  ]);
  const factsOf = (name: string): NodeFacts => {
    const [pod, set] = [named(pods, `${name}-0`) ?? undefined, named(sets, name)];
    const uid = (pod ?? set)?.metadata?.uid;
    const warning = warnings
      ?.filter(({ involvedObject }) => involvedObject?.uid === uid)
      .toSorted((a, b) => (a.lastTimestamp ?? '').localeCompare(b.lastTimestamp ?? ''))
      .at(-1);
    const volume = pod?.spec?.volumes?.find((one) => one.name === 'data')?.persistentVolumeClaim;
    const isMoving = Boolean(named(configMaps, `${name}-move`));
    return { name, namespace, pod, set, claim: volume && named(claims, volume.claimName), warning, isMoving };
  };
  return [...names].sort().map((name) => outageCause(factsOf(name), nowMs));
}

/** Null if the list lacks it, undefined if there is no list. */
const named = <T extends Named>(objects: readonly T[] | undefined, name: string): T | null | undefined =>
  objects && (objects.find(({ metadata }) => metadata?.name === name) ?? null);
