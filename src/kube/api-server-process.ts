import { at, isList, textAt } from '../change/index.ts';
import type { KubeHttp } from './kube-http.ts';
import { revisionOf } from './resource-version.ts';

/** The only short answer with the start time of the process. Observers need `get` for it. */
export const START_TIME_PATH = '/metrics/slis';
const IDENTITY_LEASES =
  '/apis/coordination.k8s.io/v1/namespaces/kube-system/leases?labelSelector=apiserver.kubernetes.io%2Fidentity%3Dkube-apiserver';

/** The API server that answers this client. Each method throws CLUSTER_REQUEST. */
export interface ApiServerProcess {
  /** Its start time; if it does not tell that, its version. No request can change either. */
  identity(): Promise<string>;
  /** A revision of the cluster that includes all writes of its start; undefined while it is not ready. */
  revisionOnceReady(): Promise<bigint | undefined>;
  /** Whether the cluster has other API servers. Only a hint: an administrator can write their Leases. */
  hasPeers(): Promise<boolean>;
}

export function apiServerProcess(http: KubeHttp): ApiServerProcess {
  return {
    async identity() {
      const { text } = await http.getText(START_TIME_PATH, [200, 403, 404]);
      return /^process_start_time_seconds (\S+)$/m.exec(text)?.[1] ?? textAt(await http.get('/version'), 'gitVersion');
    },
    async revisionOnceReady() {
      if ((await http.getText('/readyz', [200, 500])).status !== 200) return undefined;
      return revisionOf(textAt(await http.get('/api/v1/namespaces?limit=1'), 'metadata', 'resourceVersion'));
    },
    async hasPeers() {
      const leases = at(await http.get(IDENTITY_LEASES), 'items');
      // Without any, the feature is off or hidden.
      return !isList(leases) || leases.length !== 1;
    },
  };
}
