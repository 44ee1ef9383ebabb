import { namingIn } from '../notify/notice.ts';
import { prefixed } from '../client/problems/problem.ts';
import { controllerProblem, gateProblems } from '../notify/gate-problems.ts';
import { named, say } from '../text/sentence.ts';
import type { BackgroundTask, NodeCore } from './core.ts';
import { replicaNumber } from '../governance/replicas.ts';
import { Conditions, type Condition, type ConditionCheck } from '../notify/conditions.ts';
import { expiringTickets } from '../notify/expiry.ts';
import { Receivers } from '../notify/receivers.ts';
import type { NodeParts, Services } from './services.ts';
import { conditionsOfReplica, LostReplicas, mergedConditions } from '../notify/replica-conditions.ts';
import { SharedProgress } from '../notify/shared-progress.ts';

export interface Notifications {
  /** Those that check the node's conditions, and the one that serves the receivers. */
  readonly tasks: readonly BackgroundTask[];
  readonly progress: SharedProgress;
  readonly receivers: Receivers;
}

export function notificationsOf(core: NodeCore, parts: NodeParts, services: Services): Notifications {
  const { config, genesis, self, host, duty, info, warn, now } = core;
  const { metrics, readiness, clock, offChain, validator } = parts;
  const { app, mesh, store } = host;
  const checks: readonly ConditionCheck[] = [
    () => services.expiry.problems().map((one) => prefixed(say`the node of ${named(self.org)}: `, one)),
    () => clock.problems(),
    () =>
      services.observers.flatMap((observer) =>
        gateProblems(observer.clusterName, observer.status()?.gateLag, namingIn(app).namesClusters),
      ),
    () => services.hook.refusedControllers().map(controllerProblem),
    () => expiringTickets(app, self.org, now()),
    () => services.volume.problems(),
  ];
  const conditions = new Conditions(checks, warn);
  const ofReplica = (): readonly Condition[] => conditionsOfReplica(self, conditions.current, host.halted);
  const lost = new LostReplicas({
    self,
    validators: () => app.info().validators,
    connected: () => mesh.connected(),
    nowMs: () => performance.now(),
  });
  const progress = new SharedProgress({
    self,
    local: store.local,
    network: mesh,
    duty,
    chain: () => app.info(),
    conditions: ofReplica,
    nowMs: now,
  });
  const receivers = new Receivers({
    config,
    chain: genesis.hash,
    org: self.org,
    local: progress,
    turn: () => progress.turn(),
    isOnDuty: () => duty.speaks,
    nowMs: now,
    posted: (outcome) => metrics.notifications.inc({ outcome }),
    info,
    warn,
    problems: () => problemsOf(core, services),
    progress: () => ({ height: app.info().height, isPending: host.mempool.size > 0 }),
    checkpoint: () => validator.checkpoints.note(true),
    reader: app,
    detailsOf: (proposal) => offChain.bodies.localDetails(proposal),
    isCurrent: () => readiness.of().ready,
    quorum: () => ({ ...host.quorum, ...(duty.isShared && { replica: replicaNumber(self) }) }),
    conditions: ({ isShared, ofPeers }) =>
      isShared
        ? mergedConditions([ofReplica(), ...ofPeers], lost.conditions(), app.info().validators.length)
        : conditions.current,
  });
  return { tasks: [conditions, lost, receivers], progress, receivers };
}

/** Why this node cannot do its job now. */
function problemsOf({ host, duty }: NodeCore, { hook, observers, reserve }: Services): readonly string[] {
  // The other replicas sign for one that is fenced. If too few can, there is no checkpoint.
  const fence = duty.isShared ? '' : host.fenceReason;
  const ofHost = [host.notReadyReason()?.message ?? '', fence, reserve.warning()].filter(Boolean);
  return [...hook.ready().reasons, ...ofHost, ...observers.flatMap((observer) => observer.problems())];
}
