import { vi } from 'vitest';
import { ChainError } from '../../../src/errors/chain-error.ts';
import { replicaId } from '../../../src/governance/replicas.ts';
import { Duty } from '../../../src/node/replicas/duty.ts';
import type { PeerNetwork } from '../../../src/ports/network.ts';
import type { OrgId, ValidatorId } from '../../../src/types/brand.ts';

type Serve = (from: ValidatorId, request: Uint8Array) => Uint8Array;

export interface Process {
  readonly self: { readonly id: ValidatorId; readonly org: OrgId };
  readonly duty: Duty;
  readonly network: Pick<PeerNetwork, 'connected' | 'request'>;
  readonly methods: Map<string, Serve>;
  isReady: boolean;
}

export const ORG = 'alpha' as OrgId;
export const named = (replica: number): Process['self'] => ({ id: replicaId(ORG, replica), org: ORG });

/** Replicas in one process, whose links a test can cut. It needs fake timers, and `pass` moves them. */
export class ReplicaSet {
  validators = [0, 1, 2, 3].map(named);
  readonly running = new Map<number, Process>();
  isCut: (one: number, other: number) => boolean = () => false;

  /** The numbers of the running replicas for which this is true. */
  where(question: 'isMine' | 'speaks'): readonly number[] {
    return [...this.running].filter(([, { duty }]) => duty[question]).map(([replica]) => replica);
  }

  start(replica: number): Process {
    const self = named(replica);
    const peers = (): readonly Process[] =>
      [...this.running]
        .filter(([other]) => other !== replica && !this.isCut(replica, other) && !this.isCut(other, replica))
        .filter(() => this.running.get(replica) === started)
        .map(([, peer]) => peer);
    const network: Process['network'] = {
      connected: () => peers().map((peer) => peer.self.id),
      request: async (to, method, request) => {
        const serve = peers()
          .find((peer) => peer.self.id === to)
          ?.methods.get(method);
        if (serve === undefined) throw new ChainError('NET_UNREACHABLE', { peer: to, detail: 'not connected' });
        return serve(self.id, request);
      },
    };
    const duty = new Duty({
      self,
      validators: () => this.validators,
      network,
      isReady: () => started.isReady,
      nowMs: () => Date.now(),
      info: () => undefined,
    });
    const started: Process = { self, duty, network, methods: new Map([['duty', () => duty.serve()]]), isReady: true };
    this.running.set(replica, started);
    duty.start();
    return started;
  }

  kill(replica: number): void {
    void this.running.get(replica)?.duty.stop();
    this.running.delete(replica);
  }
}

export function useFakeTime(): void {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'setInterval', 'clearInterval', 'Date'] });
}

/** Real connections go on between the steps. */
export async function pass(ms: number, afterEachStep: () => void = () => undefined): Promise<void> {
  for (let passedMs = 0; passedMs < ms; passedMs += 250) {
    vi.advanceTimersByTime(250);
    await new Promise((resolve) => setImmediate(resolve));
    afterEachStep();
  }
}
