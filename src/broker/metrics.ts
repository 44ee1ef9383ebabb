import { Counter, Gauge, Registry } from 'prom-client';
import type { Grants } from './grants.ts';

export interface BrokerMetrics {
  readonly registry: Registry;
  readonly requests: Counter<'route' | 'status'>;
  readonly nodeFailures: Counter<'endpoint' | 'code'>;
}

/** No label has a value that a caller chooses. */
export function brokerMetrics(grants: Pick<Grants, 'instances' | 'bindings' | 'unrecorded'>): BrokerMetrics {
  const registry = new Registry();
  const registers = [registry];
  const counter = <L extends string>(name: string, help: string, labelNames: readonly L[]): Counter<L> =>
    new Counter({ name: `kubectl_chain_${name}`, help, labelNames, registers });
  const gauge = (name: string, help: string, value: () => number): Gauge =>
    new Gauge({
      name: `kubectl_chain_${name}`,
      help,
      registers,
      collect() {
        this.set(value());
      },
    });
  gauge('broker_instances', 'Service instances', () => grants.instances.length);
  gauge('broker_bindings', 'Service bindings, including expired ones', () => grants.bindings.length);
  gauge('broker_unrecorded', 'Grants and revocations that are not in the log yet', () => grants.unrecorded.length);
  gauge(
    'broker_next_expiry_timestamp_seconds',
    'Unix time at which the first instance loses its last valid password; +Inf without service bindings',
    () =>
      Math.min(
        ...grants.instances
          .filter(({ bindings }) => bindings.length > 0)
          .map(({ bindings }) => Math.max(...bindings.map(({ expiresMs }) => expiresMs)) / 1_000),
      ),
  );
  return {
    registry,
    requests: counter('broker_requests_total', 'HTTP responses of the broker', ['route', 'status']),
    nodeFailures: counter('broker_node_failures_total', 'Requests to nodes that returned no verifiable response', [
      'endpoint',
      'code',
    ]),
  };
}
