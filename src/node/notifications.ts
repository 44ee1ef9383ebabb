import type { BackgroundTask, NodeCore } from './core.ts';
import type { ConsensusHost } from '../replica/host.ts';
import { Conditions, type ConditionCheck } from '../notify/conditions.ts';
import { expiringTickets } from '../notify/expiry.ts';
import { Heartbeat } from '../notify/heartbeat.ts';
import { Notifier } from '../notify/notifier.ts';
import { outdatedGate } from '../notify/outdated-gate.ts';
import type { NodeParts, Services } from './services.ts';
import { refusedCondition } from '../notify/refused-controllers.ts';

/** The task that checks the node's conditions, and one for each receiver. */
export function notificationTasks(core: NodeCore, parts: NodeParts, services: Services): readonly BackgroundTask[] {
  const { config, genesis, self, host, info, warn, now } = core;
  const { metrics, readiness, clock, offChain, validator } = parts;
  const { app, store } = host;
  const checks: readonly ConditionCheck[] = [
    () => services.expiry.conditions(self.org),
    () => clock.conditions(),
    () => services.observers.flatMap((observer) => outdatedGate(observer.clusterName, observer.status()?.gateLag)),
    () => services.hook.refusedControllers().map(refusedCondition),
    () => expiringTickets(app, self.org, now()),
    () => services.volume.conditions(),
  ];
  const conditions = new Conditions(checks, warn);
  const notifiers = config.notify.map((receiver) => {
    const posted = (outcome: 'accepted' | 'failed'): void => metrics.notifications.inc({ outcome });
    const common = { receiver, chain: genesis.hash, org: self.org, nowMs: now, posted, info, warn };
    return receiver.format === 'heartbeat'
      ? new Heartbeat({
          ...common,
          problems: () => problemsOf(host, services),
          progress: () => ({ height: app.info().height, isPending: host.mempool.size > 0 }),
          checkpoint: () => validator.checkpoints.note(true),
        })
      : new Notifier({
          ...common,
          reader: app,
          detailsOf: (proposal) => offChain.bodies.localDetails(proposal),
          local: store.local,
          isCurrent: () => readiness.of().ready,
          quorum: () => host.quorum,
          conditions: () => conditions.current,
        });
  });
  return [conditions, ...notifiers];
}

/** Why this node cannot do its job now. */
function problemsOf(host: ConsensusHost, { hook, observers, reserve }: Services): readonly string[] {
  const ofHost = [host.notReadyReason()?.message ?? '', host.fenceReason, reserve.warning()].filter(Boolean);
  return [...hook.ready().reasons, ...ofHost, ...observers.flatMap((observer) => observer.problems())];
}
