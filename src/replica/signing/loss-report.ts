import { canonicalJson } from '../../codec/index.ts';
import { decodeBlock } from '../../ledger/index.ts';
import { lossClaimKey } from '../../modules/gaps/state-keys.ts';
import type { LossClaim } from '../../modules/gaps/types.ts';
import type { LedgerReader } from '../../ports/ledger-reader.ts';
import { parseDocument } from '../../execution/documents.ts';
import type { NodeDatabase } from '../../db/index.ts';
import type { ValidatorId } from '../../types/brand.ts';
import type { PolledDuty } from './poller.ts';

/** Node-local value: the losses that the operator accepted and the log does not have yet, oldest first. */
const PENDING_KEY = 'losses/pending';

export type PendingLoss = Omit<LossClaim, 'sinceMs'>;

const pendingIn = (local: NodeDatabase['local']): readonly PendingLoss[] => local.json(PENDING_KEY) ?? [];

export function notePendingLoss(local: NodeDatabase['local'], loss: PendingLoss): Promise<void> {
  const earlier = pendingIn(local).filter(({ height }) => height < loss.height);
  return local.put(PENDING_KEY, canonicalJson([...earlier, loss]));
}

export const forgetPendingLosses = (local: NodeDatabase['local']): Promise<void> => local.delete(PENDING_KEY);

interface Deps {
  readonly self: ValidatorId;
  readonly app: Pick<LedgerReader, 'stateGet'>;
  readonly store: Pick<NodeDatabase, 'local' | 'block'>;
  readonly publish: (claim: LossClaim) => Promise<unknown>;
}

/** Puts each loss of `chain-node restore` on the log. Under rules that cannot record it, the loss waits for the upgrade. */
export class LossReport implements PolledDuty {
  readonly #deps: Deps;
  #pending: readonly PendingLoss[];

  constructor(deps: Deps) {
    this.#deps = deps;
    this.#pending = pendingIn(deps.store.local);
  }

  async check(): Promise<void> {
    const { self, app, store, publish } = this.#deps;
    const [loss, ...later] = this.#pending;
    if (loss === undefined) return;
    const claimed = app.stateGet(lossClaimKey(self));
    if (claimed !== undefined && parseDocument<LossClaim>(claimed).height >= loss.height) {
      this.#pending = later;
      return store.local.save(PENDING_KEY, canonicalJson(later));
    }
    const last = store.block(loss.height);
    if (last === undefined && loss.height > 0) return;
    await publish({ ...loss, sinceMs: last === undefined ? 0 : decodeBlock(last).header.timeMs });
  }
}
