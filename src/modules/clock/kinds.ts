import { byNode } from '../../execution/signers.ts';
import { checkTick, executeTick } from './tick.ts';
import type { Kinds } from '../../execution/kind.ts';

export const transactions = {
  tick: {
    since: 1,
    signer: byNode,
    lane: 'reserved',
    isSentByAllNodes: false,
    naturalKey: (p) => [p.dueMs, p.id, p.height],
    check: checkTick,
    execute: executeTick,
  },
} satisfies Partial<Kinds>;

export const configChanges = {};

export const dueTransitions = {};
