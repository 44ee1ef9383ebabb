import { Counter, Gauge, Histogram, type Registry } from 'prom-client';

export interface EtcdApiMetrics {
  readonly registry: Registry;
  readonly requests: Counter<'method' | 'code'>;
  readonly requestSeconds: Histogram<'method'>;
}

export function etcdApiMetrics(registry: Registry, countWatches: () => number): EtcdApiMetrics {
  const registers = [registry];
  registry.registerMetric(
    new Gauge({
      name: 'kubectl_chain_store_api_watches',
      help: 'Open watches of the etcd API',
      registers: [],
      collect() {
        this.set(countWatches());
      },
    }),
  );
  return {
    registry,
    requests: new Counter({
      name: 'kubectl_chain_store_api_requests_total',
      help: 'Responses of the etcd API, by gRPC status',
      labelNames: ['method', 'code'],
      registers,
    }),
    requestSeconds: new Histogram({
      name: 'kubectl_chain_store_api_request_seconds',
      help: 'Latency of etcd API requests',
      labelNames: ['method'],
      buckets: [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 1, 5],
      registers,
    }),
  };
}
