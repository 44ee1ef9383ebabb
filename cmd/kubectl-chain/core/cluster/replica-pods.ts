import type { Pod, Service, StatefulSet } from '../../../../src/kube/objects.ts';

/** On the StatefulSet. Its field `replicas` cannot serve as the setting, because that is 0 while the node is stopped. */
export const REPLICAS_ANNOTATION = 'kubectl-chain.dev/replicas';

/** On the StatefulSet, while a restore leaves the volumes of its replicas at different heights. */
export const RESTORING_ANNOTATION = 'kubectl-chain.dev/restoring';

export const isBeingRestored = (set: StatefulSet | null | undefined): boolean =>
  set?.metadata?.annotations?.[RESTORING_ANNOTATION] !== undefined;

export const conditionOf = (pod: Pod, type: string) => pod.status?.conditions?.find((one) => one.type === type);
export const containersOf = (pod: Pod | undefined) => [
  ...(pod?.status?.initContainerStatuses ?? []),
  ...(pod?.status?.containerStatuses ?? []),
];

/** The arguments of `kubectl port-forward` for one pod. */
export interface PodPort {
  readonly pod: string;
  readonly port: number | string;
}

/**
 * Chooses among the pods behind a Service. kubectl would choose the same one each time, even if that one is stopping or its machine is dead.
 * `read` returns the object at a path of the API server.
 */
export class ReplicaPods {
  readonly #read: (path: string) => Promise<unknown>;
  readonly #tries = new Map<string, number>();

  constructor(read: (path: string) => Promise<unknown>) {
    this.#read = read;
  }

  /** The running pod that was tried least often, and of those a ready one. Undefined if none runs. */
  async next(namespace: string, service: string, servicePort: number): Promise<PodPort | undefined> {
    const base = `/api/v1/namespaces/${namespace}`;
    const { selector = {}, ports = [] } = ((await this.#read(`${base}/services/${service}`)) as Service).spec ?? {};
    const labelSelector = Object.entries(selector)
      .map((label) => label.join('='))
      .join();
    if (labelSelector === '') return undefined;
    const { items } = (await this.#read(`${base}/pods?labelSelector=${encodeURIComponent(labelSelector)}`)) as {
      items: Pod[];
    };
    const triesOf = (pod: string): number => this.#tries.get(`${namespace}/${pod}`) ?? 0;
    const [best] = items
      .filter(({ metadata, status }) => status?.phase === 'Running' && metadata?.deletionTimestamp === undefined)
      .map((one) => ({ pod: one.metadata?.name ?? '', readySince: readySinceOf(one) }))
      // kubectl has begun with the pod that has been ready longest, so that one comes last.
      .toSorted((a, b) => triesOf(a.pod) - triesOf(b.pod) || b.readySince.localeCompare(a.readySince));
    if (best === undefined) return undefined;
    this.#tries.set(`${namespace}/${best.pod}`, triesOf(best.pod) + 1);
    return { pod: best.pod, port: ports.find(({ port }) => port === servicePort)?.targetPort ?? servicePort };
  }
}

/** Empty if the pod is not ready. */
function readySinceOf({ status }: Pod): string {
  const ready = status?.conditions?.find(({ type }) => type === 'Ready');
  return ready?.status === 'True' ? String(ready.lastTransitionTime ?? '0') : '';
}
