import { ChainError } from '../../errors/chain-error.ts';
import { done, type Execution, type Outcome } from '../../execution/execution.ts';
import { organisationsOf } from '../../governance/replicas.ts';
import { faultyMax } from '../../math/quorum.ts';
import type { LeafIndex } from '../../types/brand.ts';
import { lossClaimKey, LOSSES_KEY } from './state-keys.ts';
import type { DataLossPayload, LossClaim } from './types.ts';

/** A loss lets readers forget heads that they have seen, so it counts only when f + 1 organisations name the same last block. Throws LEDGER_DATA_LOSS. */
export function executeDataLoss(x: Execution, payload: DataLossPayload, record: LeafIndex): Outcome {
  const { node, height, sinceMs, reason } = payload;
  const claimOf = (id: string): LossClaim | undefined => x.docs.get(lossClaimKey(id));
  if (height >= x.height || sinceMs > x.timeMs || height <= (claimOf(node)?.height ?? -1))
    throw new ChainError('LEDGER_DATA_LOSS', { height });
  // A loss that ended in the future would excuse a later rollback.
  const untilMs = Math.max(sinceMs, Math.min(payload.untilMs, x.timeMs));
  x.docs.put(lossClaimKey(node), { height, sinceMs, untilMs, reason });
  const nodes = x.validators
    .map(({ id }) => id)
    .filter((id) => claimOf(id)?.height === height && claimOf(id)?.sinceMs === sinceMs);
  const losses = x.docs.get(LOSSES_KEY) ?? [];
  if (
    nodes.length > faultyMax(organisationsOf(x.validators).length) &&
    losses.every((loss) => loss.height !== height)
  ) {
    const latestMs = Math.max(...nodes.map((id) => claimOf(id)?.untilMs ?? 0));
    x.docs.put(LOSSES_KEY, [...losses, { height, sinceMs, untilMs: latestMs, reason, nodes, record }]);
  }
  return done();
}
