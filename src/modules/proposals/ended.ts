import type { Execution } from '../../execution/execution.ts';
import { endedKey, ENDED_KEY } from './state-keys.ts';

export interface Queue {
  readonly head: number;
  readonly tail: number;
}

export interface Ended {
  readonly proposal: number;
  readonly endedMs: number;
}

/** Adds a proposal that cannot change any more to the queue of those that will leave the state. */
export function noteEnded(x: Execution, proposal: number): void {
  const queue = queueOf(x);
  x.docs.put(endedKey(queue.tail), { proposal, endedMs: x.timeMs } satisfies Ended);
  x.docs.put(ENDED_KEY, { head: queue.head, tail: queue.tail + 1 } satisfies Queue);
}

export function queueOf(x: Execution): Queue {
  return x.docs.get<Queue>(ENDED_KEY) ?? { head: 0, tail: 0 };
}
