/** What the observers of a company's replicas need to know of each other. */
import { utf8Decode, utf8Encode } from '../../codec/index.ts';
import type { CanaryTimeline } from '../../modules/gaps/types.ts';
import type { PeerNode } from '../../observer/gaps/outages.ts';
import { Turns } from '../../observer/turns.ts';
import type { ConsensusHost } from '../../replica/host.ts';
import type { ValidatorId } from '../../types/brand.ts';
import type { Validator } from '../../types/chain.ts';
import { replicaNumber } from '../../governance/replicas.ts';
import type { Duty } from './duty.ts';

const ASK_TIMEOUT_MS = 2_000;

/** One replica's own view of a cluster. */
export interface ObserverView {
  readonly sees: boolean;
  readonly timeline: CanaryTimeline;
}

export class ObserverPeers {
  readonly turns: Turns;
  readonly #self: Validator;
  readonly #host: Pick<ConsensusHost, 'app' | 'mesh'>;
  readonly #duty: Pick<Duty, 'isShared' | 'isMine'>;

  constructor(self: Validator, host: Pick<ConsensusHost, 'app' | 'mesh'>, duty: Pick<Duty, 'isShared' | 'isMine'>) {
    this.#self = self;
    this.#host = host;
    this.#duty = duty;
    this.turns = new Turns({ isShared: () => duty.isShared, place: () => this.#place(), now: () => performance.now() });
  }

  /** The chain takes no report of a replica that has not joined yet, or has left. */
  get isOutside(): boolean {
    return this.#duty.isShared && !this.#host.app.info().validators.some(({ id }) => id === this.#self.id);
  }

  /** Asks each connected replica. Undefined stands for one that does not answer, or whose observer has not started. */
  views(cluster: string): Promise<readonly (ObserverView | undefined)[]> {
    const ask = async (peer: ValidatorId): Promise<ObserverView | undefined> => {
      const answer = await this.#host.mesh.request(peer, 'observer-view', utf8Encode(cluster), ASK_TIMEOUT_MS);
      return (JSON.parse(utf8Decode(answer)) as ObserverView | null) ?? undefined;
    };
    return Promise.all(this.#others().map(({ id }) => ask(id).catch(() => undefined)));
  }

  /** Pings the other validators, of any organisation. */
  probe(): readonly PeerNode[] {
    const contacts = this.#host.mesh.probe();
    return this.#host.app.info().validators.flatMap(({ id, org }) => {
      const contact = contacts.get(id);
      return contact === undefined ? [] : { ...contact, org };
    });
  }

  #place(): number {
    if (this.#duty.isMine) return 0;
    if (this.isOutside) return Infinity;
    return 1 + this.#others().filter((other) => replicaNumber(other) < replicaNumber(this.#self)).length;
  }

  #others(): readonly Validator[] {
    if (!this.#duty.isShared) return [];
    const connected = this.#host.mesh.connected();
    return this.#host.app.info().validators.filter(({ id, org }) => org === this.#self.org && connected.includes(id));
  }
}
