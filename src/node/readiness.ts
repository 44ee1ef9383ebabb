import type { StartupSyncCheck } from '../replica/signing/startup-sync-check.ts';
import type { ConsensusHost } from '../replica/host.ts';
import type { ReplicaReadiness } from './replicas/readiness.ts';

export interface Ready {
  readonly ready: boolean;
  /** The reasons why the node is not ready, each a sentence; empty if it is. */
  readonly reasons: readonly string[];
}

/** Whether this node can answer requests, for failovers and probes. */
export class Readiness {
  readonly #host: Pick<ConsensusHost, 'halted' | 'catchingUpTo' | 'snapshot'>;
  readonly #startupSync: Pick<StartupSyncCheck, 'reason'>;
  readonly #replica: Pick<ReplicaReadiness, 'reason' | 'isLeaving'>;
  /** True until all ports are open, so that no request is sent to a closed one. */
  #starting = true;
  #draining = false;
  readonly #awaited: (() => string | undefined)[] = [];

  constructor(
    host: Pick<ConsensusHost, 'halted' | 'catchingUpTo' | 'snapshot'>,
    startupSync: Pick<StartupSyncCheck, 'reason'>,
    replica: Pick<ReplicaReadiness, 'reason' | 'isLeaving'>,
  ) {
    this.#replica = replica;
    this.#host = host;
    this.#startupSync = startupSync;
  }

  get isLeaving(): boolean {
    return this.#replica.isLeaving;
  }

  /** The node is not ready while this gives a reason. */
  waitFor(reason: () => string | undefined): void {
    this.#awaited.push(reason);
  }

  markStarted(): void {
    this.#starting = false;
  }

  drain(): void {
    this.#draining = true;
  }

  /** A lost quorum does not count, because a restart of this process would not help. The status shows it. */
  of(...more: readonly string[]): Ready {
    const reasons: string[] = [];
    if (this.#starting) reasons.push('it is starting');
    if (this.#draining) reasons.push('it is stopping');
    const { halted, catchingUpTo, snapshot } = this.#host;
    if (halted !== null) reasons.push(halted);
    if (snapshot !== null)
      reasons.push(
        `it is fetching the state of height ${snapshot.height}: ${snapshot.buckets} of ${snapshot.of} buckets`,
      );
    else if (catchingUpTo !== null) reasons.push(`it is catching up to height ${catchingUpTo}`);
    else if (!this.#starting && this.#startupSync.reason !== '') reasons.push(this.#startupSync.reason);
    const { reason } = this.#replica;
    if (reason !== undefined) reasons.push(reason);
    reasons.push(...this.#awaited.flatMap((awaited) => awaited() ?? []), ...more);
    return { ready: reasons.length === 0, reasons };
  }
}
