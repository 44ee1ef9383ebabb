import type { TickPayload } from './types.ts';
import { ChainError } from '../../errors/chain-error.ts';
import { done, type Execution, type Outcome } from '../../execution/execution.ts';
import type { MempoolCheck } from '../../execution/kind.ts';
import { hasReplicas } from '../../governance/replicas.ts';
import { dueList } from '../../execution/due.ts';

/** The id of a tick with which a fenced replica asks for the blocks that end its fence. Until then, the others cannot lose a further replica. */
export const FENCE_TICK = 'fence';

const isForFence = (x: Execution, id: string): boolean => id === FENCE_TICK && hasReplicas(x.validators);

/**
 * Requests a block, because a transition is due. When this runs, the block has begun and the transition is done. A tick
 * that requested nothing is not allowed in a block. Throws LEDGER_TICK.
 */
export function executeTick(x: Execution, { dueMs, id, height }: TickPayload): Outcome {
  if (height !== x.height - 1 || !(x.ranDue.has(`${dueMs} ${id}`) || isForFence(x, id)))
    throw new ChainError('LEDGER_TICK', { dueMs, id });
  return done();
}

/** The mempool accepts a tick before its transition has run. Throws LEDGER_TICK. */
export function checkTick(x: Execution, { dueMs, id, height }: TickPayload, { nowMs }: MempoolCheck): void {
  const isDue = dueMs <= nowMs && dueList(x.docs).some((due) => due.dueMs === dueMs && due.id === id);
  if (!(isDue || isForFence(x, id)) || height !== x.height - 1) throw new ChainError('LEDGER_TICK', { dueMs, id });
}
