import type { Execution } from '../../execution/execution.ts';
import { endedKey, ENDED_KEY, type Ended, type Queue } from './state-keys.ts';

/** Adds a proposal that cannot change any more to the queue of those that will leave the state. */
export function noteEnded(x: Execution, proposal: number): void {
  const queue = queueOf(x);
  x.docs.put(endedKey(queue.tail), { proposal, endedMs: x.timeMs });
  x.docs.put(ENDED_KEY, { head: queue.head, tail: queue.tail + 1 });
}

export function queueOf(x: Execution): Queue {
  return x.docs.get(ENDED_KEY) ?? { head: 0, tail: 0 };
}

/** Those that are still in the state, oldest first. A late recreation lists its proposal twice. */
export function endedProposalIds(x: Execution): readonly number[] {
  const { head, tail } = queueOf(x);
  return Array.from({ length: tail - head }, (_, i) => (x.docs.get(endedKey(head + i)) as Ended).proposal);
}
