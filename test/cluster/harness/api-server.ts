import { readFileSync, writeFileSync } from 'node:fs';
import { etcdFlags } from '../../../tools/control-plane/components.ts';
import { ADMIN } from '../../../tools/control-plane/credentials.ts';
import { layoutOf } from '../../../tools/control-plane/layout.ts';
import { freePorts } from '../../../tools/control-plane/ports.ts';
import { startProcess, terminate } from '../../../tools/control-plane/process.ts';
import { waitUntilReady } from '../../../tools/control-plane/readiness.ts';
import { createHttpsClient, type HttpsClient } from '../../../tools/control-plane/request.ts';
import { GO_ENVIRONMENT, type Cluster } from '../../../tools/control-plane/running.ts';
import { readState, type EtcdAddress } from '../../../tools/control-plane/state.ts';

const READY_TIMEOUT_MS = 120_000;

export interface ApiServer {
  /** As the administrator. */
  readonly request: HttpsClient['request'];
  /** Restarts a program of the cluster as a client of this API server. */
  readonly serve: (program: 'kube-scheduler' | 'kwok') => Promise<void>;
  readonly stop: () => Promise<void>;
}

/** One more API server with the certificates and flags of the cluster's own, on another etcd endpoint. */
export async function startApiServer(
  cluster: Cluster,
  etcd: EtcdAddress,
  more: readonly string[] = [],
): Promise<ApiServer> {
  const layout = layoutOf(cluster.dir);
  const name = 'kube-apiserver';
  const first = readState(layout).components.find((component) => component.name === name);
  if (first === undefined) throw new Error('the cluster has no API server');
  const [port] = await freePorts(1);
  const args = [
    ...first.args.filter((flag) => !/^--(?:etcd-|secure-port|audit-)/.test(flag)),
    ...etcdFlags(etcd),
    `--secure-port=${port}`,
    ...more,
  ];
  const logFile = layout.log(`${name}-${port}`);
  const process = await startProcess({ command: first.command, args, logFile, env: GO_ENVIRONMENT, detached: false });
  const url = `https://127.0.0.1:${port}`;
  const client = createHttpsClient(url, cluster.caFile, layout.pair(ADMIN));
  const isReady = async () => (await client.request('/readyz', { timeoutMs: 5_000 })).status === 200;
  await waitUntilReady({ name, process, logFile, logOffset: 0 }, isReady, READY_TIMEOUT_MS);
  return {
    request: (path, init) => client.request(path, init),
    serve: async (program) => {
      const kubeconfig = layout.config(`${program}.kubeconfig`);
      await cluster.kill(program);
      writeFileSync(kubeconfig, readFileSync(kubeconfig, 'utf8').replace(cluster.apiServerUrl, url));
      await cluster.start(program);
    },
    stop: () => {
      client.close();
      return terminate(process, 2_000);
    },
  };
}
