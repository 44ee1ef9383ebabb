import { replicaNumber } from '../../governance/replicas.ts';
import type { NodeMetrics } from '../../replica/metrics.ts';
import type { Validator } from '../../types/chain.ts';
import type { NodeCore } from '../core.ts';

/** What tells a lost replica from a lost quorum. */
export function registerReplicaGauges(metrics: NodeMetrics, { self, host }: NodeCore): void {
  const validators = (): readonly Validator[] => host.app.info().validators;
  const replicas = (): readonly Validator[] => validators().filter(({ org }) => org === self.org);
  const isReached = ({ id }: Validator): boolean => id === self.id || host.mesh.connected().includes(id);
  metrics.replicas.onScrape((gauge) => gauge.set(Math.max(1, replicas().length)));
  metrics.replicaConnected.onScrape((gauge) => {
    gauge.reset();
    for (const one of replicas()) gauge.set({ replica: replicaNumber(one) }, isReached(one) ? 1 : 0);
  });
  metrics.hasQuorum.onScrape((gauge) => {
    const takesPart = host.halted === null && validators().some(({ id }) => id === self.id);
    gauge.set(takesPart && validators().filter(isReached).length >= host.quorum.needed ? 1 : 0);
  });
}
