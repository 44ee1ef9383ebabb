import { replicaNumber } from '../../governance/replicas.ts';
import { KubeHttp } from '../../kube/kube-http.ts';
import type { NodeCore } from '../core.ts';
import { accessTo, isObserving } from '../observer-service.ts';

/** The address of a replica in a pod: NAME-replica-N.NAMESPACE.svc. The Service NAME leads to all that are ready. */
const IN_CLUSTER = /^([a-z0-9-]+)-replica-\d\.([a-z0-9-]+)\.svc[.:]/;

interface EndpointSlices {
  readonly items?: readonly {
    readonly endpoints?:
      | readonly {
          readonly conditions?: { readonly ready?: boolean };
          readonly targetRef?: { readonly name?: string };
        }[]
      | null;
  }[];
}

/** How many other replicas are ready pods. Undefined if they are no pods, or the API server does not answer. */
export async function readyOtherReplicas({ config: { cluster }, self, host }: NodeCore): Promise<number | undefined> {
  const [, name, namespace] = IN_CLUSTER.exec(host.app.replicas()?.addresses[0] ?? '') ?? [];
  if (cluster === undefined || !isObserving(cluster) || name === undefined) return undefined;
  const path = `/apis/discovery.k8s.io/v1/namespaces/${namespace}/endpointslices?labelSelector=kubernetes.io/service-name=${name}`;
  let http: KubeHttp | undefined;
  try {
    http = new KubeHttp(() => accessTo(cluster));
    const { items = [] } = (await http.get(path)) as EndpointSlices;
    const ready = items.flatMap(({ endpoints }) => endpoints ?? []).filter(({ conditions }) => conditions?.ready);
    // With two IP families, each pod is listed twice.
    const pods = new Set(ready.map(({ targetRef }) => targetRef?.name));
    pods.delete(`${name}-${replicaNumber(self)}`);
    return pods.size;
  } catch {
    return undefined;
  } finally {
    http?.close();
  }
}
