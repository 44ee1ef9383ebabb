import type { Application } from '../../ports/application.ts';
import type { LedgerReader } from '../../ports/ledger-reader.ts';
import type { OrgId, ValidatorId } from '../../types/brand.ts';
import type { Validator } from '../../types/chain.ts';
import type { ValidatorJoinPayload } from '../../modules/committee/types.ts';
import type { NodeConfig } from '../../config/config.ts';
import type { NodeIdentity } from '../../config/identity.ts';
import { replicaCount, replicaId, replicaNumber } from '../../governance/replicas.ts';
import type { PolledDuty } from './poller.ts';

/** How many blocks a joining node may lack. If the others work without a pause and its database takes longer than a height, it always lacks some. */
const lackedMax = 16;

interface Deps {
  readonly self: ValidatorId;
  readonly app: Pick<Application, 'info' | 'headerOf'> & Pick<LedgerReader, 'joiners' | 'replicas'>;
  readonly connected: () => readonly ValidatorId[];
  /** Height that peers are at while this node catches up; null otherwise. */
  readonly catchingUpTo: () => number | null;
  readonly publish: (join: Pick<ValidatorJoinPayload, 'height' | 'appHash'>) => Promise<unknown>;
}

/** Once this node's organisation is admitted and the node has the same blocks as the others, it reports its results until it is a validator. */
export class Joining implements PolledDuty {
  readonly #deps: Deps;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  async check(): Promise<void> {
    const { self, app, catchingUpTo, publish } = this.#deps;
    const own = app.joiners().find(({ validator }) => validator.id === self)?.validator;
    const { height } = app.info();
    const appHash = app.headerOf(height)?.appHash;
    if (own === undefined || appHash === undefined) return;
    if (replicaNumber(own) > 0 && !this.#reachesAllReplicas(own.org)) return;
    if ((catchingUpTo() ?? 0) > height + lackedMax) return;
    await publish({ height, appHash });
  }

  /** A set of two or three needs each of its validators. So the first replica joins only when the others can follow at once. */
  #reachesAllReplicas(org: OrgId): boolean {
    const { self, app, connected } = this.#deps;
    const wanted = Array.from({ length: replicaCount(app.replicas()?.addresses) }, (_, i) => replicaId(org, i));
    return wanted.every((id) => id === self || connected().includes(id));
  }
}

/** What a node that is in no set knows about itself. */
export function unregisteredValidator(config: NodeConfig, { vote, tx, checkpoint, tlsKey }: NodeIdentity): Validator {
  return {
    id: replicaId(config.org, config.replica),
    org: config.org as OrgId,
    voteKey: vote.publicKey,
    txKey: tx.first.publicKey,
    tlsKey,
    checkpointKey: checkpoint.first.publicKey,
    peerAddress: config.peer.listen,
    apiUrl: '',
  };
}
