import type { Application } from '../../ports/application.ts';
import type { LedgerReader } from '../../ports/ledger-reader.ts';
import type { OrgId, ValidatorId } from '../../types/brand.ts';
import type { Validator } from '../../types/chain.ts';
import type { ValidatorJoinPayload } from '../../modules/committee/types.ts';
import type { NodeConfig } from '../../config/config.ts';
import type { NodeIdentity } from '../../config/identity.ts';
import type { PolledDuty } from './poller.ts';

/** How many blocks a joining node may lack. If the others work without a pause and its database takes longer than a height, it always lacks some. */
const lackedMax = 16;

interface Deps {
  readonly self: ValidatorId;
  readonly app: Pick<Application, 'info' | 'headerOf'> & Pick<LedgerReader, 'joiners'>;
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
    const isJoining = app.joiners().some(({ validator }) => validator.id === self);
    const { height } = app.info();
    const appHash = app.headerOf(height)?.appHash;
    if (!isJoining || appHash === undefined) return;
    if ((catchingUpTo() ?? 0) > height + lackedMax) return;
    await publish({ height, appHash });
  }
}

/** What a node that is in no set knows about itself. */
export function unregisteredValidator(config: NodeConfig, { vote, tx, checkpoint, tlsKey }: NodeIdentity): Validator {
  return {
    id: config.org as ValidatorId,
    org: config.org as OrgId,
    voteKey: vote.publicKey,
    txKey: tx.first.publicKey,
    tlsKey,
    checkpointKey: checkpoint.first.publicKey,
    peerAddress: config.peer.listen,
    apiUrl: '',
  };
}
