import type { PodMetric, PodMetricsList } from '@kubernetes/client-node';
import { ChainError } from '../errors/chain-error.ts';
import { customObjects, failureReason } from './client-node.ts';
import type { KubeHttp } from './kube-http.ts';

const PODS = { group: 'metrics.k8s.io', version: 'v1beta1', plural: 'pods' };
const TIMEOUT_MS = 15_000;
/** metrics-server does not paginate, and a cluster can have 150,000 Pods. */
const RESPONSE_BYTES_MAX = 256 * 1024 * 1024;

/** Of all namespaces unless one is named. Throws CLUSTER_REQUEST. */
export async function readPodMetrics(
  http: Pick<KubeHttp, 'sendRaw'>,
  namespace: string | undefined,
  timeoutMs = TIMEOUT_MS,
): Promise<readonly PodMetric[]> {
  const api = customObjects((request) => http.sendRaw(request, timeoutMs, RESPONSE_BYTES_MAX));
  try {
    const list = namespace ? api.listNamespacedCustomObject({ ...PODS, namespace }) : api.listClusterCustomObject(PODS);
    return ((await list) as PodMetricsList).items;
  } catch (cause) {
    const reason = `${failureReason(cause)}; is metrics-server installed and ready?`;
    throw new ChainError('CLUSTER_REQUEST', { path: `/apis/${PODS.group}/${PODS.version}`, reason }, { cause });
  }
}
